package toolchain_test

import (
	"bytes"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host/admit"
)

const calcExamples = root + "/sdk-wasm/go/calc/examples/"

// newCalc returns a directory from the template, with another main.go unless that is empty.
func newCalc(t *testing.T, main string) string {
	t.Helper()

	dir := filepath.Join(t.TempDir(), "risk")
	if err := toolchain.CreateCalc(dir); err != nil {
		t.Fatal(err)
	}
	if main != "" {
		write(t, filepath.Join(dir, "main.go"), main)
	}
	return dir
}

func exampleFile(path string) string { return string(must(os.ReadFile(calcExamples + path))) }

func TestCalcTemplate(t *testing.T) {
	dir := newCalc(t, "")
	built := build(t, dir)

	// The series are fitted in WebAssembly, so this digest is the same on every processor.
	const model = "sha256:1ac7d5916d415de214fc0e08d5e2d6f02999b267315eb851adad0469e14c033a"
	if built.Name != "risk" || built.Model.String() != model || built.Notes != nil {
		t.Errorf("built %s with the model %s and the notes %q", built.Name, built.Model, built.Notes)
	}
	wantText(t, string(must(os.ReadFile(filepath.Join(dir, planning.ChoicesFile)))), "10-calc")

	report := check(t, toolchain.CheckOptions{
		Module: built.ModulePath, Data: filepath.Join(dir, "rows.csv"),
	})
	if report.Refused || report.Table.Failed > 0 || report.Table.Column != "risk" {
		t.Error(report.Text())
	}
}

func TestSealedCalcModuleDoesNotDependOnItsTable(t *testing.T) {
	main := strings.NewReplacer(
		`b.Table("prototypes.csv")`, `b.SecretTable("prototypes.csv", -1, 1)`,
		"Decrypt(0.002)", "Decrypt(0.03)",
		`"x", 32`, `"x", 4`,
	).Replace(exampleFile("matcher/main.go"))

	var modules [][]byte
	var manifests []*abi.Manifest
	for _, table := range []string{
		"name,a,b,c,d\nash,0.123456,-1,0.5,1\noak,1,0.25,-0.75,0.3\n",
		"name,a,b,c,d\nash,0,0,0,0\noak,0,0,0,0\n",
	} {
		dir := newCalc(t, main)
		write(t, filepath.Join(dir, "prototypes.csv"), table)
		built := build(t, dir)
		wantText(t, built.Notes, "public are the code", "about 4 answers may give away the 8 secret")
		if !built.Sealed || len(built.Warnings) > 0 || len(built.BlockRows) != 1 {
			t.Errorf("built %+v", built)
		}

		// Each build draws new random bytes for its model, so only that digest may differ.
		module := must(os.ReadFile(built.ModulePath))
		manifest := must(admit.Admit(module)).Manifest
		manifest.Model.Digest = abi.Digest{}
		manifests = append(manifests, manifest)
		modules = append(modules, must(abi.RemoveSection(module, abi.ManifestSection)))
	}

	if !reflect.DeepEqual(manifests[0], manifests[1]) {
		t.Errorf("the manifests differ:\n%+v\n%+v", manifests[0], manifests[1])
	}
	if !bytes.Equal(modules[0], modules[1]) {
		t.Error("the code, the descriptions or the faces differ")
	}
}

func TestGuideShowsTheCalcExamples(t *testing.T) {
	guide := string(must(os.ReadFile(root + "/docs/offer/write-a-brain.md")))
	for _, name := range []string{"framingham", "matcher"} {
		_, function, _ := strings.Cut(exampleFile(name+"/main.go"), "func "+name)
		function, _, _ = strings.Cut(function, "\n}\n")
		if function == "" || !strings.Contains(guide, function) {
			t.Errorf("the guide's %s is not that of the example", name)
		}
	}
}
