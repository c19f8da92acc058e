package opening_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/cerberus-host/cerberus/proofs/opening"
)

// TestOperatorSetup: every operator setup is new, keeps its kind on disk, and is no other kind's
// file with one byte changed.
func TestOperatorSetup(t *testing.T) {
	dirs := []string{t.TempDir(), filepath.Join(t.TempDir(), "new") + "/"}
	var files [][]byte
	for _, dir := range dirs {
		made, err := opening.NewOperator(t.Context(), 16, nil)
		if err != nil {
			t.Fatal(err)
		}
		if err := made.Save(dir); err != nil {
			t.Fatal(err)
		}
		loaded, err := opening.Load(dir)
		if err != nil {
			t.Fatal(err)
		}
		if v := loaded.Verifier(); v.Kind() != opening.SetupOperator ||
			v.Digest() != made.Verifier().Digest() {
			t.Errorf("loaded a %s setup %s", v.Kind(), v.Digest())
		}
		file, err := os.ReadFile(filepath.Join(dir, opening.VerifyingFile))
		if err != nil {
			t.Fatal(err)
		}
		files = append(files, file)
	}
	if bytes.Equal(files[0], files[1]) {
		t.Error("two setups are equal")
	}
	// Releases before this kind read version 1 only, and ask for a newer release otherwise.
	if !bytes.HasPrefix(files[0], []byte("cerberus setup verifying 2 ")) {
		t.Errorf("the file begins with %.40q", files[0])
	}
	kind := bytes.IndexByte(files[0], '\n') + 1
	for _, code := range []byte{1, 2} {
		files[0][kind] = code
		if _, err := opening.ParseVerifier(files[0]); !errors.Is(err, opening.ErrSetup) {
			t.Errorf("kind %d: error %v", code, err)
		}
	}
}
