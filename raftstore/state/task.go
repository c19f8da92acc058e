package state

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// submitTask queues a task. The same idempotency key with the same content names the
// task that exists already.
func (c *call) submitTask(m *raftlogv1.SubmitTask) *Error {
	t, err := c.parseTask(m)
	if err != nil {
		return err
	}
	return c.bring(m.GetBlobs(), t.Inputs, func() *Error { return c.queueTask(t, m) })
}

// queueTask queues a task whose blobs are committed.
func (c *call) queueTask(t *Task, m *raftlogv1.SubmitTask) *Error {
	if err := c.placeTask(t); err != nil {
		return err
	}
	if t.IdempotencyKey != "" {
		if id, ok := c.keys[taskKey{t.Client, t.IdempotencyKey}]; ok {
			return c.submitAgain(c.tasks[id], t, CodeIdempotencyConflict, "idempotency_key")
		}
	}
	if old, ok := c.tasks[t.ID]; ok {
		return c.submitAgain(old, t, CodeTaskConflict, "task_id")
	}
	if err := c.resolveVersion(t, m); err != nil {
		return err
	}
	if err := c.checkSetup(t); err != nil {
		return err
	}
	for _, b := range t.Inputs {
		if err := c.hold("inputs", b.Digest, BlobCiphertext); err != nil {
			return err
		}
	}
	if err := c.checkCopies(t); err != nil {
		return err
	}
	if err := c.checkQuota(t.Client); err != nil {
		return err
	}
	if err := c.checkPaidUnconfirmed(t); err != nil {
		return err
	}
	if err := c.checkBudget(t); err != nil {
		return err
	}
	if err := c.charge(t, m); err != nil {
		return err
	}
	t.ProofLater = t.ProofLater && t.Charge.Price == 0
	t.Detached = t.Detached && c.mayAwait(t.Client)
	t.State = TaskQueued
	t.SubmittedMS = c.nowMS
	t.SubmitIndex = c.index
	if t.Attestation.OfProof() {
		t.Attestation.Setup = c.setup
	}
	if t.IdempotencyKey != "" {
		c.keys[taskKey{t.Client, t.IdempotencyKey}] = t.ID
	}
	c.bookWork(t)
	c.useLicence(t.Brain)
	c.countUnfetched(t, 1)
	if m.GetOutsource() && !m.GetProofLater() && !m.GetDetached() {
		c.outsource(t)
	}
	c.order.add(t)
	c.putTask(*t)
	return nil
}

// submitAgain answers a repeated submission with the task that exists.
func (c *call) submitAgain(old, t *Task, conflict Code, field string) *Error {
	if !old.sameSubmission(t) {
		return refuse(conflict, field, "task %s was submitted with other content", old.ID)
	}
	c.resp.Task = old.ID
	c.resp.Brain = old.Brain
	c.resp.Existing = true
	return nil
}

// parseTask reads a submission and checks that the signer may make it.
func (c *call) parseTask(m *raftlogv1.SubmitTask) (*Task, *Error) {
	client, err := parseAddress("client", m.GetClient())
	if err != nil {
		return nil, err
	}
	if err := c.need(RoleClient); err != nil {
		return nil, err
	}
	if err := c.needSelfOrAdmin(client); err != nil {
		return nil, err
	}
	t := &Task{
		Client: client, IdempotencyKey: string(m.GetIdempotencyKey()),
		ProofVersion: m.GetProofVersion(), ProofLater: m.GetProofLater(), Detached: m.GetDetached(),
	}
	if len(t.IdempotencyKey) > IdempotencyKeyBytesMax {
		return nil, refuse(CodeInvalidArgument, "idempotency_key", "%d bytes, the limit is %d",
			len(t.IdempotencyKey), IdempotencyKeyBytesMax)
	}
	if t.ID, err = parseTaskID(m.GetTaskId()); err != nil {
		return nil, err
	}
	if m.GetBrain() == 0 || m.GetBrain() > abi.BrainsMax {
		return nil, refuse(CodeUnknownBrain, "brain", "%d is not a valid slot", m.GetBrain())
	}
	t.Brain = abi.BrainID(m.GetBrain())
	if t.Module, err = parseDigest("module_digest", m.GetModuleDigest()); err != nil {
		return nil, err
	}
	if t.Args, err = parseArgs("args", m.GetArgs()); err != nil {
		return nil, err
	}
	if t.Inputs, err = parseNamedBlobs("inputs", m.GetInputs(), abi.InputsMax); err != nil {
		return nil, err
	}
	if t.KeySet, err = parseOptionalDigest("keyset_digest", m.GetKeysetDigest()); err != nil {
		return nil, err
	}
	if t.Regions, err = parseRegions(m.GetRegions()); err != nil {
		return nil, err
	}
	return t, c.parseAsked(m, t)
}

// needs lists the inputs of a task and its key set, with their fields.
func (t *Task) needs() []NamedBlob {
	list := make([]NamedBlob, 0, len(t.Inputs)+1)
	for _, b := range t.Inputs {
		list = append(list, NamedBlob{"inputs", b.Digest})
	}
	if !t.KeySet.IsZero() {
		list = append(list, NamedBlob{"keyset_digest", t.KeySet})
	}
	return list
}

// placeTask binds a task to the regions that its client asks for and that all its blobs allow.
// Missing blobs are refused later.
func (c *call) placeTask(t *Task) *Error {
	asked := t.Regions
	for _, x := range t.needs() {
		b, ok := c.blobs[x.Digest]
		if !ok {
			continue
		}
		if !within(b.Regions, asked) {
			return refuse(CodeWrongRegion, x.Name,
				"%s may only be stored in %q, but the task is bound to %q", x.Digest, b.Regions, asked)
		}
		if len(b.Regions) == 0 {
			continue
		}
		if len(t.Regions) > 0 {
			t.Regions = slices.DeleteFunc(slices.Clone(t.Regions), func(r string) bool {
				return !slices.Contains(b.Regions, r)
			})
		} else {
			t.Regions = b.Regions
		}
		if len(t.Regions) == 0 {
			return refuse(CodeWrongRegion, x.Name,
				"no region is allowed for both %s and the rest of the task", x.Digest)
		}
	}
	return nil
}

// checkCopies refuses a task whose inputs or key set could be lost with one node.
func (c *call) checkCopies(t *Task) *Error {
	for _, x := range t.needs() {
		b := c.blobs[x.Digest]
		if want := c.copiesWanted(b.Regions); len(b.Holders) < want {
			return refuse(CodeTooFewCopies, x.Name, "%d nodes hold %s, but %d are required",
				len(b.Holders), x.Digest, want)
		}
	}
	return nil
}

// parseAsked reads which attestation is asked for, and under which setup.
func (c *call) parseAsked(m *raftlogv1.SubmitTask, t *Task) *Error {
	pinned, err := parseOptionalDigest("setup_digest", m.GetSetupDigest())
	if err != nil {
		return err
	}
	switch policy := m.GetAttestation(); {
	case policy == raftlogv1.AttestationPolicy_ATTESTATION_POLICY_PROOF:
		t.Attestation.State = AttestNone
		t.Attestation.Setup.Digest = pinned
		return nil
	case policy == raftlogv1.AttestationPolicy_ATTESTATION_POLICY_RERUN && c.level >= level.Reruns:
		t.Attestation.State, t.Attestation.ByRerun = AttestNone, true
	case policy != raftlogv1.AttestationPolicy_ATTESTATION_POLICY_UNSPECIFIED &&
		policy != raftlogv1.AttestationPolicy_ATTESTATION_POLICY_NONE:
		return refuse(CodeInvalidArgument, "attestation", "policy %d is unknown", policy)
	}
	if !pinned.IsZero() {
		return refuse(CodeInvalidArgument, "setup_digest", "the task does not request a proof")
	}
	if t.ProofLater {
		return refuse(CodeInvalidArgument, "proof_later", "the task does not request a proof")
	}
	return nil
}

// checkSetup refuses a task whose proof could not be made, or that its client would not
// trust.
func (c *call) checkSetup(t *Task) *Error {
	pinned := t.Attestation.Setup.Digest
	switch {
	case !t.Attestation.OfProof():
		return nil
	case c.setup.IsZero():
		return refuse(CodeNoSetup, "attestation", "the cluster has no setup")
	case !pinned.IsZero() && pinned != c.setup.Digest:
		return refuse(CodeSetupMismatch, "setup_digest", "the cluster's setup is %s",
			c.setup.Digest)
	}
	return nil
}

// resolveVersion finds the version, which is active or kept, and the variant that the task runs.
func (c *call) resolveVersion(t *Task, m *raftlogv1.SubmitTask) *Error {
	b, ok := c.brains[t.Brain]
	if !ok || !b.InUse() {
		return refuse(CodeUnknownBrain, "brain", "slot %d is free", t.Brain)
	}
	c.resp.Brain = b.ID
	i := b.version(t.Module)
	switch {
	case i < 0:
		return refuse(CodeUnknownModule, "module_digest", "slot %d has no version %s", t.Brain,
			t.Module)
	case !b.Versions[i].State.inService():
		return refuse(CodeModuleNotActive, "module_digest", "version %s of slot %d is %s",
			t.Module, t.Brain, b.Versions[i].State)
	case b.Versions[i].IsLanguage():
		return refuse(CodeUnsupported, "brain",
			"%q is a language Brain and takes no tasks: use `cerberus chat` or `cerberus ask`", b.Name)
	}
	plan, err := parseOptionalDigest("plan_digest", m.GetPlanDigest())
	variant, ok := b.Versions[i].variant(t.Args, plan)
	if !ok {
		return refuse(CodeUnknownArguments, "args", "version %s has no variant for %q", t.Module,
			t.Args)
	}
	switch {
	case err != nil:
		return err
	case !plan.IsZero() && plan != variant.Plan:
		return refuse(CodePlanMismatch, "plan_digest", "the registered Plan is %s", variant.Plan)
	case variant.NeedsKeys && t.KeySet.IsZero():
		return refuse(CodeKeySetRequired, "keyset_digest", "Plan %s needs keys", variant.Plan)
	case !t.KeySet.IsZero():
		if err := c.hold("keyset_digest", t.KeySet, BlobKeySet); err != nil {
			return err
		}
	}
	t.Program, t.Plan = variant.Program, variant.Plan
	return nil
}

func (c *call) checkQuota(client abi.Address) *Error {
	live := c.share(client, int(c.policy.LiveTasksMax))
	switch {
	case len(c.network.journal.open) >= ReceiptsOpenMax:
		return c.receiptsWait()
	case len(c.tasks) >= c.share(client, TasksMax):
		return refuse(CodeTaskTableFull, "", "the task table holds %d tasks", len(c.tasks))
	case int(c.liveTotal) >= live:
		return refuse(CodeQueueFull, "", "%d tasks are open, the limit is %d", c.liveTotal, live)
	case c.live[client] >= c.policy.LiveTasksPerClientMax:
		return refuse(CodeClientQuota, "client", "%d tasks of %s are open, the limit is %d",
			c.live[client], client, c.policy.LiveTasksPerClientMax)
	}
	return nil
}

// putTask stores a copied task and updates the data derived from its record: references, lists,
// counts, and the state of its version.
func (c *call) putTask(t Task) {
	t.ChangeIndex = c.index
	old, known := c.tasks[t.ID]
	c.tasks[t.ID] = &t
	c.referTask(&t, 1)
	if known {
		c.referTask(old, -1)
	}
	c.place(old, &t)
	c.endAssignments(&t)
	if _, waits := c.waiting[t.Client]; !waits {
		delete(c.served, t.Client)
	}
	c.resp.Task = t.ID
	c.resp.Brain = t.Brain
	c.emit(Event{
		Kind: EventTask, Task: t.ID, Brain: t.Brain, TaskState: t.State,
		Attestation: t.Attestation.State,
	})
	switch {
	case !known:
		c.countLive(&t, 1)
	case old.Open() && !t.Open():
		c.closeTask(&t)
	case !old.unhurried() && t.unhurried():
		c.countWaited(&t, -1)
	}
}

// findTask finds a task by the bytes of its id.
func (c *call) findTask(id []byte) (*Task, *Error) {
	tid, err := parseTaskID(id)
	if err != nil {
		return nil, err
	}
	t, ok := c.tasks[tid]
	if !ok {
		return nil, refuse(CodeUnknownTask, "task_id", "no task %s", tid)
	}
	return t, nil
}

// cancelTask ends a task that has no result, or the attestation of one whose proof may be
// cancelled.
func (c *call) cancelTask(m *raftlogv1.CancelTask) *Error {
	t, err := c.findTask(m.GetTaskId())
	if err != nil {
		return err
	}
	if err := c.needSelfOrAdmin(t.Client); err != nil {
		return err
	}
	if t.Cancelled() {
		c.resp.Task, c.resp.Brain, c.resp.Existing = t.ID, t.Brain, true
		return nil
	}
	if t.Attestation.State == AttestPending && c.mayCancelProof(t) {
		c.cancelProof(*t)
		return nil
	}
	if t.State.Ended() {
		return refuse(CodeTaskEnded, "task_id", "task %s is %s", t.ID, t.State)
	}
	if t.Charge.Price > 0 && t.State != TaskQueued {
		return refuse(CodeTaskNotQueued, "task_id",
			"a node is running task %s, which has a price; it can be cancelled only while it is queued",
			t.ID)
	}
	c.noteFor(t.Client, "cancel_task", "task", t.ID)
	c.endTask(*t, TaskCancelled)
	return nil
}

// endTask stores a copied task in a final state.
func (c *call) endTask(t Task, state TaskState) {
	t.State = state
	t.EndedMS = c.nowMS
	c.putTask(t)
}
