package convert

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/cmd/internal/author/weights"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
)

// ErrModel is returned for a model that is invalid or unsupported.
var ErrModel = errors.New("cannot import the model")

// Options configure [Import].
type Options struct {
	// Name is the Brain's name. If it is empty, it is the [DefaultName] of Source or of the directory.
	Name string
	// Out is the directory for NAME.wasm and NAME.model, which is created if necessary. If it is
	// empty, it is the working directory.
	Out string
	// Source, Commit and Licence are recorded in the manifest if they are known. Source is the
	// model's name on a hub.
	Source, Commit, Licence string
	// Renderer is the command line of a process that calls [RenderChild]. If it is nil, the chat
	// template runs in this process without limits, which is safe only for a trusted model.
	Renderer []string
	// EncoderOnly refuses a model that is not a sentence encoder, before its template or weights are
	// read.
	EncoderOnly bool
	// Progress, if not nil, is called with the bytes of NAME.model that are written, and their total.
	Progress func(done, total int64)
	// Notice, if not nil, receives a sentence for each setting that the Brain leaves to its user.
	Notice func(string)
}

// Brain is an imported model.
type Brain struct {
	Name string
	// Architecture is the model's class in the transformers library.
	Architecture string
	// Templated reports whether the model has a chat template.
	Templated bool
	// Module is the content of the file ModulePath.
	Module                []byte
	ModulePath, ModelPath string
	Manifest              *abi.Manifest
	Costs                 Costs
}

// Import builds a Brain from the model in dir. It writes the Brain's files only if it succeeds.
func Import(ctx context.Context, dir string, o Options) (*Brain, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("read the model: %w", err)
	}
	o.Name = cmp.Or(o.Name, DefaultName(cmp.Or(o.Source, dir)))
	if !abi.ValidName(o.Name) {
		return nil, refusef("%.80q is not a valid name: use up to %d letters, digits, _, - and .", o.Name,
			abi.NameBytesMax)
	}
	fsys := os.DirFS(dir)
	m, err := readModel(fsys)
	if err != nil {
		return nil, err
	}
	if o.EncoderOnly && m.task != abi.TaskEmbed {
		return nil, refusef("it is a %s, not a sentence encoder", m.architecture)
	}
	set, err := openWeights(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = set.Close() }()
	m.notices = append(m.notices, set.Warnings()...)
	tensors, err := m.tensors(set)
	if err != nil {
		return nil, err
	}
	v, err := m.readVocabulary(fsys)
	if err != nil {
		return nil, err
	}
	if v, err = m.readTemplate(ctx, fsys, v, o.Renderer); err != nil {
		return nil, err
	}
	code, err := m.code(v.Table())
	if err != nil {
		return nil, err
	}
	base := filepath.Join(o.Out, o.Name)
	b := &Brain{
		Name: o.Name, Architecture: m.architecture, Templated: m.templated,
		ModulePath: base + ".wasm", ModelPath: base + ".model", Manifest: m.manifest(o, tensors),
	}
	options := weights.Options{Progress: o.Progress, Repeat: m.repeat}
	if m.task == abi.TaskChat {
		options.Raw = map[string][]byte{textsTensor: v.Texts(m.Vocabulary)}
	}
	if err := b.build(ctx, code, set, options); err != nil {
		return nil, err
	}
	o.notify(m)
	return b, nil
}

func (o Options) notify(m *model) {
	if o.Notice != nil {
		for _, notice := range m.notices {
			o.Notice(notice)
		}
	}
}

// RefuseGGUF returns an error that wraps [ErrModel] if source names a GGUF file, or a directory
// that has such a file and no safetensors.
func RefuseGGUF(source string) error {
	gguf := strings.EqualFold(filepath.Ext(source), ".gguf")
	if info, err := os.Stat(source); err == nil && info.IsDir() {
		files, _ := fs.Glob(os.DirFS(source), "*.gguf")
		safe, _ := fs.Glob(os.DirFS(source), "*.safetensors")
		gguf = len(files) > 0 && len(safe) == 0
	}
	if gguf {
		return refusef("GGUF files are not read; name the model's safetensors repository or directory")
	}
	return nil
}

// openWeights opens the safetensors of a directory.
func openWeights(dir string) (*safetensors.Set, error) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("read the model: %w", err)
	}
	pickle, safe := "", false
	for _, e := range entries {
		safe = safe || strings.HasSuffix(e.Name(), ".safetensors")
		if strings.HasPrefix(e.Name(), "pytorch_model") {
			pickle = cmp.Or(pickle, e.Name())
		}
	}
	if !safe && pickle != "" {
		return nil, refusef("its weights are only in %.80q, a pickle file that can run code: load the "+
			"model with transformers and call save_pretrained to write safetensors", pickle)
	}
	set, err := safetensors.Open(dir)
	if err != nil {
		return nil, refusef("%w", err)
	}
	return set, nil
}

// build quantises the weights, completes the module and writes both files.
func (b *Brain) build(
	ctx context.Context, code []byte, set *safetensors.Set, o weights.Options,
) error {
	err := writeFile(b.ModelPath, func(w io.Writer) (err error) {
		if err := weights.Build(ctx, b.Manifest, set, w, o); errors.Is(err, weights.ErrWeights) {
			return refusef("%w", err)
		} else if err != nil {
			return err
		}
		if b.Module, err = abi.AttachManifest(code, b.Manifest); err != nil {
			return refusef("%w", err)
		}
		b.Costs, err = measure(ctx, b.Module)
		return err
	})
	if err != nil {
		return err
	}
	return writeFile(b.ModulePath, func(w io.Writer) error {
		_, err := w.Write(b.Module)
		return err
	})
}

// writeFile replaces a file with the output of fill, or leaves it unchanged if fill fails.
func writeFile(name string, fill func(io.Writer) error) error {
	const dirMode, fileMode = 0o755, 0o644 // a Brain is public
	if err := os.MkdirAll(filepath.Dir(name), dirMode); err != nil {
		return err
	}
	return atomicfile.WriteFunc(name, fileMode, func(f *os.File) error {
		w := bufio.NewWriter(f)
		if err := fill(w); err != nil {
			return err
		}
		return w.Flush()
	})
}
