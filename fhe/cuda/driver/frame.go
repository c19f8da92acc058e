//go:build linux

package driver

import (
	"errors"
	"math/bits"
	"runtime"
	"slices"
	"sync"
	"unsafe"

	"github.com/cerberus-host/cerberus/fhe/native"
)

// segment is the number of launches after which runs look at their contexts. A graph has as many.
const segment = 2048

// frame is what runs that are done together need: memory on the device and on the host, and a
// stream. Between runs it rests with its Plan.
type frame struct {
	*launcher

	plan *loadedPlan
	// runs is the number of runs that there is room for.
	runs int
	// memory has for each run the vectors, then the addresses of the keys.
	memory region
	// host has for each run the inputs, the results, and the addresses of the keys.
	host pinned
	// graphs are the launches for 1, 2, 4 and so on runs, segment by segment; 0 is one that was not
	// recorded yet.
	graphs [][]uintptr
}

// frameAlignment is what the memory of a run is a multiple of, so that vectors begin where the
// device reads a whole line.
const frameAlignment = 256

// frameBytes is the memory of a run: the vectors that are no constants and the addresses of keys.
func frameBytes(t *native.Tape) int64 {
	vectors := t.Vectors - (int(t.FirstResult) - t.Inputs)
	keys := len(t.Plan.Galois)
	if t.Plan.Relin {
		keys++
	}
	bytes := wordBytes * (int64(vectors)*int64(t.Plan.Params.N()) + int64(keys))
	return (bytes + frameAlignment - 1) / frameAlignment * frameAlignment
}

func (l *loadedPlan) newFrame(runs int) (_ *frame, err error) {
	d, p := l.engine.device, l.plan.Params
	f := &frame{plan: l, runs: runs, graphs: make([][]uintptr, bits.Len(uint(runs)))}
	if f.launcher, err = d.newLauncher(); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			f.close()
		}
	}()
	if f.memory, err = d.allocate(int64(runs) * frameBytes(l.tape)); err != nil {
		return nil, err
	}
	if l.tape.Zeros != 0 {
		zeros := make([]uint64, p.N())
		for i := range runs {
			err = errors.Join(err, d.upload(f.stream, f.vector(i, l.tape.Zeros), zeros))
		}
		err = errors.Join(err, f.wait(f.stream))
		runtime.KeepAlive(zeros)
		if err != nil {
			return nil, err
		}
	}
	if f.host, err = d.pin(runs * f.hostWords()); err != nil {
		return nil, err
	}
	f.block.run = arguments{
		frame: f.memory.address, constants: l.constants.address, keys: f.keys(0),
		primes: l.program.tables.primes.address, words: l.words.address, lists: l.lists.address,
		logN: uint32(p.LogN()), keyDigits: uint32(p.Digits(p.MaxLevel())),
		stride: uint64(frameBytes(l.tape) / wordBytes),
	}
	return f, nil
}

func (f *frame) close() {
	for _, g := range slices.Concat(f.graphs...) {
		if g != 0 {
			_ = f.call(cuGraphExecDestroy, g)
		}
	}
	f.free(f.memory)
	f.unpin(f.host)
	f.launcher.close()
}

// at returns the address of a word of a run.
func (f *frame) at(run, word int) uintptr {
	return f.memory.at(int64(run)*frameBytes(f.plan.tape) + int64(word)*wordBytes)
}

// vector returns the address of a vector of a run, which is no constant.
func (f *frame) vector(run int, v native.Vector) uintptr {
	return f.at(run, int(f.plan.program.vector(v))*f.plan.plan.Params.N())
}

// keys is the place of the addresses of a run's keys.
func (f *frame) keys(run int) uintptr {
	return f.at(run, f.plan.program.vectors*f.plan.plan.Params.N())
}

// hostInputs is the number of a run's input vectors on the host; see [loadedPlan.Stream].
func (f *frame) hostInputs() int {
	if f.plan.plan.Params.Invariant() {
		return 0
	}
	return f.plan.tape.Inputs
}

// hostWords is the number of words of a run on the host.
func (f *frame) hostWords() int {
	t := f.plan.tape
	return (f.hostInputs()+t.Results)*f.plan.plan.Params.N() + len(f.plan.program.keys)
}

// words returns the parts of a run's memory on the host.
func (f *frame) words(run int) (inputs, results, keys []uint64) {
	t, n := f.plan.tape, f.plan.plan.Params.N()
	all := f.host.words[run*f.hostWords():][:f.hostWords()]
	end := f.hostInputs() * n
	return all[:end], all[end:][:t.Results*n], all[end+t.Results*n:]
}

// run does some runs with work, which puts their launches into the stream.
func (f *frame) run(tasks []*task, work func() error) error {
	atOnce(tasks, func(i int, t *task) {
		inputs, _, keys := f.words(i)
		each(t.inputs, func(limb []uint64) { inputs = inputs[copy(inputs, limb):] })
		for k, g := range f.plan.program.keys {
			keys[k] = uint64(t.keys.keys[g].address)
		}
	})
	for i := range tasks {
		inputs, _, keys := f.words(i)
		if err := errors.Join(f.upload(f.stream, f.at(i, 0), inputs),
			f.upload(f.stream, f.keys(i), keys)); err != nil {
			return err
		}
	}
	f.block.run.logRuns = uint32(bits.Len(uint(len(tasks))) - 1)
	if err := work(); err != nil {
		return err
	}
	for i := range tasks {
		_, results, _ := f.words(i)
		if err := f.download(f.stream, results, f.vector(i, f.plan.tape.FirstResult)); err != nil {
			return err
		}
	}
	if err := f.wait(f.stream); err != nil {
		return err
	}
	atOnce(tasks, func(i int, t *task) {
		_, results, _ := f.words(i)
		each(t.out, func(limb []uint64) { results = results[copy(limb, results):] })
	})
	return nil
}

// atOnce calls f for all tasks. That of the first one has no goroutine to wait for.
func atOnce(tasks []*task, f func(i int, t *task)) {
	var others sync.WaitGroup
	for i, t := range tasks[1:] {
		others.Go(func() { f(i+1, t) })
	}
	f(0, tasks[0])
	others.Wait()
}

// replay launches everything, as graphs that are recorded the first time. Between them it looks
// whether anybody wants the results still.
func (f *frame) replay(tasks []*task) error {
	size := f.block.run.logRuns
	if f.graphs[size] == nil {
		f.graphs[size] = make([]uintptr, (len(f.plan.program.launches)+segment-1)/segment)
	}
	for i := range f.graphs[size] {
		if i > 0 {
			if err := f.wait(f.stream); err != nil {
				return err
			}
		}
		if err := wanted(tasks); err != nil {
			return err
		}
		if f.graphs[size][i] == 0 {
			if err := f.capture(i, &f.graphs[size][i]); err != nil {
				return err
			}
		}
		if err := f.call(cuGraphLaunch, f.graphs[size][i], uintptr(f.stream)); err != nil {
			return err
		}
	}
	return nil
}

// capture records a segment.
func (f *frame) capture(i int, to *uintptr) error {
	const threadLocal = 1
	list := f.plan.program.launches
	list = list[i*segment : min((i+1)*segment, len(list))]
	if err := f.call(cuStreamBeginCapture, uintptr(f.stream), threadLocal); err != nil {
		return err
	}
	var graph uintptr
	err := f.launchAll(list, f.plan.units)
	if err := errors.Join(err, f.call(cuStreamEndCapture, uintptr(f.stream),
		uintptr(unsafe.Pointer(&graph)))); err != nil {
		return err
	}
	err = f.call(cuGraphInstantiate, uintptr(unsafe.Pointer(to)), graph, 0)
	return errors.Join(err, f.call(cuGraphDestroy, graph))
}
