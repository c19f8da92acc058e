package service

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/blob"
	"github.com/cerberus-host/cerberus/host/internal/pool"
	"github.com/cerberus-host/cerberus/internal/feasible"
	"github.com/cerberus-host/cerberus/internal/health"
	"github.com/cerberus-host/cerberus/internal/remedy"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// surveyRest is the pause after a survey, as a multiple of its duration. Any caller may ask for
	// one, and it holds up the log while it reads every blob's record.
	surveyRest    = 9
	surveyRestMax = time.Second
)

// examine returns the cluster as this node sees it, after a removal if that is not nil.
func (b *Blobs) examine(
	v *state.View, nodes []*cerberusv1.Node, removal *cerberusv1.RemoveNodeRequest,
) *health.Cluster {
	return health.New(health.Config{
		State: v, Nodes: nodes, Self: b.Self(), Has: b.catalog.Replicas.Has, Now: b.Time(),
		Removal: removal,
	})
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
		users := slices.DeleteFunc(v.Assets(),
			func(a state.Asset) bool { return !slices.Contains(a.Blobs, d) })
		if list := b.examine(v, protoNodes(v), nil).Unavailable(users...); len(list) > 0 {
			lost = list[0]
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
		h = b.health(v, protoNodes(v))
		return nil
	})
	return h
}

// SurveyHere is [Nodes.Health] with a survey. It asks no other node, so only the leader's result
// includes the seals that members refuse.
func (b *Nodes) SurveyHere() *cerberusv1.ClusterHealth {
	out, _ := b.survey(b.Last, nil, b.pulse.Heard(b.Last, false))
	return out.GetHealth()
}

// surveyLatest lists the nodes with the cluster's risks, as they would be after removal if that is
// not nil.
func (b *Nodes) surveyLatest(
	ctx context.Context, removal *cerberusv1.RemoveNodeRequest,
) (*cerberusv1.ListNodesResponse, error) {
	heard := b.heard(ctx)
	if err := b.read(ctx, func(*state.View) error { return nil }); err != nil {
		return nil, err
	}
	return b.survey(ctx, removal, heard)
}

// survey examines this node's copy of the state.
func (b *Nodes) survey(
	ctx context.Context, removal *cerberusv1.RemoveNodeRequest, heard beats,
) (*cerberusv1.ListNodesResponse, error) {
	if err := b.surveying.LockContext(ctx); err != nil {
		return nil, err
	}
	began := b.Now()
	defer func() {
		time.AfterFunc(min(surveyRest*b.Now().Sub(began), surveyRestMax), b.surveying.Unlock)
	}()
	out := &cerberusv1.ListNodesResponse{}
	list, nowMS := b.lister(heard, out), b.LogTime().UnixMilli()
	return out, refusal(b.Raft.ReadStale(func(v *state.View) error {
		err := list(v)
		b.blobs.examine(v, out.GetNodes(), removal).Survey(out.GetHealth())
		for _, s := range v.Stalls(nowMS) {
			out.Health.Stalls = append(out.Health.Stalls, &cerberusv1.Stall{
				Role: pool.Role(s.Verdict), Tasks: uint32(s.Tasks), WaitedMs: s.WaitedMS, Reason: s.Reason,
			})
		}
		return err
	}))
}

func (b *Nodes) health(v *state.View, nodes []*cerberusv1.Node) *cerberusv1.ClusterHealth {
	h := &cerberusv1.ClusterHealth{LogTimeMs: v.NowMS(), TimeMs: b.Now().UnixMilli()}
	// Log time lags by up to a minute in an idle cluster, and the next question would move it.
	if until := v.PricesPausedUntilMS(); until > b.Time().UnixMilli() {
		h.PricesPausedUntilMs = until
	}
	h.Unavailable = b.blobs.examine(v, nodes, nil).Unavailable(v.Assets()...)
	h.Bans = protoBans(v)
	var pools []*cerberusv1.Pool
	for _, p := range v.Pools() {
		if !p.Bonded() {
			pools = append(pools, &cerberusv1.Pool{Miner: p.Miner, Validator: p.Validator})
		}
	}
	h.UnmetLimits = feasible.Unmet(protoPolicy(v.Policy()), nodes, pools...)
	return h
}
