package toolchain

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// sampleText fills the text fields of synthetic requests.
const sampleText = "a sample"

// sampleForm selects the numbers of a synthetic request. They are all equal where their ranges
// allow, and a numbers field gets only its first keys. If keys is 0, optional numbers, arrays
// and Booleans are omitted too.
type sampleForm struct {
	number float64
	keys   int
}

// request builds a request that a client accepts, given the ranges in inputs.
func (s sampleForm) request(
	m *abi.Manifest, args abi.Args, inputs map[string]about.Input,
) map[string]any {
	request := map[string]any{}
	for _, f := range m.Request {
		switch f.Type {
		case abi.FieldText:
			request[f.Name] = sampleText[:min(len(sampleText), f.MaxBytes)]
			if known := inputs[f.Name].Categories; len(known) > 0 && len(known[0]) <= f.MaxBytes {
				request[f.Name] = known[0]
			}
			if inputs[f.Name].Image != nil {
				request[f.Name] = rows.SamplePicture
			}
		case abi.FieldEnum:
			request[f.Name] = f.Values[0]
			if v, public := args.Get(f.Name); public {
				request[f.Name] = v
			}
		case abi.FieldNumber:
			if s.keys > 0 || !f.Optional {
				request[f.Name] = s.within(inputs[f.Name])
			}
		case abi.FieldArray:
			if s.keys > 0 || !f.Optional {
				request[f.Name] = slices.Repeat([]float64{s.within(inputs[f.Name])}, f.Length)
			}
		case abi.FieldBoolean:
			if s.keys > 0 || !f.Optional {
				request[f.Name] = s.number > 0
			}
		case abi.FieldNumbers:
			by, _ := args.Get(f.KeysBy)
			numbers := map[string]float64{}
			for _, key := range f.Keys[by][:min(s.keys, len(f.Keys[by]))] {
				numbers[key] = s.within(inputs[key])
			}
			request[f.Name] = numbers
		}
	}
	return request
}

// within returns the form's number, or another that the input takes: the first of its codes, or one
// from the middle of its range, in two digits if these are in it, too.
func (s sampleForm) within(in about.Input) float64 {
	if in.Whole {
		in.Whole = false
		return math.Round(s.within(in))
	}

	r := in.Range
	_, coded := in.Values[strconv.FormatFloat(s.number, 'f', -1, 64)]
	if r.Contains(s.number) && (coded || len(in.Values) == 0) {
		return s.number
	}
	for _, code := range slices.SortedFunc(maps.Keys(in.Values), byNumber) {
		if v, err := strconv.ParseFloat(code, 64); err == nil && r.Contains(v) {
			return v
		}
	}
	if r.Contains(s.number) {
		return s.number
	}
	var v float64
	switch {
	case r.Min == nil:
		return *r.Max
	case r.Max == nil:
		return *r.Min
	case *r.Min > 0:
		v = math.Sqrt(*r.Min) * math.Sqrt(*r.Max) // most quantities have more room above than below
	default:
		v = *r.Min/2 + *r.Max/2
	}
	if short, err := strconv.ParseFloat(fmt.Sprintf("%.2g", v), 64); err == nil && r.Contains(short) {
		return short
	}
	return min(max(v, *r.Min), *r.Max)
}
