package toolchain

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

func write(t *testing.T, path string) {
	t.Helper()
	if err := os.WriteFile(path, nil, 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestFindSDK: what an author's go.mod says about the SDK holds if it is there.
func TestFindSDK(t *testing.T) {
	root := t.TempDir()
	put := func(folder, module string) string {
		folder = filepath.Join(root, folder)
		sources := filepath.Join(folder, brain.ModulePath[len(module):])
		if err := os.MkdirAll(sources, 0o755); err != nil {
			t.Fatal(err)
		}
		write(t, filepath.Join(folder, "go.mod"))
		write(t, filepath.Join(sources, "brain.go"))
		return folder
	}
	whole, alone := put("whole", mainModule), put("alone", brain.ModulePath)
	for _, test := range []struct {
		name, module, old, path, version string
		dir                              string
		decided                          bool
		require                          []modulePath
	}{
		{name: "nothing said", module: "greeting"},
		{name: "this repository", module: mainModule, decided: true},
		{name: "a folder beside", old: mainModule, path: "./whole", decided: true},
		{name: "a full path", old: mainModule, path: whole, dir: whole},
		{name: "the SDK alone", old: brain.ModulePath, path: alone, dir: alone},
		{name: "no module any more", old: brain.ModulePath, path: filepath.Join(whole, "sdk-wasm/go")},
		{name: "gone", old: mainModule, path: "../gone"},
		{name: "a fork", old: mainModule, path: "example.org/fork", version: "v1.0.0", decided: true},
		{name: "a release", require: []modulePath{{mainModule, "v1.0.0"}}, decided: true},
		{
			name:    "as the first release was",
			require: []modulePath{{mainModule, "v0.0.0"}, {brain.ModulePath, "v0.0.0"}},
		},
		{name: "another module", old: "example.org/x", path: whole},
	} {
		text, err := json.Marshal(goMod{
			Module: modulePath{Path: test.module}, Require: test.require,
			Replace: []replacement{{
				Old: modulePath{Path: test.old}, New: modulePath{Path: test.path, Version: test.version},
			}},
		})
		if err != nil {
			t.Fatal(err)
		}
		dir, decided, err := findSDK(root, string(text))
		if dir != test.dir || decided != test.decided || err != nil {
			t.Errorf("%s: %q, %v, %v", test.name, dir, decided, err)
		}
	}
	if _, _, err := findSDK(root, "{"); err == nil {
		t.Error("half a go.mod was read")
	}
}
