package kernels_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// compiler is the one that the committed PTX is from; another release may write another text.
const compiler = "Debian clang version 19.1.7 (3~deb12u1)"

// heading is the first line of the committed PTX: what it was made from.
func heading(t *testing.T) string {
	t.Helper()
	digest := sha256.New()
	// The order is that of inclusion.
	for _, name := range []string{
		"target.h", "modular.h", "curve.h", "arithmetic.h", "transform.h", "gadget.h", "kernels.cu",
	} {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		digest.Write(data)
	}
	return fmt.Sprintf("// source sha256 %x, %s\n", digest.Sum(nil), compiler)
}

// compile returns the kernels as PTX for an architecture, without comments.
func compile(t *testing.T, architecture string) string {
	t.Helper()
	clang, err := exec.LookPath("clang-19")
	if err != nil {
		t.Skip("no clang-19 to compile the kernels with: apt-get install clang-19")
	}
	if version, err := exec.Command(clang, "--version").Output(); err != nil ||
		!bytes.HasPrefix(version, []byte(compiler+"\n")) {
		t.Skipf("the kernels are compiled with %s, this is %s", compiler, version)
	}
	out := filepath.Join(t.TempDir(), "kernels.ptx")
	message, err := exec.Command(clang, "-x", "cuda", "--cuda-gpu-arch="+architecture,
		"--cuda-device-only", "-nocudainc", "-nocudalib", "-std=c++17", "-O3", "-ffp-contract=off",
		"-Wall", "-Werror", "-Wno-unused", "-S", "kernels.cu", "-o", out).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, message)
	}
	text, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for line := range strings.Lines(string(text)) {
		line, _, _ = strings.Cut(line, "//")
		if line = strings.TrimRight(line, " \t\n"); line != "" {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

func committed(t *testing.T) string {
	t.Helper()
	text, err := kernels.PTX()
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func write(t *testing.T, text string) {
	t.Helper()
	var out bytes.Buffer
	w, err := gzip.NewWriterLevel(&out, gzip.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write([]byte(text)); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("kernels.ptx.gz", out.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestPTX asserts that the committed PTX belongs to its source and, where the compiler is, that
// it is what the compiler makes of it. It is for the oldest GPU that the kernels run on; the text
// for a later one is the same, but for its first lines, so that all take this one.
func TestPTX(t *testing.T) {
	want := heading(t)
	if !goldentest.Update() && !strings.HasPrefix(committed(t), want) {
		t.Error("kernels.ptx.gz is not from this source: make cuda")
	}
	oldest := compile(t, "sm_75")
	if goldentest.Update() {
		write(t, want+oldest)
	} else if committed(t) != want+oldest {
		t.Error("kernels.ptx.gz is not what the compiler makes of its source: make cuda")
	}
	body := func(text string) string {
		_, rest, _ := strings.Cut(text, ".address_size")
		return rest
	}
	for _, later := range []string{"sm_80", "sm_90"} {
		if body(compile(t, later)) != body(oldest) {
			t.Errorf("the kernels for %s differ from those for sm_75: commit both", later)
		}
	}
}

// TestExact asserts that no product and sum of floats were fused where the reference does not: in
// the estimate of a base extension, which is all that this kernel has of floats.
func TestExact(t *testing.T) {
	_, first, found := strings.Cut(committed(t), ".entry forward_first_words")
	first, _, _ = strings.Cut(first, ".entry")
	if !found || !strings.Contains(first, "div.rn.f64") || strings.Contains(first, "fma.rn.f64") {
		t.Error("the estimate of a base extension is not a division and a sum, each rounded")
	}
}
