package native

import (
	"slices"

	"github.com/cerberus-host/cerberus/internal/cores"
)

// graph orders the units of a layout for several cores. Its tasks are the units in the order in
// which one core runs them.
type graph struct {
	*cores.Graph

	stages []stage
	tasks  []task
	// ends[i] is the number of tasks up to the end of step i.
	ends []int
}

// task is a unit of a stage.
type task struct{ stage, unit int32 }

// taskBytes is the memory of a task.
const taskBytes = 8

// newGraph returns the graph of a layout.
func newGraph(l *layout) *graph {
	tasks, nodes := dependencies(l)
	g := &graph{Graph: cores.NewGraph(nodes), stages: l.stages, tasks: tasks}
	end := 0
	for _, stages := range l.ends {
		for end < len(tasks) && int(tasks[end].stage) < stages {
			end++
		}
		g.ends = append(g.ends, end)
	}
	return g
}

// bytes returns the memory of the graph.
func (g *graph) bytes() int64 { return g.Bytes() + taskBytes*int64(len(g.tasks)) }

// dependencies returns the units of a layout that write anything, and the predecessors of each.
func dependencies(l *layout) ([]task, []cores.Task) {
	tasks, nodes := make([]task, 0, l.units), make([]cores.Task, 0, l.units)
	h := hazards{own: l.own, slots: make([]slotUsers, len(l.holders))}
	var a access
	for i, s := range l.stages {
		for unit := range s.units() {
			if a.of(s, unit); len(a.writes) == 0 {
				continue
			}
			after := h.add(int32(len(tasks)), &a)
			nodes = append(nodes, cores.Task{After: after, Home: int32(l.cores[a.writes[0]])})
			tasks = append(tasks, task{stage: int32(i), unit: int32(unit)})
		}
	}
	return tasks, nodes
}

// hazards tracks the tasks that use the slots of a run. Slots below own need no tracking: inputs
// and constants are only read, and each limb of a result is written once and never read.
type hazards struct {
	own   slot
	slots []slotUsers
	after []int32
}

// slotUsers are the last task that wrote a slot, if any did, and the tasks that read it since.
type slotUsers struct {
	written bool
	writer  int32
	readers []int32
}

// add records the accesses of the next task and returns its predecessors: the writer of each slot
// that it reads, and the readers of each slot that it overwrites, or the writer if there are none.
func (h *hazards) add(task int32, a *access) []int32 {
	h.after = h.after[:0]
	for _, s := range a.reads {
		if s < h.own {
			continue
		}
		if u := &h.slots[s-h.own]; u.written {
			h.after = append(h.after, u.writer)
			u.readers = append(u.readers, task)
		}
	}
	for _, s := range a.writes {
		if s < h.own {
			continue
		}
		u := &h.slots[s-h.own]
		h.after = append(h.after, u.readers...)
		if u.written && len(u.readers) == 0 {
			h.after = append(h.after, u.writer)
		}
		*u = slotUsers{written: true, writer: task, readers: u.readers[:0]}
	}
	h.after = slices.DeleteFunc(h.after, func(before int32) bool { return before == task })
	slices.Sort(h.after)
	return slices.Clone(slices.Compact(h.after))
}
