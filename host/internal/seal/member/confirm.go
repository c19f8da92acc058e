package member

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ConfirmSeal implements MemberService. Once it has returned, no call of an older seal is counted.
func (m *Member) ConfirmSeal(
	ctx context.Context, req *cerberusv1.ConfirmSealRequest,
) (*cerberusv1.ConfirmSealResponse, error) {
	caller := api.CallerFrom(ctx)
	e, _, err := m.find(ctx, caller, req.GetCall())
	if r, ok := errors.AsType[*api.Error](err); ok && r.Reason == api.SealExpired &&
		req.GetReportOnly() {
		// find has checked all else, and has cached the entry unless it was replaced meanwhile.
		m.mu.Lock()
		if e = m.entries[abi.Digest(req.GetCall().GetSealDigest())]; e != nil {
			err = nil
		}
		m.mu.Unlock()
	}
	if err != nil {
		return nil, err
	}
	if caller.Address != e.record.Author {
		return nil, api.Refuse(api.PermissionDenied, "", "only %s, the author of %s, may confirm it",
			e.record.Author, e.record.Name)
	}
	t, err := m.terms(ctx, e)
	if err != nil {
		return nil, err
	}
	if err := m.store.link(e.record.ID(), t.secret); err != nil {
		return nil, m.storeError(ctx, err)
	}
	if req.GetReportOnly() {
		return m.report(ctx, e.record, t)
	}
	if err := m.runner.checkMemory(e); err != nil {
		return nil, err
	}
	accounts := append(slices.Collect(maps.Keys(t.quotas.Accounts)), abi.Address{}, caller.Address)
	slices.SortFunc(accounts, seal.CompareAddresses)
	counts, err := m.store.counts(t.secret, slices.Compact(accounts))
	if err != nil {
		return nil, m.storeError(ctx, err)
	}
	m.warm(e)
	return &cerberusv1.ConfirmSealResponse{Signature: e.record.Confirm(m.cfg.Key), Counts: counts}, nil
}
