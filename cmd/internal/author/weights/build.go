package weights

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/safetensors"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// ErrWeights is returned when the tensors of a manifest cannot be made from their sources.
var ErrWeights = errors.New("cannot convert the weights")

// Options configure [Build].
type Options struct {
	// Raw holds the contents of the i8 tensors that have no source, by name.
	Raw map[string][]byte
	// Repeat has the number of copies that a fixed-point tensor holds of its sources, if not one.
	Repeat map[string]int
	// Progress, if not nil, is called after each tensor with the bytes written and the model's size.
	Progress func(done, total int64)
	// PartBytes is the size of a part. Zero means [abi.ModelBytesMax], which is also the maximum.
	PartBytes int64
}

// IsTable reports whether the rows8 tensor of that name is only looked up and never multiplied, so
// that its rows need no bound.
func IsTable(name string) bool {
	return strings.HasSuffix(name, ".table") || strings.HasSuffix(name, "_table")
}

// Build writes the model that the source manifest m describes to w, and turns m into the manifest
// of a module: it fills in offsets, shapes, fractional bits, digests and parts, and clears the
// fields that name sources. It holds one tensor in memory at a time. If it fails, m is unchanged.
func Build(
	ctx context.Context, m *abi.Manifest, set *safetensors.Set, w io.Writer, o Options,
) error {
	split := splitter{partBytes: cmp.Or(o.PartBytes, abi.ModelBytesMax)}
	switch {
	case m.Model == nil:
		return fmt.Errorf("%w: the manifest has no model", ErrWeights)
	case split.partBytes < 1 || split.partBytes > abi.ModelBytesMax:
		return fmt.Errorf("%w: a part has 1 to %d bytes, not %d", ErrWeights, abi.ModelBytesMax,
			split.partBytes)
	}
	tensors, total, err := layOut(m.Model.Tensors, set, o)
	if err != nil {
		return err
	}
	if limit := split.partBytes * abi.ModelPartsMax; total > limit {
		return fmt.Errorf("%w: the model would have %d bytes, more than %d", ErrWeights, total, limit)
	}
	built := *m
	built.Model = &abi.Model{Tensors: tensors}
	if err := built.Check(); err != nil {
		return err
	}

	pool := cores.New(0)
	defer pool.Close()
	for i, t := range tensors {
		if err := ctx.Err(); err != nil {
			return err
		}
		data := o.Raw[t.Name]
		if len(t.From) > 0 {
			t.From = slices.Repeat(t.From, max(o.Repeat[t.Name], 1))
			if data, t.Frac, err = convert(pool, t, set); err != nil {
				return fmt.Errorf("%w: tensor %q: %w", ErrWeights, t.Name, err)
			}
		}
		if _, err := w.Write(data); err != nil {
			return fmt.Errorf("write model: %w", err)
		}
		split.add(data)
		t.From, t.Transpose, t.Centre = nil, false, false
		tensors[i] = t
		if o.Progress != nil {
			o.Progress(t.Offset+t.Bytes(), total)
		}
	}
	split.pin(built.Model)
	if err := built.Check(); err != nil {
		return err
	}
	*m.Model = *built.Model
	return nil
}

// layOut returns a copy of the tensors with shapes and consecutive offsets, and their total size.
func layOut(source []abi.Tensor, set *safetensors.Set, o Options) (
	tensors []abi.Tensor, total int64, err error,
) {
	for _, t := range source {
		switch {
		case len(t.From) > 0:
			if t.Shape, err = stackedShape(t, set); err == nil {
				t.Shape[0] *= max(o.Repeat[t.Name], 1)
			}
		case t.Type == abi.Int8 && len(o.Raw[t.Name]) > 0:
			t.Shape = []int{len(o.Raw[t.Name])}
		default:
			err = errors.New(`it has no contents: name its sources in "from"`)
		}
		if err == nil && bounded(t) &&
			(t.Shape[0] > abi.VectorLengthMax || t.Shape[1] > graph.ColumnsMax) {
			err = fmt.Errorf("its shape is %v, but a matrix has at most %d rows and %d columns", t.Shape,
				abi.VectorLengthMax, graph.ColumnsMax)
		}
		if err != nil {
			return nil, 0, fmt.Errorf("%w: tensor %.80q: %w", ErrWeights, t.Name, err)
		}
		t.Offset = total
		total += t.Bytes()
		tensors = append(tensors, t)
	}
	return tensors, total, nil
}

// bounded reports whether the rows of t must satisfy the bound of the masking scheme.
func bounded(t abi.Tensor) bool { return t.Type == abi.Rows8 && !IsTable(t.Name) }

// convert returns the bytes and the fractional bits of a tensor with sources.
func convert(pool *cores.Pool, t abi.Tensor, set *safetensors.Set) ([]byte, int, error) {
	numbers, err := readStacked(t, set)
	if err != nil {
		return nil, 0, err
	}
	if t.Type == abi.Int32 {
		data, frac := quantiseFixed(numbers)
		return data, frac, nil
	}
	bound := int64(unbounded)
	if bounded(t) {
		bound = mask.Shape{Rows: t.Shape[0], Cols: t.Shape[1]}.RowSquareMax()
	}
	return quantiseRows(pool, numbers, t.Shape[1], bound), 0, nil
}
