package toolchain

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	sdk "github.com/cerberus-host/cerberus/sdk-wasm"
	brain "github.com/cerberus-host/cerberus/sdk-wasm/go"
)

// sdkFolder is the subdirectory of a Brain that holds the SDK, so that all toolchain commands work
// offline. [Build] does not need it for Go or C.
const sdkFolder = "sdk"

// calcExamples is the folder of the Brains of package calc in the Go SDK's sources.
const calcExamples = "calc/examples"

// Create generates a directory with a small starter Brain and test rows, ready for [Build]. The
// Brain is named after the directory, and behaves the same in all languages. Errors wrap
// [ErrSource] or come from the file system.
func Create(dir string, language Language) error {
	name, err := createDirectory(dir)
	if err != nil {
		return err
	}
	example, err := fs.Sub(brain.Sources(), brain.ExampleFolder)
	if err != nil {
		return err
	}
	err = writeTree(dir, example, func(file, text string) string {
		if language != Go && path.Ext(file) == ".go" {
			return ""
		}
		if file == ManifestFile {
			return strings.Replace(text, `"name": "scorer"`, fmt.Sprintf(`"name": %q`, name), 1)
		}
		return text
	})
	if err != nil {
		return err
	}
	if language != Go {
		return createForeign(dir, name, language)
	}
	return createGoModule(dir, name)
}

// CreateCalc is like [Create], but generates a clinical score that is written with package calc.
func CreateCalc(dir string) error {
	name, err := createDirectory(dir)
	if err != nil {
		return err
	}

	example, err := fs.Sub(brain.Sources(), calcExamples+"/framingham")
	if err != nil {
		return err
	}
	err = writeTree(dir, example, func(file, text string) string {
		if file == planning.ChoicesFile {
			return ""
		}
		return strings.Replace(text, `"framingham"`, strconv.Quote(name), 1)
	})
	if err != nil {
		return err
	}
	return createGoModule(dir, name)
}

// createDirectory creates the directory of a new Brain, and returns the Brain's name.
func createDirectory(dir string) (string, error) {
	full, err := filepath.Abs(dir)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrSource, err)
	}

	// It becomes the name of a Go module, too.
	name := filepath.Base(full)
	if !abi.ValidName(name) || strings.ContainsRune(name, ' ') || strings.HasPrefix(name, ".") {
		return "", fmt.Errorf("%w: %.80q is not a valid Brain name: use letters, digits, _, . and -",
			ErrSource, name)
	}

	err = os.Mkdir(dir, dirMode)
	if errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("%w: %s already exists: name a new directory", ErrSource, dir)
	}
	return name, err
}

// createGoModule writes go.mod and the SDK.
func createGoModule(dir, name string) error {
	if err := writeSDK(filepath.Join(dir, sdkFolder)); err != nil {
		return err
	}
	mod := fmt.Sprintf("module %s\n\ngo 1.26.0\n\nrequire %s v0.0.0\n\nreplace %[2]s => ./%s\n", name,
		brain.ModulePath, sdkFolder)
	return os.WriteFile(filepath.Join(dir, "go.mod"), []byte(mod), fileMode)
}

//go:embed tariff
var tariff embed.FS

// CreateSealed is like [Create], but generates a tariff with secret rules.
func CreateSealed(dir string, language Language) error {
	if err := Create(dir, language); err != nil {
		return err
	}
	full, err := filepath.Abs(dir)
	files := []string{ManifestFile, AboutFile, "rules.json", "rows.csv", language.MainFile()}
	for _, file := range files {
		name := strings.Replace(path.Base(file), ".go", ".go.txt", 1)
		text, failure := tariff.ReadFile("tariff/" + name)
		text = bytes.Replace(text, []byte(`"tariff"`), fmt.Appendf(nil, "%q", filepath.Base(full)), 1)
		err = errors.Join(err, failure, os.WriteFile(filepath.Join(dir, file), text, fileMode))
	}
	return errors.Join(err, os.Remove(filepath.Join(dir, "model.bin")))
}

// createForeign writes the code of a Brain that is not in Go, and its SDK.
func createForeign(dir, name string, language Language) error {
	example, err := fs.Sub(sdk.Sources(), string(language)+"/example/scorer")
	if err != nil {
		return err
	}
	err = writeTree(dir, example, func(file, text string) string {
		if file == cargoFile {
			return strings.Replace(text, `"../.."`, `"`+sdkFolder+`"`, 1)
		}
		return strings.ReplaceAll(text, "scorer.wasm", name+".wasm")
	})
	if err != nil {
		return err
	}
	if language == Rust { // cargo builds here
		err = os.WriteFile(filepath.Join(dir, ".gitignore"), []byte("/target/\n"), fileMode)
	}
	return errors.Join(err, writeForeignSDK(filepath.Join(dir, sdkFolder), language))
}

// writeForeignSDK writes the embedded SDK of a language that is not Go, without its example.
func writeForeignSDK(dir string, language Language) error {
	files, err := fs.Sub(sdk.Sources(), string(language))
	if err != nil {
		return err
	}
	return writeTree(dir, files, func(file, text string) string {
		if strings.HasPrefix(file, "example/") {
			return ""
		}
		return text
	})
}

// writeTree writes files below dir after passing them through edit. It skips those for which edit
// returns nothing.
func writeTree(dir string, files fs.FS, edit func(file, text string) string) error {
	return fs.WalkDir(files, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(files, file)
		if err != nil {
			return err
		}
		text := edit(file, string(content))
		if text == "" {
			return nil
		}
		target := filepath.Join(dir, filepath.FromSlash(file))
		if err := os.MkdirAll(filepath.Dir(target), dirMode); err != nil {
			return err
		}
		return os.WriteFile(target, []byte(text), fileMode)
	})
}
