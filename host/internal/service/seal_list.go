package service

import (
	"bytes"
	"context"
	"slices"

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

// checkList refuses a list unless parts are the blobs that its header names, and hint and row
// digests belong to its table.
func (b *seals) checkList(ctx context.Context, header abi.Digest, parts [][]byte) error {
	err := b.read(ctx, func(v *state.View) error { return committed(v, "record", header) })
	if err != nil {
		return err
	}
	h, err := b.shelf.ListHeader(ctx, header)
	if err != nil {
		return refusal(err)
	}
	var named [][]byte
	for _, part := range h.Blobs() {
		named = append(named, part.Digest[:])
	}
	slices.SortFunc(named, bytes.Compare)
	if !slices.EqualFunc(slices.CompactFunc(named, bytes.Equal), parts, bytes.Equal) {
		return api.Refuse(api.InvalidArgument, "part_digests", "the list's header names other blobs")
	}
	err = b.read(ctx, func(v *state.View) error {
		for _, part := range h.Blobs() {
			if blobBytes(v, part.Digest) != part.Bytes {
				return api.Refuse(api.UnknownBlob, "part_digests",
					"no blob of %d bytes with digest %s is committed", part.Bytes, part.Digest)
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	return refusal(b.shelf.ReadyList(ctx, header))
}
