package fhe_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// walkPlan is a Plan whose vectors have a short period, and whose scales are so small that errors
// are as large as values.
type walkPlan struct {
	*known.PlanBuilder

	t      *testing.T
	rng    *rand.Rand
	period int
}

func newWalkPlan(t *testing.T, seed uint64, period int) *walkPlan {
	t.Helper()
	p, err := fhe.ParamsByName("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}

	return &walkPlan{
		PlanBuilder: known.NewPlanBuilder(p, abi.PackSlots), t: t,
		rng: rand.New(rand.NewPCG(seed, 0)), period: period,
	}
}

func (w *walkPlan) input() fhe.Reg { return w.Vector(w.period, 0, 18) }

// withConstant adds a constant of very different values to a register, or multiplies it by one.
func (w *walkPlan) withConstant(op fhe.StepOp, a fhe.Reg) fhe.Reg {
	values := make([]int64, w.period)
	for i := range values {
		values[i] = w.rng.Int64N(1<<w.rng.IntN(10)) - 8
	}

	scale := fhe.ScaleOfBits(8)
	encoded, err := encode.New().Slots(w.Plan.Params, 0, values, 8, w.period, scale)
	if err != nil {
		w.t.Fatal(err)
	}
	k, err := w.Constant(encoded, scale)
	if err != nil {
		w.t.Fatal(err)
	}
	w.Plan.Constants[k].Period = w.period

	return w.Do(fhe.Step{Op: op, A: a, Const: k})
}

// random appends a step, whose scale is that of its operand: the walks check no scales.
func (w *walkPlan) random(a, b fhe.Reg) fhe.Reg {
	var out fhe.Reg
	switch w.rng.IntN(8) {
	case 0:
		out = w.Binary(fhe.StepSub, a, b)
	case 1:
		out = w.Binary(fhe.StepTensor, a, b)
	case 2, 3:
		out = w.withConstant(fhe.StepMulConst, a)
	case 4:
		out = w.withConstant(fhe.StepAddConst, a)
	case 5:
		out = w.Do(fhe.Step{Op: fhe.StepMulInt, A: a, Int: -3})
		w.Plan.Steps[len(w.Plan.Steps)-1].Scale = fhe.ScaleOfBits(18 + w.rng.IntN(2))

		return out
	default:
		out = w.Rotate(a, fhe.NoReg, w.Plan.Params.GaloisElement(1+w.rng.IntN(3)))
	}
	w.Plan.Steps[len(w.Plan.Steps)-1].Scale = fhe.ScaleOfBits(18)

	return out
}

func (w *walkPlan) bounds(out fhe.Reg) (slot float64, means []fhe.MeanBound) {
	w.t.Helper()
	w.Output(out)
	w.Plan.Outputs[0].Length, w.Plan.Outputs[0].Period = 1, w.period

	slot, means, err := w.Compiled().WalkBounds()
	if err != nil {
		w.t.Fatal(err)
	}

	return slot, means
}

// The three walks add up the same errors in different orders. So the fixed part is the same in both
// directions, and with all the room in one slot the forward walk gives the bound on that slot.
func TestWalksAgree(t *testing.T) {
	const near = 1e-6

	tighter := 0
	for seed := range uint64(200) {
		w := newWalkPlan(t, seed, 1<<(seed%5))
		regs := []fhe.Reg{w.input(), w.input()}
		for range 12 {
			regs = append(regs, w.random(regs[len(regs)-1], regs[w.rng.IntN(len(regs))]))
		}

		slot, means := w.bounds(regs[len(regs)-1])
		forward, backward := means[0], means[1]
		whole := forward.Room * math.Sqrt(float64(w.Plan.Params.N()/w.period))

		if math.Abs(backward.Fixed/forward.Fixed-1) > near || backward.Room > forward.Room*(1+near) {
			t.Errorf("seed %d: forward %+v, backward %+v", seed, forward, backward)
		}
		if forward.Fixed+whole < slot*(1-near) || max(forward.Fixed, whole) > slot*(1+near) {
			t.Errorf("seed %d: %g and %g are not the parts of %g", seed, forward.Fixed, whole, slot)
		}
		if backward.Room < 0.99*forward.Room {
			tighter++
		}
	}

	if tighter < 10 {
		t.Errorf("the backward walk is tighter for only %d Plans", tighter)
	}
}

// A Plan that would take the backward walk too much time or memory keeps the forward bound.
func TestBackwardWalkIsLimited(t *testing.T) {
	for name, c := range map[string]struct{ period, steps, want int }{
		"short":      {period: 512, steps: 4, want: 2},
		"many steps": {period: 512, steps: 2100, want: 1},
	} {
		w := newWalkPlan(t, 1, c.period)
		x := w.input()
		for range c.steps {
			x = w.Unary(fhe.StepNeg, x)
		}

		if _, means := w.bounds(x); len(means) != c.want {
			t.Errorf("%s: %d bounds instead of %d", name, len(means), c.want)
		}
	}
}

func TestBackwardWalkKeepsFewLinks(t *testing.T) {
	slowtest.Only(t)
	w := newWalkPlan(t, 1, 512)
	x := w.withConstant(fhe.StepAddConst, w.input())
	for range 1<<14 + 1 { // Each has two profiles of 512 entries, and none reaches the output.
		w.Binary(fhe.StepTensor, x, x)
	}

	w.period = 1
	if _, means := w.bounds(x); len(means) != 1 {
		t.Errorf("%d bounds instead of 1", len(means))
	}
}
