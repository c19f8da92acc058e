package lint_test

import (
	"os"
	"path/filepath"
	"testing"

	"google.golang.org/protobuf/reflect/protoregistry"

	_ "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/tools/internal/rules"
)

// A stricter rule would make nodes refuse what the clients of the last release send.
func TestValidationRulesAreNoStricter(t *testing.T) {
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
	for _, line := range lines {
		t.Error(line)
	}
}
