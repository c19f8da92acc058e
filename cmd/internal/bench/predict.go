package bench

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/estimate"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/encode"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/internal/benchfile"
)

const (
	// predictedPrograms are drawn, from seeds that follow on predictedSeed. The seed was chosen
	// after the model of package native; whoever changes that takes another one.
	predictedPrograms = 20
	predictedSeed     = 20261217
	// predictedBudget is the time for the runs of one Plan.
	predictedBudget = budgetDefault / 2
)

// predictedSets are the parameter sets of the random Programs, in turns: a test ring and real ones.
func predictedSets() []string { return []string{"insecure-10-8", "ckks-13", "ckks-14", "ckks-14"} }

// measurePredictions draws random Programs and compares the time of their Plans with the one that
// was predicted from counts. Every second Plan is compiled without any pass.
func measurePredictions(ctx context.Context, _ *bench, f *benchfile.File) error {
	runs, err := estimate.NewRuns()
	if err != nil {
		return err
	}
	worst, seed := 0.0, uint64(predictedSeed)
	for i := range predictedPrograms {
		set := predictedSets()[i%len(predictedSets())]
		var without []squeeze.Pass
		if i/len(predictedSets())%2 == 1 {
			without = squeeze.Passes()
		}
		c, used, err := drawPlan(set, seed, without)
		if err != nil {
			return err
		}
		seed = used + 1
		predicted, err := runs.Predict(c.Plan)
		if err != nil {
			return err
		}
		took, err := runs.Measure(ctx, c, predictedBudget)
		if err != nil {
			return fmt.Errorf("program %d: %w", used, err)
		}
		factor := float64(took) / float64(predicted)
		worst = max(worst, factor, 1/factor)
		f.Add(benchfile.Row{
			Figure: fmt.Sprintf("program %d, %s: measured by predicted time", used, set),
			Value:  factor, Unit: "x", Asked: "0.5 to 2",
			Reference: fmt.Sprintf("predicted %.3g ms, measured %.3g ms, %.4g FHE steps",
				millis(predicted), millis(took), squeeze.Count(c.Plan).Steps()),
		})
	}
	f.Add(benchfile.Row{
		Figure: "worst factor between the two, either way", Value: worst, Unit: "x", Asked: "<= 2 x",
		Reference: fmt.Sprintf("%d random programs, one core", predictedPrograms),
	})
	return nil
}

// drawPlan compiles the first random Program from a seed on that fits the levels of a parameter
// set, and returns its seed.
func drawPlan(set string, seed uint64, without []squeeze.Pass) (*fhe.Compiled, uint64, error) {
	params, err := fhe.ParamsByName(set)
	if err != nil {
		return nil, 0, err
	}
	for ; ; seed++ {
		program, err := drawProgram(params, seed)
		if err != nil {
			return nil, 0, fmt.Errorf("program %d: %w", seed, err)
		}
		c, err := squeeze.CompileWith(program, fhe.Model{}, encode.New(),
			squeeze.Options{Without: without})
		if errors.Is(err, fhe.ErrDepth) {
			continue
		}
		if err != nil {
			return nil, 0, fmt.Errorf("program %d: %w", seed, err)
		}
		return c, seed, nil
	}
}

// drawing is a random Program in the making.
type drawing struct {
	*fhe.Builder

	state uint64
	nodes []fhe.NodeID
}

func drawProgram(params *fhe.Params, seed uint64) (*fhe.Program, error) {
	d := &drawing{Builder: fhe.NewBuilder(params), state: seed}
	length := 8 << d.roll(4)
	for _, name := range []string{"x", "y"} {
		id, err := d.Input(abi.Input{Name: name, Packing: abi.PackSlots, Length: length, Bound: 1})
		if err != nil {
			return nil, err
		}
		d.nodes = append(d.nodes, id)
	}
	for range 3 + d.roll(8) {
		id, err := d.draw(length)
		if errors.Is(err, fhe.ErrDepth) {
			continue
		}
		if err != nil {
			return nil, err
		}
		d.nodes = append(d.nodes, id)
	}
	for i, name := range []string{"last", "other"} {
		at := len(d.nodes) - 1 - i*d.roll(len(d.nodes))
		if err := d.Output(name, d.nodes[at]); err != nil {
			return nil, err
		}
	}
	return d.Finish()
}

// roll returns a number below n, which must be small.
func (d *drawing) roll(n int) int {
	d.state = d.state*6364136223846793005 + 1442695040888963407
	return int(d.state>>33) % n
}

// numbers records a constant that looks irregular.
func (d *drawing) numbers(count int) (fhe.NodeID, error) {
	return d.Constant(irregular(count), sampleFrac)
}

// draw records a random node; all have the same length.
func (d *drawing) draw(length int) (fhe.NodeID, error) {
	a, b := d.nodes[len(d.nodes)-1], d.nodes[d.roll(len(d.nodes))]
	kind, size := d.roll(8), length
	degree := 2 + d.roll(14)
	switch kind {
	case 0:
		size = length * length
	case 1, 2:
		size = degree + 1
	}
	c, err := d.numbers(size)
	if err != nil {
		return 0, err
	}
	switch kind {
	case 0:
		return d.MatVec(c, a, length, length)
	case 1:
		return d.Chebyshev(a, c, -4, 4, 0)
	case 2:
		return d.Poly(a, c)
	case 3, 4:
		return d.Mul(a, b)
	case 5:
		return d.MulPlain(b, c)
	case 6:
		return d.Add(a, b)
	default:
		return d.Rotate(a, 1+d.roll(length))
	}
}
