package toolchain_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/recipe/pack"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const (
	recipeDir = root + "/internal/recipe"
	listFile  = recipeDir + "/pack/guests/list.txt"
)

// TestGuest compares the newest guest with what its sources make. With -update it writes that, and
// takes away the one before unless a release has it.
func TestGuest(t *testing.T) {
	slowtest.Heavy(t)
	made, err := toolchain.Compile(t.Context(), toolchain.BuildOptions{Dir: recipeDir + "/guest"})
	if err != nil {
		t.Fatal(err)
	}
	digest := abi.SumDigest(made)
	if goldentest.Update() {
		writeGuest(t, made, digest)
		return
	}
	code, newest, err := pack.Guest(abi.Digest{})
	if err != nil {
		t.Fatalf("%v: run `make brains`", err)
	}
	if abi.SumDigest(code) != newest {
		t.Errorf("the file of %s has another guest", newest)
	}
	// Another version of Go than the one that built what ships makes other code.
	if bytes.Contains(code, []byte(runtime.Version())) && newest != digest {
		t.Errorf("the newest guest is %s, and its sources make %s: run `make brains` and commit what it "+
			"writes", newest, digest)
	}
}

func writeGuest(t *testing.T, code []byte, digest abi.Digest) {
	t.Helper()
	text, err := os.ReadFile(listFile)
	if err != nil {
		t.Fatal(err)
	}
	lines := strings.Fields(strings.ReplaceAll(string(text), " ", "\x00")) // a line is a word now
	if n := len(lines); n > 0 && strings.HasPrefix(lines[n-1], digest.String()+"\x00") {
		return // The sources still make the guest of the latest release.
	}

	if n := len(lines); n > 0 && !strings.Contains(lines[n-1], "\x00") {
		old, err := abi.ParseDigest(lines[n-1])
		if err == nil {
			err = os.Remove(fileOf(old))
		}
		if err != nil {
			t.Fatal(err)
		}
		lines = lines[:n-1]
	}
	list := strings.ReplaceAll(strings.Join(append(lines, digest.String()), "\n"), "\x00", " ") + "\n"
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(code); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string][]byte{
		fileOf(digest): packed.Bytes(), listFile: []byte(list),
	} {
		if err := os.WriteFile(name, content, 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func fileOf(d abi.Digest) string {
	return filepath.Join(filepath.Dir(listFile), d.Short()+".wasm.gz")
}
