package oneround

import (
	"bytes"
	"compress/gzip"
	"os"
	"runtime"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestGuest compares the embedded guest with a build of its sources. With -update it replaces it.
func TestGuest(t *testing.T) {
	slowtest.Heavy(t)
	built, err := toolchain.Compile(t.Context(), toolchain.BuildOptions{
		Dir: "../../../../internal/bert/guest",
	})
	if err != nil {
		t.Fatal(err)
	}
	if goldentest.Update() {
		var packed bytes.Buffer
		w, _ := gzip.NewWriterLevel(&packed, gzip.BestCompression)
		w.Write(built)
		w.Close()
		if err := os.WriteFile("guest.wasm.gz", packed.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	embedded, err := guest()
	if err != nil {
		t.Fatalf("%v: run `make brains`", err)
	}
	// Other versions of Go generate other code.
	if bytes.Contains(embedded, []byte(runtime.Version())) && !bytes.Equal(embedded, built) {
		t.Errorf("the embedded guest is %s, but its sources build %s: run `make brains` and commit the "+
			"result", abi.SumDigest(embedded), abi.SumDigest(built))
	}
}
