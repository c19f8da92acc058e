package native

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cores"
)

// Guarded runs f as every exported entry of this package runs.
func Guarded(f func()) (err error) {
	defer guard(&err)
	f()
	return nil
}

// Stepper runs the tasks of a Plan's graph one at a time, in the order that a test chooses.
type Stepper struct {
	// Nodes are the predecessors and homes of the tasks.
	Nodes []cores.Task
	// Results are complete once all tasks have run.
	Results []fhe.Ciphertext
	frame   *frame
	tasks   []task
}

// NewStepper prepares a run.
func NewStepper(plan fhe.LoadedPlan, keys fhe.LoadedKeys, in []fhe.Ciphertext) (*Stepper, error) {
	l, okPlan := plan.(*loadedPlan)
	k, okKeys := keys.(*loadedKeys)
	if !okPlan || !okKeys {
		return nil, fhe.ErrForeign
	}
	s := &Stepper{Results: l.results(), frame: newFrame(l, allocate(l.arenaWords()))}
	s.tasks, s.Nodes = dependencies(l.layout)
	s.frame.keys = k
	s.frame.connect(0, in)
	s.frame.connect(l.layout.results, s.Results)
	return s, nil
}

// Run runs a task.
func (s *Stepper) Run(i int) {
	t := s.tasks[i]
	s.frame.plan.layout.stages[t.stage].work(s.frame, &s.frame.benches[0], int(t.unit))
}

func (s *Stepper) access(i int) (a access) {
	a.of(s.frame.plan.layout.stages[s.tasks[i].stage], int(s.tasks[i].unit))
	return a
}

// Accesses returns the slots that a task declares.
func (s *Stepper) Accesses(i int) (reads, writes []int) {
	a := s.access(i)
	for _, slot := range a.reads {
		reads = append(reads, int(slot))
	}
	for _, slot := range a.writes {
		writes = append(writes, int(slot))
	}
	return reads, writes
}

// RunChecked runs a task and returns an error unless it uses exactly the slots that it declares.
func (s *Stepper) RunChecked(i int) error {
	a, l := s.access(i), s.frame.plan.layout
	name := fmt.Sprintf("unit %d of a %T", s.tasks[i].unit, l.stages[s.tasks[i].stage])
	const none = -1
	got, err := s.isolated(i, none)
	if err != nil {
		return fmt.Errorf("%s uses a slot that it does not declare: %w", name, err)
	}
	var without [][][]uint64
	for _, omitted := range a.reads {
		if limbs, err := s.isolated(i, omitted); err == nil && omitted >= l.own {
			without = append(without, limbs)
		}
	}
	s.Run(i)
	differs := func(limbs [][]uint64) bool {
		return slices.ContainsFunc(slices.Concat(a.reads, a.writes), func(at slot) bool {
			return limbs[at] != nil && !slices.Equal(limbs[at], s.frame.limbs[at])
		})
	}
	if differs(got) {
		return fmt.Errorf("%s depends on more than its reads, or omits one of its writes", name)
	}
	// A random Plan may compute x - x or 0·x in place, which gives zero from noise too.
	nonzero := slices.ContainsFunc(a.writes, func(at slot) bool {
		return slices.Max(s.frame.limbs[at]) > 0
	})
	same := func(limbs [][]uint64) bool { return !differs(limbs) }
	if nonzero && slices.ContainsFunc(without, same) {
		return fmt.Errorf("%s declares a read that it does not need", name)
	}
	return nil
}

// isolated runs a task on copies of the slots that it reads, except for one, and on noise in those
// that it only writes. All other slots are nil, so that a kernel panics if it is given one.
func (s *Stepper) isolated(i int, omitted slot) (limbs [][]uint64, err error) {
	a, all := s.access(i), s.frame.limbs
	limbs = make([][]uint64, len(all))
	for _, at := range a.writes {
		limbs[at] = slices.Repeat([]uint64{12345}, len(all[at]))
	}
	for _, at := range a.reads {
		if at != omitted {
			limbs[at] = slices.Clone(all[at])
		}
	}
	s.frame.limbs = limbs
	defer func() { s.frame.limbs = all }()
	if err := Guarded(func() { s.Run(i) }); err != nil {
		return nil, err
	}
	for _, at := range a.reads {
		if at != omitted && !slices.Contains(a.writes, at) && !slices.Equal(limbs[at], all[at]) {
			return nil, errors.New("a slot that is only read has changed")
		}
	}
	return limbs, nil
}
