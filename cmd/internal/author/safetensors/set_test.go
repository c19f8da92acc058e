package safetensors

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestReference reads shards that the reference implementation wrote.
func TestReference(t *testing.T) {
	text, err := os.ReadFile("testdata/want.json")
	if err != nil {
		t.Fatal(err)
	}
	var tensors map[string]struct {
		Shape   []int     `json:"shape"`
		Numbers []float32 `json:"numbers"`
	}
	if err := json.Unmarshal(text, &tensors); err != nil {
		t.Fatal(err)
	}
	set, err := Open("testdata")
	if err != nil {
		t.Fatal(err)
	}
	defer set.Close()
	names := []string{"bf16", "empty", "f16", "f32", "positions", "scalar"}
	if got := set.Names(); !slices.Equal(got, names) || len(tensors) != len(names)-1 {
		t.Fatalf("names %q, want %q", got, names)
	}
	sameBits := func(a, b float32) bool { return math.Float32bits(a) == math.Float32bits(b) }
	for name, want := range tensors {
		shape, _ := set.Shape(name)
		got, err := set.Read(name)
		if err != nil || !slices.Equal(shape, want.Shape) ||
			!slices.EqualFunc(got, want.Numbers, sameBits) {
			t.Errorf("%s: %v %v (%v), want %v", name, shape, got, err, want)
		}
	}
	for _, name := range []string{"positions", "missing"} {
		if _, err := set.Read(name); !errors.Is(err, ErrTensor) {
			t.Errorf("%s: error %v, want %v", name, err, ErrTensor)
		}
	}
}

func file(header, data string) string {
	return string(binary.LittleEndian.AppendUint64(nil, uint64(len(header)))) + header + data
}

// single returns a file with the tensor "w".
func single(dtype, shape, offsets, data string) string {
	return file(`{"w":{"dtype":"`+dtype+`","shape":`+shape+`,"data_offsets":`+offsets+`}}`, data)
}

// readW writes files to a directory, opens it, and reads the tensor "w".
func readW(t *testing.T, files map[string]string) ([]float32, error) {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	set, err := Open(dir)
	if err != nil {
		return nil, err
	}
	defer set.Close()
	return set.Read("w")
}

func TestReadSpansChunks(t *testing.T) {
	want := make([]float32, 70000)
	for i := range want {
		want[i] = float32(i)
	}
	data, _ := binary.Append(nil, binary.LittleEndian, want)
	got, err := readW(t, map[string]string{
		ModelFile: single("F32", "[70000]", "[0,280000]", string(data)),
	})
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("the numbers differ, error %v", err)
	}
}

func TestInvalidFiles(t *testing.T) {
	const four = "\x00\x00\x00\x00"
	for _, test := range []struct {
		content string
		err     error
		says    string
	}{
		{"", ErrTruncated, "only 0 bytes"},
		{file("{}", "")[:9], ErrTruncated, "within its header"},
		{single("F32", "[2]", "[0,8]", four), ErrTruncated, `"w" ends at byte 8`},
		{single("I64", "[1]", "[0,9223372036854775807]", four), ErrTruncated, `"w" ends`},
		{"\xff\xff\xff\xff\xff\xff\xff\xff{}", ErrFormat, "declares a header"},
		{"version of a pointer\noid sha256:0", ErrFormat, "Git LFS"},
		{file("[]", ""), ErrFormat, "header"},
		{single("F32", "[1]", "[-4,0]", four), ErrFormat, "offsets"},
		{single("F32", "[1]", "[4,0]", four), ErrFormat, "offsets"},
		{single("F32", "[1]", "[4]", four), ErrFormat, "offsets"},
		{single("F32", "[-1,-1]", "[0,4]", four), ErrFormat, "negative"},
		{single("F32", "[1,1,1,1,1,1,1,1,1]", "[0,4]", four), ErrFormat, "dimensions"},
		{single("F32", "[2]", "[0,4]", four), ErrFormat, "do not match"},
		{single("F32", "[65536,65536,65536,65536]", "[0,0]", ""), ErrFormat, "do not match"},
		{file(`{"v":{"dtype":"F16","shape":[1],"data_offsets":[2,4]},`+
			`"w":{"dtype":"F32","shape":[1],"data_offsets":[0,4]}}`, four), ErrFormat, `"w" and "v" overlap`},
		{single("F32", "[1]", "[0,4]", "\x00\x00\xc0\x7f"), ErrTensor, `number 0 of "w" is NaN`},
		{single("F16", "[2]", "[0,4]", "\x00\x00\x00\x7c"), ErrTensor, `number 1 of "w" is +Inf`},
		{single("F16", "[1]", "[0,2]", "\x01\x7c"), ErrTensor, "NaN"},
		{single("BF16", "[1]", "[0,2]", "\x80\xff"), ErrTensor, "-Inf"},
	} {
		_, err := readW(t, map[string]string{ModelFile: test.content})
		if !errors.Is(err, test.err) || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%q: error %v, want %v with %q", test.content, err, test.err, test.says)
		}
	}
}

func TestInvalidIndexes(t *testing.T) {
	shard := single("F16", "[1]", "[0,2]", "\x00\x00")
	for _, test := range []struct {
		shards string
		err    error
		says   string
	}{
		{`{}`, ErrFormat, "0 shards"},
		{`{"w":`, ErrFormat, "not JSON"},
		{`{"w":"../a"}`, ErrFormat, "outside"},
		{`{"w":"."}`, ErrFormat, "not a regular file"},
		{`{"v":"a","w":"b"}`, ErrFormat, "another shard"},
		{`{"v":"a","w":"c"}`, fs.ErrNotExist, "c"},
	} {
		index := `{"weight_map":` + test.shards + `}`
		_, err := readW(t, map[string]string{IndexFile: index, "a": shard, "b": shard})
		if !errors.Is(err, test.err) || !strings.Contains(err.Error(), test.says) {
			t.Errorf("%s: error %v, want %v with %q", index, err, test.err, test.says)
		}
	}
	if _, err := readW(t, nil); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("empty directory: error %v", err)
	}
}

func FuzzFile(f *testing.F) {
	for _, name := range []string{"a", "b"} {
		seed, err := os.ReadFile("testdata/" + name + ".safetensors")
		if err != nil {
			f.Fatal(err)
		}
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		tensors, _, _ := readHeader(bytes.NewReader(data), int64(len(data)))
		total := 0
		for name, tensor := range tensors {
			numbers, err := tensor.read(name)
			if errors.Is(err, ErrTensor) {
				continue
			}
			count := 1
			for _, d := range tensor.shape {
				count *= d
			}
			if total += count; err != nil || len(numbers) != count || 2*total > len(data) {
				t.Fatalf("%q has %d numbers and the shape %v, error %v", name, len(numbers), tensor.shape, err)
			}
		}
	})
}

func FuzzIndex(f *testing.F) {
	f.Add(`{"metadata":{},"weight_map":{"a":"1.safetensors","b":"../2"}}`)
	f.Add(`{"weight_map":{"a":"1.safetensors"}}`)
	f.Fuzz(func(t *testing.T, index string) {
		names, _ := readIndex(strings.NewReader(index))
		for _, name := range names {
			if !strings.HasPrefix(filepath.Join("dir", name), "dir") {
				t.Errorf("%q leaves the directory", name)
			}
		}
	})
}
