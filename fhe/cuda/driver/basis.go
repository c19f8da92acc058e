//go:build linux

package driver

import (
	"context"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/driver/internal/kernels"
)

const (
	// basisMultiples is the number of multiples that the table of a basis has of each point.
	basisMultiples = 8
	// affineWords and pointWords are the sizes of points in curve.h.
	affineWords = 8
	pointWords  = 12
	// basisMax bounds the points of a basis.
	basisMax = 1 << 24
)

// Basis are points on the device that vectors of integers are committed to. It is safe for
// concurrent use.
type Basis struct {
	engine *Engine
	size   int
	table  region

	mu     sync.Mutex
	frames []*basisFrame
}

// basisFrame is what one multiplication at a time needs.
type basisFrame struct {
	*launcher

	// memory has the integers, the sums of all blocks, and the sum of these.
	memory, units region
	host          pinned
	// blocks is the number of sums for each place of the integers.
	blocks int
}

// LoadBasis copies points of G1 of BN254 to the device: 1 to 8 times each, with x and y in
// Montgomery form, four words each, lowest first. It returns [fhe.ErrOperand] for another number
// of words.
func (e *Engine) LoadBasis(_ context.Context, multiples []uint64) (*Basis, error) {
	const words = basisMultiples * affineWords
	if len(multiples) == 0 || len(multiples)%words != 0 || len(multiples) > basisMax*words {
		return nil, fmt.Errorf("%w: a basis of %d words", fhe.ErrOperand, len(multiples))
	}
	b := &Basis{engine: e, size: len(multiples) / words}
	err := e.device.do(func() (err error) {
		b.table, err = e.device.place(multiples)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("load a basis: %w", err)
	}
	return b, nil
}

// Bytes is the memory that the points take on the device.
func (b *Basis) Bytes() int64 { return b.table.bytes }

// Close frees the memory. Nothing may be under way.
func (b *Basis) Close() error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.engine.device.do(func() error {
		for _, f := range b.frames {
			f.close()
		}
		b.frames = nil
		b.engine.device.free(b.table)
		return nil
	})
}

func (b *Basis) newFrame() (f *basisFrame, err error) {
	d := b.engine.device
	blocks := (b.size + kernels.Together*kernels.Threads - 1) / (kernels.Together * kernels.Threads)
	f = &basisFrame{blocks: blocks}
	if f.launcher, err = d.newLauncher(); err != nil {
		return nil, err
	}
	defer func(f *basisFrame) {
		if err != nil {
			f.close()
		}
	}(f)
	if f.memory, err = d.allocate(int64(f.result(b.size)+pointWords) * wordBytes); err != nil {
		return nil, err
	}
	units := make([]unit, kernels.Places, kernels.Places+1)
	for i := range units {
		units[i] = unit{
			kind: uint32(i), count: uint32(b.size), out: uint32(b.size + i*blocks*pointWords),
		}
	}
	units = append(units, unit{
		a: uint32(b.size), count: uint32(blocks), out: uint32(f.result(b.size)),
	})
	if f.units, err = d.place(unitsAsWords(units)); err != nil {
		return nil, err
	}
	if f.host, err = d.pin(b.size + pointWords); err != nil {
		return nil, err
	}
	f.block.run = arguments{frame: f.memory.address, constants: b.table.address}
	return f, nil
}

// result is the word of the memory at which the sum for a basis of that size is.
func (f *basisFrame) result(size int) int { return size + kernels.Places*f.blocks*pointWords }

func (f *basisFrame) close() {
	f.free(f.memory, f.units)
	f.unpin(f.host)
	f.launcher.close()
}

// Commit returns the sum of the points times the integers, of which there may be fewer and which
// lie between -2^62 and 2^62: x, y and z in Montgomery form, of the point (x/z^2, y/z^3), which
// is infinite if z is 0. It returns [fhe.ErrOperand] for too many integers.
func (b *Basis) Commit(ctx context.Context, integers []int64) (sum [pointWords]uint64, err error) {
	if len(integers) > b.size {
		return sum, fmt.Errorf("%w: %d integers for %d points", fhe.ErrOperand, len(integers), b.size)
	}
	if err := ctx.Err(); err != nil {
		return sum, err
	}
	err = b.engine.device.do(func() error {
		f, err := b.take()
		if err != nil {
			return err
		}
		if err := f.commit(b.size, integers); err != nil {
			return err // the device may still be at work with this memory
		}
		copy(sum[:], f.host.words[b.size:])
		b.mu.Lock()
		defer b.mu.Unlock()
		b.frames = append(b.frames, f)
		return nil
	})
	return sum, err
}

func (b *Basis) take() (*basisFrame, error) {
	b.mu.Lock()
	if last := len(b.frames) - 1; last >= 0 {
		f := b.frames[last]
		b.frames = b.frames[:last]
		b.mu.Unlock()
		return f, nil
	}
	b.mu.Unlock()
	return b.newFrame()
}

func (f *basisFrame) commit(size int, integers []int64) error {
	in := f.host.words[:size]
	for i, v := range integers {
		in[i] = uint64(v)
	}
	clear(in[len(integers):])
	result := f.memory.at(int64(f.result(size)) * wordBytes)
	launches := []launch{
		{kernel: kernels.Points, blocks: f.blocks, teams: 1, number: kernels.Places},
		{kernel: kernels.Gather, blocks: 1, teams: 1, first: kernels.Places, number: 1},
	}
	for _, step := range []func() error{
		func() error { return f.upload(f.stream, f.memory.address, in) },
		func() error { return f.launchAll(launches, f.units) },
		func() error { return f.download(f.stream, f.host.words[size:], result) },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return f.wait(f.stream)
}
