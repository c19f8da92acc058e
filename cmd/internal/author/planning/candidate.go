package planning

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

const (
	// million is the error_ppm of an error as large as the bound.
	million = 1_000_000
	// degreeMin is the degree that the planner gives a series for which a layout has none.
	degreeMin = 3
	// seriesMax bounds the series of a Program, each of which lengthens the search.
	seriesMax = 32
)

// A layout is what the planner is told for one combination of public arguments.
type layout struct {
	// Degrees has the degree of each series.
	Degrees []int `json:"degrees"`
	// Gain is the size of the registers, and Boost spends a level on more precise sums.
	Gain  int  `json:"gain"`
	Boost bool `json:"boost"`
}

// A candidate is the planner's result for one layout.
type candidate struct {
	Arguments map[string]string `json:"arguments"`
	Inputs    []abi.Input       `json:"inputs"`
	Outputs   []output          `json:"outputs"`
	Series    []series          `json:"series"`
	Tensor    string            `json:"tensor"`
	Frac      int               `json:"frac"`
	Steps     []step            `json:"steps"`

	layout layout
	// stored is the plan for the module, and constants the content of the tensor.
	stored, constants string
}

// An output is a call of Decrypt.
type output struct {
	Name     string `json:"name"`
	Length   int    `json:"length"`
	Bound    int    `json:"bound"`
	Register int    `json:"register"`
	Site     string `json:"site"`
	// Accuracy is the error that the author accepts. Unit is what a difference of 1 in the output is
	// for the author.
	Accuracy float64 `json:"accuracy"`
	Unit     float64 `json:"unit"`
	// Errors add up to the output's distance from the formula: that of rounding, and of each series.
	Errors []float64 `json:"errors"`
	// Whole reports that some elements are whole numbers.
	Whole bool `json:"whole"`
	// Growth is a sentence on where the range explodes, and ByLength a line that divides a vector by
	// its length. Both may be empty.
	Growth   string `json:"growth"`
	ByLength string `json:"by_length"`
}

// A series stands for a function on the node. The planners of earlier SDKs report only its line.
type series struct {
	Site string `json:"site"`
	// Argument is the range of the function's argument, and Corner reports that its slope jumps there.
	Argument [2]float64 `json:"argument"`
	Corner   bool       `json:"corner"`
	// Secret reports that the function depends on a secret table.
	Secret bool `json:"secret"`
}

func parseCandidate(response entries, l layout) (*candidate, error) {
	c := &candidate{layout: l, stored: response["stored"], constants: response["constants"]}
	if json.Unmarshal([]byte(response["report"]), c) != nil || !c.wellFormed() {
		return nil, errResponse
	}

	if len(c.Series) > seriesMax {
		return nil, &MistakeError{fmt.Sprintf("%s: the node would need more than %d series; join values of "+
			"one range, and apply the function to all of them at once", c.Series[seriesMax].Site, seriesMax)}
	}

	// The degrees are those that were asked for, whatever the response says.
	c.layout.Degrees = slices.Repeat([]int{degreeMin}, len(c.Series))
	copy(c.layout.Degrees, l.Degrees)
	return c, nil
}

// wellFormed checks every index, so that only the host's own checks remain.
func (c *candidate) wellFormed() bool {
	for _, s := range c.Steps {
		takesTwo := s.Op == "add" || s.Op == "mul"
		if !s.wellFormed(c) || takesTwo && !c.hasStep(s.B) {
			return false
		}
	}

	for _, o := range c.Outputs {
		if !c.hasStep(o.Register) || o.Bound < 1 || len(o.Errors) > len(c.Series)+1 {
			return false
		}
	}
	return len(c.Outputs) > 0
}

// deviation bounds the output's distance from the formula, before a manifest rounds it up.
func (o output) deviation() float64 {
	var total float64
	for _, part := range o.Errors {
		total += part
	}
	return total
}

// part returns the error that a series adds, in the author's unit.
func (o output) part(series int) float64 {
	if series+1 >= len(o.Errors) {
		return 0
	}
	return float64(o.Errors[series+1] * o.Unit)
}

// leastError returns the least error that a manifest can state, in the author's unit.
func (o output) leastError() float64 { return float64(o.Bound) * o.Unit / million }

// errorPPM returns the error of constants and series as a manifest states it. It is a float because
// it may be too large for one. A sealed Brain's is coarse, as in an import.
func (o output) errorPPM(sealed bool) float64 {
	ppm := o.deviation() / float64(o.Bound) * million
	if sealed {
		ppm = sealing.Coarse(ppm)
	}
	return max(math.Ceil(ppm), 1)
}

// fitError returns the stated error of constants and series, in the author's unit.
func (o output) fitError(sealed bool) float64 {
	// The conversion keeps every machine from fusing the product with a later sum.
	return float64(o.errorPPM(sealed) / million * float64(o.Bound) * o.Unit)
}

// addTo adds the candidate's vectors and tensor to a manifest, and returns the model with its
// constants.
func (c *candidate) addTo(m *abi.Manifest, model []byte, sealed bool) []byte {
	c.addVectors(m, sealed)
	if c.constants == "" {
		return model
	}

	if m.Model == nil {
		m.Model = new(abi.Model)
	}
	m.Model.Tensors = append(m.Model.Tensors, abi.Tensor{
		Name: c.Tensor, Type: abi.Int64, Offset: int64(len(model)), Frac: c.Frac,
		Shape: []int{len(c.constants) / abi.Int64.Size()},
	})

	model = append(model, c.constants...)
	m.Model.Digest, m.Model.Bytes = abi.SumDigest(model), int64(len(model))
	return model
}

func (c *candidate) addVectors(m *abi.Manifest, sealed bool) {
	for _, input := range c.Inputs {
		input.Packing, input.When = abi.PackSlots, c.when()
		m.Inputs = append(m.Inputs, input)
	}
	for _, o := range c.Outputs {
		m.Outputs = append(m.Outputs, abi.Output{
			Name: o.Name, Length: o.Length, Bound: o.Bound, When: c.when(),
			ErrorPPM: int(min(o.errorPPM(sealed), million)),
		})
	}
}

func (c *candidate) when() map[string]string {
	if len(c.Arguments) == 0 {
		return nil
	}
	return c.Arguments
}

// sameProgram reports whether two layouts have led to the same steps and constants.
func (c *candidate) sameProgram(other *candidate) bool {
	return c.stored == other.stored && c.constants == other.constants
}

// arguments returns a candidate's public arguments, as in "sex=male".
func (c *candidate) arguments() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(c.Arguments)) {
		pairs = append(pairs, name+"="+c.Arguments[name])
	}
	return strings.Join(pairs, ",")
}

// where names a candidate's public arguments in a sentence.
func (c *candidate) where() string {
	if len(c.Arguments) == 0 {
		return ""
	}
	return " for " + c.arguments()
}
