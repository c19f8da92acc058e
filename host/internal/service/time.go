package service

import (
	"bytes"
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/clock"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// times implements TimeService.
type times struct {
	*base

	clock *clock.Clock
}

// Times returns the backend of TimeService.
func (s *Service) Times(c *clock.Clock) cerberusv1connect.TimeServiceHandler {
	return times{s.base, c}
}

// GetTime implements TimeService.
func (b times) GetTime(
	ctx context.Context, _ *cerberusv1.GetTimeRequest,
) (*cerberusv1.GetTimeResponse, error) {
	s, self := b.clock.Status(), b.Self()
	out := &cerberusv1.GetTimeResponse{
		ClusterTimeMs: s.Time.UnixMilli(), ClockMs: s.Time.Add(s.Offset).UnixMilli(),
		Confirmed: s.Confirmed,
		Clocks:    []*cerberusv1.ClockOffset{{Node: self[:], OffsetMs: s.Offset.Milliseconds()}},
	}
	for who, offset := range s.Peers {
		out.Clocks = append(out.Clocks,
			&cerberusv1.ClockOffset{Node: who[:], OffsetMs: offset.Milliseconds()})
	}
	slices.SortFunc(out.GetClocks(), func(a, b *cerberusv1.ClockOffset) int {
		return bytes.Compare(a.GetNode(), b.GetNode())
	})
	err := b.read(ctx, func(v *state.View) error {
		out.LogTimeMs, out.Corrections = v.NowMS(), uint32(len(v.Rewinds()))
		out.Bans = protoBans(v)
		return nil
	})
	return out, err
}

func protoBans(v *state.View) (list []*cerberusv1.Ban) {
	for _, ban := range v.Bans(v.NowMS()) {
		list = append(list, &cerberusv1.Ban{Node: ban.Node[:], UntilMs: ban.UntilMS})
	}
	return list
}

// SetTime implements TimeService. Only the leader can do it, because the command depends on
// its log.
func (b times) SetTime(
	ctx context.Context, req *cerberusv1.SetTimeRequest,
) (*cerberusv1.SetTimeResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	if err := b.needLevel(ctx, level.TimeRepair); err != nil {
		return nil, err
	}
	if !b.Leading() {
		return nil, refusal(raftstore.ErrNotLeader)
	}
	to := time.UnixMilli(req.GetTimeMs())
	if off := to.Sub(b.clock.Now()); off.Abs() > state.AheadMaxMS*time.Millisecond {
		return nil, &api.Error{
			Reason: api.InvalidArgument, Field: "time_ms",
			Message: "your clock differs from the cluster's by " + off.Round(time.Second).String(),
			Fix:     "Compare the clocks with `cerberus cluster time`, and correct the wrong one.",
		}
	}
	cmd := logcmd.SetTime(req)
	var err error
	if cmd.ForgottenMs, err = b.Raft.ForgottenExpiry(to); err != nil {
		return nil, refusal(err)
	}
	resp, err := proposeFor(ctx, b.base, caller, cmd)
	if err != nil || resp.Existing {
		return &cerberusv1.SetTimeResponse{}, err
	}
	b.Log.WarnContext(ctx, "set log time back", "from", time.UnixMilli(req.GetFromMs()), "to", to,
		"by", caller.Address)
	return &cerberusv1.SetTimeResponse{Changed: true, RefusedUntilMs: cmd.GetForgottenMs()}, nil
}

// LiftBan implements TimeService.
func (b times) LiftBan(
	ctx context.Context, req *cerberusv1.LiftBanRequest,
) (*cerberusv1.LiftBanResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	if err := b.needLevel(ctx, level.LiftedBans); err != nil {
		return nil, err
	}
	resp, err := proposeFor(ctx, b.base, caller, logcmd.LiftBan(req))
	return &cerberusv1.LiftBanResponse{Changed: !resp.Existing}, err
}

// expiredEarly reports whether log time would refuse a call that this node has found valid,
// because log time is ahead.
func (c *base) expiredEarly(caller api.Caller) bool {
	logMS := c.Raft.LogTime().UnixMilli()
	return caller.ExpiryMS < logMS &&
		logMS > min(c.Now().UnixMilli(), c.Time().UnixMilli())+state.AheadMaxMS
}

// inLogTime lets an admin's call through a log time that is ahead, for the steps that precede its
// repair. It moves the call's expiry, which only the leader can do: a forwarded command has to
// match the signed call.
func (c *base) inLogTime(caller api.Caller) (api.Caller, error) {
	if !c.expiredEarly(caller) {
		return caller, nil
	}
	if !c.Leading() {
		return caller, raftstore.ErrNotLeader
	}
	caller.ExpiryMS, caller.Typed = c.LogTime().Add(identity.ExpiryAheadMax).UnixMilli(), nil
	return caller, nil
}

// removeForRepair removes a node for an admin whose call has [base.expiredEarly]: a lost member
// would otherwise block the upgrade that the repair needs. Replicas verify the signature of this
// command, so the leader proposes it in its own name.
func (c *base) removeForRepair(
	ctx context.Context, caller api.Caller, cmd *raftlogv1.RemoveNode,
) error {
	if err := c.permit(ctx, caller, state.RoleAdmin); err != nil {
		return err
	}
	if !c.Leading() {
		return refusal(raftstore.ErrNotLeader)
	}
	if err := c.once(caller); err != nil {
		return err
	}
	c.Log.WarnContext(ctx, "removing a node while log time is ahead", "by", caller.Address)
	_, err := logbook.ProposeOwn(ctx, c.Book, cmd)
	return refusal(err)
}
