package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	shelf "github.com/cerberus-host/cerberus/host/internal/library"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Seals returns the backend of SealService.
func (s *Service) Seals() cerberusv1connect.SealServiceHandler {
	return &seals{s.base, s.Libraries.shelf}
}

type seals struct {
	*base

	shelf *shelf.Shelf
}

// PublishSeal implements SealService.
func (b *seals) PublishSeal(
	ctx context.Context, req *cerberusv1.PublishSealRequest,
) (*cerberusv1.PublishSealResponse, error) {
	caller := api.CallerFrom(ctx)
	var cmd *raftlogv1.PublishSeal
	var record *seal.Signed
	err := b.read(ctx, func(v *state.View) (err error) {
		if err := needSeals(v); err != nil {
			return err
		}
		if err := need(v, caller, state.RoleAuthor); err != nil {
			return err
		}
		if cmd, record, err = logcmd.PublishSeal(v.ClusterID(), caller.Address, req); err == nil {
			err = record.Check(v.ClusterID(), record.Name, b.Time())
		}
		if err != nil {
			return api.Refuse(api.InvalidArgument, "record", "%s", err)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	if record.Kind == seal.List {
		if err := b.checkList(ctx, record.Subject, req.GetPartDigests()); err != nil {
			return nil, err
		}
	}
	if _, err := proposeCall(ctx, b.base, caller, cmd); err != nil {
		return nil, libraryRefusal(err)
	}
	published, err := b.GetSeal(ctx, &cerberusv1.GetSealRequest{Name: record.Name})
	if err != nil {
		return nil, err
	}
	return &cerberusv1.PublishSealResponse{Seal: published.GetSeal()}, nil
}

// RemoveSeal implements SealService.
func (b *seals) RemoveSeal(
	ctx context.Context, req *cerberusv1.RemoveSealRequest,
) (*cerberusv1.RemoveSealResponse, error) {
	caller := api.CallerFrom(ctx)
	err := b.read(ctx, func(v *state.View) error {
		if err := needSeals(v); err != nil {
			return err
		}
		return need(v, caller, state.RoleAuthor)
	})
	if err != nil {
		return nil, err
	}
	_, err = proposeCall(ctx, b.base, caller, logcmd.RemoveSeal(req))
	return &cerberusv1.RemoveSealResponse{}, libraryRefusal(err)
}

// GetSeal implements SealService.
func (b *seals) GetSeal(
	ctx context.Context, req *cerberusv1.GetSealRequest,
) (*cerberusv1.GetSealResponse, error) {
	out := &cerberusv1.GetSealResponse{}
	err := b.read(ctx, func(v *state.View) error {
		s, ok := v.Seal(req.GetName())
		if !ok {
			return api.Refuse(api.UnknownSeal, "", "no seal is named %q", req.GetName())
		}
		out.Seal = protoSeal(v, &s)
		return nil
	})
	return out, err
}

// ListSeals implements SealService.
func (b *seals) ListSeals(
	ctx context.Context, req *cerberusv1.ListSealsRequest,
) (*cerberusv1.ListSealsResponse, error) {
	out := &cerberusv1.ListSealsResponse{}
	err := b.read(ctx, func(v *state.View) error {
		out.Seals, out.Removed = nil, v.RemovedSeals(req.GetName())
		for _, s := range v.Seals() {
			if req.GetName() == "" || req.GetName() == s.Name {
				out.Seals = append(out.Seals, protoSeal(v, &s))
			}
		}
		return nil
	})
	return out, err
}

func protoSeal(v *state.View, s *state.Seal) *cerberusv1.Seal {
	out := &cerberusv1.Seal{Record: s.Record, Brain: uint32(s.Brain), PublishedMs: s.PublishedMS}
	if price := v.Price(s.Brain); price > 0 {
		out.Price = typed.Amount(price).String()
	}
	for _, d := range s.Blobs() {
		out.Bytes += blobBytes(v, d)
	}
	return out
}

// needSeals refuses a call if the cluster's level has no seals.
func needSeals(v *state.View) error {
	if v.Level() >= level.Seals {
		return nil
	}
	return api.Refuse(api.Unsupported, "", "this cluster has level %d, seals need level %d: an "+
		"admin can raise it with `cerberus cluster upgrade`", v.Level(), level.Seals)
}
