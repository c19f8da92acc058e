package oldbuild_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/internal/oldbuild"
)

// TestProgram checks that an unknown commit is rejected and a cached binary is left unchanged.
func TestProgram(t *testing.T) {
	program := filepath.Join(t.TempDir(), "program")
	err := oldbuild.Program(t.Context(), ".", "0000000000", program)
	if !errors.Is(err, oldbuild.ErrCommit) {
		t.Errorf("unknown commit: %v", err)
	}
	if err := os.WriteFile(program, []byte("built"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := oldbuild.Program(t.Context(), ".", "0000000000", program); err != nil {
		t.Error(err)
	}
	if got, err := os.ReadFile(program); string(got) != "built" || err != nil {
		t.Errorf("%q, %v", got, err)
	}
}
