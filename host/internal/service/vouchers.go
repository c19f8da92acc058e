package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// Vouchers returns the backend of VoucherService for a node's sessions.
func (s *Service) Vouchers(sessions *voucher.Book) cerberusv1connect.VoucherServiceHandler {
	return &vouchers{s.base, sessions}
}

type vouchers struct {
	*base

	sessions *voucher.Book
}

// Pay implements VoucherService.
func (b *vouchers) Pay(
	ctx context.Context, req *cerberusv1.PayRequest,
) (*cerberusv1.PayResponse, error) {
	caller := api.CallerFrom(ctx)
	// A replayed call would reveal the session's token.
	if err := b.once(caller); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	resp, err := b.sessions.Pay(ctx, caller.Address, req)
	return resp, refusal(err)
}

// CloseSession implements VoucherService.
func (b *vouchers) CloseSession(
	ctx context.Context, req *cerberusv1.CloseSessionRequest,
) (*cerberusv1.CloseSessionResponse, error) {
	caller := api.CallerFrom(ctx)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	resp, err := b.sessions.Close(ctx, caller.Address, req)
	return resp, refusal(err)
}
