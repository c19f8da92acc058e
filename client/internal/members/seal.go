package members

import (
	"bytes"
	"context"
	"slices"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Terms are the conditions under which the members of a seal answer.
type Terms struct {
	Record *seal.Signed
	// Brain is the slot under which questions are booked. Without one, calls need no voucher.
	Brain abi.BrainID
	// Price is that of one question, or empty.
	Price string
}

// A Seal supplies the terms for one module or list. Authors replace them whenever they sell, renew
// or change the members. Its methods are called concurrently.
type Seal interface {
	// Terms returns the newest known terms.
	Terms() Terms
	// Refresh asks the cluster for newer terms. It keeps the old ones if that fails.
	Refresh(ctx context.Context)
}

// Expired returns the refusal that a member would give for a record past its last day. cause may be
// nil.
func Expired(r *seal.Signed, cause error) error {
	return base.NewRPCError(base.ErrRefused, cause, base.RPCError{
		Doing: "ask " + r.Name, Code: connect.CodeFailedPrecondition, Reason: base.SealExpired,
		Message: "the seal's last day was " + r.LastDay.Format(time.DateOnly),
		Fix:     "Ask the author to renew it with `cerberus seal set`.",
	})
}

// Follow handles a call that was refused because the seal has been replaced. If the new record
// keeps the round's members and has no higher price, Follow updates the call and reports that it
// can be sent again. The call keeps its session, so neither a sale to another buyer nor a further
// member costs a second voucher.
func (r *Round) Follow(ctx context.Context, call *cerberusv1.SealCall) bool {
	r.cfg.Seal.Refresh(ctx)
	next := r.cfg.Seal.Terms()
	digest := next.Record.Digest()

	compatible := next.Record.Name == r.Record.Name && next.Brain == r.Brain &&
		voucher.Amount(next.Price) <= voucher.Amount(r.Price) && r.suitsMembers(next.Record)
	if !compatible || bytes.Equal(digest[:], call.GetSealDigest()) {
		return false
	}

	r.followed.Store(digest, next.Record)
	r.newest.Store(next.Record)
	call.SealDigest = digest[:]
	return true
}

// RecordOf returns the record that a call of the round names.
func (r *Round) RecordOf(call *cerberusv1.SealCall) *seal.Signed {
	stored, _ := r.followed.Load(abi.Digest(call.GetSealDigest()))
	if record, ok := stored.(*seal.Signed); ok {
		return record
	}
	return r.Record
}

// suitsMembers reports whether the round's members can answer under a record. A lone member cannot
// once the record has others, because its answers then need a second signature.
func (r *Round) suitsMembers(next *seal.Signed) bool {
	current := r.Record.Members
	if len(current) == 1 {
		return slices.Equal(next.Members, current)
	}

	removed := func(member abi.Address) bool { return !next.HasMember(member) }
	return !slices.ContainsFunc(current, removed)
}

// following calls send, whose request contains call, and repeats it after each [Round.Follow].
func (r *Round) following(ctx context.Context, call *cerberusv1.SealCall, send func() error) error {
	err := send()
	for range r.cfg.Policy.Renewals {
		if !base.RefusedFor(err, base.SealReplaced) || !r.Follow(ctx, call) {
			break
		}
		err = send()
	}
	return err
}
