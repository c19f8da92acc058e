package language

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// chunkBytes bounds how much of a model is read at once. It holds many rows of any matrix.
const chunkBytes = 1 << 20

// ReadRange returns at most limit bytes of a blob from an offset, and the size of the whole blob.
// It fetches the blob from another node if necessary, and returns only bytes that match the digest.
type ReadRange func(
	ctx context.Context, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error)

// Model is a version of a language Brain, without its weights. It is immutable.
type Model struct {
	Module   abi.Digest
	Manifest *abi.Manifest
	Graph    *graph.Graph
}

func (m *Model) shape(matrix int) mask.Shape {
	return mask.Shape{Rows: m.Graph.Matrices[matrix].Rows, Cols: m.Graph.Matrices[matrix].Cols}
}

func (m *Model) tensor(matrix int) abi.Tensor {
	return m.Manifest.Model.Tensors[m.Graph.Matrices[matrix].Tensor]
}

// Check verifies that every part has its declared size, and that no row of a matrix exceeds the
// bound of the masking scheme. It streams the weights. Errors wrap [ErrPart] or [mask.ErrLongRow].
func (m *Model) Check(ctx context.Context, blobs ReadRange) error {
	for i, part := range m.Manifest.Model.Blobs() {
		if _, err := readPart(ctx, blobs, i, part, 0, 1); err != nil {
			return err
		}
	}
	chunk := make([]byte, chunkBytes)
	for i := range m.Graph.Matrices {
		s, t := m.shape(i), m.tensor(i)
		bound, step := s.RowSquareMax(), len(chunk)/s.Cols
		for first := 0; first < s.Rows; first += step {
			count := min(step, s.Rows-first)
			err := m.read(ctx, blobs, chunk[:count*s.Cols], t.Offset+int64(first)*int64(s.Cols))
			if err != nil {
				return err
			}
			for row := range count {
				if square(chunk[row*s.Cols:][:s.Cols]) > bound {
					return fmt.Errorf("%w: the squares of row %d of tensor %q sum to more than %d",
						mask.ErrLongRow, first+row, t.Name, bound)
				}
			}
		}
	}
	return nil
}

// square returns the squared length of a row of signed bytes.
func square(row []byte) int64 {
	sum := int64(0)
	for _, b := range row {
		sum += int64(int8(b)) * int64(int8(b))
	}
	return sum
}

// read fills dst from an offset in the concatenation of the parts.
func (m *Model) read(ctx context.Context, blobs ReadRange, dst []byte, offset int64) error {
	for i, part := range m.Manifest.Model.Blobs() {
		for len(dst) > 0 && offset < part.Bytes {
			data, err := readPart(ctx, blobs, i, part, offset, min(len(dst), chunkBytes))
			if err != nil {
				return err
			}
			dst, offset = dst[copy(dst, data):], offset+int64(len(data))
		}
		offset -= part.Bytes
	}
	if len(dst) > 0 {
		return fmt.Errorf("%w: a tensor ends after the last part", ErrPart)
	}
	return nil
}

// readPart returns at least one byte of the part with an index.
func readPart(
	ctx context.Context, blobs ReadRange, index int, part abi.Part, offset int64, limit int,
) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	data, total, err := blobs(ctx, part.Digest, offset, limit)
	if err != nil {
		return nil, fmt.Errorf("%w %d: %w", ErrPart, index+1, err)
	}
	if total != part.Bytes || len(data) == 0 {
		return nil, fmt.Errorf("%w %d: it has %d bytes, but the manifest declares %d", ErrPart, index+1,
			total, part.Bytes)
	}
	return data, nil
}

// Bytes returns the memory that a node needs for count matrices, starting with first.
func (m *Model) Bytes(first, count int) int64 {
	sum := int64(0)
	for i := range count {
		sum += m.shape(first + i).NodeBytes()
	}
	return sum
}
