// Package timekeeper connects a node's [clock.Clock] with its sources, which are the log, the
// voters and signed requests, and with its uses: stamping commands and checking expiries.
package timekeeper

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/internal/clock"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// memberLife is the lifetime that nodes of every release give their own commands.
	memberLife = 10 * time.Minute
	// actLife bounds the lifetime of a signed transaction.
	actLife = state.RequestTTLMaxMS * time.Millisecond
	// watchInterval is the time between two comparisons of the wall clock with cluster time.
	watchInterval = 10 * time.Second
)

var errUnconfirmed = fmt.Errorf("%w: no second clock has confirmed the leader's time",
	raftstore.ErrUnavailable)

// Keeper keeps the cluster time of a node. It is safe for concurrent use.
type Keeper struct {
	*clock.Clock

	self   abi.Address
	voters atomic.Pointer[voters]
}

// New returns the Keeper of a node whose own clock is now. Until [Keeper.Attach] is called,
// cluster time is the wall clock.
func New(self abi.Address, now func() time.Time) *Keeper {
	k := &Keeper{self: self}
	k.Clock = clock.New(now, func() time.Time {
		if v := k.voters.Load(); v != nil {
			return v.log.LogTime()
		}
		return time.Time{}
	})
	return k
}

// Attach provides the log and the other nodes, which need the clock before they exist.
func (k *Keeper) Attach(log *raftstore.Node, peers *peer.Peers) {
	k.voters.Store(&voters{self: k.self, log: log, peers: peers})
}

// Run polls the voters' clocks until ctx is done.
func (k *Keeper) Run(ctx context.Context) { k.Clock.Run(ctx, k.voters.Load()) }

// Watch logs a warning while the wall clock differs from a confirmed cluster time, until ctx is
// done.
func (k *Keeper) Watch(ctx context.Context, log *slog.Logger) {
	tick := time.NewTicker(watchInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if s := k.Status(); s.Confirmed && s.Offset != 0 {
			log.WarnContext(ctx, "this node's clock differs from cluster time; set it by NTP",
				"ahead", s.Offset.Round(time.Second))
		}
	}
}

// Poll polls the voters' clocks once, unless cluster time is confirmed.
func (k *Keeper) Poll(ctx context.Context) {
	if !k.Status().Confirmed {
		k.Clock.Poll(ctx, k.voters.Load())
	}
}

// Stamp implements [raftstore.Config.Stamp]. While cluster time is in doubt, the expiry of a
// command that another machine made counts as a reading of that machine's clock.
func (k *Keeper) Stamp(cmd *raftlogv1.Command) (time.Time, error) {
	return k.stamp(cmd, k.standing)
}

func (k *Keeper) stamp(
	cmd *raftlogv1.Command, standing func(abi.Address) (member, known bool),
) (time.Time, error) {
	s, request := k.Status(), cmd.GetRequest()
	if !inDoubt(s) || len(request.GetSigner()) != abi.AddressBytes {
		return s.Time, nil
	}
	signer, expiry := abi.Address(request.GetSigner()), time.UnixMilli(request.GetExpiryMs())
	wall, tooLate := s.Time.Add(s.Offset), expiry.Sub(s.Time) > actLife
	member, known := standing(signer)
	act := cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_ACT
	join := cmd.GetType() == raftlogv1.CommandType_COMMAND_TYPE_JOIN_NODE
	switch {
	case (act || join) && !s.Confirmed && expiry.Before(wall):
		// No verifier has seen it, and it or its token may have expired while the node was down.
		return time.Time{}, errUnconfirmed
	case join:
		k.Witness(expiry, memberLife)
	case signer == k.self:
	case member && expiry.Add(-memberLife).Sub(wall).Abs() <= clock.Tolerance:
		// A member can confirm only this node's clock; otherwise it could confirm its own.
		k.Witness(wall.Add(clock.Tolerance), 2*clock.Tolerance)
	case member && tooLate && !s.Confirmed:
		return time.Time{}, errUnconfirmed
	case member:
	case act:
		if tooLate { // its lifetime is too long to tell a small error
			k.Witness(expiry, actLife)
		}
	case known:
		k.Witness(expiry, identity.ExpiryAheadMax)
	}
	return k.Now(), nil
}

// Authenticate is [identity.Verifier.Wrap] with cluster time in place of v.Now. While cluster time
// is in doubt, an authentic request from an account that may use the cluster is a witness.
func (k *Keeper) Authenticate(v identity.Verifier, next http.Handler) http.Handler {
	witness := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if caller, ok := identity.CallerFrom(r.Context()); ok && inDoubt(k.Status()) {
			if _, known := k.standing(caller.Address); known {
				k.Witness(time.UnixMilli(caller.ExpiryMS), identity.ExpiryAheadMax)
			}
		}
		next.ServeHTTP(w, r)
	})
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// The verifier reads the clock only after it has parsed the same header.
		signed, _ := identity.ParseSigned(r.Header.Get(identity.Header))
		own := v
		own.Now = func() time.Time {
			return k.For(time.UnixMilli(signed.ExpiryMS), identity.ExpiryAheadMax)
		}
		own.Wrap(witness).ServeHTTP(w, r)
	})
}

func inDoubt(s clock.Status) bool { return !s.Confirmed || s.Offset != 0 }

// standing reports whether an account is a member, and whether it may use the cluster at all.
func (k *Keeper) standing(who abi.Address) (member, known bool) {
	v := k.voters.Load()
	if v == nil {
		return false, false
	}
	// A closed log knows no account.
	_ = v.log.ReadStale(func(v *state.View) error {
		_, member = v.Node(who)
		known = v.Roles(who) != 0 || v.May(who, state.RoleClient)
		return nil
	})
	return member, known
}

// voters implements [clock.Voters] with raft's own list of members, which is there before the
// state is.
type voters struct {
	self  abi.Address
	log   *raftstore.Node
	peers *peer.Peers
}

// List implements [clock.Voters].
func (v *voters) List() []abi.Address {
	var list []abi.Address
	for _, m := range v.log.Members().List() {
		if m.Voter && m.Address != v.self {
			list = append(list, m.Address)
		}
	}
	return list
}

// Clock implements [clock.Voters].
func (v *voters) Clock(ctx context.Context, who abi.Address) (time.Time, error) {
	for _, m := range v.log.Members().List() {
		if m.Address == who {
			return v.peers.Clock(ctx, m.Member)
		}
	}
	return time.Time{}, fmt.Errorf("%w: %s is not a member", peer.ErrUnreachable, who)
}
