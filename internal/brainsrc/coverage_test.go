package brainsrc_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/brainsrc"
)

// linear returns a manifest with n weights at offset first, and a bias at offset second.
func linear(kind string, n, first, second int) string {
	before, _, _ := strings.Cut(manifest, `{"name": "w"`)
	_, after, _ := strings.Cut(manifest, `"shape": [2]}`)
	return before + fmt.Sprintf(`{"name": "w", "type": %q, "offset": %d, "shape": [%d]},
		{"name": "b", "type": %[1]q, "offset": %[4]d, "shape": [1]}`, kind, first, n, second) + after
}

func raw(values ...any) []byte {
	file, _ := model(values...)("")
	return file
}

// npy returns a file as numpy.save writes it.
func npy(descr string, values any) []byte {
	header := fmt.Sprintf("{'descr': '%s', 'fortran_order': False, 'shape': (4,), }", descr)
	return raw([]byte(fmt.Sprintf("\x93NUMPY\x01\x00\x76\x00%-117s\n", header)), values)
}

func TestModelOfAnotherType(t *testing.T) {
	doubles, singles := []float64{0.5, 0.25, 1, -0.5}, []float32{0.5, 0.25, 1, -0.5}
	bigEndian, _ := binary.Append(nil, binary.BigEndian, singles)
	f32, i32 := linear("f32", 3, 0, 12), linear("i32", 3, 0, 12)
	for _, c := range []struct {
		manifest string
		file     []byte
		want     string
	}{
		{f32, raw(doubles), `holds f64 numbers, but the manifest says f32, so 16 of its 32 bytes`},
		{f32, raw(doubles, 0.1), "holds f64"},
		{linear("f32", 3, 0, 24), raw(doubles), "holds f64"},
		{f32, raw([]int64{2, 1, -4, 3}), "holds i64"},
		{f32, raw([]int32{2, 1, -4, 3}), "holds i32"},
		{f32, bigEndian, "holds big-endian f32"},
		{f32, raw([]uint16{0x3800, 0x3400, 0x3c00, 0xb800}), "8 bytes would fit f16"},
		{linear("f64", 3, 0, 24), raw(singles), "16 bytes would fit f32"},
		{linear("f64", 3, 0, 24), raw([]int64{2, 1, 4, 3}), "holds i64"},
		{i32, raw([]int64{2, 1, -4, 3}), "holds i64"},
		{i32, raw(doubles), "holds f64"},
		{linear("i32", 7, 0, 28), raw([]float32{0.1, -0.2, 0.3, 3, 0.7, -1.5, 2, 0.9}), "holds f32"},
		{linear("i16", 3, 0, 6), raw([]int32{2, 1, -4, 3}), "holds i32"},
		{linear("i64", 3, 0, 24), raw(doubles), "holds f64"},
		{linear("i64", 3, 0, 24), raw([]int32{2, 1, -4, 3}), "16 bytes would fit i32"},
		{manifest, raw(singles[:3], int32(0), []float32{1, 2}), "beyond the model's"},
		{strings.Replace(manifest, "f64", "f32", 1), raw(singles, doubles[:2]), `"c" holds f64`},
		{f32, npy("<f4", singles), "NumPy .npy file"},
		{linear("f32", 3, 80, 92), npy("<f4", singles), "NumPy .npy file"},
		{f32, nil, "has 0 bytes, but its tensors need 16"},
		{linear("f32", 3, 128, 140), npy("<f8", doubles), "holds f64"},
		{linear("i32", 3, 128, 140), npy("<f4", singles), "holds f32"},
		{f32, []byte("PK\x03\x04 and the rest of an archive"), "ZIP archive"},
		{f32, []byte("0.5\n0.2\n1.0\n0.5\n"), `is text: write the numbers alone, as NumPy's array.astype("<f4")`},
		{f32, raw([]float64{0.4312, -0.2177, 0.7391}), "the manifest's type"},
	} {
		_, err := brainsrc.Read([]byte(c.manifest), model(c.file))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%x: got %v, want %q", c.file, err, c.want)
		}
	}

	b, err := brainsrc.Read([]byte(linear("f64", 3, 0, 24)), model(doubles))
	if err != nil || b.Warnings != nil {
		t.Fatalf("the advised type gives %+v, %v", b, err)
	}
	one := int32(1) << b.Manifest.Model.Tensors[0].Frac
	if !bytes.HasPrefix(b.Model, raw([]int32{one / 2, one / 4, one})) {
		t.Errorf("the weights are %x, want 0.5, 0.25 and 1", b.Model)
	}
}

func TestUnusedBytesAreNamed(t *testing.T) {
	singles := []float32{0.5, 0.25, 1, -0.5}
	f32, i32 := linear("f32", 3, 0, 12), linear("i32", 3, 0, 12)
	for _, c := range []struct {
		manifest string
		file     []byte
		want     string
	}{
		{f32, raw(singles, [16]byte{}), "16 of the model's 32 bytes belong to no tensor: 16 to 31"},
		{f32, raw(singles, singles), "would fit f64"},
		{i32, raw([]int32{2, 1, -4, 3, 5, 6, 7, 8}), "would fit i64"},
		{linear("i32", 1, 0, 8), raw([]int64{-2, 1}), "4 to 7, 12 to 15"},
		{linear("f32", 3, 128, 140), npy("<f4", singles), "0 to 127"},
		{i32, raw(singles), "look like f32"},
		{i32, raw([]int32{0, 0, 0, 2}), `"w" has only zeros`},
		{f32, raw([]float32{0, 0, 0, 2}), `"w" has only zeros`},
	} {
		b, err := brainsrc.Read([]byte(c.manifest), model(c.file))
		if err != nil || !strings.Contains(strings.Join(b.Warnings, "\n"), c.want) {
			t.Errorf("%x: got %+v, %v; want %q", c.file, b, err, c.want)
		}
	}
}

// TestRandomWeights writes weights of uneven sizes with the declared type and an unused half, and
// with twice the width.
func TestRandomWeights(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for range 500 {
		n := 8 + random.IntN(40)
		scale := []float64{1e-3, 0.1, 1, 50}[random.IntN(4)]
		doubles, singles := make([]float64, n), make([]float32, 2*n)
		for i := range singles {
			doubles[i/2] = scale * random.NormFloat64()
			if random.IntN(8) > 0 {
				singles[i] = float32(doubles[i/2])
			}
		}

		text := []byte(linear("f32", n-1, 0, 4*n-4))
		if b, err := brainsrc.Read(text, model(singles)); err != nil || len(b.Warnings) != 1 {
			t.Fatalf("%v: got %+v, %v; want one warning", singles, b, err)
		}
		_, err := brainsrc.Read(text, model(doubles))
		if !errors.Is(err, brainsrc.ErrModel) || !strings.Contains(err.Error(), "holds f64") {
			t.Fatalf("%v: got %v", doubles, err)
		}
	}
}

// TestEveryByteCounts inserts bytes before, between or after the tensors.
func TestEveryByteCounts(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 200 {
		kind, file := "f32", raw([]float32{0.3, 0.25, 1, -0.5})
		if random.IntN(2) == 0 {
			kind, file = "i32", raw([]int32{3, 25, 100, -5})
		}
		extra := make([]byte, 1+random.IntN(40))
		for i := range extra {
			extra[i] = byte(random.IntN(256))
		}

		at, first, second := []int{0, 12, 16}[random.IntN(3)], 0, 12
		if at == 0 {
			first += len(extra)
		}
		if at <= 12 {
			second += len(extra)
		}

		b, err := brainsrc.Read([]byte(linear(kind, 3, first, second)),
			model(slices.Insert(file, at, extra...)))
		if err != nil {
			t.Fatal(err)
		}
		want := fmt.Sprintf("%d to %d", at, at+len(extra)-1)
		if len(b.Warnings) != 1 || !strings.Contains(b.Warnings[0], want) {
			t.Fatalf("bytes %s of a model of %s: warnings %q", want, kind, b.Warnings)
		}
	}
}

// TestEveryKeyCounts adds an unknown or a repeated member to each object, and data after the end.
func TestEveryKeyCounts(t *testing.T) {
	valid, open := linear("f32", 3, 0, 12), model([]float32{0.3, 0.25, 1, -0.5})
	messages := func(text string) string {
		b, err := brainsrc.Read([]byte(text), open)
		if err != nil {
			return err.Error()
		}
		return strings.Join(b.Warnings, "\n")
	}

	for at, c := range valid {
		if c != '{' {
			continue
		}
		first := strings.Split(valid[at:], `"`)[1]
		for _, key := range []string{"surplus", first, strings.ToUpper(first)} {
			got := messages(fmt.Sprintf("%s{%q: null, %s", valid[:at], key, valid[at+1:]))
			if got == "" || first != "" && !strings.Contains(strings.ToLower(got), strings.ToLower(key)) {
				t.Errorf("the member %q at byte %d: got %q", key, at, got)
			}
		}
	}
	for _, rest := range []string{"{}", "}", "x", "1"} {
		if got := messages(valid + rest); !strings.Contains(got, "trailing data") {
			t.Errorf("%q after the end: got %q", rest, got)
		}
	}
	if got := messages(valid); got != "" {
		t.Errorf("the valid manifest: got %q", got)
	}
}

func FuzzModel(f *testing.F) {
	f.Add(npy("<f4", []float32{1, 2, 3, 4}), uint8(128), true)
	f.Add(raw([]float64{1, 2, 3, 4}), uint8(0), false)
	f.Add([]byte("\x93NUMPY\x02"), uint8(0), true)
	f.Fuzz(func(t *testing.T, file []byte, offset uint8, floats bool) {
		kind := map[bool]string{false: "i32", true: "f32"}[floats]
		b, err := brainsrc.Read([]byte(linear(kind, 3, int(offset), int(offset)+12)), model(file))
		if err == nil && len(file) != 16 && len(b.Warnings) == 0 {
			t.Errorf("a file of %d bytes passes for 16", len(file))
		}
	})
}
