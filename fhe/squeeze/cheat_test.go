package squeeze_test

import (
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// cheat returns by how much a node that knows the secret moves the mean of the values it aims at.
func (s *session) cheat(
	t *testing.T, c *fhe.Compiled, inputs, want map[string][]float64, aim fhetest.Aim,
) float64 {
	t.Helper()
	got := s.run(t, sure(fhetest.Cheating(c, s.secret, inputs, aim)), inputs)

	name, sum := c.Plan.Outputs[aim.Output].Name, 0.0
	for _, value := range aim.Values {
		sum += got[name][value] - want[name][value]
	}

	return sum / float64(len(aim.Values))
}

// reached fails unless an error is between the given share of its bound and a quarter. The bound
// must also hold for a secret of eight deviations, and that of the test has about one.
func reached(t *testing.T, off, bound, least float64) {
	t.Helper()
	t.Logf("the error is %.3g, %.3f of its bound", off, off/bound)
	if off > bound/4 || off < least*bound {
		t.Errorf("the error is %.3g times its bound, want %.3g to 0.25", off/bound, least)
	}
}

// cube returns a Program whose error is mostly a node's, and an input on which it is steepest.
func cube(t *testing.T) (prog *fhe.Program, inputs, want map[string][]float64) {
	t.Helper()
	r := record(t, "insecure-10-4")
	x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 2, Bound: 1})
	r.output("y", r.id(r.b.Mul(r.id(r.b.Mul(x, x)), x)))

	return r.finish(), map[string][]float64{"x": {1, 1}}, map[string][]float64{"y": {1, 1}}
}

// A node does best if it spreads its room over all repetitions. A decoder that read only the first
// of them would get sixteen times as much from a node that aims there.
func TestGuaranteeCoversRepetitions(t *testing.T) {
	prog, inputs, want := cube(t)
	c, s := compile(t, prog), newSession(t, prog.Params)
	bound := sure(c.Guarantee()).Outputs[0].Proven

	if slot := sure(c.Noise()).Outputs[0].Proven; bound > slot/16 {
		t.Errorf("the bound on the mean is %g, and that on a slot %g", bound, slot)
	}

	for _, repetitions := range []int{1, 16, 256} {
		least := math.Sqrt(float64(repetitions)) / 512
		for value := range 2 {
			aim := fhetest.Aim{Values: []int{value}, Repetitions: repetitions}
			reached(t, s.cheat(t, c, inputs, want, aim), bound, least)
		}
	}

	lower := fhetest.Aim{Values: []int{0}, Lower: true}
	reached(t, -s.cheat(t, c, inputs, want, lower), bound, 1./16)
}

// fillPlaces puts one question, or its results, into every place.
func fillPlaces(vectors map[string][]float64, places int) map[string][]float64 {
	out := make(map[string][]float64)
	for name, v := range vectors {
		out[name] = squeeze.Interleave(slices.Repeat([][]float64{v}, places), places)
	}

	return out
}

func TestGuaranteeCoversCopies(t *testing.T) {
	prog, inputs, want := cube(t)
	c, s := sure(manyOf(t, prog)), newSession(t, prog.Params)
	inputs, want = fillPlaces(inputs, c.Places), fillPlaces(want, c.Places)

	for _, copies := range []int{3, 16, 100, c.Places} {
		var aim fhetest.Aim
		for i := range copies {
			aim.Values = append(aim.Values, c.Places+i*37%c.Places)
		}

		bound := sure(c.GuaranteeOfCopies(copies)).Outputs[0].Proven
		reached(t, s.cheat(t, c, inputs, want, aim), bound, 1./16)
	}

	all, more := sure(c.GuaranteeOfCopies(c.Places)), sure(c.GuaranteeOfCopies(math.MaxInt))
	if all.Outputs[0] != more.Outputs[0] {
		t.Errorf("more copies than places lower the bound from %v to %v", all, more)
	}
	if _, err := c.GuaranteeOfCopies(0); !errors.Is(err, fhe.ErrRange) {
		t.Errorf("no copies: %v", err)
	}
}

// Copies do not help in a Plan whose rotations mix its places, or that has no slots.
func TestCopiesNeedPlaces(t *testing.T) {
	mixed := record(t, "insecure-10-4")
	mixed.output("y", mixed.id(mixed.b.Rotate(mixed.slots("x", 16), 1)))
	linear := record(t, "insecure-10-4")
	linear.output("y", linear.id(linear.b.Dot(linear.coeffs("x", 2, 20), linear.constant(4, 3, 5))))

	for _, r := range []recorder{mixed, linear} {
		c := sure(squeeze.Compile(r.finish(), fhe.Model{}, encode.New()))
		one := sure(c.Guarantee()).Outputs[0]

		c.Places = 4
		if got := sure(c.GuaranteeOfCopies(4)).Outputs[0]; got != one {
			t.Errorf("copies change the bound from %+v to %+v", one, got)
		}
	}
}
