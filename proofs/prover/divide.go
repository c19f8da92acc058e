package prover

import (
	"fmt"
	"math/big"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/proofs/identity"
)

// divide computes the quotients: combination = prime * K modulo X^N+1, and (X^N+1)*H is what is
// left of it. Both are integers: they are computed modulo as many word-sized primes as they have
// bits, for a small part of what the field would cost.
func (j *job) divide() error {
	s := j.request.System
	equations := s.Equations()
	groups, wholes, err := j.chooseWords(equations)
	if err != nil {
		return err
	}
	j.quotients = make([][]int64, len(s.Polys)-s.Quotients)
	first := make([]int, len(s.Groups))
	for at, g := range s.Groups {
		first[at] = len(j.high)
		j.high = append(j.high, make([][][]int64, g.Combinations())...)
	}
	low, whole := make([][][]uint64, len(j.high)), make([]*chinese, len(j.high))
	for i, e := range equations {
		for _, r := range e.Rows {
			whole[first[r.Group]+r.Round] = wholes[i]
		}
	}
	err = j.sums(groups, func(group, row int, residues [][]uint64) {
		at := first[group] + row
		j.high[at] = groups[group].words.digits(residues, j.shape.Degree, j.shape.Degree*(s.HBlocks+1))
		low[at] = j.divided(whole[at], residues, s.Prime(s.Groups[group].Prime))
	})
	if err != nil {
		return err
	}
	failed := make([]bool, len(equations))
	err = j.parallel(PhaseDivide, len(equations), func(_, i int) error {
		var summands [][][]uint64
		for _, r := range equations[i].Rows {
			summands = append(summands, low[first[r.Group]+r.Round])
		}
		failed[i] = !j.cut(wholes[i], summands, equations[i].Quotient)
		return nil
	})
	if err != nil {
		return err
	}
	if at := slices.Index(failed, true); at >= 0 {
		return j.explain(groups, equations[at].Rows)
	}
	j.sources = nil
	return nil
}

// chooseWords prepares the factors and sets the job's words. It returns the combinations of each
// group with the words that they need, and the words that each equation's quotient needs.
func (j *job) chooseWords(equations []identity.Equation) ([]rows, []*chinese, error) {
	s := j.request.System
	factors, err := j.prepare()
	if err != nil {
		return nil, nil, err
	}
	bounds := j.terms.bounds(factors)
	groups, widths := make([]rows, len(s.Groups)), make([]int, len(s.Groups))
	for at, g := range s.Groups {
		if groups[at].weights = j.ch.Combinations[at]; g.Rounds == 0 {
			groups[at].weights = [][]uint64{{1}}
		}
		widths[at] = j.terms.width(bounds, g.Identities, groups[at].weights)
	}
	counts, widest := make([]int, len(equations)), 0
	for i, e := range equations {
		width := quotientWidth(s, e)
		counts[i] = wordCount(width + quotientSlack)
		for _, r := range e.Rows {
			widths[r.Group] = max(widths[r.Group], width+quotientSlack)
			widest = max(widest, widths[r.Group])
		}
	}
	primes, err := wordPrimes(widest, j.logDegree, s.Plan.Params.ModuliQP())
	if err != nil {
		return nil, nil, err
	}
	if j.words, err = j.prover.wordsFor(primes, j.logDegree, j.cosets(s.HBlocks+1)); err != nil {
		return nil, nil, err
	}
	all, err := newChinese(j.words)
	if err != nil {
		return nil, nil, err
	}
	for at := range groups {
		groups[at].words = all.first(wordCount(widths[at]))
	}
	wholes := make([]*chinese, len(equations))
	for i := range wholes {
		wholes[i] = all.first(counts[i])
	}
	return groups, wholes, nil
}

// quotientWidth returns the number of bits that the parts of an equation's quotient can hold.
func quotientWidth(s *identity.System, e identity.Equation) int {
	bound := new(big.Int)
	for part, poly := range e.Quotient {
		b := s.PolyBound(poly)
		bound.Add(bound, b.Lsh(b, uint(part*identity.PartBits)))
	}
	return bound.BitLen()
}

// divided returns a combination modulo X^N+1, divided by its prime, modulo each word.
func (j *job) divided(c *chinese, residues [][]uint64, prime uint64) [][]uint64 {
	out := make([][]uint64, len(c.words))
	for k, w := range c.words {
		inverse, _ := w.m.Inv(prime) // words are other primes
		out[k] = make([]uint64, j.degree)
		w.Scale(out[k], residues[k][:j.degree], inverse)
	}
	return out
}

// cut writes the parts of an equation's quotient, the sum of those of its combinations, and reports
// whether they are within their bounds. A combination that its prime does not divide has an
// enormous quotient modulo the other primes: it does not fit the parts. The first summand is
// overwritten.
func (j *job) cut(c *chinese, summands [][][]uint64, polys []int) bool {
	s, sum := j.request.System, summands[0]
	for k, w := range c.words {
		for _, x := range summands[1:] {
			w.Add(sum[k], sum[k], x[k])
		}
		sum[k] = sum[k][:j.shape.Degree]
	}

	out := make([][]int64, len(polys))
	for k, poly := range polys {
		out[k] = make([]int64, j.shape.Degree)
		j.quotients[poly-s.Quotients] = out[k]
	}
	return s.Split(out, polys, c.Radix, sum)
}

// explain returns the error for an equation of which a combination is not divisible: it names the
// identity that does not hold.
func (j *job) explain(groups []rows, failed []identity.Row) error {
	for _, r := range failed {
		if err := j.checkGroup(groups[r.Group].words, r.Group); err != nil {
			return err
		}
	}
	return fmt.Errorf("%w: a quotient modulo %d exceeds its bound", identity.ErrWitness,
		j.request.System.Modulus(failed))
}

// checkGroup looks at the identities of a group one by one.
func (j *job) checkGroup(c *chinese, group int) error {
	s := j.request.System
	g := s.Groups[group]
	prime, err := rns.NewModulus(s.Prime(g.Prime))
	if err != nil {
		return fmt.Errorf("prime: %w", err)
	}
	for at, id := range g.Identities {
		weights, groups := make([]uint64, len(g.Identities)), make([]rows, len(s.Groups))
		weights[at], groups[group] = 1, rows{[][]uint64{weights}, c}
		wrong := -1
		err := j.sums(groups, func(_, _ int, residues [][]uint64) {
			wrong = c.firstIndivisible(residues, j.shape.Degree, prime)
		})
		if err != nil {
			return err
		}
		if wrong >= 0 {
			return fmt.Errorf("%w: %s does not hold at coefficient %d", identity.ErrWitness,
				j.describe(id), wrong)
		}
	}
	return nil
}

// describe names an identity by the output or the last wire that it speaks of.
func (j *job) describe(id int) string {
	s := j.request.System
	last, output := -1, false
	for _, t := range s.Identities[id].Terms {
		for _, f := range t.Factors {
			switch kind := s.Polys[f.Poly].Kind; {
			case kind == identity.KindOutput:
				last, output = f.Poly, true
			case !kind.Public() && !output:
				last = max(last, f.Poly)
			}
		}
	}
	prime := s.Prime(s.Identities[id].Prime)
	if last < 0 {
		return fmt.Sprintf("identity %d modulo %d", id, prime)
	}
	p := s.Polys[last]
	if output {
		return fmt.Sprintf("identity %d modulo %d (output %d, component %d)", id, prime, p.Index,
			p.Component)
	}
	return fmt.Sprintf("identity %d modulo %d (%s, step %d)", id, prime, p.Kind, p.Step)
}
