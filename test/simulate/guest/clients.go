package main

import (
	"encoding/binary"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// registerClients read and write registers, taskClients submit tasks.
	registerClients = 3
	taskClients     = 2
	// tasksEach is how many tasks a client submits at most.
	tasksEach = 10
	// roleRegisters is how many registers are roles of an address.
	roleRegisters = 3
	quotaBase     = 1 << 30
)

// registers are values of the replicated state that clients write and read: one that is never
// the same twice, the quota of the policy, and some that are true or false, a role each.
type registers struct {
	quota uint64
	roles [roleRegisters]bool
}

// roleRegister is the address whose role is the i-th register.
func roleRegister(i int) abi.Address { return abi.Address{0: 7, 19: byte(i + 1)} }

func readRegisters(v *state.View) registers {
	r := registers{quota: v.Policy().BlobBytesPerOwnerMax}
	for i := range r.roles {
		r.roles[i] = v.Roles(roleRegister(i)).Has(state.RoleAuthor)
	}
	return r
}

// policy is what the cluster begins with; only the quota ever changes. From the level on that knows
// it, a task does not wait for long: nobody may be left who is allowed to run it.
func (r *run) policy(quota uint64) *raftlogv1.Policy {
	p := &raftlogv1.Policy{
		OpenClients: true, AttemptsMax: state.AttemptsCeiling, BlobBytesPerOwnerMax: quota,
		ProofAttemptsMax: state.ProofAttemptsCeiling, BlobCopies: 1,
	}
	if r.signing() {
		p.QueueDeadlineMs = queueMS
	}
	return p
}

// useRegisters reads and writes registers until there is to be no new work.
func (r *run) useRegisters() {
	for retry.Sleep(r.busy, r.rand.Between(50*time.Millisecond, 900*time.Millisecond)) == nil {
		switch n := r.rand.IntN(10); {
		case n < 6:
			r.readRegisters()
		case n < 8:
			r.setQuota()
		default:
			who := roleRegister(r.rand.IntN(roleRegisters))
			ask(r.ctx, r, nil, admin, &raftlogv1.SetRole{
				Address: who[:], Role: raftlogv1.Role_ROLE_AUTHOR, Grant: r.rand.Chance(500),
			})
		}
	}
}

// setQuota sets the policy, with a quota that there never was.
func (r *run) setQuota() {
	r.mu.Lock()
	r.counts["quotas"]++
	quota := quotaBase + r.counts["quotas"]
	r.mu.Unlock()
	ask(r.ctx, r, nil, admin, &raftlogv1.SetPolicy{Policy: r.policy(quota)})
}

// readRegisters reads all of them at once, from any node.
func (r *run) readRegisters() {
	l := r.any()
	if l == nil {
		return
	}
	seen := reading{where: l.machine.Name()}
	err := l.read(l.ctx, func(v *state.View) error {
		seen.index, seen.values = v.Index(), readRegisters(v)
		return nil
	})
	if err != nil {
		return
	}
	r.count("reads")
	r.judge.mu.Lock()
	defer r.judge.mu.Unlock()
	r.judge.reads = append(r.judge.reads, seen)
}

// raiseLevel raises the level of the cluster at some moment while there are faults, or at once for
// pools.
func (r *run) raiseLevel() {
	if !r.plan.hasPools() && retry.Sleep(r.storm, r.rand.Between(0, r.plan.length-calm)) != nil {
		return
	}
	resp, ok := ask(r.ctx, r, nil, admin, &raftlogv1.RaiseLevel{Level: state.Level})
	switch {
	case !ok:
		return
	case resp.Code != state.CodeOK:
		r.brokenf("raise the level: %w", resp.Err())
		return
	}
	r.count("level raised")
	r.mu.Lock()
	r.signs = true
	r.mu.Unlock()
	if !r.plan.hasPools() || r.register(1, "brain", planWork) {
		r.openBooks()
	}
}

// submitTasks submits tasks as one client, until there is to be no new work.
func (r *run) submitTasks(client int) {
	who := r.client(client)
	for i := range tasksEach {
		rest := r.rand.Between(100*time.Millisecond, 3*time.Second)
		if r.rand.Chance(400) { // several at once, so that their proofs are made together
			rest = time.Millisecond
		}
		if retry.Sleep(r.busy, rest) != nil {
			return
		}
		task := taskID(client, i)
		m := &raftlogv1.SubmitTask{
			TaskId: task[:], Brain: 1, ModuleDigest: blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE),
			Client: who[:], Outsource: r.plan.hasPools(), Inputs: []*raftlogv1.NamedDigest{{
				Name: "x", Digest: blobOf(raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT),
			}},
		}
		if l := r.any(); l != nil && r.signing() && (m.GetOutsource() || r.rand.Chance(500)) {
			input := abi.SumDigest(task[:])
			m.Inputs[0].Digest = input[:]
			m.Blobs = []*raftlogv1.CommitBlob{{
				Digest: input[:], SizeBytes: 1, Kind: raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT,
				Owner: who[:], Holders: [][]byte{l.at.Address[:]},
			}}
		}
		if r.rand.Chance(500) {
			m.Attestation = raftlogv1.AttestationPolicy_ATTESTATION_POLICY_PROOF
		}
		if !m.GetOutsource() && r.rand.Chance(400) {
			m.Brain = freeBrain
			m.ProofLater = r.signing() && m.GetAttestation() != 0
		} else {
			r.order(client, m)
		}
		resp, ok := ask(r.ctx, r, nil, who, m)
		switch {
		case !ok:
			return
		case orderRefused(resp.Code):
			r.count("orders refused")
		case resp.Code == state.CodeUnknownNode && len(m.GetBlobs()) > 0:
			r.count("inputs on a removed node") // it left while the command was under way
		case resp.Code != state.CodeOK:
			r.brokenf("task %d of client %d is refused: %w", i, client, resp.Err())
		default:
			r.count("tasks")
			r.story.tell(fmt.Sprintf("client %d submitted task %s as %d", client, task, resp.Index))
		}
	}
}

func taskID(client, i int) abi.TaskID {
	return abi.TaskID(abi.SumDigest([]byte(fmt.Sprintf("task %d of client %d", i, client))))
}

// outputOf is the output of a task as the holder of a lease computes it: every lease has one of
// its own, so that a result tells whose it is.
func outputOf(task abi.TaskID, fence uint64) abi.Digest {
	return abi.SumDigest(binary.BigEndian.AppendUint64(task[:], fence))
}
