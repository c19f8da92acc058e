//go:build linux

package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
)

// together returns a function that does the same run a number of times in one batch.
func together(ctx context.Context, plan fhe.LoadedPlan, keys fhe.LoadedKeys,
	inputs []fhe.Ciphertext, runs int,
) func() error {
	l, batch := plan.(*loadedPlan), make([]*task, runs)
	for i := range batch {
		batch[i] = &task{ctx: ctx, keys: keys.(*loadedKeys), inputs: inputs, out: l.results()}
	}
	return func() error {
		l.execute(batch)
		return batch[0].err
	}
}

// crowd are runs of one Plan for clients of their own, with what the reference makes of them.
type crowd struct {
	engine *Engine
	plan   *loadedPlan
	tasks  []*task
	want   []string
	cancel []context.CancelFunc
}

func newCrowd(t *testing.T, e *Engine, size int) *crowd {
	t.Helper()
	p, err := fhe.ParamsByName("insecure-10-4")
	if err != nil {
		t.Fatal(err)
	}
	c, err := known.StepsCase(p, p.MaxLevel())
	if err != nil {
		t.Fatal(err)
	}
	plan, err := e.LoadPlan(t.Context(), c.Compiled)
	if err != nil {
		t.Fatal(err)
	}
	all := &crowd{engine: e, plan: plan.(*loadedPlan)}
	for i := range size {
		// Another seed makes other keys.
		keys := *c.Keys
		keys.Seed[1] = byte(i)
		c.Keys = &keys
		if c.Inputs, err = known.UniformInputs(c.Compiled.Plan, uint64(i)); err != nil {
			t.Fatal(err)
		}
		out, err := c.Execute(t.Context(), lattigo.New(), fhe.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		loaded, err := e.LoadKeys(t.Context(), c.Keys)
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		all.want, all.cancel = append(all.want, all.digest(t, out)), append(all.cancel, cancel)
		all.tasks = append(all.tasks, &task{
			ctx: ctx, keys: loaded.(*loadedKeys), inputs: c.Inputs, out: all.plan.results(),
			turn: make(chan struct{}),
		})
	}
	return all
}

func (c *crowd) digest(t *testing.T, out []fhe.Ciphertext) string {
	t.Helper()
	d, err := known.ResultsDigest(c.plan.plan.Params, out)
	if err != nil {
		t.Fatal(err)
	}
	return d.String()
}

// run has the tasks wait until the device becomes free, which calls then before it goes on, and
// returns the sizes of the batches and the error of each task.
func (c *crowd) run(then func()) (sizes []int, errs []error) {
	c.plan.batches = batchesMax
	for _, t := range c.tasks {
		c.plan.queue(t)
	}
	c.plan.next()
	then()
	errs = make([]error, len(c.tasks))
	var wg sync.WaitGroup
	for i, t := range c.tasks {
		wg.Go(func() { errs[i] = c.plan.await(t) })
	}
	wg.Wait()
	for _, t := range c.tasks {
		if t.batch != nil {
			sizes = append(sizes, len(t.batch))
		}
	}
	return sizes, errs
}

// check asserts that each task has its own results.
func (c *crowd) check(t *testing.T, errs []error) {
	t.Helper()
	for i, task := range c.tasks {
		if errs[i] != nil {
			t.Errorf("task %d: %v", i, errs[i])
		} else if c.digest(t, task.out) != c.want[i] {
			t.Errorf("task %d: the results differ from the reference's", i)
		}
	}
}

// TestBatch asserts that runs that wait are done together, each with its own keys and inputs.
func TestBatch(t *testing.T) {
	c := newCrowd(t, OpenTest(t, ""), 11)
	sizes, errs := c.run(func() {})
	c.check(t, errs)
	if want := []int{8, 2, 1}; !slices.Equal(sizes, want) {
		t.Errorf("batches of %v, expected %v", sizes, want)
	}
	if c.plan.batches != batchesMax-1 || len(c.plan.waiting) != 0 {
		t.Errorf("%d batches and %d tasks are left", c.plan.batches, len(c.plan.waiting))
	}
	// The memory of the largest one serves all.
	if len(c.plan.frames) != 1 || c.plan.frames[0].runs != 8 {
		t.Errorf("%d frames rest", len(c.plan.frames))
	}
}

// TestBatchCancelled asserts that contexts that end concern nobody else: that of a task that waits
// still, and those of tasks whose batch has begun, the first one of it among them.
func TestBatchCancelled(t *testing.T) {
	c := newCrowd(t, OpenTest(t, ""), 7)
	gone := []int{0, 2, 6}
	_, errs := c.run(func() {
		for _, i := range gone {
			c.cancel[i]()
		}
	})
	for _, i := range gone {
		if !errors.Is(errs[i], context.Canceled) {
			t.Errorf("task %d: %v", i, errs[i])
		}
		c.want[i], errs[i] = c.digest(t, c.tasks[i].out), nil
	}
	c.check(t, errs)
}

// TestBatchMemory asserts that a batch that the device has no memory for is done in parts, and that
// a run that it has none for fails alone.
func TestBatchMemory(t *testing.T) {
	for _, room := range []int64{0, 1, 3} {
		t.Run(fmt.Sprint(room), func(t *testing.T) {
			c := newCrowd(t, OpenTest(t, ""), 4)
			leave(t, c.engine, room*frameBytes(c.plan.tape))
			_, errs := c.run(func() {})
			if room > 0 {
				c.check(t, errs)
				return
			}
			for i, err := range errs {
				if !errors.Is(err, fhe.ErrDeviceMemory) {
					t.Errorf("task %d: %v", i, err)
				}
			}
		})
	}
}

// leave takes the memory of the device but for some bytes. It returns a function that gives it
// back, as the end of the test does.
func leave(t *testing.T, e *Engine, bytes int64) (back func()) {
	t.Helper()
	var rest region
	if err := e.device.do(func() error {
		free, err := e.device.freeBytes()
		if err != nil {
			return err
		}
		rest, err = e.device.allocate(free - bytes)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	back = sync.OnceFunc(func() {
		_ = e.device.do(func() error { e.device.free(rest); return nil })
	})
	t.Cleanup(back)
	return back
}

// TestBatchLost asserts that everybody hears of a device that is lost during a batch.
func TestBatchLost(t *testing.T) {
	c := newCrowd(t, OpenTest(t, ""), 4)
	setFault(t, stubtest.Library(t), "lost:5")
	defer setFault(t, stubtest.Library(t), "")
	_, errs := c.run(func() {})
	for i, err := range errs {
		if !errors.Is(err, fhe.ErrDevice) || errors.Is(err, fhe.ErrDeviceMemory) {
			t.Errorf("task %d: %v", i, err)
		}
	}
}
