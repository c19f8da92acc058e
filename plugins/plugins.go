package plugins

import (
	"bytes"
	"compress/gzip"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// moduleFile and modelFile are the names in a Brain's folder.
const (
	moduleFile = "module.wasm.gz"
	modelFile  = "model.bin"
)

//go:embed */module.wasm.gz */model.bin
var files embed.FS

var (
	// ErrNone is returned for a folder without Brains.
	ErrNone = errors.New("no built Brain found")
	// ErrSize is returned for a file that is larger than a module or model may be.
	ErrSize = errors.New("the file is too large")
)

// Brain is a built Brain, named like its file or directory. Model is nil if it has none.
type Brain struct {
	Name          string
	Module, Model []byte
}

// Shipped returns the Brains that ship, sorted by name.
func Shipped() ([]Brain, error) {
	list, err := fs.Glob(files, "*/"+moduleFile)
	if err != nil {
		return nil, fmt.Errorf("list Brains: %w", err)
	}
	var out []Brain
	for _, file := range list {
		b := Brain{Name: path.Dir(file)}
		if b.Module, err = unpack(file); err != nil {
			return nil, fmt.Errorf("unpack Brain %s: %w", b.Name, err)
		}
		if b.Model, err = files.ReadFile(path.Join(b.Name, modelFile)); err != nil {
			return nil, fmt.Errorf("read model: %w", err)
		}
		out = append(out, b)
	}
	return out, nil
}

func unpack(file string) ([]byte, error) {
	packed, err := files.ReadFile(file)
	if err != nil {
		return nil, err
	}
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

// Read returns the built Brains in a directory, sorted by name: NAME.wasm with NAME.model beside
// it.
func Read(dir string) ([]Brain, error) {
	list, err := filepath.Glob(filepath.Join(dir, "*.wasm"))
	if err != nil {
		return nil, fmt.Errorf("list Brains: %w", err)
	}
	if len(list) == 0 {
		return nil, fmt.Errorf("%w in %s", ErrNone, dir)
	}
	slices.Sort(list)
	var out []Brain
	for _, file := range list {
		b, err := ReadBrain(file)
		if err != nil {
			return nil, err
		}
		out = append(out, b)
	}
	return out, nil
}

// ReadBrain returns the built Brain of the file NAME.wasm, with NAME.model if that is beside it.
// The model of a language Brain is the concatenation of all its parts.
func ReadBrain(file string) (Brain, error) {
	module, err := readFile(file, abi.ModuleBytesMax)
	if err != nil {
		return Brain{}, err
	}
	limit := int64(abi.ModelBytesMax)
	if m, err := abi.ModuleManifest(module); err == nil && m.Model != nil {
		limit = max(limit, m.Model.Size())
	}
	base := strings.TrimSuffix(file, ".wasm")
	model, err := readFile(base+".model", limit)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Brain{}, err
	}
	return Brain{Name: filepath.Base(base), Module: module, Model: model}, nil
}

func readFile(name string, limit int64) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, fmt.Errorf("read Brain: %w", err)
	}
	if info.Size() > limit {
		return nil, fmt.Errorf("%w: %s has %d bytes, at most %d", ErrSize, name, info.Size(), limit)
	}
	content, err := os.ReadFile(name)
	if err != nil {
		return nil, fmt.Errorf("read Brain: %w", err)
	}
	return content, nil
}
