package hub

import (
	"context"
	"crypto/sha1" //nolint:gosec // Git names small files by SHA-1, and the hub offers no other hash.
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
)

const (
	weightsFile = "model.safetensors"
	indexFile   = "model.safetensors.index.json"
	configFile  = "config.json"

	// smallBytesMax bounds each file other than weights, and weightsBytesMax the others.
	smallBytesMax   = 64 << 20
	weightsBytesMax = 1 << 40
	// shardsMax bounds the number of files with weights.
	shardsMax = 1024
)

// smallFiles returns the files other than weights and their index that are taken if they exist.
func smallFiles() []string {
	return []string{
		configFile, "generation_config.json",
		"tokenizer.json", "tokenizer_config.json", "special_tokens_map.json", "added_tokens.json",
		"vocab.txt", "chat_template.jinja", "chat_template.json",
		"modules.json", "sentence_bert_config.json", "1_Pooling/config.json",
		"config_sentence_transformers.json", "adapter_config.json",
	}
}

func isWeights(path string) bool {
	return isSegment(path) && strings.HasSuffix(path, ".safetensors")
}

// isWanted reports whether a file of the given path may be downloaded.
func isWanted(path string) bool {
	return isWeights(path) || path == indexFile || slices.Contains(smallFiles(), path)
}

// A file is a file of a commit.
type file struct {
	Path string `json:"path"`
	Size int64  `json:"size"`
	// Hash is the SHA-256 of a large file, or Git's hash of a small one, in hexadecimal.
	Hash string `json:"hash"`
}

// check returns an error unless the file is safe to download.
func (f file) check() error {
	limit := int64(smallBytesMax)
	if isWeights(f.Path) {
		limit = weightsBytesMax
	}
	switch {
	case !isWanted(f.Path), f.Size < 0, !isHex(f.Hash, commitDigits) && !isHex(f.Hash, 2*sha256.Size):
		return invalid("it lists %.100q with %d bytes and the hash %.80q", f.Path, f.Size, f.Hash)
	case f.Size > limit:
		return fmt.Errorf("%s is %w: it has %d bytes, and the limit is %d; choose another model",
			f.Path, ErrTooLarge, f.Size, limit)
	}
	return nil
}

// errMismatch reports content that differs from the hub's listing.
var errMismatch = errors.New("its size or hash differs from the hub's listing")

// verify returns nil if path holds the file's content, and errMismatch if it holds another.
func (f file) verify(ctx context.Context, path string) error {
	in, err := os.Open(path)
	if err != nil {
		return err
	}
	defer in.Close() //nolint:errcheck // The file is only read.
	hash := sha256.New()
	if len(f.Hash) == commitDigits {
		hash = sha1.New() //nolint:gosec // See the import.
		fmt.Fprintf(hash, "blob %d\x00", f.Size)
	}
	for size := int64(0); size <= f.Size; {
		n, err := io.CopyN(hash, in, smallBytesMax)
		size += n
		if errors.Is(err, io.EOF) {
			if size == f.Size && hex.EncodeToString(hash.Sum(nil)) == f.Hash {
				return nil
			}
			break
		}
		if err := errors.Join(err, ctx.Err()); err != nil {
			return err
		}
	}
	return errMismatch
}
