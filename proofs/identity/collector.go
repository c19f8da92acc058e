package identity

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/rns"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// recordStretch is the number of coefficients that one core converts at a time.
const recordStretch = 2048

// Collector receives the integers of one run of the Plan from an engine. It is not safe for
// concurrent use.
type Collector struct {
	system *System
	wires  [][]int64
	// parts are the wires of a recorded integer polynomial.
	parts map[recorded][]int
	// there says which wires are there: in wires or, beyond memory bytes, in the spool.
	there  []bool
	memory int64
	dir    string
	spool  *spool
	// fast and cores are the arguments of [Collector.Accelerate], or nil.
	fast  func(q uint64, logN int) (Arithmetic, bool)
	cores *cores.Pool
	// moduli has the primes that were recorded so far.
	moduli map[uint64]rns.Modulus
}

// recorded names an integer polynomial as engines do.
type recorded struct {
	kind        Kind
	step, index int
}

var _ fhe.Recorder = (*Collector)(nil)

// NewCollector returns a Collector for one run.
func NewCollector(s *System) *Collector {
	c := &Collector{
		system: s, wires: make([][]int64, s.Quotients-s.Wires), parts: make(map[recorded][]int),
		there: make([]bool, s.Quotients-s.Wires), memory: math.MaxInt64,
		moduli: make(map[uint64]rns.Modulus),
	}
	for i, p := range s.Polys[s.Wires:s.Quotients] {
		index := p.Component
		if p.Kind == KindDigit {
			index = p.Index
		}
		id := recorded{p.Kind, p.Step, index}
		c.parts[id] = append(c.parts[id], s.Wires+i)
	}
	return c
}

// Spool bounds the memory of the collected coefficients: beyond memory bytes they go to a temporary
// file in dir, or in the system's temporary directory if dir is empty. It is called before the
// first Record; the Witness must be closed in the end, and the Collector if there is none. Reading
// a wire back takes a fraction of the time of recording it again.
func (c *Collector) Spool(dir string, memory int64) { c.dir, c.memory = dir, memory }

// Accelerate makes the Collector work on the free cores of a pool. [Collector.Witness] then
// computes modulo each prime q, in the ring of degree 2^logN, with the arithmetic that fast
// returns. Where fast reports false, package rns is used.
func (c *Collector) Accelerate(pool *cores.Pool, fast func(q uint64, logN int) (Arithmetic, bool)) {
	c.cores, c.fast = pool, fast
}

// Close removes the file of a Collector that has not returned a Witness, because the run failed.
// Once [Collector.Witness] has returned one, the file is the Witness's and Close does nothing; it
// may be called twice. The Collector must not be used any more.
func (c *Collector) Close() error {
	s := c.spool
	c.spool = nil
	if s == nil {
		return nil
	}
	return s.close()
}

// keep takes the coefficients of a wire, which are within their bound.
func (c *Collector) keep(at int, coeffs []int64) error {
	i := at - c.system.Wires
	c.there[i] = true
	if c.memory -= 8 * int64(len(coeffs)); c.memory >= 0 {
		c.wires[i] = coeffs
		return nil
	}
	if c.spool == nil {
		var err error
		if c.spool, err = newSpool(c.dir, len(coeffs)); err != nil {
			return err
		}
	}
	c.wires[i] = nil
	return c.spool.write(i, coeffs)
}

// Record takes one polynomial. It returns [ErrWitness] for one that the Plan does not have
// or whose integers do not fit its wires. Digits that are other polynomials are let go.
func (c *Collector) Record(w fhe.Wire) error {
	kinds := map[fhe.WireKind]Kind{
		fhe.WireDigit: KindDigit, fhe.WireModDown: KindModDown, fhe.WireRescale: KindRescale,
	}
	wires, ok := c.parts[recorded{kinds[w.Kind], w.Step, w.Index}]
	if !ok {
		if w.Kind == fhe.WireDigit {
			return nil
		}
		return fmt.Errorf("%w: step %d recorded integers that the plan does not have",
			ErrWitness, w.Step)
	}

	parts, err := c.split(w, wires)
	if err != nil {
		return fmt.Errorf("%w: step %d: %w", ErrWitness, w.Step, err)
	}
	for k, at := range wires {
		if err := c.keep(at, parts[k]); err != nil {
			return err
		}
	}
	return nil
}

// split converts recorded residues to the coefficients of their wires, and checks their bounds.
func (c *Collector) split(w fhe.Wire, wires []int) ([][]int64, error) {
	n := c.system.Plan.Params.N()
	wrongLength := func(limb []uint64) bool { return len(limb) != n }
	if len(w.Limbs) != len(w.Primes) || slices.ContainsFunc(w.Limbs, wrongLength) {
		return nil, fmt.Errorf("the record needs %d residues for each prime", n)
	}
	radix, err := c.radix(w.Primes)
	if err != nil {
		return nil, err
	}

	parts := make([][]int64, len(wires))
	for k := range parts {
		parts[k] = make([]int64, n)
	}
	var tooLarge atomic.Bool
	c.cores.Each((n+recordStretch-1)/recordStretch, func(i int) {
		from, to := i*recordStretch, min((i+1)*recordStretch, n)
		if !c.system.Split(stretchOf(parts, from, to), wires, radix, stretchOf(w.Limbs, from, to)) {
			tooLarge.Store(true)
		}
	})

	if tooLarge.Load() {
		return nil, fmt.Errorf("a coefficient of %s exceeds its bound", c.system.Polys[wires[0]])
	}
	return parts, nil
}

// stretchOf returns the same range of coefficients of several polynomials.
func stretchOf[T any](polys [][]T, from, to int) [][]T {
	out := make([][]T, len(polys))
	for i, poly := range polys {
		out[i] = poly[from:to]
	}
	return out
}

// radix returns the conversion from residues modulo some primes.
func (c *Collector) radix(primes []uint64) (*rns.Radix, error) {
	moduli := make([]rns.Modulus, len(primes))
	for i, q := range primes {
		if _, known := c.moduli[q]; !known {
			m, err := rns.NewModulus(q)
			if err != nil {
				return nil, err
			}
			c.moduli[q] = m
		}
		moduli[i] = c.moduli[q]
	}
	return rns.NewRadix(moduli)
}

// Witness returns the collected wires, with the values that identities define. It is called once
// and takes the file over. public are the task's; outputs need not be there yet. It returns
// [ErrWitness] if a wire was not recorded or exceeds its bound, and [ErrPublic] if a public
// polynomial is missing.
func (c *Collector) Witness(public *Publics) (*Witness, error) {
	s := c.system
	w := &Witness{first: s.Wires, wires: c.wires}
	var missing []int
	for at := s.Wires; at < s.Quotients; at++ {
		if c.there[at-s.Wires] {
			continue
		}
		if _, ok := s.defined[at]; !ok {
			return nil, fmt.Errorf("%w: %s was not recorded", ErrWitness, s.Polys[at])
		}
		missing = append(missing, at)
	}

	v := newEvaluation(s, public, w, c.cores, c.fast)
	for len(missing) > 0 {
		w.spool = c.spool
		values, err := v.define(missing)
		if err != nil {
			return nil, err
		}
		for i, coeffs := range values {
			if err := c.keep(missing[i], coeffs); err != nil {
				return nil, err
			}
		}
		missing = missing[len(values):]
	}

	w.spool, c.spool = c.spool, nil
	return w, nil
}
