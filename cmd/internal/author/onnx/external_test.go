package onnx

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// storedIn returns weights whose external data has the given keys and values.
func storedIn(name string, shape []int64, entries ...string) *format.TensorProto {
	p := weightsOf(name, shape)
	for pair := range slices.Chunk(entries, 2) {
		p.ExternalData = append(p.ExternalData,
			&format.StringStringEntryProto{Key: &pair[0], Value: &pair[1]})
	}
	return p
}

func TestExternalData(t *testing.T) {
	outer := t.TempDir()
	dir := filepath.Join(outer, "model")
	data, _ := binary.Append(nil, binary.LittleEndian, []float32{10, 1, 2, 3})
	err := errors.Join(
		os.MkdirAll(filepath.Join(dir, "sub"), 0o700),
		os.WriteFile(filepath.Join(dir, "w.data"), data, 0o600),
		os.WriteFile(filepath.Join(dir, "sub", "w.data"), data, 0o600),
		os.WriteFile(filepath.Join(outer, "w.data"), data, 0o600),
		os.Symlink("w.data", filepath.Join(dir, "inner")),
		os.Symlink("../w.data", filepath.Join(dir, "outer")),
		os.Symlink("..", filepath.Join(dir, "up")),
	)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ location, offset, length, want string }{
		{"w.data", "4", "12", ""},
		{"sub/w.data", "4", "0", ""},
		{"inner", "4", "12", ""},
		{"gone", "4", "12", `"gone", which is missing`},
		{"../w.data", "4", "12", "outside the model's directory"},
		{filepath.Join(outer, "w.data"), "4", "12", "outside the model's directory"},
		{"outer", "4", "12", "path escapes"},
		{"up/w.data", "4", "12", "path escapes"},
		{"sub", "4", "12", "not a regular file"},
		{"w.data", "8", "12", "too short"},
		{"w.data", "-4", "12", "invalid offset"},
		{"w.data", "4", "1099511627776", "needs 12 bytes"},
	} {
		path := filepath.Join(dir, "model.onnx")
		file := graphWith(t, 0, []*format.TensorProto{
			storedIn("w", []int64{3, 1}, "location", c.location, "offset", c.offset, "length", c.length),
			storedIn("b", []int64{1}, "location", c.location),
		}, nodeOf("MatMul", "a", "x", "w"), nodeOf("Add", "y", "a", "b"))
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		m, err := ReadFile(t.Context(), path)
		if c.want != "" {
			if !errors.Is(err, ErrFile) || !strings.Contains(err.Error(), c.want) ||
				strings.Count(err.Error(), "\n") != 1 {
				t.Errorf("%+v: got %v, want that one problem", c, err)
			}
			continue
		}
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if y := outputOf(t, m, 1, 10, 100); !slices.Equal(y, []float64{331}) {
			t.Errorf("%+v: got %v, want 331", c, y)
		}
	}
}

// TestExternalTotal reads the same bytes again and again, which must count each time.
func TestExternalTotal(t *testing.T) {
	e := external{dir: t.TempDir(), left: 20}
	if err := os.WriteFile(filepath.Join(e.dir, "w"), make([]byte, 12), 0o600); err != nil {
		t.Fatal(err)
	}
	p := storedIn("w", []int64{3}, "location", "w")
	if _, err := e.read(p, 12); err != nil {
		t.Fatal(err)
	}
	if _, err := e.read(p, 12); err == nil || !strings.Contains(err.Error(), "exceeds the limit") {
		t.Errorf("24 of 20 bytes: %v", err)
	}
}
