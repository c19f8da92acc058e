package lint_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"google.golang.org/protobuf/reflect/protoregistry"

	_ "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/tools/internal/apilist"
	"github.com/cerberus-host/cerberus/tools/internal/apilist/rules"
)

// TestPublicAPI refuses to take away what released programs use: a line of the public Go
// packages, or a request that the rules of the schemas allowed.
func TestPublicAPI(t *testing.T) {
	folder := filepath.Join(root, "api")
	released, err := apilist.Released(folder, "")
	if err != nil {
		t.Fatal(err)
	}
	today, err := apilist.Load(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(filepath.Join(folder, "except.txt"))
	if err != nil {
		t.Fatal(err)
	}
	excepted, err := apilist.Exceptions(data)
	if err != nil {
		t.Fatal(err)
	}
	const except = "If it has to be, write this line into api/except.txt, with the reason above it."
	lost, stricter := today.Lost(released), stricterRules(t)
	for _, line := range without(lost, excepted) {
		t.Errorf("released programs may need this, and it is gone or changed:\n\t%s\n"+
			"Keep it, and put the new one beside it. A type that moves leaves an alias. "+except, line)
	}
	for _, line := range without(stricter, excepted) {
		t.Errorf("released clients may send what this refuses:\n\t%s\n"+
			"Allow what the last release allowed. "+except, line)
	}
	for _, line := range without(excepted, slices.Concat(lost, stricter)) {
		t.Errorf("api/except.txt: delete this line, because nothing breaks it:\n\t%s", line)
	}
}

// without returns the lines that the other list lacks.
func without(lines, others []string) []string {
	return slices.DeleteFunc(slices.Clone(lines), func(line string) bool {
		return slices.Contains(others, line)
	})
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
