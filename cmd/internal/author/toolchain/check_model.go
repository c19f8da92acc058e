package toolchain

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/graph"
)

// errTexts is returned for a malformed tensor of token texts.
var errTexts = errors.New("invalid token texts")

// openModel opens a model file. It rejects a pipe, on which Open would block.
func openModel(path string) (*os.File, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file: %w", path, fs.ErrInvalid)
	}
	return os.Open(path)
}

// registerLanguage runs a node's checks on a language module and its model, and returns the graph.
// Errors are those of [registry.Registry.Check].
func registerLanguage(
	ctx context.Context, sandbox *runtime.Runtime, file []byte, m *abi.Manifest, model *os.File,
) (*graph.Graph, error) {
	parts, err := openParts(ctx, model, m.Model)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", registry.ErrModel, err)
	}
	module := abi.SumDigest(file)
	node := registry.New(registry.Config{
		Sandbox: sandbox, Blobs: checkedBlobs{module: module, file: file}, ReadRange: parts.readRange,
	})
	if _, err := node.Check(ctx, module); err != nil {
		return nil, err
	}
	recorded, err := node.Language(ctx, module)
	if err != nil {
		return nil, err
	}
	return recorded.Graph, nil
}

// modelParts holds the parts of a model file by digest, as the store of a node does.
type modelParts map[abi.Digest]*io.SectionReader

// openParts divides a model file into its parts and verifies their digests.
func openParts(ctx context.Context, model *os.File, pinned *abi.Model) (modelParts, error) {
	info, err := model.Stat()
	if err != nil {
		return nil, err
	}
	if info.Size() != pinned.Size() {
		return nil, fmt.Errorf("the model has %d bytes, but the manifest pins %d", info.Size(),
			pinned.Size())
	}
	parts, offset := modelParts{}, int64(0)
	for i, part := range pinned.Blobs() {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		section := io.NewSectionReader(model, offset, part.Bytes)
		digest, _, err := abi.ReadDigest(section)
		if err != nil {
			return nil, err
		}
		if !digest.Equal(part.Digest) {
			return nil, fmt.Errorf("part %d of the model is %s, but the manifest pins %s", i+1, digest,
				part.Digest)
		}
		parts[digest] = section
		offset += part.Bytes
	}
	return parts, nil
}

// readRange implements [registry.Config].ReadRange for a digest of the manifest.
func (p modelParts) readRange(
	_ context.Context, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	part := p[d]
	data = make([]byte, min(int64(limit), part.Size()-offset))
	_, err = part.ReadAt(data, offset)
	return data, part.Size(), err
}

// checkTexts checks the token texts of a chat Brain, which only clients read.
func checkTexts(model io.ReaderAt, m *abi.Manifest) error {
	if m.Chat == nil {
		return nil
	}
	t, _ := m.Tensor(m.Chat.Texts)
	data, count := make([]byte, t.Bytes()), m.Inputs[0].Bound
	if _, err := model.ReadAt(data, t.Offset); err != nil {
		return err
	}
	for token := range count {
		size, n := binary.Uvarint(data)
		if n <= 0 || size > abi.TokenTextBytesMax || size > uint64(len(data)-n) {
			return fmt.Errorf("%w: the text of token %d of %d is missing, truncated, or longer than %d bytes",
				errTexts, token, count, abi.TokenTextBytesMax)
		}
		data = data[n+int(size):]
	}
	if len(data) > 0 {
		return fmt.Errorf("%w: %d bytes follow the last of %d tokens", errTexts, len(data), count)
	}
	return nil
}
