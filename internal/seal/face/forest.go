package face

import (
	"errors"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/planmem"
)

// shapeOf returns the shape of the forest of a Program that has been compiled.
func shapeOf(prog *fhe.Program) *forest.Shape {
	// The Builder has checked the shape.
	shape, _ := forest.ParseShape(prog.Nodes[prog.Outputs[0].Node].Values)
	return shape
}

// Layout returns the layout of the inputs of a face with a forest, unless it is long.
func (f *Face) Layout() (forest.Layout, error) {
	if f.IsBlock() {
		return f.Forest.BlockLayout(f.Params.Slots())
	}
	return f.Forest.RowLayout(f.Params.Slots())
}

// Spread returns the inputs of a face with a forest, for the vectors that the Brain has made of
// some rows.
func (f *Face) Spread(vectors [][]float64) (map[string][]float64, error) {
	layout, err := f.Layout()
	if err != nil {
		return nil, err
	}
	keys := make([][]uint64, len(vectors))
	for i, v := range vectors {
		keys[i] = f.Forest.Keys(v)
	}
	slots, inputs := layout.Spread(keys), make(map[string][]float64)
	for _, in := range f.Inputs {
		inputs[in.Name], slots = slots[:in.Length], slots[in.Length:]
	}
	return inputs, nil
}

// checkForest checks that a face has the vectors that its forest's layout needs.
func (f *Face) checkForest() error {
	var layout interface{ Inputs() []forest.Input }
	var err error
	compiler, rows, slots := squeeze.VersionForest, 0, f.Params.Slots()
	if f.IsLong() {
		compiler, rows = squeeze.Version(f.Compiler), slots // The layout checks the compiler.
		layout, err = f.LongLayout()
	} else if layout, err = f.Layout(); f.IsBlock() {
		compiler, rows = squeeze.VersionBlock, f.Forest.Rows
	}
	switch {
	case err != nil:
		return err
	case f.Noise < 0 || f.Noise > 1<<forest.Frac || f.IsLong() != (f.Noise > 0):
		return errors.New("its noise is invalid")
	}
	input := func(in fhe.PlanInput, want forest.Input) bool {
		return in.Name == want.Name && in.Packing == abi.PackSlots && in.Spread == fhe.Spread{} &&
			in.Period == slots && in.Length == want.Ciphertexts*slots && in.Bound == 1
	}
	output := func(o fhe.PlanOutput) bool {
		return o.Packing == abi.PackSlots && o.Period == max(1, rows) && o.Length == o.Period
	}
	if !f.Params.Forests() && !f.IsLong() || f.Compiler != string(compiler) ||
		f.Block != (squeeze.Block{Rows: rows}) || !slices.EqualFunc(f.Inputs, layout.Inputs(), input) ||
		!all(f.Outputs, output) {
		return errors.New("its vectors do not suit its forest")
	}
	return nil
}

// bytesPerStep is the traffic that costs as much as a step.
const bytesPerStep = 2000

// CallSteps returns the work of a call in steps: the run, and encrypting, hashing and storing its
// inputs.
func (f *Face) CallSteps() int64 {
	return f.Cost.Steps + f.UploadBytes()/bytesPerStep
}

// forestCost returns the cost of a forest's Plan. A member keeps the constants twice and both
// polynomials of one client's keys. It needs as much memory again for a run, whose engine works on
// an eighth more than the registers.
func forestCost(plan *fhe.Plan) Cost {
	const memoryBits, stepBits, working = 4, 3, 64e6
	cost := plan.Cost()
	memory := max(2*cost.EncodedBytes+2*planmem.Keys(plan), cost.Peak+cost.Peak/8+working)
	if plan.Params.Invariant() { // The Plan and its layout are large, and so is the answer.
		const stepBytes, answerBytes = 1200, 36e6
		memory = cost.Peak + int64(stepBytes*len(plan.Steps)+answerBytes*len(plan.Outputs)) + 2*working
	}
	return Cost{
		Megabytes: roundUp(memory/1e6+1, memoryBits),
		Steps:     roundUp(squeeze.Work(plan)/squeeze.StepWork+1, stepBits),
	}
}

// roundUp rounds a positive number up to so many significant bits.
func roundUp(n int64, significant int) int64 {
	shift := max(0, bits.Len64(uint64(n))-significant)
	return ((n-1)>>shift + 1) << shift
}
