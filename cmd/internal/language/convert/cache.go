package convert

import (
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// stampFile identifies the inputs of a cached Brain.
const stampFile = "stamp"

// Cached returns the path of the module that [Import] builds from dir, in a subdirectory of cache.
// It imports the model only if a file of the model, an option or the guest has changed since the
// last call. [Options.Out] is ignored.
func Cached(ctx context.Context, cache, dir string, o Options) (modulePath string, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return "", fmt.Errorf("read the model: %w", err)
	}
	source := o.Source
	if source == "" {
		source = dir
	}
	if o.Name == "" {
		o.Name = DefaultName(source)
	}
	o.Out = filepath.Join(cache, abi.SumDigest([]byte(source)).Short())
	base, stampPath := filepath.Join(o.Out, o.Name), filepath.Join(o.Out, stampFile)
	inputs := fmt.Appendf(nil, "%s %q %q %q\n", abi.SumDigest(packedGuest), o.Name, o.Commit,
		o.Licence)
	if inputs, err = appendListing(inputs, dir); err != nil {
		return "", fmt.Errorf("read the model: %w", err)
	}
	// The stamp also covers the results, so that a missing or changed file is built again.
	stamp := func() string {
		return abi.SumDigest(appendFiles(inputs, base+".wasm", base+".model")).String()
	}
	if old, err := os.ReadFile(stampPath); err == nil && string(old) == stamp() {
		m, err := readModel(os.DirFS(dir))
		if err != nil {
			return "", err
		}
		o.notify(m)
		return base + ".wasm", nil
	}
	b, err := Import(ctx, dir, o)
	if err != nil {
		return "", err
	}
	return b.ModulePath, writeFile(stampPath, func(w io.Writer) error {
		_, err := io.WriteString(w, stamp())
		return err
	})
}

// appendListing describes the files of a model's directory, and the configuration of each of its
// subdirectories.
func appendListing(dst []byte, dir string) ([]byte, error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		name := filepath.Join(dir, e.Name())
		if !strings.HasPrefix(e.Name(), ".") {
			dst = appendFiles(dst, name, filepath.Join(name, ConfigFile))
		}
	}
	return dst, err
}

// appendFiles appends the name, size and modification time of each regular file that exists.
func appendFiles(dst []byte, names ...string) []byte {
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && info.Mode()&fs.ModeType == 0 {
			dst = fmt.Appendf(dst, "%q %d %d\n", name, info.Size(), info.ModTime().UnixNano())
		}
	}
	return dst
}
