package service

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/internal/feasible"
	"github.com/cerberus-host/cerberus/internal/remedy"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// asset is a Brain, a library, a seal or the setup, with the blobs that a question to it needs.
type asset struct {
	kind, name string
	number     abi.BrainID
	author     abi.Address
	blobs      []abi.Digest
}

// assets lists the active version of each Brain, the newest collection of each library, the
// seals, and the setup.
func assets(v *state.View) []asset {
	var list []asset
	for _, b := range v.Brains() {
		active, ok := b.Active()
		if !ok {
			continue
		}
		blobs := []abi.Digest{active.Module}
		if !active.Model.IsZero() {
			blobs = append(append(blobs, active.Model), active.ModelParts...)
		}
		list = append(list, asset{remedy.Brain, b.Name, b.ID, v.Owner(&b), blobs})
	}
	for _, l := range v.Libraries() {
		newest := l.Newest()
		list = append(list, asset{
			kind: remedy.Library, name: l.Name, author: l.Author,
			blobs: append([]abi.Digest{newest.Header}, newest.Parts...),
		})
	}
	for _, s := range v.Seals() {
		list = append(list, asset{remedy.Seal, s.Name, s.Brain, s.Author, s.Blobs()})
	}
	if setup := v.Setup(); !setup.IsZero() {
		list = append(list, asset{kind: remedy.Setup, blobs: []abi.Digest{setup.Key}})
	}
	return list
}

// unavailable returns nil if a live node holds each blob of the asset. It reports a lost blob in
// preference to one whose holders are silent. This node's own store overrides the log, which
// learns of a lost copy a little later.
func (b *Blobs) unavailable(v *state.View, a *asset) *cerberusv1.Unavailable {
	var found *cerberusv1.Unavailable
	for _, d := range a.blobs {
		record, known := v.Blob(d)
		live := known && b.catalog.Replicas.Has(d)
		var silent [][]byte
		for _, holder := range record.Holders {
			if n, member := v.Node(holder); member && holder != b.Self() {
				live = live || !n.Released
				silent = append(silent, holder[:])
			}
		}
		if live {
			continue
		}
		found = &cerberusv1.Unavailable{
			Kind: a.kind, Name: a.name, Number: uint32(a.number), Author: a.author[:], Blob: d[:],
			Holders: silent,
		}
		if len(silent) == 0 {
			break
		}
	}
	return found
}

// readRefusal is refusal for an error from reading the blob d or loading the asset that d belongs
// to. If a blob of that asset is lost, the refusal says who has to upload it again: a retry would
// not help the caller.
func (b *Blobs) readRefusal(err error, d abi.Digest) error {
	if !errors.Is(err, blob.ErrUnknown) && !errors.Is(err, blob.ErrDamaged) {
		return refusal(err)
	}
	var lost *cerberusv1.Unavailable
	// Without the state, the original error is all that is known.
	_ = b.Raft.ReadStale(func(v *state.View) error {
		list := assets(v)
		if i := slices.IndexFunc(list, func(a asset) bool {
			return slices.Contains(a.blobs, d)
		}); i >= 0 {
			lost = b.unavailable(v, &list[i])
		}
		return nil
	})
	if lost == nil || len(lost.GetHolders()) > 0 {
		return refusal(err)
	}
	return &api.Error{
		Reason: api.TaskBlobUnavailable, Fix: remedy.Lost(lost) + ".",
		Message: fmt.Sprintf("%s needs the blob sha256:%x, and every copy of it is lost or corrupt",
			remedy.Subject(lost), lost.GetBlob()),
	}
}

// Health returns the faults that this node's copy of the replicated state shows, or nil if the
// log is closed.
func (b *Nodes) Health() (h *cerberusv1.ClusterHealth) {
	_ = b.Raft.ReadStale(func(v *state.View) error {
		h = b.health(v)
		return nil
	})
	return h
}

func (b *Nodes) health(v *state.View) *cerberusv1.ClusterHealth {
	h := &cerberusv1.ClusterHealth{LogTimeMs: v.NowMS(), TimeMs: b.Now().UnixMilli()}
	// Log time lags by up to a minute in an idle cluster, and the next question would move it.
	if until := v.PricesPausedUntilMS(); until > b.Time().UnixMilli() {
		h.PricesPausedUntilMs = until
	}
	for _, a := range assets(v) {
		if u := b.blobs.unavailable(v, &a); u != nil {
			h.Unavailable = append(h.Unavailable, u)
		}
	}
	h.Bans = protoBans(v)
	var nodes []*cerberusv1.Node
	for _, n := range v.Nodes() {
		nodes = append(nodes, &cerberusv1.Node{Miner: n.Miner, Validator: n.Validator})
	}
	h.UnmetLimits = feasible.Unmet(protoPolicy(v.Policy()), nodes)
	return h
}
