package planning

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// An Accuracy is what the build has reached for one call of Decrypt.
type Accuracy struct {
	// Line is that of the call, as in "main.go:12".
	Line string `json:"line"`
	Args string `json:"public_arguments"`
	// Error bounds the distance from the exact formula, and MaxError is what the author accepts. Both
	// are in the unit of the decrypted value.
	Error    float64 `json:"error"`
	MaxError float64 `json:"max_error"`
	Params   string  `json:"params"`
	// Degrees has the degree of each series of the Program.
	Degrees []int `json:"degrees"`
	// Exact reports that clients round the value's whole numbers, which then have no error.
	Exact bool `json:"exact,omitempty"`
}

// String returns a line for the author.
func (a Accuracy) String() string {
	text := fmt.Sprintf("± %g at %s, of %g allowed; ", roundUp(a.Error), a.Line, a.MaxError)
	if a.Exact {
		text += "whole numbers are exact; "
	}

	text += a.Params
	if a.Args != "" {
		text = a.Args + ": " + text
	}
	if len(a.Degrees) == 0 {
		return text
	}

	degrees := make([]string, len(a.Degrees))
	for i, degree := range a.Degrees {
		degrees[i] = strconv.Itoa(degree)
	}
	return text + ", series of degree " + strings.Join(degrees, " and ")
}

func (t *trial) accuracy() []Accuracy {
	list := make([]Accuracy, len(t.Outputs))
	for i, o := range t.Outputs {
		list[i] = Accuracy{
			Line: o.Site, Args: t.arguments(), Error: t.totalError(i), MaxError: o.Accuracy,
			Params: t.manifest.Params, Degrees: t.layout.Degrees, Exact: t.exact(i),
		}
		if t.rounds(i) {
			list[i].Error = max(list[i].Error, t.roundedError(i))
		}
	}
	return list
}

// roundUp returns a bound with two significant digits.
func roundUp(bound float64) float64 {
	unit := math.Pow(10, math.Floor(math.Log10(bound))-1)

	// The text removes the error of the product, which could fall just below the bound.
	for digits := math.Floor(bound / unit); ; digits++ {
		rounded, _ := strconv.ParseFloat(strconv.FormatFloat(digits*unit, 'g', 3, 64), 64)
		if !(rounded < bound) {
			return rounded
		}
	}
}
