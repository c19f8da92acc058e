//go:build !wasip1

package follow

import (
	"math"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// readNumbers does natively what a guest does with the host function "request_numbers".
func readNumbers(req *brain.Request, field, keys string, out []float64) error {
	for i := range out {
		var key string
		key, keys, _ = strings.Cut(keys, "\x00")

		v, given := req.NumberIn(field, key)
		if !given {
			v = math.NaN()
		}
		out[i] = v
	}
	return req.Err()
}
