package service

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// vouchForList answers GetLibrary for a sealed list: the node signs that it has recomputed the
// hint and the row digests of the header. The signed text has no author, serial or date, which the
// client takes from the author's seal. No library has the serial 0, so the two cannot be confused.
func (b *Libraries) vouchForList(
	ctx context.Context, caller api.Caller, req *cerberusv1.GetLibraryRequest,
) (*cerberusv1.GetLibraryResponse, error) {
	digest, err := abi.DigestFromBytes(req.GetListHeaderDigest())
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "list_header_digest", "%v", err)
	}
	word := attest.LibraryCopy{Node: b.Self(), Name: req.GetName(), Header: digest}
	err = b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleClient); err != nil {
			return err
		}
		if s, ok := v.Seal(word.Name); !ok || !s.IsList() || s.Subject != digest {
			return refuseEdition("list_header_digest")
		}
		word.Cluster = v.ClusterID()
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := b.shelf.ReadyList(ctx, digest); err != nil {
		return nil, b.blobs.readRefusal(err, digest)
	}
	signature := b.Key.Sign(word.SigningDigest())
	return &cerberusv1.GetLibraryResponse{Node: word.Node[:], Signature: signature[:]}, nil
}

// served reports whether a header belongs to a library or a sealed list, and whether it is the
// newest under its name.
func served(v *state.View, header abi.Digest) (newest, ok bool) {
	if l, _, ok := v.Edition(header); ok {
		return l.Newest().Header == header, true
	}
	s, ok := v.SealOf(header)
	return true, ok && s.IsList()
}

// refuseEdition refuses a header that was replaced, removed or never published.
func refuseEdition(field string) error {
	return api.Refuse(api.UnknownLibrary, field, "no collection with this header is available")
}
