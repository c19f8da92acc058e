package toolchain

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// requestMaker generates requests that a recipe can answer, from the values that the recipe reads.
type requestMaker struct {
	// drawn is how many numbers were drawn.
	drawn  uint64
	inputs map[string]about.Input
	// edges holds the thresholds with which the recipe compares a value, spans its accepted range,
	// words the words that it looks for in a text, and only the texts that it accepts.
	edges       map[recipe.Value][]float64
	spans       map[recipe.Value][2]float64
	words, only map[string][]string
	// features are the values that walk lines test, by their numbers.
	features []recipe.Value
}

// madeUp returns deterministic synthetic requests for a module with a recipe.
func madeUp(file []byte, m *abi.Manifest, texts *about.Section, count int) ([][]byte, error) {
	taken := pack.Take(file)
	if taken == nil {
		return nil, errors.New("the module has no recipe")
	}
	r := requestMaker{
		inputs: texts.Words("", m).Inputs, edges: map[recipe.Value][]float64{},
		spans: map[recipe.Value][2]float64{}, words: map[string][]string{}, only: map[string][]string{},
	}
	for _, line := range taken.Recipe.Encode {
		r.read(line)
	}
	all := m.Combinations()
	out := make([][]byte, count)
	for i := range out {
		document, err := json.Marshal(r.request(m, all[i%len(all)]))
		if err == nil {
			document, err = rows.Pictures(document, m, texts)
		}
		if err != nil {
			return nil, err
		}
		out[i] = document
	}
	return out, nil
}

// read learns from a line of the recipe.
func (r *requestMaker) read(line recipe.Line) {
	switch l := line.(type) {
	case *recipe.Number:
		reach := math.Ldexp(1, l.Shift)
		r.spans[l.Of] = [2]float64{l.Middle - reach, l.Middle + reach}
	case *recipe.Steps:
		for _, edge := range l.Edges {
			r.edges[l.Of] = append(r.edges[l.Of], float64(edge))
		}
	case *recipe.Question:
		r.edges[l.Of] = append(r.edges[l.Of], float64(l.Edge))
	case *recipe.Feature:
		r.features = append(r.features, l.Of)
		r.only[l.Of.Field] = append(r.only[l.Of.Field], l.Values...)
	case *recipe.Walk:
		l.Thresholds(func(feature int, threshold float32) {
			if edge := float64(threshold); feature < len(r.features) && math.Abs(edge) <= math.MaxFloat32 {
				r.edges[r.features[feature]] = append(r.edges[r.features[feature]], edge)
			}
		})
	case *recipe.Terms:
		r.words[l.Field] = append(r.words[l.Field], l.Terms...)
	case *recipe.Only:
		r.only[l.Field] = append(r.only[l.Field], l.Values...)
	case *recipe.Is:
		r.only[l.Field] = append(r.only[l.Field], l.Values...)
	}
}

// below returns a deterministic pseudo-random integer less than n.
func (r *requestMaker) below(n int) int {
	r.drawn++
	sum := sha256.Sum256(binary.LittleEndian.AppendUint64(nil, r.drawn))
	return int(binary.LittleEndian.Uint64(sum[:]) % uint64(n))
}

// steps is the number of distinct values drawn from a range.
const steps = 1 << 20

// One in leaveOut optional values is omitted.
const leaveOut = 10

func (r *requestMaker) request(m *abi.Manifest, args abi.Args) map[string]any {
	request := map[string]any{}
	for _, f := range m.Request {
		if f.Optional && r.below(leaveOut) == 0 {
			continue
		}
		switch f.Type {
		case abi.FieldText:
			request[f.Name] = r.text(f)
		case abi.FieldEnum:
			request[f.Name] = f.Values[r.below(len(f.Values))]
			if v, public := args.Get(f.Name); public {
				request[f.Name] = v
			}
		case abi.FieldNumber:
			request[f.Name] = r.number(recipe.Value{Field: f.Name}, r.inputs[f.Name])
		case abi.FieldArray:
			elements := make([]float64, f.Length)
			for i := range elements {
				elements[i] = r.number(recipe.Value{Field: f.Name, Key: strconv.Itoa(i)}, r.inputs[f.Name])
			}
			request[f.Name] = elements
		case abi.FieldBoolean:
			request[f.Name] = r.below(2) == 1
		case abi.FieldNumbers:
			by, _ := args.Get(f.KeysBy)
			numbers := map[string]float64{}
			for _, key := range f.Keys[by] {
				numbers[key] = r.number(recipe.Value{Field: f.Name, Key: key}, r.inputs[key])
			}
			request[f.Name] = numbers
		}
	}
	return request
}

// number returns a number that the recipe accepts. Half of them are thresholds, if there are any.
func (r *requestMaker) number(of recipe.Value, in about.Input) float64 {
	if codes := slices.Sorted(maps.Keys(in.Values)); len(codes) > 0 {
		if v, err := strconv.ParseFloat(codes[r.below(len(codes))], 64); err == nil {
			return v
		}
	}
	edges, span := r.edges[of], r.spans[of]
	if len(edges) > 0 && span == [2]float64{} {
		span = [2]float64{slices.Min(edges) - 1, slices.Max(edges) + 1}
	}
	if in.Min != nil {
		span[0] = max(span[0], *in.Min)
	}
	if in.Max != nil {
		span[1] = min(span[1], *in.Max)
	}
	v := span[0] + (float64(r.below(steps))/steps)*(span[1]-span[0])
	if len(edges) > 0 && r.below(2) == 0 {
		v = edges[r.below(len(edges))]
	}
	return min(max(v, span[0]), span[1])
}

// text returns some of the words that the recipe looks for, or one of the texts that it takes.
func (r *requestMaker) text(f abi.Field) string {
	if r.inputs[f.Name].Image != nil {
		return rows.SamplePicture
	}
	if only := r.only[f.Name]; len(only) > 0 {
		return only[r.below(len(only))]
	}
	words, text := append([]string{"sample"}, r.words[f.Name]...), ""
	for range 1 + r.below(leaveOut) {
		next := strings.TrimSpace(text + " " + words[r.below(len(words))])
		if len(next) > f.MaxBytes {
			break
		}
		text = next
	}
	return text
}
