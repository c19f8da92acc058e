package service

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/internal/retry"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// RaiseLevel implements NodeService. Only the leader can do it: it learns which levels the other
// members support. A member that is downgraded after its report receives nothing once the entry
// exists; see raftstore.Config.OnLevel.
func (b *Nodes) RaiseLevel(
	ctx context.Context, req *cerberusv1.RaiseLevelRequest,
) (*cerberusv1.RaiseLevelResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAdmin); err != nil {
		return nil, err
	}
	if !b.Leading() {
		return nil, refusal(raftstore.ErrNotLeader)
	}
	members, err := b.census(ctx)
	if err != nil {
		return nil, err
	}
	level, err := members.choose(req.GetLevel())
	if err != nil || level <= members.level {
		return &cerberusv1.RaiseLevelResponse{Level: members.level}, err
	}
	if caller, err = b.inLogTime(caller); err != nil {
		return nil, refusal(err)
	}
	cmd, err := state.NewCommand(state.Request{
		Signer: caller.Address, Nonce: caller.Nonce, ExpiryMS: caller.ExpiryMS,
	}, &raftlogv1.RaiseLevel{Level: level})
	if err != nil {
		return nil, err
	}
	b.locate(cmd, caller)
	if _, err := b.Raft.ProposeHere(ctx, cmd); err != nil {
		return nil, refusal(err)
	}
	b.Log.InfoContext(ctx, "raised the cluster level: older binaries can no longer participate",
		"level", level, "by", caller.Address)
	return &cerberusv1.RaiseLevelResponse{Level: level}, nil
}

// census is what the members of a cluster know.
type census struct {
	// level is the cluster's.
	level   uint32
	members []member
}

// member is one of them. One that is silent is not known to know anything.
type member struct {
	state.Node

	silent  bool
	version string
	level   uint32
}

// census hears every member once more. It waits for those that do not speak for as long as a node
// may be silent.
func (b *Nodes) census(ctx context.Context) (census, error) {
	began := b.Now()
	for {
		out, complete, err := b.count(ctx, began)
		if err != nil || complete || b.Now().Sub(began) >= b.pulse.SilenceMax {
			return out, err
		}
		if err := retry.Sleep(ctx, logbook.RepeatPause); err != nil {
			return census{}, err
		}
	}
}

// count returns the members, and whether all of them were heard since a moment.
func (b *Nodes) count(ctx context.Context, since time.Time) (census, bool, error) {
	var out census
	err := b.read(ctx, func(v *state.View) error {
		out.level = uint32(v.Level())
		for _, n := range v.Nodes() {
			out.members = append(out.members, member{Node: n})
		}
		return nil
	})
	heard, complete := b.pulse.Heard(ctx, true), true
	for i := range out.members {
		m := &out.members[i]
		beat := heard[m.Address]
		m.silent = beat.GetHeardMs() < since.UnixMilli()
		m.version, m.level = beat.GetVersion(), beat.GetLevel()
		complete = complete && !m.silent
	}
	return out, complete, err
}

// choose returns the level that the cluster can be raised to: the one that is wanted or, if that is
// 0, the highest that all members know. It names those who stand in the way.
func (c *census) choose(wanted uint32) (uint32, error) {
	lowest, highest := c.members[0].level, uint32(0)
	for _, m := range c.members {
		lowest, highest = min(lowest, m.level), max(highest, m.level)
	}
	level := wanted
	if level == 0 {
		level = lowest
		if lowest <= c.level {
			level = highest
		}
	}
	var behind []string
	for _, m := range c.members {
		switch {
		case m.silent:
			behind = append(behind, fmt.Sprintf("%s at %s sends no heartbeats", m.Address, m.Endpoint))
		case m.level < level:
			behind = append(behind, fmt.Sprintf("%s at %s runs version %q, which supports level %d",
				m.Address, m.Endpoint, m.version, m.level))
		}
	}
	if len(behind) == 0 || level <= c.level {
		return level, nil
	}
	return 0, api.Refuse(api.MembersBehind, "", "the cluster stays at level %d, because not all members "+
		"are ready for level %d: %s", c.level, level, strings.Join(behind, "; "))
}
