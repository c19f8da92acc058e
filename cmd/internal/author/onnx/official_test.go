package onnx

import (
	"errors"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// officialLeast is how many of the node cases of onnx 1.24 pass.
const officialLeast = 1175

// TestOfficialCasesWithPython runs ONNX's own node cases. A case may be refused, but must not give
// other numbers. Each runs twice: with all inputs as constants, and with the first as rows.
func TestOfficialCasesWithPython(t *testing.T) {
	python := os.Getenv("CERBERUS_PYTHON")
	if python == "" {
		t.Skip("CERBERUS_PYTHON names no Python with the package onnx")
	}
	root := t.TempDir()
	version, err := exec.CommandContext(t.Context(), python, "testdata/official.py", root).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		if exit.ExitCode() == 3 {
			t.Skipf("%s lacks a recent version of the package onnx", python)
		}
		t.Fatalf("%v: %s", err, exit.Stderr)
	} else if err != nil {
		t.Fatal(err)
	}
	cases, _ := filepath.Glob(filepath.Join(root, "*"))
	passed := 0
	for _, dir := range cases {
		if err := runOfficial(t, dir, false); err != nil {
			t.Logf("%s is refused: %.200q", filepath.Base(dir), err)
		} else {
			passed++
		}
		_ = runOfficial(t, dir, true) // it reports other numbers itself
	}
	t.Logf("%d of %d cases of onnx %s pass", passed, len(cases), strings.TrimSpace(string(version)))
	if passed < officialLeast {
		t.Errorf("%d cases pass, want at least %d, as with onnx 1.24", passed, officialLeast)
	}
}

// runOfficial returns why a case is refused, and fails the test if it gives other numbers.
func runOfficial(t *testing.T, dir string, rows bool) error {
	var p format.ModelProto
	load(t, &p, dir, "model.onnx")
	graph, given := p.GetGraph(), map[string]*Tensor{}
	for i, v := range graph.GetInput() {
		x := new(format.TensorProto)
		load(t, x, dir, fmt.Sprintf("input_%d.pb", i))
		x.Name = v.Name
		if rows && i == 0 && len(x.GetDims()) > 0 && !slices.Contains(x.GetDims(), 0) {
			given[v.GetName()], _, _ = decoded(x)
		} else {
			graph.Initializer = append(graph.Initializer, x)
		}
	}
	file, err := proto.Marshal(&p)
	if err != nil {
		t.Fatal(err)
	}
	m, err := Read(file)
	if err != nil {
		return err
	}
	for i, v := range m.Outputs {
		answer, err := m.Run(given, v.Name)
		if err != nil {
			return err
		}
		var y format.TensorProto
		load(t, &y, dir, fmt.Sprintf("output_%d.pb", i))
		want, kind, err := decoded(&y)
		if err != nil {
			return err
		}
		if err := differs(answer[v.Name], want, kind); err != nil {
			t.Errorf("%s, output %d, rows %t: %v", filepath.Base(dir), i, rows, err)
			return err
		}
	}
	return nil
}

func load(t *testing.T, m proto.Message, dir, name string) {
	data, err := os.ReadFile(filepath.Join(dir, name))
	if err == nil {
		err = proto.Unmarshal(data, m)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func decoded(p *format.TensorProto) (*Tensor, element, error) {
	return (&reader{budget: newRunner(readLimits(), 1)}).decode(p)
}

// differs compares with ONNX's relative tolerance, or with the precision of a 16-bit type.
func differs(got, want *Tensor, kind element) error {
	if !slices.Equal(got.Shape, want.Shape) || !slices.Equal(got.Texts, want.Texts) {
		return fmt.Errorf("got shape %v and texts %.80q, want %v and %.80q",
			got.Shape, got.Texts, want.Shape, want.Texts)
	}
	relative, absolute := 1e-3, 1e-6
	if kind.digits > 0 {
		relative = math.Ldexp(4, -kind.digits)
		absolute = relative
	}
	for i, y := range want.Values {
		x := got.Values[i]
		near := !math.IsInf(y, 0) && math.Abs(x-y) <= absolute+relative*math.Abs(y)
		if x != y && !near && !(math.IsNaN(x) && math.IsNaN(y)) {
			return fmt.Errorf("element %d is %v, want %v", i, x, y)
		}
	}
	return nil
}
