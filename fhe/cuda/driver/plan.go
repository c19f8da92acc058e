//go:build linux

package driver

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/native"
)

// loadedPlan is a Plan with its launches and constants on the device.
type loadedPlan struct {
	engine  *Engine
	plan    *fhe.Plan
	tape    *native.Tape
	program *program
	// units, lists, words and constants are what the kernels of a run share.
	units, lists, words, constants region

	// most is the number of runs that are done together at most.
	most int

	mu sync.Mutex
	// frames are those at rest, the smallest one first.
	frames []*frame
	// waiting are the runs that no batch has taken yet, batches is the number of those under way.
	waiting []*task
	batches int
}

// Plan implements [fhe.LoadedPlan].
func (l *loadedPlan) Plan() *fhe.Plan { return l.plan }

// Bytes implements [fhe.LoadedPlan]: it is memory of the device, without that of runs.
func (l *loadedPlan) Bytes() int64 {
	return l.units.bytes + l.lists.bytes + l.words.bytes + l.constants.bytes
}

// Close frees the memory. No run may be under way.
func (l *loadedPlan) Close() error {
	l.Trim()
	return l.engine.device.do(func() error {
		l.engine.device.free(l.units, l.lists, l.words, l.constants)
		return nil
	})
}

// Trim frees the memory that the Plan keeps for future runs, and reports whether there was any.
func (l *loadedPlan) Trim() bool {
	l.mu.Lock()
	frames := l.frames
	l.frames = nil
	l.mu.Unlock()
	// The call fails only on a lost device, whose memory is gone anyway.
	_ = l.engine.device.do(func() error {
		for _, f := range frames {
			f.close()
		}
		return nil
	})
	return len(frames) > 0
}

// RunBytes returns the memory of the device that a run of a Plan takes, inputs and results among
// it. It loads nothing. Errors are those of LoadPlan.
func (e *Engine) RunBytes(p *fhe.Plan) (int64, error) {
	tape, err := e.newTape(p)
	if err != nil {
		return 0, err
	}
	return frameBytes(tape), nil
}

// LoadPlan implements [fhe.Engine]. It returns [fhe.ErrPlan] for a Plan that it could not run, and
// [fhe.ErrDeviceTooSmall] for one whose constants, keys and run together exceed the device's
// memory. The result has a Close method.
func (e *Engine) LoadPlan(ctx context.Context, c *fhe.Compiled) (fhe.LoadedPlan, error) {
	if c == nil || c.Plan == nil {
		return nil, fmt.Errorf("%w: none given", fhe.ErrPlan)
	}
	tape, err := e.newTape(c.Plan)
	if err != nil {
		return nil, err
	}
	if err := c.CheckConstants(); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	fit := e.device.MemoryBytes / batchShare / frameBytes(tape)
	l := &loadedPlan{
		engine: e, plan: c.Plan, tape: tape, most: int(min(max(fit, 1), batchMax)),
	}
	if err := e.device.do(func() error { return l.load(c.Encoded) }); err != nil {
		return nil, errors.Join(fmt.Errorf("load plan: %w", err), l.Close())
	}
	return l, nil
}

func (l *loadedPlan) load(encoded []fhe.Poly) (err error) {
	t, err := l.engine.set(l.plan.Params)
	if err != nil {
		return err
	}
	if l.program, err = newProgram(t, l.tape); err != nil {
		return err
	}
	l.tape.Operations = nil // The program has replaced them.
	constants := newWidening(l.tape, l.program, encoded, stagingWords)
	if need, have := l.footprint(constants), l.engine.capacity(); need > have {
		return fmt.Errorf("%w: with its keys and one run the Plan needs %d MB, and %s has %d MB",
			fhe.ErrDeviceTooSmall, (need+1e6-1)/1e6, l.engine.device.Name, have/1e6)
	}
	d, p := l.engine.device, l.program
	for _, put := range []struct {
		to    *region
		words []uint64
	}{
		{&l.units, unitsAsWords(p.units)}, {&l.lists, packed(p.lists)}, {&l.words, p.words},
	} {
		if *put.to, err = d.place(put.words); err != nil {
			return err
		}
	}
	// The device has them now.
	p.units, p.lists, p.words = nil, nil, nil
	if l.constants, err = d.allocate(int64(len(p.constants)*t.params.N()) * wordBytes); err != nil {
		return err
	}
	return d.widen(constants, l.constants)
}

// footprint returns the device memory for the Plan, its keys, and one run or the widening, which
// ends before the first run. It must be called before the program is uploaded.
func (l *loadedPlan) footprint(constants *widening) int64 {
	p := l.program
	words := len(p.units)*unitWords + (len(p.lists)+1)/2 + len(p.words) +
		len(p.constants)*l.plan.Params.N() + len(p.keys)*p.tables.keyWords()
	return int64(words)*wordBytes + max(frameBytes(l.tape), constants.bytes())
}

// packed returns pairs of numbers as words, the first one in the lower half.
func packed(list []uint32) []uint64 {
	words := make([]uint64, (len(list)+1)/2)
	for i, v := range list {
		words[i/2] |= uint64(v) << (i % 2 * 32)
	}
	return words
}
