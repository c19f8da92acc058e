package lint_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/cerberus-host/cerberus/internal/fixtures"
	_ "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/tools/internal/compat"
	"github.com/cerberus-host/cerberus/tools/internal/compat/rules"
)

// TestPublicAPI rejects changes that break released programs: to the importable Go packages, or to
// the validation rules of the schemas.
func TestPublicAPI(t *testing.T) {
	data, err := os.ReadFile(filepath.Join(root, "api", "except.txt"))
	if err != nil {
		t.Fatal(err)
	}
	excepted, err := compat.Exceptions(data)
	if err != nil {
		t.Fatal(err)
	}
	breaks := slices.Concat(incompatibleChanges(t), stricterRules(t))
	forbidden, unused := compat.Permit(breaks, excepted)
	for _, line := range forbidden {
		t.Errorf("this change breaks released programs:\n\t%s\nKeep the old form and add the new one "+
			"beside it, or list this line in api/except.txt with its reason.", line)
	}
	for _, line := range unused {
		t.Errorf("delete this unused line from api/except.txt:\n\t%s", line)
	}
}

// incompatibleChanges compares the importable packages with those of each release. Every line
// starts with the name of the release.
func incompatibleChanges(t *testing.T) []string {
	t.Helper()
	versions, err := fixtures.Versions()
	if err != nil {
		t.Fatal(err)
	}
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "go", append([]string{"run", "."}, versions...)...)
	cmd.Dir, cmd.Stderr = filepath.Join(root, "tools", "api"), &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == '\n' })
}

// stricterRules compares the public messages with those of the last release.
func stricterRules(t *testing.T) []string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(root, "proto", "image.binpb"))
	if err != nil {
		t.Fatal(err)
	}
	image, err := rules.Image(data)
	if err != nil {
		t.Fatal(err)
	}
	lines, err := rules.Stricter(image, protoregistry.GlobalFiles, "cerberus.v1")
	if err != nil {
		t.Fatal(err)
	}
	return lines
}
