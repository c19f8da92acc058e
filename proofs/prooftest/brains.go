package prooftest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
)

// Brain holds the Program that a Brain records for one combination of public arguments, and the
// compiler's other inputs.
type Brain struct {
	Name    string
	Program *fhe.Program
	Model   fhe.Model
	Outputs []abi.Output
}

// Brains reads the Programs of the Brain in a directory from their golden file, which the Brain's
// own tests compare with the Programs that its code records. If params is not empty, that set takes
// the place of the manifest's.
func Brains(t testing.TB, dir, params string) []Brain {
	t.Helper()
	read := func(name string) []byte {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	manifest, err := abi.ParseManifestSource(read("manifest.json"))
	if err != nil {
		t.Fatal(err)
	}
	model := fhe.ReadModel(read(manifest.Model.File))
	programs := strings.Split(string(read("testdata/program.golden")), "# public arguments ")[1:]
	combinations := manifest.Combinations()
	if len(programs) != len(combinations) {
		t.Fatalf("%s has %d Programs for %d combinations of arguments", dir, len(programs),
			len(combinations))
	}
	out := make([]Brain, len(programs))
	for i, args := range combinations {
		_, text, _ := strings.Cut(programs[i], "\n")
		if params != "" {
			text = strings.Replace(text, "params "+manifest.Params+"\n", "params "+params+"\n", 1)
		}
		program, err := fhe.ParseProgram([]byte(strings.TrimSuffix(text, "\n")))
		if err != nil {
			t.Fatal(err)
		}
		out[i] = Brain{
			Name: strings.TrimSpace(manifest.Name + " " + args.String()), Program: program,
			Model: model, Outputs: manifest.OutputsFor(args),
		}
	}
	return out
}
