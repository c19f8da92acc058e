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
		j.high[at] = groups[group].words.split(residues, j.shape.Degree*(s.HBlocks+1), j.shape.Degree)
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
		if counts[i] = wordCount(width + quotientSlack); counts[i] > wholeMax {
			return nil, nil, fmt.Errorf("%w: a quotient of %d bits", identity.ErrBound, width)
		}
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
		companion := w.m.Shoup(inverse)
		out[k] = make([]uint64, j.shape.Degree)
		for i := range out[k] {
			out[k][i] = w.m.MulShoup(residues[k][i], inverse, companion)
		}
	}
	return out
}

// cut writes the parts of an equation's quotient, the sum of those of its combinations, and reports
// whether they are within their bounds. A combination that its prime does not divide has an
// enormous quotient modulo the other primes: it does not fit the parts.
func (j *job) cut(c *chinese, summands [][][]uint64, polys []int) bool {
	s := j.request.System
	out := make([][]int64, len(polys))
	for k, poly := range polys {
		out[k] = make([]int64, j.shape.Degree)
		j.quotients[poly-s.Quotients] = out[k]
	}
	ok := true
	for i := range j.shape.Degree {
		var digits [wordsMax]uint64
		for k, w := range c.words {
			for _, x := range summands {
				digits[k] = w.m.Add(digits[k], x[k][i])
			}
		}
		c.digits(&digits)
		words, negative := c.integer(&digits)
		ok = ok && split(out, i, words, negative)
		for k, poly := range polys {
			bound := s.Polys[poly].Bound
			ok = ok && out[k][i] <= bound && out[k][i] >= -bound
		}
	}
	return ok
}

// split writes the balanced parts in base 2^48 of an integer at coefficient i, and reports
// whether it fits.
func split(out [][]int64, i int, words [wholeWords]uint64, negative bool) bool {
	const mask = 1<<identity.PartBits - 1
	carry := int64(0)
	for k := range out {
		at := k * identity.PartBits
		low := words[at/64] >> (at % 64)
		if at%64 > 0 && at/64+1 < len(words) {
			low |= words[at/64+1] << (64 - at%64)
		}
		var d int64
		if k < len(out)-1 {
			d = int64(low&mask) + carry
			carry = 0
			if d >= 1<<(identity.PartBits-1) {
				d -= 1 << identity.PartBits
				carry = 1
			}
		} else {
			if low>>62 != 0 || beyond(words, at+64) {
				return false
			}
			d = int64(low) + carry
		}
		if negative {
			d = -d
		}
		out[k][i] = d
	}
	return true
}

// beyond reports whether a bit from position at on is set.
func beyond(words [wholeWords]uint64, at int) bool {
	for i := range words {
		switch {
		case at <= i*64:
			if words[i] != 0 {
				return true
			}
		case at < (i+1)*64:
			if words[i]>>(at%64) != 0 {
				return true
			}
		}
	}
	return false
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
			for i := j.shape.Degree - 1; i >= 0; i-- {
				var digits [wordsMax]uint64
				for k := range c.words {
					digits[k] = residues[k][i]
				}
				if c.digits(&digits); c.modulo(&digits, prime) != 0 {
					wrong = i
				}
			}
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
