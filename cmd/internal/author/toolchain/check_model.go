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
	"github.com/cerberus-host/cerberus/cmd/internal/author/weights"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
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

// checkLanguageModel checks the parts of a model against their digests, the matrices of the graph
// against the bound on rows, and the token texts. It holds one tensor in memory at a time.
func checkLanguageModel(ctx context.Context, model *os.File, m *abi.Manifest, g *graph.Graph) error {
	if err := checkParts(ctx, model, m.Model); err != nil {
		return err
	}
	for _, matrix := range g.Matrices {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := checkRows(model, m.Model.Tensors[matrix.Tensor]); err != nil {
			return err
		}
	}
	if m.Chat == nil {
		return nil
	}
	t, _ := m.Tensor(m.Chat.Texts)
	texts := make([]byte, t.Bytes())
	if _, err := model.ReadAt(texts, t.Offset); err != nil {
		return err
	}
	return checkTexts(texts, g.Vocabulary)
}

func checkParts(ctx context.Context, model *os.File, pinned *abi.Model) error {
	info, err := model.Stat()
	if err != nil {
		return err
	}
	if info.Size() != pinned.Size() {
		return fmt.Errorf("the model has %d bytes, but the manifest pins %d", info.Size(), pinned.Size())
	}
	offset := int64(0)
	for i, part := range pinned.Blobs() {
		if err := ctx.Err(); err != nil {
			return err
		}
		digest, _, err := abi.ReadDigest(io.NewSectionReader(model, offset, part.Bytes))
		if err != nil {
			return err
		}
		if !digest.Equal(part.Digest) {
			return fmt.Errorf("part %d of the model is %s, but the manifest pins %s", i+1, digest,
				part.Digest)
		}
		offset += part.Bytes
	}
	return nil
}

// checkRows checks that the masking scheme accepts a rows8 tensor.
func checkRows(model io.ReaderAt, t abi.Tensor) error {
	rows := make([]byte, t.Count())
	if _, err := model.ReadAt(rows, t.Offset); err != nil {
		return err
	}
	_, err := mask.NewMatrix(mask.Shape{Rows: t.Shape[0], Cols: t.Shape[1]}, rows)
	switch {
	case err == nil:
		return nil
	case weights.IsTable(t.Name):
		return fmt.Errorf("tensor %q is multiplied, so its name must not end in .table or _table: %w",
			t.Name, err)
	default:
		return fmt.Errorf("tensor %q: %w", t.Name, err)
	}
}

// checkTexts checks that data holds the texts of count tokens, as [abi.Chat] describes them.
func checkTexts(data []byte, count int) error {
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
