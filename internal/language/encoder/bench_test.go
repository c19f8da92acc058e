package encoder

import (
	"os"
	"strings"
	"testing"
)

// realFiles reads the Brain whose module CERBERUS_ENCODER names.
func realFiles(b *testing.B) (module, model []byte) {
	b.Helper()
	name, ok := strings.CutSuffix(os.Getenv("CERBERUS_ENCODER"), ".wasm")
	if !ok {
		b.Skip("set CERBERUS_ENCODER to the module of an imported sentence encoder")
	}
	module, err := os.ReadFile(name + ".wasm")
	if err != nil {
		b.Fatal(err)
	}
	if model, err = os.ReadFile(name + ".model"); err != nil {
		b.Fatal(err)
	}
	return module, model
}

func BenchmarkOpen(b *testing.B) {
	module, model := realFiles(b)
	for b.Loop() {
		if _, err := Open(module, model); err != nil {
			b.Fatal(err)
		}
	}
}

func BenchmarkPassage(b *testing.B) {
	e, err := Open(realFiles(b))
	if err != nil {
		b.Fatal(err)
	}
	const sentence = "The administrator can restore a damaged database from its write-ahead log. "
	windows := e.windows(strings.Repeat(sentence, 20)[:1280])
	s := e.model.NewState(nil, e.products)
	for b.Loop() {
		e.vector(b.Context(), s, windows)
	}
	b.ReportMetric(float64(len(windows)*len(windows[0])), "slots")
}

func BenchmarkQuestion(b *testing.B) {
	e, err := Open(realFiles(b))
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if _, _, err := e.Question(b.Context(), "How do I restore a backup?"); err != nil {
			b.Fatal(err)
		}
	}
}
