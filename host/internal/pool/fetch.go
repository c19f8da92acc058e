package pool

import (
	"bytes"
	"context"
	"encoding/binary"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// fetchBytes is the size of one response.
const fetchBytes = 1 << 20

// Fetch returns a part of a blob that the pool may read, or of the setup.
func (r *Relay) Fetch(
	ctx context.Context, who abi.Address, req *cerberusv1.FetchRequest,
) (*cerberusv1.FetchResponse, error) {
	d, allowed := abi.Digest(req.GetDigest()), false
	var public bool
	var bundles []abi.Digest
	err := r.read(ctx, who, func(v *state.View, p state.Pool) error {
		b, _ := v.Blob(d)
		public = b.Kinds.Has(state.BlobModule) || b.Kinds.Has(state.BlobModel)
		allowed, bundles = readable(v, p, d)
		return nil
	})
	switch {
	case err != nil:
		return nil, err
	case req.GetSetup():
		return r.fetchSetup(d, req.GetOffset())
	case !public && !allowed && !r.namesCommitments(ctx, bundles, d):
		// An absent blob gets the same answer, so that a digest cannot be tested.
		return nil, api.Refuse(api.PermissionDenied, "digest", "no assignment of %s needs blob %s", who,
			d)
	}
	data, total, err := r.Replicas.ReadRange(ctx, d, req.GetOffset(), fetchBytes, holdings.Read)
	if !public { // any pool could provoke a fault with a model that this node has no room for
		err = r.blame(err)
	}
	return &cerberusv1.FetchResponse{Data: data, TotalBytes: total}, err
}

// readable reports whether a blob is named by one of a pool's assignments. If not, it returns the
// bundles that the pool verifies.
func readable(v *state.View, p state.Pool, d abi.Digest) (ok bool, bundles []abi.Digest) {
	for _, a := range v.Assignments(p.Address) {
		t, _ := v.Task(a.Task)
		if t.KeySet == d ||
			slices.ContainsFunc(t.Inputs, func(in state.NamedBlob) bool { return in.Digest == d }) {
			return true, nil
		}
		if a.Verdict && t.Attestation.OfProof() {
			bundles = append(bundles, t.Attestation.Bundle)
		}
	}
	return slices.Contains(bundles, d), bundles
}

// namesCommitments reports whether one of the bundles names a blob as its key commitments.
func (r *Relay) namesCommitments(ctx context.Context, bundles []abi.Digest, d abi.Digest) bool {
	return slices.ContainsFunc(bundles, func(b abi.Digest) bool {
		data, err := r.Replicas.ReadAll(ctx, b, int64(bundle.BytesMax), holdings.Verification)
		return err == nil && commitmentsOf(data) == d
	})
}

// commitmentsOf returns the key commitments that a bundle names; zero if none, or if it is invalid.
func commitmentsOf(data []byte) abi.Digest {
	b, err := bundle.Parse(data)
	if err != nil {
		return abi.Digest{}
	}
	return b.Statement.KeyCommitments
}

func (r *Relay) fetchSetup(d abi.Digest, offset int64) (*cerberusv1.FetchResponse, error) {
	if setup := r.Setup(); setup == nil || setup.Verifier().Digest() != d {
		return nil, &api.Error{
			Reason: api.NoSetup, Message: "this node lacks the setup " + d.Short(),
			Fix: "Start the node or the worker with --setup-dir.",
		}
	}
	file, err := r.setupFile()
	rest := file[min(offset, int64(len(file))):]
	return &cerberusv1.FetchResponse{
		Data: rest[:min(len(rest), fetchBytes)], TotalBytes: int64(len(file)),
	}, err
}

func (r *Relay) encodeSetup() ([]byte, error) {
	const lengthBytes = 4
	file := bytes.NewBuffer(make([]byte, lengthBytes))
	if err := r.Setup().WriteVerifier(file); err != nil {
		return nil, err
	}
	binary.BigEndian.PutUint32(file.Bytes(), uint32(file.Len()-lengthBytes))
	err := r.Setup().WriteProver(file)
	return file.Bytes(), err
}
