// Package enrol creates and stores a client's view of a language model.
//
// Enrolment reads the weights once and holds them to the digests in the manifest. It keeps a secret
// check key for each matrix, the matrix's row scales, and the tensors that the client computes with
// itself. It does not keep the matrices.
//
// The keys are a secret: a node that knows them can forge products.
package enrol

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"hash"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/executor"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

var (
	// ErrDigest is returned when a part of the model differs from the one that the manifest pins.
	ErrDigest = errors.New("a part of the model does not match its digest")
	// ErrCorrupt is returned for stored files that are not an enrolment for the module.
	ErrCorrupt = errors.New("corrupt enrolment")
)

// Model names a language model.
type Model struct {
	Module   abi.Digest
	Manifest *abi.Manifest
	Graph    *graph.Graph
}

// Enrolment is everything that a client needs to run a model with a node's help.
type Enrolment struct {
	// Keys are by matrix.
	Keys []*mask.Key
	// Weights has the tensors of [Model.Kept].
	Weights executor.Weights

	secret mask.Secret
	// public holds the kept tensors and then the scales; Weights points into it.
	public []byte
}

// Kept returns the indexes of the tensors that a client keeps whole.
func (m Model) Kept() []int {
	kept := executor.Needs(m.Graph)
	if chat := m.Manifest.Chat; chat != nil {
		kept = append(kept, m.TensorIndex(chat.Texts))
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// TensorIndex returns the index of the tensor of that name, or -1.
func (m Model) TensorIndex(name string) int {
	tensors := m.Manifest.Model.Tensors
	return slices.IndexFunc(tensors, func(t abi.Tensor) bool { return t.Name == name })
}

// PublicBytes returns the size of the kept tensors and the scales.
func (m Model) PublicBytes() int64 {
	size := int64(0)
	for _, i := range m.Kept() {
		size += m.Manifest.Model.Tensors[i].Bytes()
	}
	for _, matrix := range m.Graph.Matrices {
		size += 4 * int64(matrix.Rows)
	}
	return size
}

// Shape returns the shape of a matrix of the graph.
func (m Model) Shape(matrix int) mask.Shape {
	return mask.Shape{Rows: m.Graph.Matrices[matrix].Rows, Cols: m.Graph.Matrices[matrix].Cols}
}

// lay returns an Enrolment without keys whose weights point into public, of [Model.PublicBytes].
func (m Model) lay(secret mask.Secret, public []byte) *Enrolment {
	tensors, matrices := m.Manifest.Model.Tensors, m.Graph.Matrices
	e := &Enrolment{
		Keys: make([]*mask.Key, len(matrices)), secret: secret, public: public,
		Weights: executor.Weights{
			Tensors: tensors, Data: make([][]byte, len(tensors)),
			Scales: make([][]byte, len(matrices)), RowSquare: make([]int64, len(matrices)),
		},
	}
	for _, i := range m.Kept() {
		e.Weights.Data[i], public = public[:tensors[i].Bytes()], public[tensors[i].Bytes():]
	}
	for i, matrix := range matrices {
		e.Weights.Scales[i], public = public[:4*matrix.Rows], public[4*matrix.Rows:]
	}
	return e
}

// New enrols with a model, whose parts weights yields one after the other. The caller has bounded
// [Model.PublicBytes]. An error wraps [ErrDigest], [mask.ErrLongRow], or an error of weights.
func New(m Model, weights io.Reader) (*Enrolment, error) {
	e := m.lay(mask.NewSecret(), make([]byte, m.PublicBytes()))
	r := &partReader{r: weights, parts: m.Manifest.Model.Blobs(), hash: sha256.New()}
	err := e.read(m, r)
	if err != nil && !errors.Is(err, mask.ErrLongRow) {
		return nil, err
	}
	// Only the digests tell whether a long row is the author's or the sender's.
	if _, err := io.Copy(io.Discard, r); err != nil {
		return nil, err
	}
	if err != nil {
		return nil, err
	}
	return e, nil
}

// read goes through the tensors in the order of their offsets.
func (e *Enrolment) read(m Model, r *partReader) error {
	tensors := m.Manifest.Model.Tensors
	order := make([]int, len(tensors))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(a, b int) int {
		return cmp.Compare(tensors[a].Offset, tensors[b].Offset)
	})
	shared := mask.NewPublic(m.Module)
	for _, i := range order {
		if _, err := io.CopyN(io.Discard, r, tensors[i].Offset-r.offset); err != nil {
			return err
		}
		var rows io.Reader = r
		if data := e.Weights.Data[i]; data != nil {
			if _, err := io.ReadFull(r, data); err != nil {
				return err
			}
			rows = bytes.NewReader(data)
		}
		k := slices.IndexFunc(m.Graph.Matrices, func(x graph.Matrix) bool { return x.Tensor == i })
		if k < 0 {
			continue
		}
		shape := m.Shape(k)
		size := int64(shape.Rows) * int64(shape.Cols)
		key, err := mask.NewKey(shared, e.secret, shape, io.LimitReader(rows, size))
		if err != nil {
			return fmt.Errorf("tensor %s: %w", tensors[i].Name, err)
		}
		e.Keys[k], e.Weights.RowSquare[k] = key, key.RowSquare()
		if _, err := io.ReadFull(rows, e.Weights.Scales[k]); err != nil {
			return err
		}
	}
	return nil
}

// partReader reads the parts of a model, and fails from the end of one that has the wrong digest.
type partReader struct {
	r     io.Reader
	parts []abi.Part // those that are not read to their end
	hash  hash.Hash
	// offset counts from the start of the model, and read from the start of the part.
	offset, read int64
	err          error
}

// Read implements io.Reader.
func (p *partReader) Read(b []byte) (int, error) {
	if p.err != nil {
		return 0, p.err
	}
	if len(p.parts) == 0 {
		return 0, io.EOF
	}
	part := p.parts[0]
	n, err := p.r.Read(b[:min(int64(len(b)), part.Bytes-p.read)])
	p.hash.Write(b[:n])
	p.offset, p.read = p.offset+int64(n), p.read+int64(n)
	switch {
	case p.read == part.Bytes && !abi.Digest(p.hash.Sum(nil)).Equal(part.Digest):
		p.err = fmt.Errorf("%w %s", ErrDigest, part.Digest)
	case p.read == part.Bytes:
		p.parts, p.read = p.parts[1:], 0
		p.hash.Reset()
	case errors.Is(err, io.EOF):
		p.err = fmt.Errorf("%w %s: it is truncated", ErrDigest, part.Digest)
	default:
		p.err = err
	}
	return n, p.err
}
