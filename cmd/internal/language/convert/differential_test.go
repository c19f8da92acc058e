package convert

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestAgainstTransformers compares random models with the transformers library, and random
// conversations with its Jinja2. CERBERUS_PYTHON names a Python with torch and transformers.
// CERBERUS_TEMPLATES may be an absolute pattern for files with further templates.
func TestAgainstTransformers(t *testing.T) {
	slowtest.Only(t)
	python, out := os.Getenv("CERBERUS_PYTHON"), t.TempDir()
	if python == "" {
		t.Skip("set CERBERUS_PYTHON to a Python with torch and transformers")
	}
	further, _ := filepath.Glob(os.Getenv("CERBERUS_TEMPLATES"))
	cmd := exec.CommandContext(t.Context(), python, "-B", "differential.py", out)
	cmd.Args, cmd.Dir = append(cmd.Args, further...), "testdata"
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	dirs, _ := filepath.Glob(filepath.Join(out, "*", "*"))
	if len(dirs) == 0 {
		t.Fatal("the script wrote nothing")
	}
	for _, dir := range dirs {
		t.Run(filepath.Base(dir), func(t *testing.T) {
			cases := readReferences[[]reference](t, filepath.Join(dir, "reference.json"))
			if cases[0].Output != nil {
				load(t, dir, interpreted).checkOutputs(t, cases)
			} else {
				checkEqualOrRefused(t, dir, cases)
			}
		})
	}
}

func checkEqualOrRefused(t *testing.T, dir string, cases []reference) {
	t.Helper()
	s, parts, err := deriveIn(t, dir, nil)
	if err != nil {
		t.Skip(err)
	}
	equal := 0
	for _, want := range cases {
		got, allowed := s.assemble(parts, conversation{Messages: want.Messages, Open: true})
		if !allowed {
			continue
		}
		if equal++; !slices.Equal(got, want.Tokens) {
			t.Fatalf("%q has the tokens\n%v, want\n%v %s", want.Messages, got, want.Tokens, want.Error)
		}
	}
	t.Logf("%d conversations are equal, %d refused", equal, len(cases)-equal)
}
