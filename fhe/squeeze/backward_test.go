package squeeze_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// wideSum returns a weighted sum of cubes, and an input on which it is steepest.
func wideSum(t *testing.T, width int) (prog *fhe.Program, inputs, want map[string][]float64) {
	t.Helper()

	r := record(t, "insecure-10-4")
	x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: width, Bound: 1})
	cubes := r.id(r.b.Mul(r.id(r.b.Mul(x, x)), x))
	weights := slices.Repeat([]int64{2}, width)
	weights[0], weights[1] = 1, 3
	r.output("y", r.id(r.b.Dot(cubes, r.constant(4, weights...))))

	inputs = map[string][]float64{"x": slices.Repeat([]float64{1}, width)}

	return r.finish(), inputs, map[string][]float64{"y": {float64(width) / 8}}
}

// A node must spread its room over all terms of a sum. Only the backward walk knows that, and a
// node reaches nearly as much of its bound as of that for one term.
func TestGuaranteeCoversWideSums(t *testing.T) {
	for _, width := range []int{4, 16} {
		cheatOnSum(t, width)
	}
}

func cheatOnSum(t *testing.T, width int) {
	t.Helper()
	prog, inputs, want := wideSum(t, width)
	s := newSession(t, prog.Params)

	one := compile(t, prog)
	bound := sure(one.Guarantee()).Outputs[0].Proven
	reached(t, s.cheat(t, one, inputs, want, fhetest.Aim{Values: []int{0}}), bound, 1./32)

	many := sure(manyOf(t, prog))
	inputs, want = fillPlaces(inputs, many.Places), fillPlaces(want, many.Places)
	bound = sure(many.GuaranteeOfCopies(3)).Outputs[0].Proven
	reached(t, s.cheat(t, many, inputs, want, fhetest.Aim{Values: []int{1, 2, 7}}), bound, 1./32)
}

func TestGuaranteeCoversRandomCheats(t *testing.T) {
	runs, worst := 0, 0.0
	for seed := range uint64(slowtest.Or(10, 100)) {
		prog := randomProgram(t, seed)
		version := []squeeze.Version{squeeze.Version4, squeeze.VersionCalc.Many()}[seed%2]
		c, err := squeeze.CompileWith(prog, fhe.Model{}, encode.New(), squeeze.Options{
			Version: version, Outputs: declaredOutputs(prog, genBound),
		})
		if errors.Is(err, fhe.ErrDepth) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}

		inputs := randomQuestion(prog, seed)
		want := fillPlaces(sure(fhe.EvalClear(prog, fhe.Model{}, inputs)), c.Places)
		inputs = fillPlaces(inputs, c.Places)

		var aim fhetest.Aim
		for place := range min(c.Places, 1+int(seed)%7) {
			aim.Values = append(aim.Values, c.Plan.Outputs[0].Length-1-place)
		}

		bound := sure(c.GuaranteeOfCopies(len(aim.Values))).Outputs[0].Proven
		share := math.Abs(newSession(t, prog.Params).cheat(t, c, inputs, want, aim)) / bound
		if share > 1 {
			t.Errorf("seed %d: the error is %.2f times its bound", seed, share)
		}
		runs, worst = runs+1, max(worst, share)
	}

	t.Logf("%d runs; the largest error is %.3f of its bound", runs, worst)
	if worst < 1./32 {
		t.Error("the cases are too weak to test the bound")
	}
}

// An error beyond an output's length, or at another place, can wrap around the modulus and spoil
// every value.
func TestGuaranteeCoversOtherSlots(t *testing.T) {
	r := record(t, "insecure-10-4")
	r.output("y", r.curves(r.slots("x", 3), 2))
	prog := r.finish()

	for _, version := range squeeze.WithMany([]squeeze.Version{squeeze.Version5}) {
		c := sure(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), squeeze.Options{Version: version}))
		last := len(c.Encoded) - 1 // It is added to the result.
		k, values := c.Plan.Constants[last], slices.Clone(c.Values[last])
		values[len(values)-1] = 8 << k.Frac
		c.Encoded[last] = sure(encode.New().EncodeConstant(c.Plan.Params, k, values))

		if have := sure(c.GuaranteeOfCopies(c.Places)).Outputs[0].Proven; have < 8 {
			t.Errorf("%s: the last slot is off by 8, but the bound is %g", version, have)
		}
	}
}

// A node can make one place wrap, although the mean of many would stay far below the modulus.
func TestCopiesDoNotPreventWrapping(t *testing.T) {
	r := record(t, "insecure-10-4")
	x := r.input(abi.Input{Name: "x", Packing: abi.PackSlots, Length: 1, Bound: 1 << 12})
	r.output("y", r.id(r.b.Mul(r.id(r.b.Mul(x, x)), x)))
	c := sure(manyOf(t, r.finish()))

	c.Declared = declared(1, 1)
	alone := sure(c.Guarantee()).Outputs[0].Proven
	if alone < 2 || alone > 16 {
		t.Fatalf("one place is off by %g, which does not suit the test", alone)
	}

	c.Declared = declared(1, 31) // The output wraps at 32.
	if have := sure(c.GuaranteeOfCopies(c.Places)).Outputs[0].Proven; have < 32 {
		t.Errorf("the bound is %g", have)
	}
}

// Only a Plan that misses its tolerance otherwise gets the new version, whichever was asked for.
func TestBackwardVersionIsLastResort(t *testing.T) {
	prog, _, _ := wideSum(t, 16)
	m := &abi.Manifest{Outputs: declared(1, 8)}
	frozenBits := sure(compile(t, prog).Noise()).Outputs[0].ProvenBits + 3

	for _, v := range []squeeze.Version{"", squeeze.Version4, squeeze.VersionBackward} {
		for more, want := range []squeeze.Version{squeeze.Version4, squeeze.VersionBackward} {
			m.ToleranceBits = frozenBits + 4*more
			if more == 0 {
				m.ToleranceBits--
			}

			c := sure(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), v.OptionsFor(m, nil)))
			err := sure(c.Noise()).Check(m.Outputs, m.ToleranceBits)
			if c.Squeezer != string(want) || err != nil {
				t.Errorf("%q with %d bits: the Plan is of %s, %v", v, m.ToleranceBits, c.Squeezer, err)
			}
		}
	}

	options := squeeze.VersionBackward.Many().OptionsFor(m, nil)
	c := sure(squeeze.CompileWith(prog, fhe.Model{}, encode.New(), options))
	if c.Squeezer != string(squeeze.VersionBackward.Many()) || c.Places < 2 {
		t.Errorf("the Plan for many is of %s, and has %d places", c.Squeezer, c.Places)
	}
}

// TestFrozenBackwardBounds holds the version to the bounds by which it admits Plans.
func TestFrozenBackwardBounds(t *testing.T) {
	var text strings.Builder
	for _, family := range append(frozenFamilies(), frozenFamily{"curves", 0, frozenCurves}) {
		for i := range 4 {
			d := dice(i)
			of := family.make(t, &d)
			of.options.Version = squeeze.WithMany([]squeeze.Version{squeeze.VersionBackward})[i%2]
			c, err := squeeze.CompileWith(of.program, of.model, encode.New(), of.options)
			if err != nil {
				continue // TestFrozenPlans has the refusals.
			}

			c.Backward = true
			fmt.Fprintf(&text, "%s %d: Plan %x", family.name, i, short(c.Plan.Digest()))
			for _, o := range sure(c.Noise()).Outputs {
				fmt.Fprintf(&text, ", proven %x", o.Proven)
			}
			text.WriteByte('\n')
		}
	}

	frozen(t, squeeze.VersionBackward, "bounds", text.String())
}
