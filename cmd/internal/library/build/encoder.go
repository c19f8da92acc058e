package build

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/language/convert"
	"github.com/cerberus-host/cerberus/cmd/internal/language/hub"
	"github.com/cerberus-host/cerberus/internal/language/encoder"
	"github.com/cerberus-host/cerberus/plugins"
)

// The hub's names of the default encoders.
const (
	English      = "sentence-transformers/all-MiniLM-L6-v2"
	Multilingual = "sentence-transformers/paraphrase-multilingual-MiniLM-L12-v2"
)

// downloadBytesMax allows for a model in float32 that is within the limit once it is quantised.
const downloadBytesMax = 5 * encoder.ModelBytesMax

// ErrOffline is returned if the encoder is not in the cache and the hub cannot be reached.
var ErrOffline = hub.ErrOffline

// EncoderOptions configures [GetEncoder].
type EncoderOptions struct {
	// Home is the user's directory for Cerberus. The cache is in its subdirectory "cache".
	Home string
	// Announce, if not nil, is called before a download. If it returns an error, GetEncoder stops.
	Announce func(hub.Snapshot) error
	// Progress, if not nil, is called with the bytes of the phases "download" and "quantise".
	Progress func(phase string, done, total int64)
	// Notice, if not nil, receives sentences about waits and about settings that are not applied.
	Notice func(string)
}

// GetEncoder returns the module and the model of a sentence encoder, whose digests it has checked.
// The source is a name on the hub, a model's directory, or the file NAME.wasm of an imported Brain.
// GetEncoder honours HF_ENDPOINT, HF_TOKEN and HF_HUB_OFFLINE. It does not retry if the hub does
// not answer at all, but returns [ErrOffline] within seconds.
func GetEncoder(
	ctx context.Context, source string, o EncoderOptions,
) (module, model []byte, err error) {
	path := source
	if filepath.Ext(source) != ".wasm" {
		if path, err = o.imported(ctx, source); err != nil {
			return nil, nil, err
		}
	}
	b, err := plugins.ReadBrain(path)
	if err != nil {
		return nil, nil, err
	}
	info, err := encoder.Inspect(b.Module)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", source, err)
	}
	rest := b.Model
	for _, part := range info.Model.Blobs() {
		if int64(len(b.Model)) != info.Model.Size() || abi.SumDigest(rest[:part.Bytes]) != part.Digest {
			return nil, nil, fmt.Errorf("%w: %s.model is missing or is not the model of %s; delete it and "+
				"import the encoder again", encoder.ErrEncoder, strings.TrimSuffix(path, ".wasm"), path)
		}
		rest = rest[part.Bytes:]
	}
	return b.Module, b.Model, nil
}

// imported returns the path of the module for a directory or a name on the hub.
func (o EncoderOptions) imported(ctx context.Context, source string) (string, error) {
	if err := convert.RefuseGGUF(source); err != nil {
		return "", err
	}
	dir := source
	options := convert.Options{Progress: o.phase("quantise"), Notice: o.Notice, EncoderOnly: true}
	if info, err := os.Stat(source); err != nil || !info.IsDir() {
		snapshot, err := hub.Fetch(ctx, source, hub.Options{
			CacheDir: filepath.Join(o.Home, "cache", "downloads"), BytesMax: downloadBytesMax,
			FailFast: true, Announce: o.Announce, Progress: o.phase("download"), Notice: o.Notice,
		}.WithEnvironment())
		if errors.Is(err, hub.ErrName) {
			return "", fmt.Errorf("%w %.200q: name a model's directory, a file NAME.wasm or a model on "+
				"the Hugging Face Hub, such as %s", hub.ErrName, source, English)
		}
		if err != nil {
			return "", err
		}
		dir, options.Commit, options.Licence = snapshot.Dir, snapshot.Commit, snapshot.Licence
		options.Source, _, _ = strings.Cut(source, "@")
	}
	return convert.Cached(ctx, filepath.Join(o.Home, "cache", "imported"), dir, options)
}

func (o EncoderOptions) phase(name string) func(done, total int64) {
	if o.Progress == nil {
		return nil
	}
	return func(done, total int64) { o.Progress(name, done, total) }
}
