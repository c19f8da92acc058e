package native

import (
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

// Rates predict how long runs take on one core of this machine, from their kernel calls ([Count])
// and how long each kind of call takes here. That is measured when a Plan needs it for the first
// time: some 10 ms for the first Plan. Rates are not safe for concurrent use.
type Rates struct {
	// Sustained selects the mean speed of the kernels instead of their best, for machines whose speed
	// varies. Measuring it takes up to a second. It must be set before the first prediction.
	Sustained bool

	params *fhe.Params
	clock  func() time.Duration
	primes []*kernel.Prime
	turn   *kernel.Automorphism
	// values are as many vectors as a run has, loaded as many as some keys have, which are read less
	// often. hot are operands that stay in the cache, out is a result that does.
	values, loaded ring
	hot            [][]uint64
	out            []uint64
	// each is how long a call takes for each residue, in nanoseconds.
	each map[ratedCall]float64
}

// ratedCall is a kind of call with keys and constants from one of the rings.
type ratedCall struct {
	kernel.Call

	from *ring
}

const (
	// rateValues is the number of vectors of a run that calls are measured on, rateKeys the number of
	// keys, which take rateBytes at most.
	rateValues = 64
	rateKeys   = 4
	rateBytes  = 64 << 20
	// Calls that set rateResidues are measured together, since clocks of the processor's time tell
	// microseconds at best. The fastest of rateRounds such measurements counts.
	rateResidues = 1 << 17
	rateRounds   = 5
	// A sustained rate is measured on one in sustainedShare of a Plan's calls, up to sustainedRounds.
	sustainedShare, sustainedRounds = 20, 200
)

// opCheck is the check that inputs and results of a run are canonical, which package fhe makes.
const opCheck kernel.Op = "check"

// NewRates prepares to measure a path for a parameter set. clock tells the time
// since any moment; on a busy machine it should tell the processor's time that this process took.
func NewRates(path kernel.Path, p *fhe.Params, clock func() time.Duration) (*Rates, error) {
	if err := supports(p); err != nil {
		return nil, err
	}
	r := &Rates{params: p, clock: clock, each: map[ratedCall]float64{}}
	// A basis has up to alpha primes, and there is one more to convert to, on which calls are
	// measured. That is not the first prime of the set, which is wider and may have slower kernels.
	terms := p.Alpha()
	if p.Invariant() { // The fused division converts more terms than a basis has primes.
		terms = p.MaxLevel()
	}
	for _, q := range slices.Backward(p.ModuliQP()[:terms+1]) {
		prime, err := kernel.NewPrime(path, q, p.LogN())
		if err != nil {
			return nil, fmt.Errorf("measure kernels: %w", err)
		}
		r.primes = append(r.primes, prime)
	}
	var err error
	if r.turn, err = kernel.NewAutomorphism(p.LogN(), p.GaloisElement(1)); err != nil {
		return nil, fmt.Errorf("measure kernels: %w", err)
	}
	digits := p.Digits(p.MaxLevel())
	r.hot, r.out = vectors(max(terms, digits), p.N()), make([]uint64, p.N())
	r.values.list = vectors(rateValues, p.N())
	r.loaded.list = vectors(min(rateKeys*2*digits*len(p.ModuliQP()), rateBytes/wordBytes/p.N()), p.N())
	return r, nil
}

// vectors returns vectors of ones, which are reduced modulo every prime, spaced like limbs.
func vectors(count, n int) [][]uint64 {
	backing := allocate(count * (n + limbPadding))
	for i := range backing {
		backing[i] = 1
	}
	out := make([][]uint64, count)
	for i := range out {
		out[i] = backing[i*(n+limbPadding):][:n:n]
	}
	return out
}

// Predict returns how long a run of a Plan takes on one core. The Plan must be one for the
// parameter set.
func (r *Rates) Predict(p *fhe.Plan) (time.Duration, error) {
	tally, err := Count(p)
	if err != nil {
		return 0, err
	}
	if !p.Params.Equal(r.params) {
		return 0, fmt.Errorf("%w: rates for %s, a plan for %s", fhe.ErrParams, r.params, p.Params)
	}
	limbs := 0
	for _, in := range p.Inputs {
		limbs += 2 * in.Count * (in.Level + 1)
	}
	for _, o := range p.Outputs {
		limbs += 2 * (o.Level + 1)
	}
	tally[kernel.Call{Op: opCheck, Terms: 1}] = int64(limbs * p.Params.N())
	sum := 0.0
	from := &r.values
	if loadedLimbs(p) > len(from.list) {
		from = &r.loaded
	}
	for kind, residues := range tally {
		call := ratedCall{kind, from}
		if _, ok := r.each[call]; !ok {
			if r.each[call], err = r.measure(call, residues); err != nil {
				return 0, err
			}
		}
		sum += r.each[call] * float64(residues)
	}
	return time.Duration(sum), nil
}

// loadedLimbs returns the limbs of the keys and constants of a Plan.
func loadedLimbs(p *fhe.Plan) int {
	need := p.KeyNeed()
	level := need.Level(p.Params)
	limbs := 2 * len(need.Elements()) * p.Params.Digits(level) * (level + 1 + p.Params.PCount())
	for _, c := range p.Constants {
		limbs += c.Level + 1
	}
	return limbs
}

// measure returns the nanoseconds for each residue that a call sets. A Plan needs so many residues.
func (r *Rates) measure(c ratedCall, residues int64) (float64, error) {
	do, err := r.call(c)
	if err != nil {
		return 0, err
	}

	rounds := int64(rateRounds)
	if r.Sustained {
		rounds = min(max(rounds, residues/rateResidues/sustainedShare), sustainedRounds)
	}

	times := make([]time.Duration, rounds)
	var sum time.Duration
	for i := range times {
		start := r.clock()
		for range rateResidues / r.params.N() {
			do()
		}
		times[i] = r.clock() - start
		sum += times[i]
	}

	took := slices.Min(times)
	if r.Sustained { // The slowest round is usually the first, which fills the caches.
		took = (sum - slices.Max(times)) / time.Duration(rounds-1)
	}
	return float64(took.Nanoseconds()) / rateResidues, nil
}

// ring gives its vectors out in turns, so that each was used longest ago.
type ring struct {
	list [][]uint64
	at   int
}

func (r *ring) next() []uint64 {
	r.at = (r.at + 1) % len(r.list)
	return r.list[r.at]
}

func (r *ring) several(count int) [][]uint64 {
	out := make([][]uint64, count)
	for i := range out {
		out[i] = r.next()
	}
	return out
}

// call returns a call of that kind on operands that lie where those of a run do: what was computed
// just before is in the cache, other values may be, keys and constants are not.
func (r *Rates) call(c ratedCall) (func(), error) {
	p, v, hot, out := r.primes[0], &r.values, r.hot[0], r.out
	from := r.primes[1].Modulus().Value()
	switch c.Op {
	case kernel.OpForward:
		return func() { p.Forward(out, v.next()) }, nil
	case kernel.OpForwardLazy:
		return func() { p.ForwardLazy(out, v.next()) }, nil
	case kernel.OpForwardCentred:
		return func() { p.ForwardCentred(out, v.next(), from, from/2, nil) }, nil
	case kernel.OpInverse:
		return func() { p.Inverse(out, v.next()) }, nil
	case kernel.OpAdd:
		return func() { p.Add(v.next(), v.next(), v.next()) }, nil
	case kernel.OpMul:
		return func() { p.Mul(v.next(), v.next(), c.from.next()) }, nil
	case kernel.OpScale:
		return func() { p.Scale(v.next(), v.next(), 1) }, nil
	case kernel.OpSubScale:
		return func() { p.SubScale(v.next(), v.next(), hot, 1) }, nil
	case kernel.OpSubScaleAdd:
		return func() { p.SubScaleAdd(v.next(), v.next(), hot, 1, v.next()) }, nil
	case kernel.OpCentre:
		return func() { p.Centre(out, v.next(), from, from/2) }, nil
	case kernel.OpPermute:
		return func() { r.turn.Apply(v.next(), hot) }, nil
	case opCheck:
		moduli := []uint64{p.Modulus().Value()}
		return func() { _ = fhe.Poly{Limbs: [][]uint64{v.next()}}.Check(len(hot), moduli) }, nil
	default:
		return r.callOfMany(c)
	}
}

// callOfMany is call for those that take lists of operands.
func (r *Rates) callOfMany(c ratedCall) (func(), error) {
	p, v, terms := r.primes[0], &r.values, c.Terms
	switch c.Op {
	case kernel.OpDot:
		return func() { p.Dot(v.next(), v.several(terms), v.several(terms)) }, nil
	case kernel.OpDotTwo:
		if terms > len(r.hot) { // a sum of products with constants, and not of digits with a key
			return func() {
				p.DotTwo(v.next(), v.next(), c.from.several(terms), v.several(terms), v.several(terms))
			}, nil
		}
		return func() {
			p.DotTwo(v.next(), v.next(), r.hot[:terms], c.from.several(terms), c.from.several(terms))
		}, nil
	case kernel.OpSplit, kernel.OpConvert, kernel.OpForwardConverted:
	default:
		return nil, fmt.Errorf("%w: no rate for %q", fhe.ErrUnsupported, c.Op)
	}
	terms = min(terms, len(r.primes)-1)
	basis, err := kernel.NewBasis(r.primes[1 : 1+terms])
	if err != nil {
		return nil, fmt.Errorf("measure kernels: %w", err)
	}
	estimates := make([]uint64, len(r.out))
	if c.Op == kernel.OpSplit {
		return func() { basis.Split(v.several(terms), estimates, r.hot[:terms]) }, nil
	}
	to := basis.To(p)
	if c.Op == kernel.OpConvert {
		// A tiled layout converts to many primes at once. Here each gets a part of one vector.
		n := len(r.out) / kernel.TargetsMax
		all := slices.Repeat([]*kernel.Conversion{to}, kernel.TargetsMax)
		return func() {
			y := v.several(terms)
			for i := range y {
				y[i] = y[i][:n]
			}
			basis.ApplyAll(slices.Collect(slices.Chunk(v.next(), n)), all, y, estimates[:n])
		}, nil
	}
	return func() { to.Forward(r.out, r.hot[:terms], estimates, nil) }, nil
}
