package build

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/library/extract"
)

// TestAgainstTransformers compares both default encoders with the transformers library, on 20
// passages from each directory of documents in the list CERBERUS_MANUALS. CERBERUS_PYTHON names a
// Python with torch and transformers, and CERBERUS_HOME may keep the downloads.
func TestAgainstTransformers(t *testing.T) {
	slowtest.Only(t)
	python := os.Getenv("CERBERUS_PYTHON")
	if python == "" {
		t.Skip("set CERBERUS_PYTHON to a Python with torch and transformers")
	}
	texts := samplePassages(t, cmp.Or(os.Getenv("CERBERUS_MANUALS"), "../../../../docs"))
	o := EncoderOptions{Home: cmp.Or(os.Getenv("CERBERUS_HOME"), t.TempDir())}
	for _, source := range []string{English, Multilingual} {
		t.Run(path.Base(source), func(t *testing.T) {
			module, model, err := GetEncoder(t.Context(), source, o)
			if err != nil {
				t.Fatal(err)
			}
			e, err := encoder.Open(module, model)
			if err != nil {
				t.Fatal(err)
			}
			got, err := e.Passages(t.Context(), texts, nil)
			if err != nil {
				t.Fatal(err)
			}
			cosines := make([]float64, len(texts))
			for i, want := range reference(t, python, source, texts) {
				for j, x := range want {
					cosines[i] += x * float64(got[i][j]) / encoder.Length
				}
			}
			slices.Sort(cosines)
			t.Logf("cosines of %d passages: lowest %.5f, median %.5f", len(texts), cosines[0],
				cosines[len(texts)/2])
			if !(cosines[0] >= 0.995) {
				t.Error("want at least 0.995")
			}
		})
	}
}

func samplePassages(t *testing.T, directories string) (texts []string) {
	t.Helper()
	const count = 20
	for _, dir := range filepath.SplitList(directories) {
		found, err := extract.Read(t.Context(), []string{dir}, nil)
		if err != nil || len(found.Passages) == 0 {
			t.Fatalf("%s has no passages: %v", dir, err)
		}
		for i := range count {
			texts = append(texts, found.Passages[i*len(found.Passages)/count].Whole())
		}
	}
	return texts
}

func reference(t *testing.T, python, source string, texts []string) (vectors [][]float64) {
	t.Helper()
	input, err := json.Marshal(texts)
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), python, "testdata/reference.py", source)
	var diagnostics bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &diagnostics
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &vectors)
	}
	if err != nil {
		t.Fatalf("%v\n%s", err, &diagnostics)
	}
	return vectors
}
