package toolchain

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/cmd/internal/author/weights"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/language/cost"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// buildLanguage is [Build] for a language Brain whose manifest is in dir. It streams the model,
// which may be larger than memory.
func buildLanguage(
	ctx context.Context, o BuildOptions, b *brainsrc.Brain, dir string,
) (*Built, error) {
	m := b.Manifest
	texts, err := readAbout(dir, m)
	if err != nil {
		return nil, err
	}
	calls := findCalls(o)
	code, err := codeOf(ctx, o, m)
	if err != nil {
		return nil, explain(err, calls)
	}
	name := o.outputName(m)
	if err := os.MkdirAll(filepath.Dir(name), dirMode); err != nil {
		return nil, fmt.Errorf("write module: %w", err)
	}
	var (
		file []byte
		g    *graph.Graph
	)
	err = atomicfile.WriteFunc(name+".model", fileMode, func(model *os.File) (err error) {
		if err := writeLanguageModel(ctx, model, b, dir); err != nil {
			return err
		}
		if file, err = attach(code.module, m, texts); err != nil {
			return err
		}
		g, err = recordGraph(ctx, o.Compiler, file, m, model)
		return err
	})
	if err != nil {
		return nil, explain(err, calls)
	}
	if err := atomicfile.Write(name+".wasm", file, fileMode); err != nil {
		return nil, fmt.Errorf("write module: %w", err)
	}
	for _, c := range calls {
		b.Notes = append(b.Notes, c.text)
	}
	return &Built{
		Name: m.Name, Module: abi.SumDigest(file), ModulePath: name + ".wasm", ModuleBytes: len(file),
		ModelPath: name + ".model", Model: m.Model.Digest, ModelBytes: m.Model.Size(),
		Programs: []BuiltProgram{}, Language: new(cost.Of(m, g)), Notes: b.Notes, Warnings: b.Warnings,
	}, nil
}

// writeLanguageModel writes the model of b. If the manifest names safetensors, it converts them and
// completes the manifest. If it only pins a model, as that of a module does, the model is
// NAME.model in dir.
func writeLanguageModel(ctx context.Context, w io.Writer, b *brainsrc.Brain, dir string) error {
	m := b.Manifest
	if b.Model != nil {
		_, err := w.Write(b.Model)
		return err
	}
	if m.Model.File == "" {
		model, err := openModel(filepath.Join(dir, m.Name+".model"))
		if err != nil {
			return fmt.Errorf("read model: %w", err)
		}
		b.Warnings = append(b.Warnings, brainsrc.ModelWarnings(m, nil)...)
		_, err = io.Copy(w, model)
		return errors.Join(err, model.Close())
	}
	raw, err := readRawTensors(m, dir)
	if err != nil {
		return err
	}
	set, err := safetensors.Open(filepath.Join(dir, m.Model.File))
	if err != nil {
		return fmt.Errorf("read model: %w", err)
	}
	b.Warnings = slices.Concat(b.Warnings, set.Warnings(), unusedTensors(m, set))
	return errors.Join(weights.Build(ctx, m, set, w, weights.Options{Raw: raw}), set.Close())
}

// unusedTensors warns of the safetensors that no tensor of a source manifest names.
func unusedTensors(m *abi.Manifest, set *safetensors.Set) []string {
	used := make(map[string]bool)
	for _, t := range m.Model.Tensors {
		for _, name := range t.From {
			used[name] = true
		}
	}

	unused := slices.DeleteFunc(set.Names(), func(name string) bool { return used[name] })
	if len(unused) == 0 {
		return nil
	}
	return []string{"the Brain omits the safetensors " + ingest.List(unused) +
		`; name those that it needs in a tensor's "from"`}
}

// readRawTensors reads each i8 tensor, such as the token texts, from the file NAME.bin in dir.
func readRawTensors(m *abi.Manifest, dir string) (map[string][]byte, error) {
	raw := map[string][]byte{}
	for _, t := range m.Model.Tensors {
		if t.Type != abi.Int8 {
			continue
		}
		path := filepath.Join(dir, t.Name+".bin")
		data, err := readBounded(path, abi.ModelBytesMax)
		if errors.Is(err, fs.ErrNotExist) || err == nil && len(data) == 0 {
			return nil, fmt.Errorf("%w: %s is missing or empty; it holds the bytes of the i8 tensor %q",
				ErrSource, path, t.Name)
		}
		if err != nil {
			return nil, fmt.Errorf("read model: %w", err)
		}
		raw[t.Name] = data
	}
	return raw, nil
}

// recordGraph returns the graph of a module that nodes and clients accept with its model.
func recordGraph(
	ctx context.Context, compiler []string, file []byte, m *abi.Manifest, model *os.File,
) (g *graph.Graph, err error) {
	sandbox, err := runtime.New(ctx, runtime.Config{Compiler: compiler, RunTimeout: checkTimeout})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, sandbox.Close(context.WithoutCancel(ctx))) }()
	g, err = registerLanguage(ctx, sandbox, file, m, model)
	if errors.Is(err, mask.ErrLongRow) {
		return nil, fmt.Errorf("%w; %s", err, longRowFix)
	}
	if err != nil {
		return nil, withLog(err)
	}
	return g, checkTexts(model, m)
}
