package squeeze_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// extremes records random nodes with numbers at the edges of what a guest may pass. What the
// Builder refuses is left out.
type extremes struct {
	b   *fhe.Builder
	rng *rand.Rand
	ids []fhe.NodeID
}

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

func (e *extremes) number() int64 {
	return pick(e.rng, 0, 0, 0, 1, -1, math.MinInt64, math.MaxInt64, 1<<62, -1<<53, e.rng.Int64())
}

func (e *extremes) frac() int { return pick(e.rng, 0, 1, 20, abi.FracBitsMax) }

func (e *extremes) constant(n int) fhe.NodeID {
	values := make([]int64, n)
	for i := range values {
		values[i] = e.number()
	}
	id, _ := e.b.Constant(values, e.frac())
	return id
}

func (e *extremes) step() {
	a, b := pick(e.rng, e.ids...), pick(e.rng, e.ids...)
	t, _ := e.b.Type(a)
	var id fhe.NodeID
	var err error
	switch e.rng.IntN(13) {
	case 0:
		id, err = e.b.Add(a, b)
	case 1:
		id, err = e.b.Sub(e.constant(t.Length), a)
	case 2:
		id, err = e.b.Mul(a, b)
	case 3:
		id, err = e.b.MulPlain(a, e.constant(t.Length))
	case 4:
		id, err = e.b.Rotate(a, e.rng.IntN(t.Period()+1))
	case 5:
		id, err = e.b.Dot(a, e.constant(t.Length))
	case 6:
		rows := 1 + e.rng.IntN(9)
		id, err = e.b.MatVec(e.constant(rows*t.Length), a, rows, t.Length)
	case 7, 8:
		id, err = e.b.Poly(a, e.constant(2+e.rng.IntN(3)))
	case 9, 10:
		degree := pick(e.rng, 2, 4, 8)
		table := make([]int64, (degree-1)*t.Length)
		for i := range table {
			table[i] = e.number() / 9 // below 2^60, beyond which the compiler refuses the table
		}
		k, _ := e.b.Constant(table, e.frac())
		id, err = e.b.Curves(a, k, degree)
	default:
		id, err = e.b.Chebyshev(a, e.constant(2+e.rng.IntN(8)), e.number(), e.number(), e.frac())
	}
	if err == nil {
		e.ids = append(e.ids, id)
	}
}

// extremeProgram returns a Program of one input of that length, nil if no output can be made.
func extremeProgram(t *testing.T, rng *rand.Rand, length int) *fhe.Program {
	t.Helper()
	e := &extremes{b: record(t, "insecure-10-8").b, rng: rng}
	x, err := e.b.Input(abi.Input{
		Name: "x", Packing: pick(rng, abi.PackSlots, abi.PackSlots, abi.PackCoeffs), Length: length,
		Bound: pick(rng, 1, 8, 1<<30), ScaleBits: pick(rng, 0, 0, 0, 1, 20, 50),
	})
	if err != nil {
		t.Fatal(err)
	}
	e.ids = []fhe.NodeID{x}
	for range 1 + rng.IntN(6) {
		e.step()
	}
	if e.b.Output("y", e.ids[len(e.ids)-1]) != nil {
		return nil
	}
	prog, err := e.b.Finish()
	if err != nil {
		t.Fatal(err)
	}
	return prog
}

// TestExtremePrograms: whatever a guest records, the compiler refuses it or makes a valid Plan,
// with lossy passes and without. A panic would be one of the node that registers the module.
func TestExtremePrograms(t *testing.T) {
	model := fhe.ReadModel(make([]byte, 16))
	compiled := 0
	for seed := range uint64(400) {
		rng := rand.New(rand.NewPCG(seed, 5))
		length := 1 + rng.IntN(8)
		prog := extremeProgram(t, rng, length)
		if prog == nil {
			continue
		}
		opts := squeeze.Options{RotationKeysMax: rng.IntN(4)}
		if rng.IntN(2) == 0 {
			opts.Loss = &squeeze.Allowance{Bits: 1 + rng.IntN(16), Examples: map[string]fhe.ModelRange{
				"x": {Digest: model.Digest(), Type: abi.Int8, Count: 2 * length},
			}}
		}
		for _, opts.Version = range []squeeze.Version{"", squeeze.VersionCalc} {
			c, err := squeeze.CompileWith(prog, model, encode.New(), opts)
			if err != nil {
				continue
			}
			compiled++
			if _, err := c.Noise(); c.Plan.Check() != nil || err != nil {
				t.Errorf("seed %d: %v, noise %v\n%s", seed, c.Plan.Check(), err, prog.Text())
			}
		}
	}
	if compiled < 80 {
		t.Errorf("only %d Programs were compiled", compiled)
	}
}
