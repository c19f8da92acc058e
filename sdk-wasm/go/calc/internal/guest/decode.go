package guest

import (
	"errors"
	"math"
	"strconv"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/interval"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/lower"
)

// errorSteps is the number of steps at which a Map after Decrypt is sampled within the error.
const errorSteps = 16

// Decode implements [brain.Brain]. In an error run, each output ends with a radius, and the answer
// has the largest error of each number and element, and the label only if it is settled.
func (m Module) Decode(res *brain.Result, ans *brain.Answer) error {
	c, err := m.client(res.Call)
	if err != nil {
		return err
	}

	// A detached task has no request, so it is only read if the answer needs it.
	f, nodes := c.formula, c.decoded
	reading, err := formula.Read(nodes, c.lookupIn(&brain.Request{Call: res.Call}))
	if err != nil || res.Err() != nil {
		return errors.Join(res.Err(), err)
	}

	points, ranges := m.readOutputs(res, c.plan)
	if res.Err() != nil {
		return res.Err()
	}

	centre := f.Evaluate(nodes, errorSteps, c.leaves(reading, points))
	if !centre.Finite(nodes) {
		return formula.ErrNotFinite
	}
	if len(ranges) == 0 {
		answerValues(ans, f, centre)
		return nil
	}

	around := enclose(f, nodes, c.leaves(reading, ranges))
	if !around.Finite(nodes) {
		return formula.ErrNotFinite
	}
	answerErrors(ans, f, centre, around)
	return nil
}

// readOutputs returns the decrypted values by the ID of their nodes, and in an error run also the
// ranges around them. All are clamped to the exact value's range, which can only reduce their
// error. A square root therefore never sees a zero that has decrypted as slightly negative.
func (m Module) readOutputs(
	res *brain.Result, plan *lower.Plan,
) (points, ranges map[int][]interval.Interval) {
	stored := m.Stored()
	points = make(map[int][]interval.Interval)
	ranges = make(map[int][]interval.Interval)

	for i, output := range plan.Outputs {
		numbers := res.Values(outputName(i))
		if len(numbers) < len(output.Elements) {
			return nil, nil
		}

		_, rounded := stored[roundedPrefix+strconv.Itoa(plan.Tensor)+":"+outputName(i)]
		convert := func(radius float64) []interval.Interval {
			values := make([]interval.Interval, len(output.Elements))
			for j, element := range output.Elements {
				values[j] = element.Value(interval.Point(numbers[j]).Widen(radius)).Clamp(element.Range)
				if rounded && element.Whole {
					// Both ends round to one number only if the radius of this task allows no other.
					values[j] = values[j].Rising(nearestWhole)
				}
			}
			return values
		}

		points[output.Node] = convert(0)
		if len(numbers) > len(output.Elements) {
			ranges[output.Node] = convert(numbers[len(numbers)-1])
		}
	}
	return points, ranges
}

// nearestWhole rounds a number, and returns no negative zero.
func nearestWhole(v float64) float64 { return math.Round(v) + 0 }

func answerValues(ans *brain.Answer, f *formula.Formula, results formula.Results) {
	for _, number := range f.Numbers {
		for i := range number.Node.Length {
			// Adding zero turns a negative zero into a positive one.
			ans.Number(number.Name, results.At(number.Node, i).Low+0)
		}
	}

	if f.Label != nil {
		label, _ := f.Label.Choose(results[f.Label.Node.ID])
		ans.Label(label)
	}
}

func answerErrors(ans *brain.Answer, f *formula.Formula, centre, around formula.Results) {
	for _, number := range f.Numbers {
		for i := range number.Node.Length {
			ans.Number(number.Name, around.At(number.Node, i).Distance(centre.At(number.Node, i)))
		}
	}

	if f.Label == nil {
		return
	}
	if label, settled := f.Label.Choose(around[f.Label.Node.ID]); settled {
		ans.Label(label)
	}
}
