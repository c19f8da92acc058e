package modules

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/plugins"
)

// Open reads a built module and opens its model, which by default lies beside it. The model of a
// module that has none is empty. The caller must close it.
func Open(file, modelFile string) (module []byte, model io.ReadCloser, err error) {
	module, err = userfile.Read(file, abi.ModuleBytesMax)
	if err != nil {
		return nil, nil, err
	}

	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	if m.Model == nil {
		return module, io.NopCloser(strings.NewReader("")), nil
	}
	if modelFile == "" {
		modelFile = strings.TrimSuffix(file, ".wasm") + ".model"
	}

	model, err = os.Open(modelFile)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	return module, model, nil
}

// OpenOrShipped opens a module file or, if there is none, the shipped Brain of that name.
func OpenOrShipped(name, modelFile string) ([]byte, io.ReadCloser, error) {
	b, isShipped, err := FindShipped(name, modelFile)
	if err != nil {
		return nil, nil, usage.Wrap(err)
	}
	if !isShipped {
		return Open(name, modelFile)
	}
	return b.Module, io.NopCloser(bytes.NewReader(b.Model)), nil
}

// FindShipped returns the shipped Brain that an argument names, unless a file has that name. If
// the argument names nothing, the error lists the shipped Brains. modelFile is the user's choice of
// a model, which a shipped Brain does not allow.
func FindShipped(name, modelFile string) (b plugins.Brain, ok bool, err error) {
	info, statErr := os.Stat(name)
	if statErr == nil && !info.IsDir() {
		return b, false, nil
	}

	shipped, err := plugins.Shipped()
	if err != nil {
		return b, false, err
	}

	var names []string
	for _, candidate := range shipped {
		names = append(names, candidate.Name)
	}

	i := slices.Index(names, name)
	switch {
	case i >= 0 && modelFile != "":
		return b, false, fmt.Errorf("the shipped Brain %s has its own model: leave out --model", name)
	case i >= 0:
		return shipped[i], true, nil
	case errors.Is(statErr, fs.ErrNotExist):
		return b, false, fmt.Errorf("%w; name a module file, or a shipped Brain: %s",
			statErr, strings.Join(names, ", "))
	}
	return b, false, nil
}

// Ships reports whether a Brain of this name ships with the program.
func Ships(name string) bool {
	shipped, _ := plugins.Shipped() // A damaged program has none.
	return slices.ContainsFunc(shipped, func(b plugins.Brain) bool { return b.Name == name })
}

// DefaultDir returns the directory of Brains that `make build` puts beside this program. If there
// is none, it returns "", which stands for the Brains inside the program.
func DefaultDir() string {
	exe, err := os.Executable()
	if err != nil {
		return ""
	}
	dir := filepath.Join(filepath.Dir(exe), "brains")
	if list, err := filepath.Glob(filepath.Join(dir, "*.wasm")); err != nil || len(list) == 0 {
		return ""
	}
	return dir
}

// ShippedSource returns the module or model of a shipped Brain by its digest. Its error matches
// [fs.ErrNotExist] if none has that digest.
func ShippedSource(d abi.Digest, _ int64) ([]byte, error) {
	list, err := plugins.Shipped()
	if err != nil {
		return nil, err
	}

	for _, b := range list {
		for _, content := range [][]byte{b.Module, b.Model} {
			if abi.SumDigest(content).Equal(d) {
				return content, nil
			}
		}
	}

	return nil, fmt.Errorf("find %s among the shipped Brains: %w", d.Short(), fs.ErrNotExist)
}
