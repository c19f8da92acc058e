package state

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// View gives read access to a [State]. Everything that it returns is a copy that the
// caller owns. It must not be used outside the function that it was handed to, nor while
// an entry is applied. The zero value is not usable; see [State.View].
type View struct{ s *State }

// View returns read access to s.
func (s *State) View() *View { return &View{s} }

// Index returns the index of the last applied entry.
func (v *View) Index() Index { return v.s.index }

// NowMS returns log time: the greatest stamp of the applied entries, milliseconds since
// 1970, 0 before the first entry.
func (v *View) NowMS() int64 { return v.s.nowMS }

// ClusterID returns the cluster's name, "" before the bootstrap.
func (v *View) ClusterID() string { return v.s.clusterID }

// Policy returns the limits in force.
func (v *View) Policy() Policy { return v.s.policy }

// Setup returns the proving setup for new tasks; zero while there is no setup.
func (v *View) Setup() Setup { return v.s.setup }

// Totals returns the outcome counts of all attestations since the cluster began.
func (v *View) Totals() Totals { return v.s.totals }

// Conduct returns the record of an address as miner and validator, and false if it has
// none.
func (v *View) Conduct(a abi.Address) (Conduct, bool) {
	k, ok := v.s.conducts[a]
	if !ok {
		return Conduct{}, false
	}
	return k.clone(), true
}

// Conducts returns every record, sorted by address.
func (v *View) Conducts() []Conduct {
	list := make([]Conduct, 0, len(v.s.conducts))
	for _, k := range v.s.conducts {
		list = append(list, k.clone())
	}
	slices.SortFunc(list, func(a, b Conduct) int {
		return bytes.Compare(a.Address[:], b.Address[:])
	})
	return list
}

// Roles returns the roles that an address holds itself.
func (v *View) Roles(a abi.Address) Roles { return v.s.roles[a] }

// May reports whether an address may act in a role: an admin may act as author and client, and an
// open policy makes every address a client.
func (v *View) May(a abi.Address, r Role) bool { return v.s.may(a, r) }

// Accounts returns every address that holds a role, sorted by address.
func (v *View) Accounts() []Account { return sortedAccounts(v.s.roles) }

// Brain returns a slot that is in use.
func (v *View) Brain(id abi.BrainID) (Brain, bool) {
	b, ok := v.s.brains[id]
	if !ok || !b.InUse() {
		return Brain{}, false
	}
	return b.clone(), true
}

// BrainByName returns the slot in use that has a name.
func (v *View) BrainByName(name string) (Brain, bool) {
	id, ok := v.s.names[name]
	if !ok {
		return Brain{}, false
	}
	return v.Brain(id)
}

// Brains returns the slots in use, sorted by number.
func (v *View) Brains() []Brain {
	var list []Brain
	for _, b := range v.s.brains {
		if b.InUse() {
			list = append(list, b.clone())
		}
	}
	slices.SortFunc(list, func(a, b Brain) int { return cmp.Compare(a.ID, b.ID) })
	return list
}

// ModuleState returns the state of a module in a slot: ModuleUploaded if only its blob is
// committed, and false if the blob is missing too.
func (v *View) ModuleState(id abi.BrainID, module abi.Digest) (ModuleState, bool) {
	if b, ok := v.s.brains[id]; ok {
		if i := b.version(module); i >= 0 {
			return b.Versions[i].State, true
		}
	}
	if b, ok := v.s.blobs[module]; ok && !b.revoked && b.Kinds.Has(BlobModule) {
		return ModuleUploaded, true
	}
	return 0, false
}

// OpenTasks counts the open tasks of a version; see [Task.Open].
func (v *View) OpenTasks(id abi.BrainID, module abi.Digest) uint32 {
	return v.s.open[versionKey{id, module}]
}

// LiveTasks counts a client's open tasks (see [Task.Open]), except those that have their result and
// a deferred proof.
func (v *View) LiveTasks(client abi.Address) uint32 { return v.s.live[client] }

// Task returns a task.
func (v *View) Task(id abi.TaskID) (Task, bool) {
	t, ok := v.s.tasks[id]
	if !ok {
		return Task{}, false
	}
	return t.clone(), true
}

// TaskByKey returns the task of a client's idempotency key.
func (v *View) TaskByKey(client abi.Address, key string) (Task, bool) {
	id, ok := v.s.keys[taskKey{client, key}]
	if !ok {
		return Task{}, false
	}
	return v.Task(id)
}

// TaskFilter chooses tasks; its zero value chooses all.
type TaskFilter struct {
	// Client restricts to one client, unless it is zero.
	Client abi.Address
	// Brain restricts to one slot, unless it is 0.
	Brain abi.BrainID
	// State restricts to one state, unless it is 0.
	State TaskState
	// Before restricts to tasks submitted before this index, unless it is 0.
	Before Index
}

func (f TaskFilter) match(t *Task) bool {
	return (f.Client.IsZero() || f.Client == t.Client) &&
		(f.Brain == 0 || f.Brain == t.Brain) &&
		(f.State == 0 || f.State == t.State) &&
		(f.Before == 0 || t.SubmitIndex < f.Before)
}

// Tasks returns at most limit tasks, the newest first.
func (v *View) Tasks(f TaskFilter, limit int) []Task {
	var list []Task
	for _, r := range slices.Backward(v.s.order) {
		if len(list) >= limit {
			break
		}
		if t := v.s.tasks[r.id]; f.match(t) {
			list = append(list, t.clone())
		}
	}
	return list
}

// QueuedTasks returns at most limit tasks that wait for a lease, the oldest submissions
// first: those without a result, and those to be run again for another proof.
func (v *View) QueuedTasks(limit int) []Task { return v.list(v.s.queue, limit) }

// ProvedTasks returns at most limit tasks whose proof waits for verdicts, the oldest
// submissions first.
func (v *View) ProvedTasks(limit int) []Task { return v.list(v.s.proved, limit) }

// TasksToJudge returns at most limit tasks whose proof waits for the verdict of a validator, the
// oldest submissions first. It omits proofs that the validator has judged, proofs whose blobs it
// may not hold, and its own proofs unless no other validator is eligible.
func (v *View) TasksToJudge(validator abi.Address, limit int) []Task {
	if !v.s.may(validator, RoleValidator) {
		return nil
	}
	var refs taskList
	for _, r := range v.s.proved {
		t := v.s.tasks[r.id]
		if len(refs) >= limit {
			break
		}
		if t.Attestation.verdict(validator) < 0 && v.s.mayJudge(t, validator) == nil &&
			!v.s.awaitsBlind(t) {
			refs = append(refs, r)
		}
	}
	return v.list(refs, limit)
}

// Validators returns the accounts that may judge proofs, sorted by address. For a non-member, only
// the address is set.
func (v *View) Validators() []NodeRecord {
	var list []NodeRecord
	for who, held := range v.s.roles {
		if !held.Has(RoleValidator) {
			continue
		}
		r := NodeRecord{Address: who}
		if n, ok := v.s.nodes[who]; ok {
			r = n.NodeRecord
		}
		list = append(list, r)
	}
	slices.SortFunc(list, func(a, b NodeRecord) int { return compareAddresses(a.Address, b.Address) })
	return list
}

// Overdue counts, up to limit, the tasks, challenges and assignments that ExpireLeases would change
// at a log time.
func (v *View) Overdue(nowMS int64, limit int) int {
	n := len(v.s.overdue(nowMS, limit))
	n += len(v.s.overdueChallenges(nowMS, limit-n))
	return n + len(v.s.abandoned(nowMS, limit-n))
}

func (v *View) list(refs taskList, limit int) []Task {
	refs = refs[:min(len(refs), max(limit, 0))]
	list := make([]Task, 0, len(refs))
	for _, r := range refs {
		list = append(list, v.s.tasks[r.id].clone())
	}
	return list
}

// Counts are the sizes of the tables, and of the lists of tasks in each stage.
type Counts struct {
	Accounts, Blobs, Brains, Tasks, Queued, Running, Requests int
	Proving, Proved, Conducts                                 int
	Nodes, Tokens, Seats, Challenges                          int
}

// Counts returns the sizes of the tables; Brains counts the slots in use.
func (v *View) Counts() Counts {
	return Counts{
		Accounts: len(v.s.roles), Blobs: len(v.s.blobs), Brains: len(v.s.names),
		Tasks: len(v.s.tasks), Queued: len(v.s.queue), Running: len(v.s.running),
		Requests: v.s.requests.len(), Proving: len(v.s.proving), Proved: len(v.s.proved),
		Conducts: len(v.s.conducts), Nodes: len(v.s.nodes), Tokens: len(v.s.tokens),
		Seats: v.s.seats.count(), Challenges: len(v.s.challenges),
	}
}

func sortedAccounts(roles map[abi.Address]Roles) []Account {
	list := make([]Account, 0, len(roles))
	for a, r := range roles {
		list = append(list, Account{a, r})
	}
	slices.SortFunc(list, compareAccounts)
	return list
}
