package bounds

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

const weightCount, weightFrac = 256, 20

// randomProgram returns a Program with all kinds of node but forests. Every value is an output.
func randomProgram(r *rand.Rand, model fhe.Model) *fhe.Program {
	b := fhe.NewBuilder(must(fhe.ParamsByName("insecure-10b")))
	in := abi.Input{Name: "x", Packing: abi.PackSlots, Length: 1 + r.IntN(6), Bound: 1 + r.IntN(2)}
	nodes := []fhe.NodeID{must(b.Input(in))}
	w := func(n int) fhe.NodeID {
		return must(b.Model(fhe.ModelRange{
			Digest: model.Digest(), Type: abi.Int32, Offset: 4 * int64(r.IntN(weightCount-n)), Count: n,
			Frac: weightFrac,
		}))
	}
	for len(nodes) < 9 {
		x, y := nodes[r.IntN(len(nodes))], nodes[r.IntN(len(nodes))]
		n, k := must(b.Type(x)).Length, 1+r.IntN(5)
		d := fhe.Diagonals{Offsets: []int{0, -1}, Blocks: 1 + r.IntN(2), Repeat: r.IntN(3), Length: k}
		steps := []func() (fhe.NodeID, error){
			func() (fhe.NodeID, error) { return b.Add(x, y) },
			func() (fhe.NodeID, error) { return b.Sub(w(n), x) },
			func() (fhe.NodeID, error) { return b.Mul(x, y) },
			func() (fhe.NodeID, error) { return b.MulPlain(x, w(n)) },
			func() (fhe.NodeID, error) { return b.Neg(x) },
			func() (fhe.NodeID, error) { return b.Rotate(x, k-3) },
			func() (fhe.NodeID, error) { return b.Sum(x) },
			func() (fhe.NodeID, error) { return b.Dot(x, w(n)) },
			func() (fhe.NodeID, error) { return b.MatVec(w(k*n), x, k, n) },
			func() (fhe.NodeID, error) { return b.MatMul(w(max(1, k*n/2)), x, k, n/2, 2) },
			func() (fhe.NodeID, error) { return b.Poly(x, w(k+1)) },
			func() (fhe.NodeID, error) { return b.Chebyshev(x, w(2<<k), -9, int64(6+k), 2) },
			func() (fhe.NodeID, error) { return b.Curves(x, w((2<<(k%3)-1)*n), 2<<(k%3)) },
			func() (fhe.NodeID, error) { return b.Bound(x, k+1) },
			func() (fhe.NodeID, error) { return b.Diagonals(x, w(2*(d.Blocks+d.Repeat)), d) },
		}
		if id, err := steps[r.IntN(len(steps))](); err == nil {
			nodes = append(nodes, must(id, b.Output(fmt.Sprint("y", id), id)))
		}
	}
	return must(b.Finish())
}

// randomModels returns a model, the same with rounded weights, and their differences.
func randomModels(r *rand.Rand) (exact, rounded fhe.Model, rounding []float64) {
	var a, b []byte
	for range weightCount {
		v, e := r.IntN(2<<weightFrac)-1<<weightFrac, r.IntN(65)-32
		a = binary.LittleEndian.AppendUint32(a, uint32(v+e))
		b = binary.LittleEndian.AppendUint32(b, uint32(v))
		rounding = append(rounding, math.Ldexp(float64(e), -weightFrac))
	}
	return fhe.ReadModel(a), fhe.ReadModel(b), rounding
}

// TestRandomPrograms compares the ranges with the clear twin, at corners and inner points.
func TestRandomPrograms(t *testing.T) {
	var values, excesses, nearEnd int
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		exact, rounded, rounding := randomModels(r)
		prog := randomProgram(rand.New(rand.NewPCG(seed, 1)), rounded)
		ideal := randomProgram(rand.New(rand.NewPCG(seed, 1)), exact)
		result := must(Of(prog, rounded, func(m fhe.ModelRange) []float64 {
			return rounding[m.Offset/4:][:m.Count]
		}))
		for range 50 {
			x := make([]float64, prog.Nodes[0].Type.Length)
			for i := range x {
				x[i] = float64(prog.Nodes[0].Bound) * min(max(4*r.Float64()-2, -1), 1)
			}
			inputs := map[string][]float64{"x": x}
			got, err := fhe.EvalRequest(prog, rounded, inputs, nil)
			if err != nil {
				if excesses++; len(result.Excesses) == 0 {
					t.Fatalf("seed %d: no excess was predicted: %v", seed, err)
				}
				continue
			}
			for name, want := range must(fhe.EvalClear(ideal, exact, inputs)) {
				for i, v := range got[name] {
					b := result.Outputs[name][i]
					slack := 1e-11 * (1 + math.Abs(v))
					if !(v >= b.Low-slack && v <= b.High+slack && math.Abs(v-want[i]) <= b.Error+slack) {
						t.Fatalf("seed %d: %s[%d] is %v (unrounded %v), outside %+v", seed, name, i, v, want[i], b)
					}
					if values++; math.Abs(v) > 0.9*b.Max() {
						nearEnd++
					}
				}
			}
		}
	}
	t.Logf("%d values, %d near their bounds; %d inputs with an excess", values, nearEnd, excesses)
	if nearEnd < values/5 || excesses == 0 || excesses > 20_000 {
		t.Error("the ranges are too loose, or the Programs too tame or too wild")
	}
}

// A series with large terms that cancel must get nearly its true range.
func TestSeriesIsTight(t *testing.T) {
	var t7 []Range
	for _, c := range []float64{0, -7, 0, 56, 0, -112, 0, 64} {
		t7 = append(t7, Range{Low: c, High: c})
	}
	got := polynomials(fhe.Node{Op: fhe.NodePoly}, []Range{within(1)}, t7)
	if slices.ContainsFunc(got, func(r Range) bool { return r.Max() < 1 || r.Max() > 1.002 }) {
		t.Errorf("got %v, want -1 to 1", got)
	}
}
