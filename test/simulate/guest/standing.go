package main

import (
	"fmt"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// holdExams records, opens and removes exams, and checks that an acknowledged score is final.
func (r *run) holdExams() {
	examiner := r.client(0)
	for i := 0; retry.Sleep(r.busy, r.rand.Between(0, 4*time.Second)) == nil; i++ {
		name := fmt.Sprint("exam ", i)
		digest := abi.SumDigest([]byte(name))
		score := &raftlogv1.RecordScore{
			Exam: name, Commitment: digest[:], Rows: 10, Right: 7, Brain: "brain",
			Module: blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE),
		}
		end := &raftlogv1.EndExam{Exam: name, Examiner: examiner[:], Salt: digest[:i%2*len(digest)]}
		if !must(r, examiner, score) {
			return
		}
		score.Right++
		if resp, ok := ask(r.ctx, r, nil, examiner, score); ok && resp.Code == state.CodeOK {
			r.brokenf("the score of %s was changed", name)
		}
		if must(r, examiner, end) {
			r.count("exams")
		}
	}
}

// isCrowded reports whether a seed takes all numbers. Few do, because that takes long.
func (p plan) isCrowded() bool { return p.seed%50 == 49 }

// reclaim takes all numbers of a cluster at rest, and reclaims one of them. The voters sign
// checkpoints of later days, since a run lasts only seconds.
func (r *run) reclaim() {
	select {
	case <-r.trades:
	default:
		return // the faults left no time to introduce licences
	}
	owner := r.meet("hoarder").Address
	if !r.issue(owner, abi.BrainsMax*ledger.StakePrice) {
		return
	}
	var minting sync.WaitGroup
	for range 32 {
		minting.Go(func() {
			for resp, ok := (state.Response{}), true; ok && resp.Code == state.CodeOK; {
				resp, ok = ask(r.ctx, r, nil, owner, &raftlogv1.Act{What: &raftlogv1.Act_MintBrain{
					MintBrain: &raftlogv1.MintBrain{
						Route: raftlogv1.MintRoute_MINT_ROUTE_STAKE, MaxCost: ledger.StakePrice,
					},
				}})
			}
		})
	}
	minting.Wait()
	for _, step := range []struct {
		day, signers    int
		accepted, freed bool
	}{
		{179, 9, false, false},
		{181, 9, true, false},
		{999, 1, false, false},
		{210, 9, true, false},
		{212, 9, true, true},
	} {
		at := receipt.Checkpoint{Cluster: clusterID, AtMS: trueTime().AddDate(0, 0, step.day).UnixMilli()}
		m, voters := &raftlogv1.ReclaimBrain{Brain: 500, Checkpoint: at.Text()}, r.present()
		for _, voter := range voters[:min(len(voters), step.signers)] {
			signature := r.meet(voter.machine.Name()).sign(at.SigningDigest())
			m.Signatures = append(m.Signatures, signature[:])
		}
		resp, ok := ask(r.ctx, r, nil, r.client(0), m)
		_, refunded := resp.Receipt()
		if ok && ((resp.Code == state.CodeOK) != step.accepted || refunded != step.freed) {
			r.brokenf("reclaiming a licence at %+v: %+v", step, resp)
		}
	}
	r.count("licences reclaimed")
}
