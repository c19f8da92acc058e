package state

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// State holds the tables of the cluster. Records are never changed in place: a change
// stores a new record, so that [State.Freeze] is a copy of the tables' pointers.
type State struct {
	index Index
	nowMS int64
	// level is the cluster's; beyond is the one that it was raised to if this program does not
	// know it, see [State.Err].
	level, beyond int
	clusterID     string
	policy        Policy
	setup         Setup
	totals        Totals

	roles    map[abi.Address]Roles
	blobs    map[abi.Digest]*Blob
	brains   map[abi.BrainID]*Brain
	tasks    map[abi.TaskID]*Task
	requests *requestTable
	conducts map[abi.Address]*Conduct

	nodes      map[abi.Address]*Node
	tokens     map[abi.Digest]token
	seats      seatTable
	challenges map[[ChallengeIDBytes]byte]*Challenge
	// served is the latest lease of each client that has tasks waiting.
	served map[abi.Address]Index
	audit  auditLog
	// libraries are those in use, by name.
	libraries map[string]*Library
	// seals are by name. removedSeals are in the order of their removal; the slice is never changed
	// in place.
	seals        map[string]*Seal
	removedSeals []removedSeal
	// studies and their contributions are by the study's digest. A list of contributions is in the
	// order of the log; unlike its records, the list is changed in place.
	studies       map[abi.Digest]*Study
	contributions map[abi.Digest][]*Contribution

	network  network
	outside  outside
	standing standing

	trial trial

	derived
}

// derived holds the indexes computed from the tables; a snapshot does not include them.
type derived struct {
	// refs counts the references to a blob: versions that are not removed, tasks, and the setup.
	refs map[abi.Digest]references
	// digests lists the blobs in order.
	digests blobIndex
	// names maps the names of the slots in use.
	names map[string]abi.BrainID
	// sealSlots maps the slots that seals have to the seals' names.
	sealSlots map[abi.BrainID]string
	// studyIndexes has an index for each study.
	studyIndexes map[abi.Digest]*studyIndex
	// keys finds a task by its client's idempotency key.
	keys map[taskKey]abi.TaskID
	// order lists every task, queue those that wait for a node, running those that a node
	// runs, proving those whose proof a node owes, and proved those whose proof waits for
	// verdicts; each by SubmitIndex.
	order, queue, running, proving, proved taskList
	// promised lists the tasks whose deferred proof is not leased yet; promises counts them by
	// client.
	promised taskList
	promises map[abi.Address]uint32
	// unfetched counts each client's detached tasks whose answers it has not confirmed.
	unfetched      map[abi.Address]uint32
	unfetchedTotal uint32
	// paidUnconfirmed counts each client's paid answers that it has not confirmed.
	paidUnconfirmed map[abi.Address]uint32
	// open counts the open tasks of a version, live those that a client waits for.
	open map[versionKey]uint32
	live map[abi.Address]uint32
	// liveTotal is the sum of live.
	liveTotal uint32
	// owned sums the bytes of an owner's blobs.
	owned map[abi.Address]uint64
	// waiting lists the queue by client, leases the tasks that a node runs or owes the proof of;
	// busy counts the leased tasks by client, except deferred proofs.
	waiting, leases taskLists
	busy            map[abi.Address]uint32
	// places counts the nodes of a region; reachable counts those that have an endpoint.
	places    map[string]uint32
	reachable uint32
	// judges are those who hold the role of a validator.
	judges map[abi.Address]struct{}
	// taken sums the prices of the open tasks that a node has, or has proved.
	taken map[abi.Address]uint64
	// assigned lists the tasks at which a pool has an assignment.
	assigned taskLists
	// tree has the hashes of the receipts.
	tree *receipt.Tree
}

// references counts the references to one blob.
type references struct {
	all uint32
	// firm counts the references that prevent revocation: all except those of closed tasks.
	firm uint32
}

type versionKey struct {
	brain  abi.BrainID
	module abi.Digest
}

type taskKey struct {
	client abi.Address
	key    string
}

// New returns the empty state, before the first entry.
func New() *State {
	return &State{
		policy:     defaultPolicy(),
		roles:      map[abi.Address]Roles{},
		blobs:      map[abi.Digest]*Blob{},
		brains:     map[abi.BrainID]*Brain{},
		tasks:      map[abi.TaskID]*Task{},
		requests:   newRequestTable(),
		conducts:   map[abi.Address]*Conduct{},
		nodes:      map[abi.Address]*Node{},
		tokens:     map[abi.Digest]token{},
		seats:      seatTable{},
		challenges: map[[ChallengeIDBytes]byte]*Challenge{},
		served:     map[abi.Address]Index{},
		libraries:  map[string]*Library{},
		seals:      map[string]*Seal{},
		network:    newNetwork(),
		outside:    newOutside(),
		standing:   newStanding(),
		derived:    newDerived(),

		studies: map[abi.Digest]*Study{}, contributions: map[abi.Digest][]*Contribution{},
	}
}

func newDerived() derived {
	return derived{
		refs:   map[abi.Digest]references{},
		names:  map[string]abi.BrainID{},
		keys:   map[taskKey]abi.TaskID{},
		open:   map[versionKey]uint32{},
		live:   map[abi.Address]uint32{},
		owned:  map[abi.Address]uint64{},
		leases: taskLists{}, waiting: taskLists{}, busy: map[abi.Address]uint32{},
		places: map[string]uint32{}, judges: map[abi.Address]struct{}{},
		taken: map[abi.Address]uint64{}, tree: &receipt.Tree{}, assigned: taskLists{},
		promises: map[abi.Address]uint32{}, unfetched: map[abi.Address]uint32{},
		paidUnconfirmed: map[abi.Address]uint32{},
		sealSlots:       map[abi.BrainID]string{}, studyIndexes: map[abi.Digest]*studyIndex{},
	}
}

// Index returns the index of the last applied entry, 0 before the first.
func (s *State) Index() Index { return s.index }

// rebuild recomputes the derived indexes from the tables.
func (s *State) rebuild() {
	s.derived = newDerived()
	s.digests.fill(s.blobs)
	for _, b := range s.blobs {
		if !b.revoked {
			s.owned[b.Owner] += b.SizeBytes
		}
	}
	for _, b := range s.brains {
		if b.InUse() {
			s.names[b.Name] = b.ID
		}
		for i := range b.Versions {
			if b.Versions[i].State != ModuleRemoved {
				s.refer(b.Versions[i].blobs(), 1)
			}
		}
	}
	for _, l := range s.libraries {
		s.refer(l.blobs(), 1)
	}
	for _, x := range s.seals {
		s.indexSeal(x)
	}
	for _, x := range s.studies {
		s.indexStudy(x)
	}
	if !s.setup.IsZero() {
		s.refer([]abi.Digest{s.setup.Key}, 1)
	}
	for _, n := range s.nodes {
		s.countNode(n, 1)
	}
	for who, held := range s.roles {
		if held.Has(RoleValidator) {
			s.judges[who] = struct{}{}
		}
	}
	s.rebuildReceipts()
	s.rebuildTasks()
}

func (s *State) rebuildTasks() {
	for _, t := range s.tasks {
		s.referTask(t, 1)
		if t.IdempotencyKey != "" {
			s.keys[taskKey{t.Client, t.IdempotencyKey}] = t.ID
		}
		s.order = append(s.order, taskRef{t.SubmitIndex, t.ID})
		if t.Open() {
			s.countLive(t, 1)
		}
		s.countUnfetched(t, 1)
	}
	s.order.sort()
	for _, r := range s.order {
		s.place(nil, s.tasks[r.id])
		for _, a := range s.outside.assignments[r.id] {
			s.assigned.set(a.Pool, s.tasks[r.id], true)
		}
	}
}

// place puts a task into the lists that its state asks for, and takes it out of the others.
// old is the record that it replaces, nil if there is none.
func (s *State) place(old, t *Task) {
	s.countPaid(old, -1)
	s.countPaid(t, 1)

	s.queue.set(t, t.Leasable())
	s.running.set(t, t.Executing())
	s.proving.set(t, t.Attestation.Proving())
	s.proved.set(t, t.Attestation.State == AttestProved)
	s.waiting.set(t.Client, t, t.Leasable())
	s.countPromise(old, t)
	if t.Charge.Price > 0 {
		s.countPrice(old, -1)
		s.countPrice(t, 1)
	}
	before, after := old.worker(), t.worker()
	if before == after {
		return
	}
	if !before.IsZero() {
		s.leases.set(before, t, false)
		s.countBusy(old, -1)
	}
	if !after.IsZero() {
		s.leases.set(after, t, true)
		s.countBusy(t, 1)
	}
}

// countBusy adds delta to a client's count of leased tasks, except for a deferred proof.
func (s *State) countBusy(t *Task, delta int) {
	if !t.unhurried() {
		addCount(s.busy, t.Client, delta)
	}
}

// refer adds delta to the references of every listed blob.
func (s *State) refer(list []abi.Digest, delta int) {
	for _, d := range list {
		s.countReference(d, delta, delta)
	}
}

// referTask does so for the blobs of a task. Those of a task that is not open may be revoked.
func (s *State) referTask(t *Task, delta int) {
	firm := 0
	if t.Open() {
		firm = delta
	}
	for _, d := range t.blobs() {
		s.countReference(d, delta, firm)
	}
}

// countReference adjusts a blob's reference counts, and drops the tombstone of a revoked blob with
// its last reference.
func (s *State) countReference(d abi.Digest, all, firm int) {
	n := s.refs[d]
	n.all = uint32(int(n.all) + all)
	n.firm = uint32(int(n.firm) + firm)
	if n.all > 0 {
		s.refs[d] = n
		return
	}
	delete(s.refs, d)
	if b, ok := s.blobs[d]; ok && b.revoked {
		delete(s.blobs, d)
		s.digests.remove(d)
	}
}

// countLive adds delta to the counts of open tasks.
func (s *State) countLive(t *Task, delta int) {
	addCount(s.open, versionKey{t.Brain, t.Module}, delta)
	if !t.unhurried() {
		s.countWaited(t, delta)
	}
}

// countWaited adds delta to the counts of open tasks that their clients wait for.
func (s *State) countWaited(t *Task, delta int) {
	addCount(s.live, t.Client, delta)
	s.liveTotal = uint32(int(s.liveTotal) + delta)
}

func addCount[K comparable](m map[K]uint32, k K, delta int) {
	n := int(m[k]) + delta
	if n <= 0 {
		delete(m, k)
		return
	}
	m[k] = uint32(n)
}

// Freeze returns a snapshot of the state that later entries do not change. It copies only
// pointers, which takes about 50 ns per record.
func (s *State) Freeze() *Frozen {
	return &Frozen{
		index: s.index, nowMS: s.nowMS, level: s.level, clusterID: s.clusterID, policy: s.policy,
		setup: s.setup, totals: s.totals, conducts: maps.Clone(s.conducts),
		roles: maps.Clone(s.roles), blobs: maps.Clone(s.blobs),
		brains: maps.Clone(s.brains), tasks: maps.Clone(s.tasks),
		requests: s.requests.clone(), nodes: maps.Clone(s.nodes),
		tokens: maps.Clone(s.tokens), seats: s.seats.clone(),
		challenges: maps.Clone(s.challenges), served: maps.Clone(s.served), trial: s.trial,
		audit:     auditLog{s.audit.latest, slices.Clip(s.audit.records)},
		libraries: maps.Clone(s.libraries), network: s.network.clone(), outside: s.outside.clone(),
		standing: s.standing.clone(),
		seals:    maps.Clone(s.seals), removedSeals: s.removedSeals,
		studies: maps.Clone(s.studies), contributions: cloneContributions(s.contributions),
	}
}

// Frozen is a consistent snapshot of a [State]. It is immutable and safe for concurrent use.
type Frozen struct {
	index     Index
	nowMS     int64
	level     int
	clusterID string
	policy    Policy
	setup     Setup
	totals    Totals
	roles     map[abi.Address]Roles
	blobs     map[abi.Digest]*Blob
	brains    map[abi.BrainID]*Brain
	tasks     map[abi.TaskID]*Task
	requests  *requestTable
	conducts  map[abi.Address]*Conduct

	nodes      map[abi.Address]*Node
	tokens     map[abi.Digest]token
	seats      seatTable
	challenges map[[ChallengeIDBytes]byte]*Challenge
	served     map[abi.Address]Index
	audit      auditLog
	libraries  map[string]*Library
	network    network
	outside    outside
	standing   standing

	seals        map[string]*Seal
	removedSeals []removedSeal

	studies       map[abi.Digest]*Study
	contributions map[abi.Digest][]*Contribution

	trial trial
}

// Index returns the index of the last entry in the snapshot.
func (f *Frozen) Index() Index { return f.index }
