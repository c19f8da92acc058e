package prover

import "github.com/cerberus-host/cerberus/fhe/native/kernel"

const (
	// productsMax is the number of products that are added up at a time, repeatedMax that of
	// products with repeated vectors, and partsMax that of vectors that join an existing sum. Their
	// operands stay in a core's cache, and the AVX2 kernels reduce a sum after every seven terms.
	productsMax, repeatedMax, partsMax = 7, 14, 6
	// noCoset takes the place of a coset for sums without products, which are computed on their
	// coefficients and need no transform.
	noCoset = -1
)

// place is where sums are evaluated: modulo one of the words, on one of its cosets or on noCoset.
type place struct{ word, coset int }

// evaluator computes sums at one place after another, for one worker. Vectors that are needed
// again are kept as long as there is room; the others are recomputed.
type evaluator struct {
	job   *job
	word  *word
	coset int
	// kept are the values of factors and sums, in the order of [terms.place]. uses counts how often
	// they will still be asked for, and lent how often they are on loan.
	kept       [][]uint64
	uses, lent []int32
	// room is the number of residues that may still be kept.
	room int64
	// free holds unused vectors by their length, and idle counts their residues.
	free map[int][][]uint64
	idle int64
}

// moveTo prepares for the given parts of identities at another place.
func (e *evaluator) moveTo(w *word, coset int, list []entry) {
	t := e.job.terms
	for _, v := range e.kept {
		if v != nil {
			e.release(v)
		}
	}
	count := len(t.factors) + len(t.sums)
	e.kept, e.uses, e.lent = make([][]uint64, count), make([]int32, count), make([]int32, count)
	e.word, e.coset, e.room = w, coset, e.job.room
	for _, x := range list {
		t.count(e.uses, x.sum)
	}
}

// vector returns a vector of n residues with arbitrary contents.
func (e *evaluator) vector(n int) []uint64 {
	if list := e.free[n]; len(list) > 0 {
		e.free[n] = list[:len(list)-1]
		e.idle -= int64(n)
		return list[len(list)-1]
	}
	// Unused vectors of other lengths count against the room, apart from a working set.
	if e.idle > e.room+int64(2*repeatedMax*e.job.degree) {
		clear(e.free)
		e.idle = 0
	}
	return make([]uint64, n)
}

func (e *evaluator) release(v []uint64) {
	e.free[len(v)] = append(e.free[len(v)], v)
	e.idle += int64(len(v))
}

// loan is a vector that [evaluator.back] takes back.
type loan struct {
	v []uint64
	// kept is where it stays, or -1.
	kept int
}

// take returns the values of a factor or a sum. Those of a factor may be a repeated vector.
func (e *evaluator) take(number int32) (loan, error) {
	at := e.job.terms.place(number)
	e.uses[at]--
	if v := e.kept[at]; v != nil {
		e.lent[at]++
		return loan{v, at}, nil
	}
	v, err := e.values(number)
	if err != nil {
		return loan{}, err
	}
	if e.uses[at] > 0 && e.room >= int64(len(v)) {
		e.kept[at] = v
		e.lent[at]++
		e.room -= int64(len(v))
		return loan{v, at}, nil
	}
	return loan{v, -1}, nil
}

// takeFull is take for a caller that cannot use a repeated vector.
func (e *evaluator) takeFull(number int32) (loan, error) {
	l, err := e.take(number)
	if err != nil || len(l.v) == e.job.degree {
		return l, err
	}
	full := e.vector(e.job.degree)
	resample(full, l.v)
	e.back(l)
	return loan{full, -1}, nil
}

func (e *evaluator) values(number int32) ([]uint64, error) {
	if number < 0 {
		return e.sum(e.job.terms.sums[-number-1])
	}
	s, err := e.job.source(number)
	if err != nil {
		return nil, err
	}
	v, n := e.vector(s.size()), e.job.degree
	e.word.values(v, s, e.coset)
	if s.repeated && e.coset != noCoset {
		n /= kernel.Repeats
	}
	if len(v) == n {
		return v, nil
	}
	out := e.vector(n)
	if e.coset == noCoset {
		spread(out, v)
	} else {
		resample(out, v)
	}
	e.release(v)
	return out, nil
}

// spread restores the zeros between the coefficients of a polynomial in X^gap.
func spread(out, coeffs []uint64) {
	clear(out)
	gap := len(out) / len(coeffs)
	for i, c := range coeffs {
		out[i*gap] = c
	}
}

// resample converts values that come in runs of equal ones to a longer or a shorter vector.
func resample(out, values []uint64) {
	if step := len(values) / len(out); step > 0 {
		for i := range out {
			out[i] = values[i*step]
		}
		return
	}
	run := len(out) / len(values)
	for k := range run {
		for i, x := range values {
			out[i*run+k] = x
		}
	}
}

// back takes vectors back. One that will not be asked for again may still be on loan: to a product
// with a sum that has it, too.
func (e *evaluator) back(loans ...loan) {
	for _, l := range loans {
		if l.kept < 0 {
			e.release(l.v)
			continue
		}
		if e.lent[l.kept]--; e.lent[l.kept] == 0 && e.uses[l.kept] <= 0 {
			e.release(l.v)
			e.kept[l.kept] = nil
			e.room += int64(len(l.v))
		}
	}
}

// combination is an unfinished sum of vectors with constants.
type combination struct {
	evaluator *evaluator
	out       []uint64
	loans     []loan
	vectors   [][]uint64
	by        []uint64
}

func (c *combination) add(l loan, by uint64) {
	c.loans, c.vectors, c.by = append(c.loans, l), append(c.vectors, l.v), append(c.by, by)
	if len(c.loans) == partsMax {
		c.flush()
	}
}

func (c *combination) flush() {
	switch e := c.evaluator; {
	case len(c.loans) == 0:
		return
	case c.out == nil && len(c.loans) == 1 && c.by[0] == 1 && c.loans[0].kept < 0:
		c.out = c.loans[0].v
		c.loans = c.loans[:0]
	case c.out == nil:
		c.out = e.vector(e.job.degree)
		e.word.elements().Combine(c.out, c.vectors, c.by)
	default:
		e.word.elements().Combine(c.out, append(c.vectors, c.out), append(c.by, 1))
	}
	c.evaluator.back(c.loans...)
	c.loans, c.vectors, c.by = c.loans[:0], c.vectors[:0], c.by[:0]
}

// sum returns the values of a sum, which is not empty, in a vector of its own.
func (e *evaluator) sum(list []summand) ([]uint64, error) {
	c := combination{evaluator: e}
	for len(list) > 0 {
		var l loan
		var err error
		n := 1
		if list[0].b == 0 {
			l, err = e.takeFull(list[0].a)
		} else {
			l, n, err = e.products(list)
		}
		if err != nil {
			return nil, err
		}
		c.add(l, residue(list[0].coef, e.word.m))
		list = list[n:]
	}
	c.flush()
	return c.out, nil
}

// products adds up the first few products of a list that have the same coefficient and suit the
// same kernel. It returns their sum without the coefficient, and their number.
func (e *evaluator) products(list []summand) (sum loan, n int, err error) {
	repeated, most := e.repeated(list[0].a), productsMax
	dot := e.word.elements().Dot
	if repeated {
		dot, most = e.word.elements().DotRepeated, repeatedMax
	}
	var loans []loan
	var a, b [][]uint64
	for _, s := range list[:min(len(list), most)] {
		if s.coef != list[0].coef || s.b == 0 || e.repeated(s.a) != repeated {
			break
		}
		right, err := e.takeFull(s.b)
		if err != nil {
			return loan{}, 0, err
		}
		left, err := e.take(s.a)
		if err != nil {
			return loan{}, 0, err
		}
		loans, a, b = append(loans, left, right), append(a, left.v), append(b, right.v)
	}
	out := e.vector(e.job.degree)
	dot(out, a, b)
	e.back(loans...)
	return loan{out, -1}, len(a), nil
}

// repeated reports whether the values of a factor or a sum are a repeated vector.
func (e *evaluator) repeated(number int32) bool {
	return number > 0 && e.job.sources[number-1].repeated
}
