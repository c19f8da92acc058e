package brainsrc_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

// manifest is one as json.dump writes it, whose model has two tensors.
const manifest = `{
 "manifest": 1.0, "name": "risk", "version": "1.0.0", "task": "classify", "params": "ckks-13",
 "request": [{"name": "features", "type": "numbers", "keys": {"": ["age"]}}],
 "inputs": [{"name": "x", "packing": "slots", "length": 3.0, "bound": 0.5}],
 "outputs": [{"name": "score", "length": 1, "bound": 6.4e1}],
 "model": {"file": "model.bin", "tensors": [
  {"name": "w", "type": "float32", "offset": 0, "shape": [3]},
  {"name": "b", "type": "i16", "offset": 12, "shape": [1], "frac": 8},
  {"name": "c", "type": "f64", "offset": 16, "shape": [2]}]},
 "answer": {"labels": ["low"]}, "tolerance_bits": 8, "intended_use": "Tests."
}`

func model(values ...any) func(string) ([]byte, error) {
	var b bytes.Buffer
	for _, v := range values {
		if err := binary.Write(&b, binary.LittleEndian, v); err != nil {
			panic(err)
		}
	}
	return func(string) ([]byte, error) { return b.Bytes(), nil }
}

// TestReadsWhatProgramsWrite: a manifest as Python writes it, with weights as they were trained,
// becomes one that a released node takes, and the author hears what changed.
func TestReadsWhatProgramsWrite(t *testing.T) {
	b, err := brainsrc.Read([]byte(manifest), model(
		[]float32{0.5, -1.25, 3}, int16(-7), int16(0), []float64{1000.4, -1.0 / (1 << 25)}))
	if err != nil {
		t.Fatal(err)
	}
	m := b.Manifest
	if m.Inputs[0].Bound != 1 || m.Inputs[0].Length != 3 || m.Outputs[0].Bound != 64 {
		t.Errorf("%+v, %+v", m.Inputs, m.Outputs)
	}
	want, _ := model([]int32{1 << 21, -5 << 20, 3 << 22}, int16(-7), []int32{16390554, 0})("")
	if !bytes.Equal(b.Model, want) || m.Model.Digest != abi.SumDigest(want) {
		t.Errorf("the model is %x, want %x", b.Model, want)
	}
	for i, want := range []abi.Tensor{
		{Name: "w", Type: abi.Int32, Offset: 0, Shape: []int{3}, Frac: 22},
		{Name: "b", Type: abi.Int16, Offset: 12, Shape: []int{1}, Frac: 8},
		{Name: "c", Type: abi.Int32, Offset: 14, Shape: []int{2}, Frac: 14},
	} {
		have := m.Model.Tensors[i]
		if have.Name != want.Name || have.Type != want.Type || have.Offset != want.Offset ||
			!slices.Equal(have.Shape, want.Shape) || have.Frac != want.Frac {
			t.Errorf("%+v, want %+v", have, want)
		}
	}
	canonical, err := m.Canonical()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := abi.ParseManifest(canonical); err != nil {
		t.Error(err)
	}
	if len(b.Notes) != 3 || !strings.HasPrefix(b.Notes[0], "inputs[0].bound is 0.5: the module") {
		t.Errorf("notes %q", b.Notes)
	}
}

// TestIntegersStay: weights that are integers keep their bytes, so that a Brain keeps its digest.
func TestIntegersStay(t *testing.T) {
	integers := strings.NewReplacer("float32", "i32", "f64", "int64").Replace(manifest)
	open := model([]int32{1, 2, 3}, int16(-7), int16(99), []int64{1, 2})
	b, err := brainsrc.Read([]byte(integers), open)
	if err != nil {
		t.Fatal(err)
	}
	if want, _ := open(""); !bytes.Equal(b.Model, want) {
		t.Errorf("the model is %x, want %x", b.Model, want)
	}
}

func TestErrors(t *testing.T) {
	weights := []float32{1, 2, 3}
	for _, c := range []struct{ old, new, want string }{
		{
			`"length": 3.0`, `"length": 3.5`,
			"line 4: inputs[0].length must be an integer, got 3.5",
		},
		{`"length": 3.0`, `"length": 1e300`, "line 4: inputs[0].length is 1e300, which is too large"},
		{`"bound": 0.5`, `"bound": -0.5`, "inputs[0].bound is 0, outside 1"},
		{`"float32"`, `"bfloat16"`, `line 7: model.tensors[0].type "bfloat16" is not one of i8,`},
		{`"offset": 12`, `"offset": 6`, `makes it overlap tensor "w", which occupies bytes 0 to 11`},
		{`"offset": 16, "shape": [2]`, `"offset": 16, "shape": [9]`, "beyond the model's"},
		{`"shape": [3]`, `"shape": [3], "frac": 31`, `tensor "w" contains 1, which is too large with frac 31`},
		{`"model.bin"`, `"../model.bin"`, "not a path inside the directory"},
		{`"tolerance_bits": 8,`, "\"tolerance_bits\": 8,,", "line 10: invalid character"},
	} {
		text := strings.Replace(manifest, c.old, c.new, 1)
		_, err := brainsrc.Read([]byte(text), model(weights, int32(0), []float64{1, 2}))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %s", c.new, err, c.want)
		}
	}
	weights[1] = float32(math.NaN())
	_, err := brainsrc.Read([]byte(manifest), model(weights, int32(0), []float64{1, 2}))
	if !errors.Is(err, brainsrc.ErrModel) ||
		!strings.Contains(err.Error(), `element 1 of tensor "w" is NaN`) {
		t.Error(err)
	}
}

// FuzzRead: whatever a manifest says, what comes out is one that nodes take.
func FuzzRead(f *testing.F) {
	f.Add([]byte(manifest))
	f.Add([]byte(`{"model":{"tensors":[{"TYPE":"f32","type":"\u0066\u0033\u0032"},"type",[]]},"a":[1.5]}`))
	f.Add([]byte(`[{"a":]`))
	open := model([]float32{1, 2, 3}, int32(0), []float64{1, 2})
	f.Fuzz(func(t *testing.T, text []byte) {
		b, err := brainsrc.Read(text, open)
		if err != nil {
			return
		}
		canonical, err := b.Manifest.Canonical()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := abi.ParseManifest(canonical); err != nil && b.Manifest.ABI == abi.Version {
			t.Errorf("%q became %s: %v", text, canonical, err)
		}
	})
}
