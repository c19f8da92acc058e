package state

import "github.com/cerberus-host/cerberus/abi"

// RoomTasks is how many tasks are kept before the oldest ended ones are pruned early, RoomBlobs the
// same for blobs, which are pruned with them. Accounts without a role may fill half of each table,
// and a sixteenth is headroom for growth between checks.
const (
	RoomTasks = TasksMax * 7 / 16
	RoomBlobs = BlobsMax * 7 / 16
)

// Surplus returns how many of the oldest tasks in scope that closed before closedBeforeMS should be
// pruned to make room, at most limit. tasksMax is the number of tasks that may stay.
func (v *View) Surplus(scope PruneScope, closedBeforeMS int64, tasksMax, limit int) int {
	// A task brings an input and a result at least.
	wanted := min(limit, max(len(v.s.tasks)-tasksMax, (len(v.s.blobs)-RoomBlobs+1)/2))
	found := 0
	for _, r := range v.s.order {
		t := v.s.tasks[r.id]
		if found >= wanted || t.SubmittedMS >= closedBeforeMS {
			break // log time does not run backwards, and neither does the order
		}
		if !v.s.protected(t, v.s.nowMS) && t.closedMS() < closedBeforeMS && v.s.inScope(t, scope) {
			found++
		}
	}
	return found
}

// Table says how full a table of the state is.
type Table struct {
	// Name identifies the table.
	Name string
	// Used is the number of records, and Max the number up to which any client can fill the table.
	// An open cluster reserves half of a table for addresses with a role.
	Used, Max int
}

// Tables returns the tables that can be full, in a fixed order.
func (v *View) Tables() []Table {
	// In an open cluster a stranger is as good as any client.
	share := func(limit int) int {
		if v.s.policy.OpenClients {
			return (limit + 1) / 2
		}
		return limit
	}
	c := v.Counts()
	return []Table{
		{"tasks", c.Tasks, share(TasksMax)},
		{"open_tasks", int(v.s.liveTotal), share(int(v.s.policy.LiveTasksMax))},
		{"blobs", c.Blobs, share(BlobsMax)},
		{"requests", c.Requests, share(RequestsMax)},
		{"accounts", c.Accounts, AccountsMax},
		{"brains", c.Brains, abi.BrainsMax},
		{"nodes", c.Nodes, NodesMax},
	}
}
