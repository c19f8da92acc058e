package pool

import (
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Describe returns the public form of a pool.
func Describe(v *state.View, p state.Pool) *cerberusv1.Pool {
	units := func(micro uint64) string { return typed.Amount(micro).String() }
	return &cerberusv1.Pool{
		Address: p.Address[:], Account: p.Account[:], Miner: p.Miner, Validator: p.Validator,
		Brain: uint32(p.Brain), Bond: units(p.Bond), Reserved: units(v.Reserved(p)),
		Frozen: units(p.Frozen()), Earned: units(p.Earned), Forfeited: units(p.Forfeited),
		Accepted: p.Accepted, Working: uint32(len(v.Assignments(p.Address))), Obstacle: v.Obstacle(p),
	}
}

func (r *Relay) response(v *state.View, p *poll) *cerberusv1.PollResponse {
	pool, ok := v.Pool(p.pool.Address)
	if !ok {
		pool = p.pool // the next poll is refused
	}
	setup := v.Setup().Digest
	out := &cerberusv1.PollResponse{Pool: Describe(v, pool), Setup: setup[:], Release: r.Release}
	for _, a := range p.held {
		out.Assignments = append(out.Assignments, assignment(v, pool, a))
	}
	brain, _ := v.Brain(pool.Brain)
	out.Plans = workPlans(&brain)
	return out
}

// readyPlansMax is the number of derived Plans that a poll may list.
const readyPlansMax = 256

// workPlans lists the Plans that a bonded pool prepares. A worker lists them all in its polls, so
// those of kept versions are left to other miners where a poll would have no room for them.
func workPlans(brain *state.Brain) (plans []*cerberusv1.WorkPlan) {
	for _, version := range brain.InService() {
		if version.State == state.ModuleKept && len(plans)+len(version.Variants) > readyPlansMax {
			continue
		}
		for _, x := range version.Variants {
			plans = append(plans, &cerberusv1.WorkPlan{
				Module: version.Module[:], Arguments: x.Args.String(), Plan: x.Plan[:],
			})
		}
	}
	return plans
}

func assignment(v *state.View, pool state.Pool, a state.Assignment) *cerberusv1.Assignment {
	t, _ := v.Task(a.Task)
	brain, _ := v.Brain(t.Brain)
	proof := &t.Attestation
	out := &cerberusv1.Assignment{
		Task: t.ID[:], Fence: uint64(a.Fence), Brain: brain.Name,
		Plan:    &cerberusv1.WorkPlan{Module: t.Module[:], Arguments: t.Args.String(), Plan: t.Plan[:]},
		Program: t.Program[:], KeySet: t.KeySet[:], Inputs: workBlobs(t.Inputs), Client: t.Client[:],
		Setup: proof.Setup.Digest[:], ProofVersion: t.ProofVersion,
	}
	if a.Verdict {
		out.Miner, out.MinerFence = proof.Lease.Node[:], uint64(proof.Lease.Fence)
	} else {
		out.Run, out.Prove = t.Executing(), needsProof(&t)
	}
	if !pool.Bonded() { // a bonded validator has to compute these digests
		out.Outputs = workBlobs(t.Proven().Outputs)
		out.Bundle, out.Statement = proof.Bundle[:], proof.Statement[:]
	}
	return out
}

func workBlobs(list []state.NamedBlob) (out []*cerberusv1.WorkBlob) {
	for _, b := range list {
		out = append(out, &cerberusv1.WorkBlob{Name: b.Name, Digest: b.Digest[:]})
	}
	return out
}
