package toolchain_test

import (
	"bytes"
	"compress/gzip"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/plugins"
)

// TestShipped builds every Brain in a copy of the sources elsewhere, and compares the bytes with
// what ships. With -update it builds them where they lie, and writes that.
func TestShipped(t *testing.T) {
	manifests, err := filepath.Glob(root + "/plugins/*/" + toolchain.ManifestFile)
	if err != nil || len(manifests) == 0 {
		t.Fatalf("Brains: %v, %v", manifests, err)
	}
	if goldentest.Update() {
		for _, m := range manifests {
			name := filepath.Dir(m)
			writeShipped(t, name, buildModule(t, name))
		}
		return
	}
	shipped, err := plugins.Shipped()
	if err != nil || len(shipped) != len(manifests) {
		t.Fatalf("%d of %d Brains ship (%v): run `make brains`", len(shipped), len(manifests), err)
	}
	elsewhere := copySources(t)
	for _, b := range shipped {
		t.Run(b.Name, func(t *testing.T) {
			module := buildModule(t, filepath.Join(elsewhere, "plugins", b.Name))
			if !same(t, module, b.Module) {
				t.Errorf("module.wasm.gz has %s, and its sources make %s: run `make brains` and commit "+
					"what it writes", abi.SumDigest(b.Module), abi.SumDigest(module))
			}
		})
	}
}

// same compares two modules byte for byte. Another version of Go than the one that built what ships
// makes other code, but has to agree on the manifest.
func same(t *testing.T, module, shipped []byte) bool {
	t.Helper()
	if bytes.Contains(shipped, []byte(runtime.Version())) {
		return bytes.Equal(module, shipped)
	}
	a, err := abi.ModuleManifest(module)
	if err != nil {
		t.Fatal(err)
	}
	b, err := abi.ModuleManifest(shipped)
	return err == nil && reflect.DeepEqual(a, b)
}

func buildModule(t *testing.T, dir string) []byte {
	t.Helper()
	slowtest.Heavy(t)
	built, err := toolchain.Build(t.Context(), toolchain.BuildOptions{Dir: dir, Out: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	module, err := os.ReadFile(built.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	return module
}

// writeShipped writes what ships, unless it is there already.
func writeShipped(t *testing.T, name string, module []byte) {
	t.Helper()
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.BestCompression)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(module); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(name, "module.wasm.gz"), packed.Bytes(), 0o644); err != nil {
		t.Fatal(err)
	}
}

// copySources copies what the Brains are built of to another folder.
func copySources(t *testing.T) string {
	t.Helper()
	elsewhere := t.TempDir()
	for _, name := range []string{"abi", "sdk-wasm", "plugins"} {
		err := os.CopyFS(filepath.Join(elsewhere, name), os.DirFS(filepath.Join(root, name)))
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"go.mod", "go.sum"} {
		content, err := os.ReadFile(filepath.Join(root, name))
		if err == nil {
			err = os.WriteFile(filepath.Join(elsewhere, name), content, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return elsewhere
}
