package state

import (
	"container/heap"

	"github.com/cerberus-host/cerberus/abi"
)

// LeaseFilter selects the tasks that [View.LeasableTasks] returns.
type LeaseFilter struct {
	// Node is the node that would take the leases.
	Node abi.Address
	// NoProofs leaves out the tasks whose proof the node would owe.
	NoProofs bool
	// Newcomers exempts from NoProofs the next task of each client that has none running or being
	// proved.
	Newcomers bool
	// Leave, if not nil, says which tasks the node leaves to others. It must not change them.
	Leave func(t *Task) bool
}

// LeasableTasks returns at most limit tasks that a node may lease now, in fair order. Clients take
// turns, and a client with n tasks already running or being proved waits n turns. Ties go to the
// client that has waited longest since its last lease or its submission. Each client's tasks are
// ordered oldest first. The call visits every client with waiting tasks, and every task that the
// node may not lease, once.
func (v *View) LeasableTasks(f LeaseFilter, limit int) []Task {
	node, ok := v.s.machine(f.Node)
	if !ok || !node.Miner || len(v.s.leases[f.Node]) >= LeasesPerNodeMax {
		return nil
	}
	o := offer{LeaseFilter: f, s: v.s, node: node}
	var h turnHeap
	for client, tasks := range v.s.waiting {
		x := turn{number: v.s.busy[client], served: v.s.served[client], rest: tasks}
		if o.next(&x) {
			h = append(h, x)
		}
	}
	heap.Init(&h)
	var list []Task
	for len(h) > 0 && len(list) < limit {
		list = append(list, h[0].task.clone())
		h[0].number++
		if o.next(&h[0]) {
			heap.Fix(&h, 0)
		} else {
			heap.Pop(&h)
		}
	}
	return list
}

// offer decides which tasks of the queue a node may have. It looks for a seat once at each
// Brain.
type offer struct {
	LeaseFilter

	s    *State
	node *Node
	// seats says by slot whether there is a seat: 0 unknown, 1 yes, 2 no.
	seats [abi.BrainsMax + 1]uint8
}

// next finds the next task of a client that the node may have.
func (o *offer) next(x *turn) bool {
	proves := !o.NoProofs || o.Newcomers && x.number == 0

	for i, r := range x.rest {
		t := o.s.tasks[r.id]
		if (proves || !t.owes()) && o.fits(t) {
			x.task, x.rest = t, x.rest[i+1:]
			return true
		}
	}
	return false
}

func (o *offer) fits(t *Task) bool {
	if !InRegions(t.Regions, o.node.Region) || (o.Leave != nil && o.Leave(t)) {
		return false
	}
	if o.seats[t.Brain] == 0 {
		o.seats[t.Brain] = 2
		if _, ok := o.s.findSeat(seatRow{brain: t.Brain}, o.node.Address); ok {
			o.seats[t.Brain] = 1
		}
	}
	return o.seats[t.Brain] == 1 && !o.s.barred(t, o.node) && o.s.mayEarn(t, o.node) == nil
}

// turn is a client's next task, and how many of its tasks come before it: those that nodes have
// and those that were offered.
type turn struct {
	number uint32
	// served is the client's latest lease.
	served Index
	task   *Task
	rest   taskList
}

// since is when the client began to wait for this task.
func (x *turn) since() Index { return max(x.served, x.task.SubmitIndex) }

// turnHeap has the client on top whose turn it is. No two commands have the same index, and none
// both submits and leases.
type turnHeap []turn

// Len implements heap.Interface.
func (h *turnHeap) Len() int { return len(*h) }

// Less implements heap.Interface.
func (h *turnHeap) Less(i, j int) bool {
	a, b := &(*h)[i], &(*h)[j]
	if a.number != b.number {
		return a.number < b.number
	}
	return a.since() < b.since()
}

// Swap implements heap.Interface.
func (h *turnHeap) Swap(i, j int) { (*h)[i], (*h)[j] = (*h)[j], (*h)[i] }

// Push implements heap.Interface.
func (h *turnHeap) Push(x any) {
	if t, ok := x.(turn); ok {
		*h = append(*h, t)
	}
}

// Pop implements heap.Interface.
func (h *turnHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
