package guest

import (
	"math"
	"strconv"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
)

// keysPerCall is the most numbers that the host gives at once.
const keysPerCall = 4096

// arrayKeys names the elements of a formula's arrays.
type arrayKeys struct {
	// text has "0", "1" and so on, each followed by a zero byte. starts has the offset of each, and
	// then the end.
	text   string
	starts []int
}

func newArrayKeys(fields []*formula.Field) arrayKeys {
	longest := 0
	for _, field := range fields {
		if field.Type == formula.ArrayField {
			longest = max(longest, field.Length)
		}
	}

	var text []byte
	starts := make([]int, longest+1)
	for i := range longest {
		text = append(strconv.AppendInt(text, int64(i), 10), 0)
		starts[i+1] = len(text)
	}
	return arrayKeys{string(text), starts}
}

// read returns the numbers of an array, and reports whether the request has it.
func (k arrayKeys) read(req *brain.Request, field *formula.Field) (numbers []float64, given bool) {
	numbers = make([]float64, field.Length)
	if k.readAtOnce(field.Name, numbers) {
		return numbers, !math.IsNaN(numbers[0])
	}

	// This also makes a refusal by the host the error of the run.
	for i := range numbers {
		numbers[i], given = req.NumberIn(field.Name, strconv.Itoa(i))
	}
	return numbers, given
}

func (k arrayKeys) readAtOnce(name string, numbers []float64) bool {
	for start := 0; start < len(numbers); start += keysPerCall {
		end := min(start+keysPerCall, len(numbers))
		if !readNumbers(name, k.text[k.starts[start]:k.starts[end]], numbers[start:end]) {
			return false
		}
	}
	return true
}
