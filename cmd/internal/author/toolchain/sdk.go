package toolchain

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// mainModule is the module that the SDK belongs to.
const mainModule = "github.com/cerberus-host/cerberus"

// goMod holds the relevant fields of the output of `go mod edit -json`.
type goMod struct {
	Module  modulePath    `json:"Module"`
	Require []modulePath  `json:"Require"`
	Replace []replacement `json:"Replace"`
}

type replacement struct {
	Old modulePath `json:"Old"`
	New modulePath `json:"New"`
}

type modulePath struct {
	Path    string `json:"Path"`
	Version string `json:"Version"`
}

// findSDK locates the SDK for an author's module. text is the output of `go mod edit -json`, and
// root the module's directory. decided reports that the go command finds the SDK itself. Otherwise
// dir is the SDK's absolute path, which the go command would embed in the module, or empty if there
// is none. A replace directive whose directory does not hold the SDK is ignored.
func findSDK(root, text string) (dir string, decided bool, err error) {
	var m goMod
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return "", false, fmt.Errorf("%w: read go.mod: %w", ErrToolchain, err)
	}
	if m.Module.Path == mainModule {
		return "", true, nil
	}
	gone := false
	for _, r := range m.Replace {
		if r.Old.Path != mainModule && r.Old.Path != brain.ModulePath {
			continue
		}
		if r.New.Version != "" {
			return "", true, nil
		}
		full := r.New.Path
		if !filepath.IsAbs(full) {
			full = filepath.Join(root, full)
		}
		inside := brain.ModulePath[len(r.Old.Path):]
		if !isFile(filepath.Join(full, "go.mod")) || !isFile(filepath.Join(full, inside, "brain.go")) {
			gone = true
			continue
		}
		if full != r.New.Path {
			return "", true, nil
		}
		return full, false, nil
	}
	// A released version of the whole module has the SDK, and two would be ambiguous.
	requires := func(path string) bool {
		return slices.ContainsFunc(m.Require, func(r modulePath) bool { return r.Path == path })
	}
	return "", requires(mainModule) && !requires(brain.ModulePath) && !gone, nil
}

func isFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// writeSDK writes the embedded sources as a module of their own, without tests and examples.
func writeSDK(dir string) error {
	err := writeTree(dir, brain.Sources(), func(file, text string) string {
		// sources.go embeds the files that are omitted here, and no Brain uses it.
		omitted := strings.HasSuffix(file, "_test.go") || strings.HasPrefix(file, "example/") ||
			strings.HasPrefix(file, calcExamples+"/")
		if omitted || file == "sources.go" {
			return ""
		}
		return text
	})
	if err != nil {
		return err
	}
	mod := "module " + brain.ModulePath + "\n\ngo 1.26.0\n"
	return os.WriteFile(filepath.Join(dir, "go.mod"), []byte(mod), fileMode)
}
