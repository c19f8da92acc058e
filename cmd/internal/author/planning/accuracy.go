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
}

// String returns a line for the author.
func (a Accuracy) String() string {
	text := fmt.Sprintf("± %s at %s, of %g allowed; %s", roundedUp(a.Error), a.Line, a.MaxError,
		a.Params)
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
			Params: t.manifest.Params, Degrees: t.layout.Degrees,
		}
	}
	return list
}

// roundedUp returns a bound with two significant digits.
func roundedUp(bound float64) string {
	unit := math.Pow(10, math.Floor(math.Log10(bound))-1)
	return strconv.FormatFloat(math.Ceil(bound/unit)*unit, 'g', 6, 64)
}
