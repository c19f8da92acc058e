package weights_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/cmd/internal/author/weights"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

type tensor struct {
	shape   []int
	numbers []float32
}

// open writes tensors to a safetensors file and opens it.
func open(t *testing.T, tensors map[string]tensor) *safetensors.Set {
	t.Helper()
	var data []byte
	entries := map[string]any{}
	for _, name := range slices.Sorted(maps.Keys(tensors)) {
		begin := len(data)
		data, _ = binary.Append(data, binary.LittleEndian, tensors[name].numbers)
		entries[name] = map[string]any{
			"dtype": "F32", "shape": tensors[name].shape, "data_offsets": []int{begin, len(data)},
		}
	}
	header, err := json.Marshal(entries)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), safetensors.ModelFile)
	file := slices.Concat(binary.LittleEndian.AppendUint64(nil, uint64(len(header))), header, data)
	if err := os.WriteFile(path, file, 0o600); err != nil {
		t.Fatal(err)
	}
	set, err := safetensors.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { set.Close() })
	return set
}

func manifest(tensors ...abi.Tensor) *abi.Manifest {
	return &abi.Manifest{
		Manifest: abi.ManifestVersion, ABI: abi.Version, Name: "test", Version: "1", Task: abi.TaskEmbed,
		Params: abi.ParamsMasked, IntendedUse: "Tests.",
		Request: []abi.Field{{Name: abi.MessageText, Type: abi.FieldText, MaxBytes: 64}},
		Inputs:  []abi.Input{{Name: abi.InputTokens, Packing: abi.PackTokens, Length: 64, Bound: 2}},
		Outputs: []abi.Output{{Name: "vector", Length: 2, Bound: 1}},
		Model:   &abi.Model{File: safetensors.ModelFile, Tensors: tensors},
	}
}

// values returns the numbers that a tensor of a model stands for.
func values(t abi.Tensor, model []byte) []float64 {
	data, out := model[t.Offset:][:t.Bytes()], make([]float64, t.Count())
	for i := range out {
		if t.Type == abi.Int32 {
			out[i] = math.Ldexp(float64(int32(binary.LittleEndian.Uint32(data[4*i:]))), -t.Frac)
			continue
		}
		scale := math.Float32frombits(binary.LittleEndian.Uint32(data[len(out)+4*(i/t.Shape[1]):]))
		out[i] = float64(int8(data[i])) * float64(scale)
	}
	return out
}

func small(t *testing.T) *safetensors.Set {
	t.Helper()
	return open(t, map[string]tensor{
		"a":    {[]int{2, 3}, []float32{1, 2, 3, 4, 5, 6}},
		"b":    {[]int{2, 1}, []float32{-7, 8}},
		"bias": {[]int{2}, []float32{0.5, -3}},
		"huge": {[]int{1, 1}, []float32{0x1p30}},
		"none": {[]int{0, 3}, nil},
		"nan":  {[]int{1, 1}, []float32{float32(math.NaN())}},
		"wide": {[]int{1, 1<<15 + 1}, make([]float32, 1<<15+1)},
	})
}

func TestBuild(t *testing.T) {
	m := manifest(
		abi.Tensor{Name: "stacked", Type: abi.Rows8, From: []string{"a", "b"}, Transpose: true},
		abi.Tensor{Name: "texts", Type: abi.Int8},
		abi.Tensor{Name: "centred", Type: abi.Rows8, From: []string{"a"}, Centre: true},
		abi.Tensor{Name: "biases", Type: abi.Int32, From: []string{"bias", "bias"}},
	)
	var (
		model       bytes.Buffer
		done, total int64
	)
	err := weights.Build(t.Context(), m, small(t), &model, weights.Options{
		Raw: map[string][]byte{"texts": []byte("\x01a\x01b\x00")}, PartBytes: 10,
		Progress: func(d, n int64) { done, total = d, n },
	})
	if err != nil {
		t.Fatal(err)
	}
	canonical, _ := m.Canonical()
	if _, err := abi.ParseManifest(canonical); err != nil {
		t.Fatal(err)
	}
	if size := int64(model.Len()); done != size || total != size || m.Model.Size() != size {
		t.Errorf("progress %d of %d and size %d, want %d", done, total, m.Model.Size(), size)
	}
	var parts []abi.Part
	for part := range slices.Chunk(model.Bytes(), 10) {
		parts = append(parts, abi.Part{Digest: abi.SumDigest(part), Bytes: int64(len(part))})
	}
	if got := m.Model.Blobs(); !slices.Equal(got, parts) {
		t.Errorf("parts %v, want %v", got, parts)
	}
	if texts, _ := m.Tensor("texts"); string(model.Bytes()[texts.Offset:][:texts.Bytes()]) != "\x01a\x01b\x00" {
		t.Errorf("the raw tensor is not at %+v", texts)
	}
	for name, want := range map[string]tensor{
		"stacked": {[]int{4, 2}, []float32{1, 4, 2, 5, 3, 6, -7, 8}},
		"centred": {[]int{2, 3}, []float32{-1.5, -1.5, -1.5, 1.5, 1.5, 1.5}},
		"biases":  {[]int{4}, []float32{0.5, -3, 0.5, -3}},
	} {
		built, _ := m.Tensor(name)
		got := values(built, model.Bytes())
		near := func(a float64, b float32) bool { return math.Abs(a-float64(b)) <= 4.0/127 }
		if !slices.Equal(built.Shape, want.shape) || !slices.EqualFunc(got, want.numbers, near) {
			t.Errorf("%s: %v %v, want %v", name, built.Shape, got, want)
		}
	}
}

// TestRowBound builds rows that are too long at full precision, as a matrix and as a table.
func TestRowBound(t *testing.T) {
	shape := mask.Shape{Rows: 16, Cols: 8192}
	random := rand.New(rand.NewPCG(3, 4))
	numbers := make([]float32, shape.Rows*shape.Cols)
	for i := range numbers {
		numbers[i] = float32(random.IntN(1<<20)-1<<19) / (1 << 20)
	}
	set := open(t, map[string]tensor{"w": {[]int{shape.Rows, shape.Cols}, numbers}})
	build := func(name string) (*abi.Manifest, *mask.Matrix, error) {
		m := manifest(abi.Tensor{Name: name, Type: abi.Rows8, From: []string{"w"}})
		var model bytes.Buffer
		if err := weights.Build(t.Context(), m, set, &model, weights.Options{}); err != nil {
			t.Fatal(err)
		}
		matrix, err := mask.NewMatrix(shape, model.Bytes()[:len(numbers)])
		return m, matrix, err
	}
	m, matrix, err := build("matrix")
	if err != nil {
		t.Fatal(err)
	}
	if got, bound := matrix.RowSquare(), shape.RowSquareMax(); got < bound-bound/10000 {
		t.Errorf("the longest row has the squared length %d, far below the bound %d", got, bound)
	}
	// Every machine must produce these bytes.
	if got, want := m.Model.Digest.Short(), "7d8a000df312"; got != want {
		t.Errorf("digest %s, want %s", got, want)
	}
	for _, name := range []string{"word.table", "word_table"} {
		if _, _, err := build(name); !errors.Is(err, mask.ErrLongRow) {
			t.Errorf("%s was shortened: error %v", name, err)
		}
	}
}

func TestBuildErrors(t *testing.T) {
	set := small(t)
	rows := func(from ...string) abi.Tensor {
		return abi.Tensor{Name: "w", Type: abi.Rows8, From: from}
	}
	for _, test := range []struct {
		tensor    abi.Tensor
		partBytes int64
		says      string
	}{
		{rows("c"), 0, `no tensor "c"`},
		{rows("a", "b"), 0, "cannot be stacked"},
		{rows("bias"), 0, "need a matrix"},
		{rows("none"), 0, "needs a dimension"},
		{rows("huge"), 0, "below 2^30"},
		{rows("nan"), 0, "NaN"},
		{rows("wide"), 0, "32768 columns"},
		{rows(), 0, "no contents"},
		{abi.Tensor{Name: "w", Type: abi.Int16, From: []string{"a"}}, 0, "rows8 or i32"},
		{rows("a"), abi.ModelBytesMax + 1, "a part has"},
		{rows("a", "a", "a", "a", "a"), 1, "more than 64"},
	} {
		m := manifest(test.tensor)
		err := weights.Build(t.Context(), m, set, io.Discard, weights.Options{PartBytes: test.partBytes})
		if err == nil || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%v: error %v, want %q", test.tensor.From, err, test.says)
		}
		if !reflect.DeepEqual(m, manifest(test.tensor)) {
			t.Errorf("%v: the manifest changed", test.tensor.From)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err := weights.Build(ctx, manifest(rows("a")), set, io.Discard, weights.Options{})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want %v", err, context.Canceled)
	}
}
