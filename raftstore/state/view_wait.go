package state

import "github.com/cerberus-host/cerberus/abi"

// proofSpanMS is the window over which the cluster's proving concurrency is estimated.
const proofSpanMS = 60_000

// ProofWait estimates the milliseconds until a task's proof is ready, by applying the latest
// proving times to this proof and to those ahead of it. Clients take turns, so each has at most one
// more proof ahead than the task's client. It is 0 if the time is not known, and for a task without
// a proof or whose client does not wait for it.
func (v *View) ProofWait(t *Task) int64 {
	a := &t.Attestation
	if !a.OfProof() || t.ProofLater || a.State > AttestPending || (t.State.Ended() && !t.Open()) {
		return 0
	}
	took, atOnce := v.proofTimes()
	if took[t.Plan] == 0 {
		return 0
	}
	ahead := v.proofsAhead(t)
	turns := len(ahead[t.Client]) + 1

	total := took[t.Plan]
	for _, plans := range ahead {
		for _, plan := range plans[:min(len(plans), turns)] {
			total += took[plan]
		}
	}
	return max(took[t.Plan], total/atOnce)
}

// proofsAhead returns, for each client, the Plans of the awaited proofs of tasks that were
// submitted before t.
func (v *View) proofsAhead(t *Task) map[abi.Address][]abi.Digest {
	ahead := map[abi.Address][]abi.Digest{}

	for _, list := range []taskList{v.s.proving, v.s.running, v.s.queue} {
		for _, r := range list {
			if r.submit >= t.SubmitIndex {
				break
			}

			x := v.s.tasks[r.id]
			if x.Attestation.OfProof() && !x.ProofLater {
				ahead[x.Client] = append(ahead[x.Client], x.Plan)
			}
		}
	}
	return ahead
}

// proofTimes returns how long the latest proof of each Plan took, in milliseconds, and how many are
// made at once: one for each node that runs tasks, or more if there lately were.
func (v *View) proofTimes() (took map[abi.Digest]int64, atOnce int64) {
	took = map[abi.Digest]int64{}
	lately, order := int64(0), v.s.order
	for i := len(order) - 1; i >= max(0, len(order)-timesLooked); i-- {
		t := v.s.tasks[order[i].id]
		if t.Attestation.ProvedMS == 0 {
			continue
		}
		ms := t.Attestation.tookMS()
		if took[t.Plan] == 0 {
			took[t.Plan] = ms
		}
		if t.Attestation.ProvedMS > v.s.nowMS-proofSpanMS {
			lately += ms
		}
	}
	for _, n := range v.s.nodes {
		if n.Miner && !n.Released {
			atOnce++
		}
	}
	return took, max(1, atOnce, lately/proofSpanMS)
}

// tookMS returns the proving time that the node reported, in milliseconds.
func (a *Attestation) tookMS() int64 {
	sum := uint64(0)
	for _, x := range a.Timings {
		sum += min(x.Micros, PromiseMS*1000)
	}
	return int64(sum / 1000)
}
