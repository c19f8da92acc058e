package released_test

import (
	"encoding/json"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/txtar"

	"github.com/cerberus-host/cerberus/internal/fixtures"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const (
	root       = "../.."
	clientPath = "github.com/cerberus-host/cerberus/client"
)

// A file is a file of a release, with its path in the repository.
type file struct{ release, name, text string }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// releasedFiles returns each version of the archived files whose names match a pattern, once.
func releasedFiles(t *testing.T, pattern string) (files []file) {
	t.Helper()
	seen := make(map[string]bool)
	for _, release := range must(fixtures.Versions()) {
		for _, f := range must(txtar.ParseFile("testdata/" + release + ".txtar")).Files {
			if text := string(f.Data); regexp.MustCompile(pattern).MatchString(f.Name) && !seen[text] {
				seen[text] = true
				files = append(files, file{release, f.Name, text})
			}
		}
	}

	if len(files) == 0 {
		t.Fatalf("no release has a file like %s", pattern)
	}
	return files
}

// runGo runs a command of go in a directory of the repository, with some files in place of its own.
func runGo(t *testing.T, dir string, files []file, command string, args ...string) string {
	t.Helper()
	replaced, temp := make(map[string]string), t.TempDir()
	for _, f := range files {
		copied := filepath.Join(temp, f.release+"-"+strings.ReplaceAll(f.name, "/", "-"))
		replaced[must(filepath.Abs(filepath.Join(root, f.name)))] = copied
		if err := os.WriteFile(copied, []byte(f.text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	overlay := filepath.Join(temp, "overlay.json")
	text := must(json.Marshal(map[string]any{"Replace": replaced}))
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		t.Fatal(err)
	}

	args = append([]string{command, "-overlay", overlay}, args...)
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir = filepath.Join(root, dir)
	cmd.Env = append(os.Environ(), "CERBERUS_QUICK=")

	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("go %s: %v\n%s", command, err, out)
	}
	return string(out)
}

// The examples run beside today's, whose helpers start their nodes.
func TestExamplesOfClient(t *testing.T) {
	slowtest.Heavy(t)
	functions := regexp.MustCompile(`(?m)^func (\w+)\(`)

	files, outputs := releasedFiles(t, `^client/`), 0
	for i, f := range files {
		for _, match := range functions.FindAllStringSubmatch(f.text, -1) {
			name := regexp.MustCompile(`\b` + match[1] + `\(`)
			f.text = name.ReplaceAllString(f.text, match[1]+"_released"+f.release+"(")
		}

		f.name = strings.Replace(f.name, "example", "example_"+f.release, 1)
		files[i] = f
		outputs += strings.Count(f.text, "// Output:")
	}

	out := runGo(t, ".", files, "test", "-vet=off", "-v", "-run", "^Example.*_released", "./client")
	if passed := strings.Count(out, "--- PASS: Example"); passed != outputs {
		t.Errorf("%d of %d examples have passed", passed, outputs)
	}
}

// A Brain runs through the test that its release has for it, or else through today's.
func TestBrains(t *testing.T) {
	slowtest.Heavy(t)
	byRelease := make(map[string][]file)
	for _, f := range releasedFiles(t, `^(sdk-wasm/|examples/loan/)`) {
		byRelease[f.release] = append(byRelease[f.release], f)
	}

	for _, files := range byRelease {
		dirs := make(map[string]bool)
		for _, f := range files {
			dirs["./"+path.Dir(f.name)] = true
		}
		runGo(t, ".", files, "test", append([]string{"-vet=off"}, slices.Sorted(maps.Keys(dirs))...)...)
	}
}

// This program needs a cluster that proves. The tests of its guide run today's version.
func TestProgramInItsOwnModuleCompiles(t *testing.T) {
	slowtest.Heavy(t)
	for _, f := range releasedFiles(t, `^examples/go/`) {
		runGo(t, "examples/go", []file{f}, "build", "-o", os.DevNull, ".")
	}
}

func TestDocumentedNamesExist(t *testing.T) {
	slowtest.Heavy(t)
	exportData := func(pkg string) (io.ReadCloser, error) {
		name := runGo(t, ".", nil, "list", "-export", "-f", "{{.Export}}", pkg)
		return os.Open(strings.TrimSpace(name))
	}
	client := must(importer.ForCompiler(token.NewFileSet(), "gc", exportData).Import(clientPath))

	for _, f := range releasedFiles(t, `^names$`) {
		for name := range strings.FieldsSeq(f.text) {
			outer, member, selects := strings.Cut(name, ".")
			object := client.Scope().Lookup(outer)
			if object != nil && selects {
				object, _, _ = types.LookupFieldOrMethod(object.Type(), true, client, member)
			}

			if object == nil {
				t.Errorf("release %s documents client.%s, which is gone", f.release, name)
			}
		}
	}
}
