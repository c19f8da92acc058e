//go:build linux

package driver

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// keysFor returns the keys of a run, or why they cannot be used.
func (l *loadedPlan) keysFor(keys fhe.LoadedKeys) (*loadedKeys, error) {
	need := l.plan.KeyNeed()
	if need.IsEmpty() {
		return &loadedKeys{}, nil
	}
	if keys == nil {
		return nil, fmt.Errorf("%w: no keys given", fhe.ErrMissingKey)
	}
	k, ok := keys.(*loadedKeys)
	if !ok || k.engine != l.engine {
		return nil, fmt.Errorf("%w: load the key set with this engine", fhe.ErrForeign)
	}
	if k.tables != l.program.tables {
		return nil, fmt.Errorf("%w: keys are for %s, the plan is for %s", fhe.ErrParams,
			k.tables.params, l.plan.Params)
	}
	if missing := k.Missing(need); !missing.IsEmpty() {
		return nil, fmt.Errorf("%w: %v", fhe.ErrMissingKey, missing)
	}
	return k, nil
}

// Run implements [fhe.LoadedPlan]. Progress is told when the device is done. It returns
// [fhe.ErrUnsupported] for a recorded run.
func (l *loadedPlan) Run(ctx context.Context, keys fhe.LoadedKeys, inputs []fhe.Ciphertext,
	opts fhe.RunOptions,
) ([]fhe.Ciphertext, error) {
	k, err := l.keysFor(keys)
	if err != nil {
		return nil, err
	}
	if opts.Recorder != nil {
		return nil, fmt.Errorf("%w: a recorded run", fhe.ErrUnsupported)
	}
	if err := l.plan.CheckRun(inputs, fhe.RunOptions{}); err != nil {
		return nil, err
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	t := &task{
		ctx: ctx, keys: k, inputs: inputs, out: l.results(), turn: make(chan struct{}),
	}
	if l.plan.Params.Invariant() {
		t.out, err = l.Stream(ctx, keys, func(i, _ int) ([]uint64, error) {
			return slices.Concat(slices.Concat(inputs[i].C[0].Limbs, inputs[i].C[1].Limbs)...), nil
		})
	} else {
		l.queue(t)
		err = l.await(t)
	}
	runtime.KeepAlive(keys)
	runtime.KeepAlive(l)
	if err != nil {
		return nil, err
	}
	if opts.Progress != nil {
		for i := range l.plan.Steps {
			opts.Progress(i + 1)
		}
	}
	return t.out, nil
}

// Stream runs a Plan of the conjugate-invariant ring, whose inputs can take gigabytes, with one
// input at a time on the host. The function read returns the limbs of both components of ciphertext
// i, which have that many words and must stay unchanged until its next call.
func (l *loadedPlan) Stream(
	ctx context.Context, keys fhe.LoadedKeys, read func(i, words int) ([]uint64, error),
) ([]fhe.Ciphertext, error) {
	k, err := l.keysFor(keys)
	if err != nil {
		return nil, err
	}
	tasks := []*task{{ctx: ctx, keys: k, out: l.results()}}
	return tasks[0].out, l.run(tasks, func(f *frame) error {
		i, at := 0, 0
		for _, in := range l.plan.Inputs {
			for range in.Count {
				words, err := read(i, 2*(in.Level+1)*l.plan.Params.N())
				if err == nil {
					err = errors.Join(f.upload(f.stream, f.at(0, at), words), f.wait(f.stream))
				}
				if runtime.KeepAlive(words); err != nil {
					return err
				}
				i, at = i+1, at+len(words)
			}
		}
		return f.replay(tasks)
	})
}

// run does tasks in a frame, with work for their launches.
func (l *loadedPlan) run(tasks []*task, work func(f *frame) error) error {
	return l.engine.device.do(func() error {
		f, err := l.take(len(tasks))
		if err != nil {
			return err
		}
		if err := f.run(tasks, func() error { return work(f) }); err != nil {
			// The device may still be at work with this memory, or be lost.
			if f.wait(f.stream) == nil {
				f.close()
			} else if f.secret {
				clear(f.host.words)
			}
			return err
		}
		l.rest(f)
		return nil
	})
}

// take returns the smallest frame at rest that has room for some runs, or a new one, which takes
// the place of the largest that has not.
func (l *loadedPlan) take(runs int) (*frame, error) {
	old := l.resting(runs)
	if old != nil && old.runs >= runs {
		return old, nil
	}
	f, err := l.newFrame(runs)
	switch {
	case old == nil:
	case err != nil:
		l.rest(old)
	default:
		old.close()
	}
	return f, err
}

// resting takes out the frame that rests and suits a number of runs best, or returns nil.
func (l *loadedPlan) resting(runs int) *frame {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.frames) == 0 {
		return nil
	}
	i := slices.IndexFunc(l.frames, func(f *frame) bool { return f.runs >= runs })
	if i < 0 {
		i = len(l.frames) - 1
	}
	f := l.frames[i]
	l.frames = slices.Delete(l.frames, i, i+1)
	return f
}

// rest keeps a frame for later.
func (l *loadedPlan) rest(f *frame) {
	l.mu.Lock()
	defer l.mu.Unlock()
	i := slices.IndexFunc(l.frames, func(other *frame) bool { return other.runs >= f.runs })
	if i < 0 {
		i = len(l.frames)
	}
	l.frames = slices.Insert(l.frames, i, f)
}

// results allocates the results.
func (l *loadedPlan) results() []fhe.Ciphertext {
	out := make([]fhe.Ciphertext, len(l.plan.Outputs))
	for i, o := range l.plan.Outputs {
		out[i] = fhe.Ciphertext{
			Packing: o.Packing, Length: o.Length, Period: o.Period, Level: o.Level, Scale: o.Scale,
		}
		for c := range out[i].C {
			out[i].C[c] = fhe.NewPoly(l.plan.Params.N(), o.Level+1)
		}
	}
	return out
}

// each calls f for all limbs of ciphertexts, in the order in which they lie in a frame.
func each(cts []fhe.Ciphertext, f func(limb []uint64)) {
	for _, ct := range cts {
		for _, c := range ct.C {
			for _, limb := range c.Limbs {
				f(limb)
			}
		}
	}
}
