package service

import (
	"context"
	"encoding/hex"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	sealmember "github.com/cerberus-host/cerberus/host/internal/seal/member"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// MemberCluster returns the view of the cluster that the node needs as a member of seals.
func (s *Service) MemberCluster(replicas *replica.Store) sealmember.Cluster {
	return memberCluster{s.base, replicas}
}

// CheckReplay consumes the nonce of a signed call that does not enter the log. It refuses a call
// that was made before.
func (s *Service) CheckReplay(caller api.Caller) error { return s.base.once(caller) }

type memberCluster struct {
	*base

	replicas *replica.Store
}

// ID implements member.Cluster.
func (c memberCluster) ID() string { return hex.EncodeToString(c.Cluster()) }

// Find implements member.Cluster. It ignores a request for a stale read, with which a caller could
// ask a seal that its author has removed.
func (c memberCluster) Find(
	ctx context.Context, caller api.Caller, name string,
) (listing sealmember.Listing, err error) {
	find := func(v *state.View) error {
		s, ok := v.Seal(name)
		if err := need(v, caller, state.RoleClient); err != nil && s.Author != caller.Address {
			return err
		}
		if !ok {
			return api.Refuse(api.UnknownSeal, "", "no seal is named %q", name)
		}
		listing = sealmember.Listing{
			Record: s.Record, Brain: s.Brain, BlobBytesLeft: v.BlobBytesLeft(caller.Address),
		}
		if s.Brain == 0 {
			return nil
		}
		rate, err := v.Rate(s.Brain, order.SealSubject(s.Author, s.Name))
		listing.Price = rate.Price
		return err
	}
	err = c.patiently(ctx, func(ctx context.Context) error { return c.Raft.Read(ctx, find) })
	return listing, refusal(err)
}

// Records implements member.Cluster.
func (c memberCluster) Records() (records [][]byte) {
	// A closed log has no seals.
	_ = c.Raft.ReadStale(func(v *state.View) error {
		for _, s := range v.Seals() {
			records = append(records, s.Record)
		}
		return nil
	})
	return records
}

// Envelope implements member.Cluster.
func (c memberCluster) Envelope(
	ctx context.Context, digest abi.Digest, limit int64,
) ([]byte, error) {
	// Each sale brings a new envelope, without which a member that is low on disk would stop serving.
	data, err := c.replicas.ReadAllEvenIfFull(ctx, digest, limit, holdings.Run)
	if errors.Is(err, replica.ErrUnavailable) {
		return nil, &api.Error{
			Reason:  api.HoldersAway,
			Message: "the seal's envelope is missing or damaged here, and no other node can supply it",
			Fix:     "Retry later, or ask the author to replace it with `cerberus seal set`.",
		}
	}
	return data, refusal(err)
}
