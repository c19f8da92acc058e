package member

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ticketLabel separates the digests by which attempts are polled from the IDs of runs.
const ticketLabel = "cerberus member attempt v1"

// An access is a request's permission to wait for a run, and to get its answer.
type access struct {
	// run is nil if a poll names no run of its account and model.
	run *run
	// record is the one that the request has named, and for which its answer is signed.
	record *seal.Signed
	// started reports that the request has started the run.
	started bool
}

// A finder checks a request, and finds or starts its run.
type finder func(context.Context) (access, error)

// isOnline reports whether a request's wait_ms also covers the steps before its run.
//
// It does not for a call that is booked at once. Its client takes a pending response for progress,
// and would wait an hour for a member without a leader.
func isOnline(req *cerberusv1.RunRequest) bool {
	return req.GetWaitMs() > 0 && (!req.GetRedeem() || len(req.GetRun()) > 0)
}

// parseRequest returns the finder of a request, and the ID by which the request can be polled until
// it has a run, if there is one.
func (m *Member) parseRequest(
	ctx context.Context, caller api.Caller, req *cerberusv1.RunRequest,
) (_ finder, ticket []byte, err error) {
	var find finder
	var id abi.Digest
	if len(req.GetRun()) > 0 {
		find, id, err = m.parsePoll(caller, req)
	} else {
		find, id, err = m.parseQuestion(ctx, caller, req)
	}
	if err != nil || !isOnline(req) {
		return find, nil, err
	}

	call := req.GetCall()
	key := attemptKey{
		account: caller.Address, name: call.GetName(), record: string(call.GetSealDigest()),
		member: string(call.GetMember()), session: string(call.GetSession()), ticket: id,
	}
	detached := func(ctx context.Context) (access, error) { return m.attempts.do(ctx, key, find) }
	return detached, id[:], nil
}

// parseQuestion is [Member.parseRequest] for a request with inputs. Unless that is online, it also
// identifies the call.
func (m *Member) parseQuestion(
	ctx context.Context, caller api.Caller, req *cerberusv1.RunRequest,
) (_ finder, ticket abi.Digest, _ error) {
	q, err := parseQuery(req)
	if err != nil {
		return nil, ticket, err
	}

	info := q.info()
	asked := question{
		caller: caller, call: req.GetCall(), kind: seal.Brain, use: useAnswer, redeem: req.GetRedeem(),
		digest: info.digest, count: info.count, bulk: info.bulk, voucher: req.GetVoucher(),
	}
	if req.GetSignatureOnly() {
		asked.use = useSignature
	}

	if !isOnline(req) {
		a, err := m.identify(ctx, asked)
		find := func(ctx context.Context) (access, error) { return m.startRun(ctx, a, q, req) }
		return find, ticket, err
	}

	find := func(ctx context.Context) (access, error) {
		a, err := m.identify(ctx, asked)
		if err != nil {
			return access{}, err
		}
		return m.startRun(ctx, a, q, req)
	}
	ticket = abi.LabelledDigest(ticketLabel, info.digest[:], []byte{byte(asked.use)}, req.GetNonce())
	return find, ticket, nil
}

// parsePoll is [Member.parseRequest] for a request that names a run or an attempt.
func (m *Member) parsePoll(
	caller api.Caller, req *cerberusv1.RunRequest,
) (finder, abi.Digest, error) {
	id, err := abi.DigestFromBytes(req.GetRun())
	if err != nil {
		return nil, id, api.Refuse(api.InvalidArgument, "run", "it is not the ID of a run")
	}

	call := req.GetCall()
	find := func(ctx context.Context) (_ access, err error) {
		defer m.noteRefusal(&err)

		// A run that fails during the checks leaves the table, and its error would be lost.
		r := m.runs.lookup(id)

		e, _, err := m.findSeal(ctx, caller, call)
		if err != nil {
			return access{}, err
		}
		t, err := m.terms(ctx, e)
		if err != nil {
			return access{}, err
		}

		if r == nil || r.account != caller.Address || r.model != (model{t.secret, e.record.Subject}) {
			return access{}, nil
		}
		return access{run: r, record: e.record}, nil
	}
	return find, id, nil
}
