package prover

import (
	"cmp"
	"slices"
	"sync"
)

// rows are the combinations of one group's identities that [job.sums] computes.
type rows struct {
	// weights has, for each combination, the coefficient of each identity.
	weights [][]uint64
	// words are the first few of the job's: as many as the combinations need.
	words *chinese
}

// entry is a part of an identity, with the identity's number, its group and its position there.
type entry struct {
	part

	identity, group, at int
}

// summation is the state of one call of [job.sums].
type summation struct {
	job    *job
	groups []rows
	// entries are in the order of the Plan's steps rather than by group. The identities of one step
	// share their wires, so that few transformed vectors are alive at a time.
	entries []entry
	// residues has the coefficients of the combinations, by group, row and word. Each place adds
	// its share under the lock of its word.
	residues [][][][]uint64
	locks    [wordsMax]sync.Mutex
}

// sums computes combinations of identities and calls do with each of them, several at a time: for
// each of its words the coefficients of the remainder by X^N+1, then those of the quotient.
func (j *job) sums(groups []rows, do func(group, row int, residues [][]uint64)) error {
	s := j.newSummation(groups)
	// Places with more work come first, so that the workers finish together.
	var places []place
	for k, w := range j.words {
		for c := range w.cosets {
			places = append(places, place{k, c})
		}
	}
	for k := range j.words {
		places = append(places, place{k, noCoset})
	}
	evaluators := make([]evaluator, j.prover.cfg.Cores.Cores())
	for i := range evaluators {
		evaluators[i] = evaluator{job: j, free: make(map[int][][]uint64)}
	}
	err := j.parallel(PhaseDivide, len(places), func(worker, i int) error {
		return s.evaluate(&evaluators[worker], places[i])
	})
	if err != nil {
		return err
	}
	var list [][2]int
	for g := range groups {
		for row := range groups[g].weights {
			list = append(list, [2]int{g, row})
		}
	}
	return j.parallel(PhaseDivide, len(list), func(_, i int) error {
		g, row := list[i][0], list[i][1]
		residues := s.residues[g][row]
		s.residues[g][row] = nil
		for k := range residues {
			j.words[k].divide(residues[k], j.shape.Degree)
		}
		do(g, row, residues)
		return nil
	})
}

func (j *job) newSummation(groups []rows) *summation {
	s := &summation{job: j, groups: groups, residues: make([][][][]uint64, len(groups))}
	for g, r := range groups {
		for range r.weights {
			residues := make([][]uint64, len(r.words.words))
			for k, w := range r.words.words {
				residues[k] = make([]uint64, len(w.cosets)*j.degree)
			}
			s.residues[g] = append(s.residues[g], residues)
		}
		for at, id := range j.request.System.Groups[g].Identities {
			if !slices.ContainsFunc(r.weights, func(row []uint64) bool { return row[at] != 0 }) {
				continue
			}
			for _, p := range j.terms.identities[id] {
				s.entries = append(s.entries, entry{p, id, g, at})
			}
		}
	}
	slices.SortStableFunc(s.entries, func(a, b entry) int {
		return cmp.Compare(a.identity, b.identity)
	})
	return s
}

// cosets returns the number of cosets that determine a product of so many factors.
func (j *job) cosets(factors int) int {
	return (factors*j.shape.Degree + j.degree - 1) / j.degree
}

// needs reports whether a part of an identity is evaluated at a place.
func (s *summation) needs(x entry, p place) bool {
	switch {
	case p.word >= len(s.groups[x.group].words.words):
		return false
	case x.factors == 1:
		return p.coset == noCoset
	default:
		return p.coset != noCoset && p.coset < s.job.cosets(x.factors)
	}
}

// partial accumulates the combinations of a group at one place, over the parts with one number of
// factors.
type partial struct {
	// values has a vector for each combination, from the first flush on.
	values [][]uint64
	// loans are the parts that have not been added yet, and at their positions in the group.
	loans []loan
	at    []int
}

// evaluate adds the share of one place to the residues.
func (s *summation) evaluate(e *evaluator, p place) error {
	list := slices.DeleteFunc(slices.Clone(s.entries), func(x entry) bool { return !s.needs(x, p) })
	e.moveTo(s.job.words[p.word], p.coset, list)
	last := make([][factorsMax + 1]int, len(s.groups))
	for i, x := range list {
		last[x.group][x.factors] = i
	}
	partials := make([][factorsMax + 1]partial, len(s.groups))
	for i, x := range list {
		l, err := e.take(x.sum)
		if err != nil {
			return err
		}
		sum, done := &partials[x.group][x.factors], i == last[x.group][x.factors]
		sum.loans, sum.at = append(sum.loans, l), append(sum.at, x.at)
		if done || len(sum.loans) == partsMax {
			sum.flush(e, s.groups[x.group].weights)
		}
		if !done {
			continue
		}
		for row, v := range sum.values {
			s.add(s.residues[x.group][row][p.word], v, p, x.factors)
			e.release(v)
		}
	}
	return nil
}

// flush adds the waiting parts to the combinations.
func (p *partial) flush(e *evaluator, weights [][]uint64) {
	var vectors [][]uint64
	var by []uint64
	for row := range weights {
		vectors, by = vectors[:0], by[:0]
		for i, l := range p.loans {
			vectors, by = append(vectors, l.v), append(by, e.word.m.Reduce(weights[row][p.at[i]]))
		}
		if row < len(p.values) {
			vectors, by = append(vectors, p.values[row]), append(by, 1)
		} else {
			p.values = append(p.values, e.vector(e.job.degree))
		}
		e.word.elements().Combine(p.values[row], vectors, by)
	}
	e.back(p.loans...)
	p.loans, p.at = p.loans[:0], p.at[:0]
}

// add adds to the coefficients of a combination the share of its values at one place, which are
// overwritten. The values are those of its parts with so many factors.
func (s *summation) add(coeffs, values []uint64, p place, factors int) {
	w := s.job.words[p.word]
	w.inverse(values, p.coset)
	s.locks[p.word].Lock()
	defer s.locks[p.word].Unlock()
	if p.coset == noCoset {
		w.Add(coeffs[:len(values)], coeffs[:len(values)], values)
		return
	}
	w.interpolate(coeffs, values, p.coset, s.job.cosets(factors))
}
