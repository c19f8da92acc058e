//go:build !wasip1

package calc

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"testing"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/formula"
	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc/internal/guest"
)

// A plainHost runs a Brain's three entry points on numbers that are not encrypted.
type plainHost struct {
	brain.Host

	t         *testing.T
	request   Request
	model     []float64
	registers [][]float64
	inputs    map[string][]float64
	outputs   map[string][]float64
	answer    Answer
}

func (h *plainHost) RequestText(name string, buffer []byte) int32 {
	text, ok := h.request[name].(string)
	if !ok {
		return -int32(brain.ErrnoAbsent)
	}
	return int32(copy(buffer, text))
}

func (h *plainHost) Arg(name string, buffer []byte) int32 { return h.RequestText(name, buffer) }

func (h *plainHost) RequestNumber(name, key string, out *float64) int32 {
	switch value := h.request[name].(type) {
	case float64:
		*out = value
	case bool:
		*out = map[bool]float64{true: 1}[value]
	case []float64:
		index, _ := strconv.Atoi(key)
		*out = value[index]
	default:
		return -int32(brain.ErrnoAbsent)
	}
	return 0
}

func (h *plainHost) EncodePut(name string, _ int32, values []float64) int32 {
	h.inputs[name] = values
	return 0
}

func (h *plainHost) define(values []float64) int64 {
	h.registers = append(h.registers, values)
	return int64(len(h.registers) - 1)
}

func (h *plainHost) combine(a, b int64, f func(x, y float64) float64) int64 {
	if len(h.registers[a]) != len(h.registers[b]) {
		h.t.Fatalf("operands have %d and %d elements", len(h.registers[a]), len(h.registers[b]))
	}

	result := slices.Clone(h.registers[a])
	for i, y := range h.registers[b] {
		result[i] = f(result[i], y)
	}
	return h.define(result)
}

func (h *plainHost) Input(name string) int64 { return h.define(h.inputs[name]) }

func (h *plainHost) Model(_ string, offset, count int32) int64 {
	return h.define(h.model[offset : offset+count])
}

func (h *plainHost) Add(a, b int64) int64 {
	return h.combine(a, b, func(x, y float64) float64 { return x + y })
}

func (h *plainHost) Mul(a, b int64) int64 {
	return h.combine(a, b, func(x, y float64) float64 { return x * y })
}

func (h *plainHost) MulPlain(a, c int64) int64 { return h.Mul(a, c) }

func (h *plainHost) Dot(a, c int64) int64 { return h.Matvec(c, a, 1, int32(len(h.registers[a]))) }

func (h *plainHost) Matvec(m, a int64, rows, columns int32) int64 {
	result := make([]float64, rows)
	for i, weight := range h.registers[m] {
		result[i/int(columns)] += weight * h.registers[a][i%int(columns)]
	}
	return h.define(result)
}

func (h *plainHost) Chebyshev(a, c, _, _ int64, _ int32) int64 {
	result := make([]float64, len(h.registers[a]))
	for i, x := range h.registers[a] {
		if math.Abs(x) > 1 {
			h.t.Fatalf("the argument of a series is %v", x)
		}
		for k, coefficient := range h.registers[c] {
			result[i] += coefficient * math.Cos(float64(k)*math.Acos(x))
		}
	}
	return h.define(result)
}

func (h *plainHost) Output(name string, a int64) int32 {
	h.outputs[name] = h.registers[a]
	return 0
}

func (h *plainHost) Result(name string, buffer []float64) int32 {
	copy(buffer, h.outputs[name])
	return int32(len(h.outputs[name]))
}

func (h *plainHost) AnswerLabel(label string) int32 {
	h.answer.Label = label
	return 0
}

func (h *plainHost) AnswerNumber(name string, value float64) int32 {
	if first, repeated := h.answer.Numbers[name]; repeated {
		delete(h.answer.Numbers, name)
		h.answer.Vectors[name] = []float64{first}
	}

	if elements := h.answer.Vectors[name]; elements != nil {
		h.answer.Vectors[name] = append(elements, value)
	} else {
		h.answer.Numbers[name] = value
	}
	return 0
}

// A planned Brain is what the build would make of a function, with choices that a test sets.
type planned struct {
	module   guest.Module
	response guest.Entries
	model    []float64

	Frac    int              `json:"frac"`
	Inputs  []vector         `json:"inputs"`
	Outputs []vector         `json:"outputs"`
	Series  []any            `json:"series"`
	Steps   []map[string]any `json:"steps"`
}

type vector struct {
	Name   string    `json:"name"`
	Bound  float64   `json:"bound"`
	Unit   float64   `json:"unit"`
	Errors []float64 `json:"errors"`
}

// plan plans a function. The entries override the default choices, and supply tables.
func plan(define func(*Brain), entries guest.Entries) (*planned, error) {
	request := guest.Entries{"variant": "0", "gain": "4", "boost": "0", "reveal": "1"}
	maps.Copy(request, entries)

	stored := make(guest.Entries)
	p := &planned{module: guest.Module{
		Trace: tracer(define), Stored: func() guest.Entries { return stored },
	}}
	p.response = guest.ParseEntries(p.module.Respond(request))
	if text, ok := p.response["mistake"]; ok {
		return nil, errors.New(text)
	}
	if err := json.Unmarshal([]byte(p.response["report"]), p); err != nil {
		return nil, err
	}

	for word := range slices.Chunk([]byte(p.response["constants"]), 8) {
		p.model = append(p.model, math.Ldexp(float64(int64(binary.LittleEndian.Uint64(word))), -p.Frac))
	}
	maps.Copy(stored, request)
	maps.Copy(stored, guest.ParseEntries(p.response["stored"]))

	// Like the build, this leaves a function that fails early to the runs.
	stored["early"] = ""
	_ = formula.Catch(func() { p.module = p.module.Prepared() })
	return p, nil
}

// ask returns the answer to a request and its stated errors. noise stands for encryption: it is
// added to every number of every output.
func (p *planned) ask(t *testing.T, request Request, noise float64) (answer, errs Answer, _ error) {
	t.Helper()

	h := &plainHost{
		t: t, request: request, model: p.model,
		inputs: make(map[string][]float64), outputs: make(map[string][]float64),
	}
	if err := brain.RunEncode(h, p.module); err != nil {
		return answer, errs, err
	}
	if err := brain.RunInfer(h, p.module); err != nil {
		t.Fatal(err)
	}
	checkBounds(t, p.Inputs, h.inputs)
	checkBounds(t, p.Outputs, h.outputs)

	decode := func(change func(output vector, numbers []float64) []float64) Answer {
		for _, output := range p.Outputs {
			h.outputs[output.Name] = change(output, slices.Clone(h.outputs[output.Name]))
		}

		h.answer = Answer{Numbers: make(map[string]float64), Vectors: make(map[string][]float64)}
		if err := brain.RunDecode(h, p.module); err != nil {
			t.Fatal(err)
		}
		return h.answer
	}

	answer = decode(func(_ vector, numbers []float64) []float64 {
		for i := range numbers {
			numbers[i] += noise
		}
		return numbers
	})
	errs = decode(func(output vector, numbers []float64) []float64 {
		radius := math.Abs(noise)
		for _, part := range output.Errors {
			radius += part
		}
		return append(numbers, radius)
	})
	return answer, errs, nil
}

func checkBounds(t *testing.T, declared []vector, values map[string][]float64) {
	t.Helper()

	for _, v := range declared {
		if slices.Min(values[v.Name]) < -v.Bound || slices.Max(values[v.Name]) > v.Bound {
			t.Fatalf("%s is %v, beyond its bound %v", v.Name, values[v.Name], v.Bound)
		}
	}
}

func describe(b *Brain) { b.Describe(About{Name: "test", Version: "1", IntendedUse: "A test."}) }
