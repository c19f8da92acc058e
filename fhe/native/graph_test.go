package native_test

import (
	"context"
	"errors"
	"math/big"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// rotations is a Plan of rotations that do not need each other, each of which is multiplied and
// goes into one sum.
func rotations(t *testing.T, p *fhe.Params, level, count int) *fhetest.PlanBuilder {
	t.Helper()
	m, half := fhetest.NewPlanBuilder(p, abi.PackSlots), fhetest.HalfBits(p)
	var sum fhe.Reg
	for i := range count {
		x := m.Do(fhe.Step{
			Op: fhe.StepMulInt, A: m.Rotate(m.Input(level, half), fhe.NoReg, 5), Int: int64(i + 2),
		})
		if i > 0 {
			x = m.Binary(fhe.StepAdd, sum, x)
		}
		sum = x
	}
	m.Output(sum)
	return m
}

// randomPlan returns a random Plan with several results.
func randomPlan(t *testing.T, p *fhe.Params, seed uint64) *fhetest.PlanBuilder {
	t.Helper()
	m, live, err := fhetest.RandomPlan(p, seed)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range live[len(live)-4:] {
		m.Output(r)
	}
	return m
}

// steppers loads a Plan for a number of cores and returns a function that starts a run of it.
func steppers(t *testing.T, m *fhetest.PlanBuilder, count int) func() *native.Stepper {
	t.Helper()
	pool := cores.New(count)
	t.Cleanup(pool.Close)
	e := newEngine(t, "", pool)
	plan, err := e.LoadPlan(t.Context(), m.Compiled())
	if err != nil {
		t.Fatal(err)
	}
	keys, inputs := operands(t, e, m.Plan)
	return func() *native.Stepper {
		s, err := native.NewStepper(plan, keys, inputs)
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
}

// eachPlan calls check with Plans that have every kind of stage, for digits of one prime and of
// several.
func eachPlan(t *testing.T, check func(t *testing.T, m *fhetest.PlanBuilder)) {
	t.Helper()
	sets, err := fhetest.SuiteParams()
	if err != nil {
		t.Fatal(err)
	}
	t.Run("tiled", func(t *testing.T) { check(t, tiledPlan(t, 2, 0)) })
	t.Run("invariant", func(t *testing.T) { check(t, randomRingPlan("insecure-10r31", 0)) })
	for i, p := range sets {
		if i%slowtest.Or(3, 1) != 0 {
			continue
		}
		all, err := known.StepsPlan(p, p.MaxLevel())
		if err != nil {
			t.Fatal(err)
		}
		extended, err := known.ExtendedPlan(p, p.MaxLevel())
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range []*fhetest.PlanBuilder{all, extended, randomPlan(t, p, uint64(i))} {
			t.Run(p.Name(), func(t *testing.T) { check(t, m) })
		}
	}
}

func sameResults(a, b []fhe.Ciphertext) bool {
	return slices.EqualFunc(a, b, func(x, y fhe.Ciphertext) bool {
		return x.C[0].Equal(y.C[0]) && x.C[1].Equal(y.C[1])
	})
}

// TestAccesses asserts that every unit uses the slots that it declares, and no others.
func TestAccesses(t *testing.T) {
	eachPlan(t, func(t *testing.T, m *fhetest.PlanBuilder) {
		s := steppers(t, m, 2)()
		for i := range s.Nodes {
			if err := s.RunChecked(i); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// TestDependencies asserts that the graph orders all tasks of which one writes a slot that the
// other uses, and has no edge between other tasks.
func TestDependencies(t *testing.T) {
	eachPlan(t, func(t *testing.T, m *fhetest.PlanBuilder) {
		s := steppers(t, m, 2)()
		// These are sets of tasks: the ancestors of a task, and the earlier users of a slot.
		ancestors := make([]big.Int, len(s.Nodes))
		readers, writers := map[int]*big.Int{}, map[int]*big.Int{}
		of := func(users map[int]*big.Int, slot int) *big.Int {
			if users[slot] == nil {
				users[slot] = new(big.Int)
			}
			return users[slot]
		}
		for i, node := range s.Nodes {
			reads, writes := s.Accesses(i)
			conflicts := new(big.Int)
			for _, slot := range slices.Concat(reads, writes) {
				conflicts.Or(conflicts, of(writers, slot))
			}
			for _, slot := range writes {
				conflicts.Or(conflicts, of(readers, slot))
				of(writers, slot).SetBit(writers[slot], i, 1)
			}
			for _, slot := range reads {
				of(readers, slot).SetBit(readers[slot], i, 1)
			}
			for _, before := range node.After {
				if conflicts.Bit(int(before)) == 0 {
					t.Fatalf("task %d waits for task %d without need", i, before)
				}
				ancestors[i].Or(&ancestors[i], &ancestors[before]).SetBit(&ancestors[i], int(before), 1)
			}
			if missed := conflicts.AndNot(conflicts, &ancestors[i]); missed.Sign() != 0 {
				t.Fatalf("task %d does not wait for task %d", i, missed.BitLen()-1)
			}
		}
	})
}

// TestAnyOrder asserts that random orders that respect the graph give the results of one core.
func TestAnyOrder(t *testing.T) {
	eachPlan(t, func(t *testing.T, m *fhetest.PlanBuilder) {
		want, err := runner(t, newEngine(t, "", nil), m)()
		if err != nil {
			t.Fatal(err)
		}
		for _, count := range []int{2, 32} {
			s := steppers(t, m, count)()
			// Each task runs as early as it can, so it overtakes all that it does not wait for.
			done := make([]bool, len(s.Nodes))
			var run func(i int)
			run = func(i int) {
				if done[i] {
					return
				}
				for _, before := range s.Nodes[i].After {
					run(int(before))
				}
				s.Run(i)
				done[i] = true
			}
			for _, i := range rand.New(rand.NewPCG(uint64(count), 0)).Perm(len(done)) {
				run(i)
			}
			if !sameResults(s.Results, want) {
				t.Errorf("the layout for %d cores gives other results in a random order", count)
			}
		}
	})
}

// TestIndependentSteps asserts that reused slots do not chain independent steps to each other: the
// longest path of the graph must leave enough tasks for all cores.
func TestIndependentSteps(t *testing.T) {
	m := rotations(t, named(t, "insecure-10-8"), 1, 16)
	for _, count := range []int{2, 8} {
		nodes := steppers(t, m, count)().Nodes
		depth := make([]int, len(nodes))
		for i, node := range nodes {
			for _, before := range node.After {
				depth[i] = max(depth[i], depth[before])
			}
			depth[i]++
		}
		if longest := slices.Max(depth); longest*count > len(nodes) {
			t.Errorf("%d cores: a path of %d among %d tasks", count, longest, len(nodes))
		}
	}
}

// TestCancelBetweenSteps asserts that a run on several cores ends at the step that cancels it, and
// that the next run is not affected.
func TestCancelBetweenSteps(t *testing.T) {
	pool := cores.New(4)
	defer pool.Close()
	e, m := newEngine(t, "", pool), longPlan(t, named(t, "insecure-10-8"), 3)
	plan, err := e.LoadPlan(t.Context(), m.Compiled())
	if err != nil {
		t.Fatal(err)
	}
	keys, inputs := operands(t, e, m.Plan)
	want, err := plan.Run(t.Context(), keys, inputs, fhe.RunOptions{})
	if err != nil {
		t.Fatal(err)
	}
	const stop = 5
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	last := 0
	_, err = plan.Run(ctx, keys, inputs, fhe.RunOptions{Progress: func(done int) {
		if last = done; done == stop {
			cancel()
		}
	}})
	if !errors.Is(err, context.Canceled) || last != stop {
		t.Errorf("cancelled after step %d, ended after step %d with %v", stop, last, err)
	}
	got, err := plan.Run(t.Context(), keys, inputs, fhe.RunOptions{})
	if err != nil || !sameResults(got, want) {
		t.Errorf("the next run has other results, error %v", err)
	}
}

// TestCoresDoNotMatter asserts that results do not depend on what runs at once.
func TestCoresDoNotMatter(t *testing.T) {
	p := named(t, "insecure-10-8")
	for seed := range uint64(8) {
		m := randomPlan(t, p, 100+seed)
		want, err := runner(t, newEngine(t, "", nil), m)()
		if err != nil {
			t.Fatal(err)
		}
		for _, count := range []int{2, 8, 64} {
			pool := cores.New(count)
			defer pool.Close()
			got, err := runner(t, newEngine(t, "", pool), m)()
			if err != nil {
				t.Fatal(err)
			}
			if !sameResults(got, want) {
				t.Errorf("random plan %d has other results on %d cores", seed, count)
			}
		}
	}
}
