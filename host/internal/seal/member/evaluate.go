package member

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Evaluate implements MemberService. It evaluates all keys of the call or none.
func (m *Member) Evaluate(
	ctx context.Context, req *cerberusv1.EvaluateRequest,
) (*cerberusv1.EvaluateResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := m.checkReplay(caller); err != nil {
		return nil, err
	}
	release := m.cfg.Sessions.Hold(req.GetCall().GetSession())
	defer release()

	blinded := req.GetElements()
	a, err := m.admit(ctx, question{
		caller: caller, call: req.GetCall(), kind: seal.List, use: useAnswer,
		count: len(blinded) / list.ElementBytes, digest: abi.SumDigest(blinded),
	})
	if err != nil {
		return nil, err
	}
	defer a.release()
	if _, err := list.CountElements(blinded); err != nil {
		return nil, api.Refuse(api.InvalidArgument, "elements", "%s", err)
	}
	key, err := list.ParseSecretKey(a.seal.secret)
	if err != nil {
		return nil, api.Refuse(api.EnvelopeInvalid, "", "the envelope of %s does not hold a list's key",
			a.seal.record.Name)
	}
	if err := a.count(ctx); err != nil {
		return nil, err
	}
	evaluated, proof, err := key.Evaluate(blinded)
	if err != nil {
		return nil, err
	}
	return &cerberusv1.EvaluateResponse{Elements: evaluated, Proof: proof, Left: a.left}, nil
}
