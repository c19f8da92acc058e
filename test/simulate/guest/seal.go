package main

import (
	"bytes"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// sealPause is the longest time between two publications.
const sealPause = 2 * time.Second

// sealed is the truth about one serial of a seal, which doctor has to infer from the state.
type sealed struct {
	kind    seal.Kind
	members []abi.Address
	// holders have the envelope on their disks.
	holders []abi.Address
	// keyless is a member that cannot open the envelope, or zero.
	keyless abi.Address
}

// publishSeals keeps publishing a list and a Brain, each time for other members.
func (r *run) publishSeals() {
	key, err := seal.GenerateKey()
	kinds := []seal.Kind{seal.List, seal.Brain}
	for serial := uint64(1); err == nil; serial++ {
		if retry.Sleep(r.busy, r.rand.Between(0, sealPause)) != nil {
			break
		}

		x := sealed{kind: kinds[serial%2], members: r.someNodes(3), holders: r.someNodes(2)}
		if r.rand.Chance(100) {
			x.keyless = x.members[0]
		}
		err = r.publishSeal(x, serial, key)
	}
	if err != nil {
		r.brokenf("make a seal: %w", err)
	}
}

// someNodes returns between one and most nodes, sorted.
func (r *run) someNodes(most int) (list []abi.Address) {
	present := r.present()
	for range 1 + r.rand.IntN(most) {
		list = append(list, present[r.rand.IntN(len(present))].at.Address)
	}
	slices.SortFunc(list, seal.CompareAddresses)
	return slices.Compact(list)
}

func (r *run) identityOf(who abi.Address) *identity.Key {
	r.mu.Lock()
	defer r.mu.Unlock()
	key, _ := identity.GenerateKey(bytes.NewReader(r.people[who].key.Serialize())) // it is valid
	return key
}

// publishSeal publishes one serial. The cluster may refuse it, since nodes leave.
func (r *run) publishSeal(x sealed, serial uint64, key *seal.Key) error {
	var to []seal.Recipient
	for _, member := range x.members {
		to = append(to, key.Recipient(clusterID, r.identityOf(member)))
	}
	m := &raftlogv1.PublishSeal{
		Name: "sealed-" + string(x.kind), Serial: serial,
		SubjectDigest: blobOf(raftlogv1.BlobKind_BLOB_KIND_MODULE),
	}
	if x.kind == seal.List {
		m.SubjectDigest = blobOf(raftlogv1.BlobKind_BLOB_KIND_LIBRARY)
		m.PartDigests = [][]byte{m.GetSubjectDigest()}
		r.commit(m.GetSubjectDigest(), raftlogv1.BlobKind_BLOB_KIND_LIBRARY, x.holders)
	}
	record, _, err := seal.Seal(seal.Record{
		Cluster: clusterID, Name: m.GetName(), Kind: x.kind, Author: admin, Serial: serial,
		Date: r.story.began, LastDay: r.story.began.AddDate(0, 1, 0), Members: x.members,
		Subject: abi.Digest(m.GetSubjectDigest()),
	}, seal.Contents{Secret: []byte{1}}, to, r.identityOf(admin))
	if err != nil {
		return err
	}
	m.Record, m.EnvelopeDigest = record.Text(), record.Envelope[:]
	r.mu.Lock()
	r.seals[serial] = x
	r.mu.Unlock()
	r.commit(m.GetEnvelopeDigest(), raftlogv1.BlobKind_BLOB_KIND_ENVELOPE, x.holders)
	if resp, ok := ask(r.ctx, r, nil, admin, m); ok && resp.Code == state.CodeOK {
		r.count("seals published")
		r.examine()
	}
	return nil
}

func (r *run) commit(digest []byte, kind raftlogv1.BlobKind, holders []abi.Address) {
	m := &raftlogv1.CommitBlob{Digest: digest, SizeBytes: 1, Kind: kind, Owner: admin[:]}
	for _, holder := range holders {
		m.Holders = append(m.Holders, holder[:])
	}
	ask(r.ctx, r, nil, admin, m)
}
