package service

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	shelf "github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// LibraryBlobs reads the parts of collections from the blobs of the cluster.
type LibraryBlobs struct{ *replica.Store }

// ReadAll implements library.Blobs.
func (b LibraryBlobs) ReadAll(ctx context.Context, d abi.Digest, limit int64) ([]byte, error) {
	return b.Store.ReadAll(ctx, d, limit, holdings.Read)
}

// ReadRange implements library.Blobs.
func (b LibraryBlobs) ReadRange(
	ctx context.Context, d abi.Digest, offset int64, limit int,
) ([]byte, error) {
	data, _, err := b.Store.ReadRange(ctx, d, offset, limit, holdings.Read)
	return data, err
}

// Libraries answers LibraryService.
type Libraries struct {
	*base

	blobs *Blobs
	shelf *shelf.Shelf
}

var _ cerberusv1connect.LibraryServiceHandler = (*Libraries)(nil)

// PublishLibrary implements LibraryService: it holds the collection to its header, and proposes it
// in the caller's name.
func (b *Libraries) PublishLibrary(
	ctx context.Context, req *cerberusv1.PublishLibraryRequest,
) (*cerberusv1.PublishLibraryResponse, error) {
	caller := api.CallerFrom(ctx)
	digest := abi.Digest(req.GetHeaderDigest())
	err := b.read(ctx, func(v *state.View) error {
		if !v.HasLibraries() {
			return refuseLevel(v)
		}
		if err := need(v, caller, state.RoleAuthor); err != nil {
			return err
		}
		return committed(v, "header_digest", digest)
	})
	if err != nil {
		return nil, err
	}
	h, err := b.shelf.Header(ctx, digest)
	if err != nil {
		return nil, refusal(err)
	}
	if h.Name != req.GetName() || h.Serial != req.GetSerial() {
		return nil, api.Refuse(api.InvalidArgument, "header_digest",
			"the header belongs to %q, serial %d", h.Name, h.Serial)
	}
	cmd := &raftlogv1.PublishLibrary{
		Name: h.Name, Serial: h.Serial, HeaderDigest: digest[:], PartDigests: partDigests(h),
	}
	if err := b.read(ctx, func(v *state.View) error { return haveParts(v, h) }); err != nil {
		return nil, err
	}
	if err := b.shelf.Ready(ctx, digest); err != nil {
		return nil, refusal(err)
	}
	if _, err := proposeCall(ctx, b.base, caller, cmd); err != nil {
		return nil, libraryRefusal(err)
	}
	out := &cerberusv1.PublishLibraryResponse{}
	err = b.read(ctx, func(v *state.View) error {
		l, e, ok := v.Edition(digest)
		if !ok {
			return api.Refuse(api.UnknownLibrary, "", "the library was removed concurrently")
		}
		out.Library = protoLibrary(v, &l, &e)
		return nil
	})
	return out, err
}

// committed refuses a digest of which no part of a library is known.
func committed(v *state.View, field string, d abi.Digest) error {
	if found, ok := v.Blob(d); !ok || !found.Kinds.Has(state.BlobLibrary) {
		return api.Refuse(api.UnknownBlob, field, "no part of a library with digest %s is committed", d)
	}
	return nil
}

// haveParts refuses a header whose parts were not uploaded, or have other lengths.
// It also refuses a format that a member of the cluster might be unable to serve.
func haveParts(v *state.View, h *library.Header) error {
	if h.Encoder != "" && v.Level() < level.LibraryEncoders {
		return api.Refuse(api.Unsupported, "", "this cluster has level %d, and a library with an "+
			"encoder needs level %d: an admin can raise it with `cerberus cluster upgrade`", v.Level(),
			level.LibraryEncoders)
	}
	for _, part := range h.Blobs() {
		if err := committed(v, "header_digest", part.Digest); err != nil {
			return err
		}
		if found, _ := v.Blob(part.Digest); int64(found.SizeBytes) != part.Bytes {
			return api.Refuse(api.LibraryRefused, "header_digest", "the %s %s have %d bytes, not %d",
				part.What, part.Digest, found.SizeBytes, part.Bytes)
		}
	}
	return nil
}

// partDigests lists what a header names as the log wants it: sorted, each once.
func partDigests(h *library.Header) [][]byte {
	var list [][]byte
	for _, part := range h.Blobs() {
		list = append(list, part.Digest[:])
	}
	slices.SortFunc(list, bytes.Compare)
	return slices.CompactFunc(list, bytes.Equal)
}

// libraryRefusal is refusal for commands whose fields are those of the request.
func libraryRefusal(err error) error {
	var byState *state.Error
	if errors.As(err, &byState) && byState.Field == "name" {
		return &api.Error{
			Reason: api.Reason(byState.Code.String()), Message: byState.Message, Field: byState.Field,
			Fix: byState.Fix(),
		}
	}
	return refusal(err)
}

// RemoveLibrary implements LibraryService.
func (b *Libraries) RemoveLibrary(
	ctx context.Context, req *cerberusv1.RemoveLibraryRequest,
) (*cerberusv1.RemoveLibraryResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAuthor); err != nil {
		return nil, err
	}
	_, err := proposeCall(ctx, b.base, caller, &raftlogv1.RemoveLibrary{Name: req.GetName()})
	return &cerberusv1.RemoveLibraryResponse{}, libraryRefusal(err)
}

// ListLibraries implements LibraryService.
func (b *Libraries) ListLibraries(
	ctx context.Context, _ *cerberusv1.ListLibrariesRequest,
) (*cerberusv1.ListLibrariesResponse, error) {
	out := &cerberusv1.ListLibrariesResponse{}
	err := b.read(ctx, func(v *state.View) error {
		for _, l := range v.Libraries() {
			newest := l.Newest()
			out.Libraries = append(out.Libraries, protoLibrary(v, &l, &newest))
		}
		return nil
	})
	return out, err
}

func protoLibrary(v *state.View, l *state.Library, e *state.Edition) *cerberusv1.LibraryRecord {
	out := &cerberusv1.LibraryRecord{
		Name: l.Name, Author: l.Author[:], Serial: e.Serial, HeaderDigest: e.Header[:],
		PublishedMs: e.PublishedMS, Bytes: blobBytes(v, e.Header),
	}
	for _, d := range e.Parts {
		out.Bytes += blobBytes(v, d)
	}
	return out
}

// GetLibrary implements LibraryService. Its signature says that this node has made the hints
// itself: clients use none that only one node vouches for.
func (b *Libraries) GetLibrary(
	ctx context.Context, req *cerberusv1.GetLibraryRequest,
) (*cerberusv1.GetLibraryResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	if len(req.GetListHeaderDigest()) > 0 {
		return b.vouchForList(ctx, caller, req)
	}
	word := attest.LibraryCopy{Node: b.Self()}
	out := &cerberusv1.GetLibraryResponse{Node: word.Node[:]}
	err := b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleClient); err != nil {
			return err
		}
		l, ok := v.Library(req.GetName())
		if !ok {
			return api.Refuse(api.UnknownLibrary, "name", "no library is named %q", req.GetName())
		}
		newest := l.Newest()
		out.Library = protoLibrary(v, &l, &newest)
		word.Cluster, word.Name, word.Author = v.ClusterID(), l.Name, l.Author
		word.Serial, word.PublishedMS, word.Header = newest.Serial, newest.PublishedMS, newest.Header
		return nil
	})
	if err != nil {
		return nil, err
	}
	h, err := b.shelf.Header(ctx, word.Header)
	if err == nil {
		err = b.shelf.Ready(ctx, word.Header)
	}
	if err != nil {
		return nil, b.blobs.readRefusal(err, word.Header)
	}
	signature := b.Key.Sign(word.SigningDigest())
	out.Header, out.Signature = []byte(h.Text()), signature[:]
	return out, nil
}

// Scan implements LibraryService. Nothing of the call may be written anywhere: not to the log, not
// to a disk, and into no line of the node's own log.
func (b *Libraries) Scan(
	ctx context.Context, req *cerberusv1.ScanRequest,
) (*cerberusv1.ScanResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	receipt, newest := attest.ScanReceipt{
		Node: b.Self(), Header: abi.Digest(req.GetHeaderDigest()),
	}, false
	err := b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleClient); err != nil {
			return err
		}
		var ok bool
		if newest, ok = served(v, receipt.Header); !ok {
			return refuseEdition("header_digest")
		}
		receipt.Cluster = v.ClusterID()
		return nil
	})
	if err != nil {
		return nil, err
	}
	if err := b.shelf.Allow(caller.Address); err != nil {
		return nil, refusal(err)
	}
	answers, err := b.shelf.Answer(ctx, receipt.Header,
		req.GetTable() == cerberusv1.ScanTable_SCAN_TABLE_FETCH, req.GetQuestions())
	if err != nil {
		return nil, b.blobs.readRefusal(err, receipt.Header)
	}
	if !newest {
		b.shelf.Replaced(receipt.Header)
	}
	receipt.Questions = attest.QuestionsDigest(uint32(req.GetTable()), req.GetQuestions())
	receipt.Answers = attest.AnswersDigest(answers)
	receipt.AtMS = b.Time().UnixMilli()
	signature := b.Key.Sign(receipt.SigningDigest())
	out := &cerberusv1.ScanResponse{Receipt: &cerberusv1.ScanReceipt{
		Node: receipt.Node[:], HeaderDigest: receipt.Header[:], QuestionDigest: receipt.Questions[:],
		AnswerDigest: receipt.Answers[:], AtMs: receipt.AtMS, Signature: signature[:],
	}}
	if !req.GetReceiptOnly() {
		out.Answers = answers
	}
	return out, nil
}

// Hear makes a collection ready that was published, and drops one that is kept no longer.
func (b *Libraries) Hear(e state.Event) {
	if e.Kind != state.EventLibrary {
		return
	}
	kept := b.kept()
	newest, there := kept[e.Blob]
	switch {
	case !there:
		b.shelf.Drop(e.Blob)
	case newest:
		b.shelf.Prepare(e.Blob, func(err error) {
			b.Log.Warn("loading a published library failed", "header", e.Blob, "error", err)
		})
	}
	for header, newest := range kept {
		if !newest {
			b.shelf.Replaced(header)
		}
	}
}

// Wake unloads the collections that are no longer kept. Missing ones are loaded on demand.
func (b *Libraries) Wake() {
	kept := b.kept()
	for _, header := range b.shelf.Held() {
		if newest, there := kept[header]; !there {
			b.shelf.Drop(header)
		} else if !newest {
			b.shelf.Replaced(header)
		}
	}
}

// kept returns the headers of all collections that are kept, true for the newest of each name.
func (b *Libraries) kept() map[abi.Digest]bool {
	list := map[abi.Digest]bool{}
	// A log that is closed has no state; nobody asks any more then.
	_ = b.Raft.ReadStale(func(v *state.View) error {
		for _, l := range v.Libraries() {
			for i, e := range l.Editions {
				list[e.Header] = i == len(l.Editions)-1
			}
		}
		for _, s := range v.Seals() {
			if s.IsList() {
				list[s.Subject] = true
			}
		}
		return nil
	})
	return list
}

// refuseLevel refuses what the cluster's level does not have.
func refuseLevel(v *state.View) error {
	return api.Refuse(api.Unsupported, "", "this cluster has level %d, libraries need level %d: an "+
		"admin can raise it with `cerberus cluster upgrade`", v.Level(), level.Libraries)
}
