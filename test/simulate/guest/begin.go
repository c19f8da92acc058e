package main

import (
	"bytes"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// admin is who sets the cluster up.
var admin = newPerson("admin").Address //nolint:gochecknoglobals // arrays are no constants

// blobOf is the digest of the one blob of a kind that the cluster begins with.
func blobOf(kind raftlogv1.BlobKind) []byte {
	d := abi.SumDigest([]byte(kind.String()))
	return d[:]
}

// begin starts the founders, sets the cluster up, and lets clients in.
func (r *run) begin() {
	var founders []*member
	for range 3 + r.rand.IntN(5)/2 { // 3 nodes twice as often as 4, and 4 as often as 5
		founders = append(founders, r.place())
	}
	list := make([]raftstore.Member, len(founders))
	for i, m := range founders {
		list[i] = m.at
	}
	for i, m := range founders {
		if i == 0 {
			go m.keep(list)
		} else {
			go m.keep(nil)
		}
	}
	r.work.Go(func() { r.auditStorage(founders[:2]) })
	r.work.Go(func() {
		if !r.setUp(founders) {
			return
		}
		close(r.settled)
		for range registerClients {
			r.work.Go(r.useRegisters)
		}
		if !r.plan.hasPools() {
			r.startTasks()
		}
		r.work.Go(r.raiseLevel)
	})
}

func (r *run) startTasks() {
	for i := range taskClients {
		r.work.Go(func() { r.submitTasks(i) })
	}
}

// record is what a member says about itself.
func (m *member) record() *raftlogv1.NodeRecord {
	return &raftlogv1.NodeRecord{
		Address: m.at.Address[:], Endpoint: m.at.Endpoint, Voter: true, Miner: true, Validator: true,
	}
}

// setUp has the cluster named, and one Brain registered.
func (r *run) setUp(founders []*member) bool {
	first := founders[0].at.Address
	bootstrap := &raftlogv1.Bootstrap{
		ClusterId: clusterID, Admin: admin[:], Node: first[:], Policy: r.policy(quotaBase),
	}
	var holders [][]byte
	for _, m := range founders {
		bootstrap.Nodes = append(bootstrap.Nodes, m.record())
		holders = append(holders, m.at.Address[:])
	}
	slices.SortFunc(bootstrap.GetNodes(), func(a, b *raftlogv1.NodeRecord) int {
		return bytes.Compare(a.GetAddress(), b.GetAddress())
	})
	slices.SortFunc(holders, bytes.Compare)
	if !must(r, first, bootstrap) {
		return false
	}
	for _, kind := range []raftlogv1.BlobKind{
		raftlogv1.BlobKind_BLOB_KIND_MODULE, raftlogv1.BlobKind_BLOB_KIND_PROGRAM,
		raftlogv1.BlobKind_BLOB_KIND_PLAN, raftlogv1.BlobKind_BLOB_KIND_SETUP,
		raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT, raftlogv1.BlobKind_BLOB_KIND_MODEL,
	} {
		if !must(r, admin, &raftlogv1.CommitBlob{
			Digest: blobOf(kind), SizeBytes: 1, Kind: kind, Owner: admin[:],
			Holders: slices.Clone(holders),
		}) {
			return false
		}
	}
	return must(r, admin, &raftlogv1.SetSetup{
		Digest:  blobOf(raftlogv1.BlobKind_BLOB_KIND_UNSPECIFIED),
		Kind:    raftlogv1.SetupKind_SETUP_KIND_CEREMONY,
		KeyBlob: blobOf(raftlogv1.BlobKind_BLOB_KIND_SETUP),
	}) && r.register(1, "brain", 0) && r.register(freeBrain, "free", 0)
}

// freeBrain is the Brain that never has a price.
const freeBrain = 2

// register adds a Brain in the next free slot, or records the work of its Plan.
func (r *run) register(slot uint32, name string, work uint64) bool {
	module := blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE)
	return must(r, admin, &raftlogv1.RegisterModule{
		Name: name, ModuleDigest: module, ManifestDigest: module, Params: "n13",
		Author: admin[:], Variants: []*raftlogv1.Variant{{
			ProgramDigest: blobOf(raftlogv1.BlobKind_BLOB_KIND_PROGRAM),
			PlanDigest:    blobOf(raftlogv1.BlobKind_BLOB_KIND_PLAN),
			Work:          work,
		}},
	}) && must(r, admin, &raftlogv1.ActivateModule{Brain: slot, ModuleDigest: module})
}

// must has a command decided that nothing is wrong with.
func must[B state.Body](r *run, signer abi.Address, body B) bool {
	resp, ok := ask(r.ctx, r, nil, signer, body)
	if ok && resp.Code != state.CodeOK {
		r.brokenf("%T is refused: %w", body, resp.Err())
		return false
	}
	return ok
}
