package peak

import (
	"fmt"

	"github.com/cerberus-host/cerberus/fhe/native/kernel"
)

//go:generate go -C ../../../fhe/native/kernel/asm run ./peak -pkg peak -out ../../../../tools/peers/peak/loops_amd64.s -stubs ../../../../tools/peers/peak/loops_amd64.go

const (
	// Instructions is the number of vector instructions in one call of [Arithmetic].
	Instructions = 24 * rounds
	rounds       = 1 << 15
	blockBytes   = 256
)

// Arithmetic runs [Instructions] instructions of the kind that limits a path: products and sums of
// floats for AVX2, products of integers for IFMA. It returns [kernel.ErrPath] for the other paths
// and for one that the CPU lacks.
func Arithmetic(path kernel.Path) error {
	if err := path.Check(); err != nil {
		return err
	}
	switch path {
	case kernel.AVX2:
		floats(rounds)
	case kernel.IFMA:
		integers(rounds)
	default:
		return fmt.Errorf("%w: the peak rate of %s cannot be measured", kernel.ErrPath, path)
	}
	return nil
}

// Buffer is memory to read.
type Buffer struct{ blocks [][blockBytes]byte }

// NewBuffer allocates at least size bytes. It returns [kernel.ErrPath] on a CPU without AVX2.
func NewBuffer(size int64) (*Buffer, error) {
	if err := kernel.AVX2.Check(); err != nil {
		return nil, err
	}
	blocks := make([][blockBytes]byte, max(1, (size+blockBytes-1)/blockBytes))
	for i := range blocks {
		blocks[i][0] = 1 // pages that were never written all map to one page of zeros
	}
	return &Buffer{blocks}, nil
}

// Read loads the whole buffer.
func (b *Buffer) Read() { read(b.blocks) }
