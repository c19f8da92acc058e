package service

import (
	"context"
	"errors"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/study/ballot"
	"github.com/cerberus-host/cerberus/host/replica"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	"github.com/cerberus-host/cerberus/internal/study/credential"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Studies returns the backend of StudyService. A node calls it once.
func (s *Service) Studies() cerberusv1connect.StudyServiceHandler {
	return &studies{base: s.base, blobs: s.Blobs, ballots: ballot.NewVerifier()}
}

type studies struct {
	*base

	blobs   *Blobs
	ballots *ballot.Verifier
	// uploading has the studyUpload of each contribution and share that is being handled.
	uploading sync.Map
}

// studyUpload identifies a party's upload to a study.
type studyUpload struct {
	study abi.Digest
	party abi.Address
}

// OpenStudy implements StudyService.
func (b *studies) OpenStudy(
	ctx context.Context, req *cerberusv1.OpenStudyRequest,
) (*cerberusv1.OpenStudyResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd, err := logcmd.OpenStudy(req)
	if err != nil {
		return nil, api.Refuse(api.InvalidArgument, "", "%s", err)
	}
	if cmd.GetPay() > 0 {
		cmd.OrderSignature = typed.Canonical(caller.Typed)
	}
	err = proposeStep(ctx, b, caller, cmd)
	return &cerberusv1.OpenStudyResponse{}, err
}

// EndorseStudy implements StudyService.
func (b *studies) EndorseStudy(
	ctx context.Context, req *cerberusv1.EndorseStudyRequest,
) (*cerberusv1.EndorseStudyResponse, error) {
	caller := api.CallerFrom(ctx)
	cmd := logcmd.EndorseStudy(req)
	if repeated, err := checkStep(ctx, b, caller, cmd); err != nil || repeated {
		return &cerberusv1.EndorseStudyResponse{}, err
	}
	if _, err := credential.ParsePolicy(req.GetPolicy()); err != nil {
		return nil, api.Refuse(api.InvalidArgument, "policy", "%s", err)
	}
	_, err := proposeFor(ctx, b.base, caller, cmd)
	return &cerberusv1.EndorseStudyResponse{}, err
}

// AcceptStudy implements StudyService.
func (b *studies) AcceptStudy(
	ctx context.Context, req *cerberusv1.AcceptStudyRequest,
) (*cerberusv1.AcceptStudyResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeStep(ctx, b, caller, logcmd.AcceptStudy(req))
	return &cerberusv1.AcceptStudyResponse{}, err
}

// Withdraw implements StudyService.
func (b *studies) Withdraw(
	ctx context.Context, req *cerberusv1.WithdrawRequest,
) (*cerberusv1.WithdrawResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeStep(ctx, b, caller, logcmd.Withdraw(req))
	return &cerberusv1.WithdrawResponse{}, err
}

// CheckStudy implements StudyService.
func (b *studies) CheckStudy(
	ctx context.Context, req *cerberusv1.CheckStudyRequest,
) (*cerberusv1.CheckStudyResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeStep(ctx, b, caller, logcmd.CheckStudy(req))
	return &cerberusv1.CheckStudyResponse{}, err
}

// EndStudy implements StudyService.
func (b *studies) EndStudy(
	ctx context.Context, req *cerberusv1.EndStudyRequest,
) (*cerberusv1.EndStudyResponse, error) {
	caller := api.CallerFrom(ctx)
	err := proposeStep(ctx, b, caller, logcmd.EndStudy(req))
	return &cerberusv1.EndStudyResponse{}, err
}

// Contribute implements StudyService. It needs no role, so the cheap checks of the state come
// first, then the credential, and only then the disk and the log.
func (b *studies) Contribute(
	ctx context.Context, req *cerberusv1.ContributeRequest,
) (*cerberusv1.ContributeResponse, error) {
	caller := api.CallerFrom(ctx)
	done, err := b.beginUpload(req.GetStudy(), caller)
	if err != nil {
		return nil, err
	}
	defer done()
	cmd := logcmd.Contribute(caller.Address, req)
	if repeated, err := checkStep(ctx, b, caller, cmd); err != nil || repeated {
		return &cerberusv1.ContributeResponse{}, err
	}
	if err := b.verifyBallot(ctx, caller, req); err != nil {
		return nil, err
	}
	err = publishStep(ctx, b, caller, cmd, cmd.GetBlob(), req.GetData())
	return &cerberusv1.ContributeResponse{}, err
}

// verifyBallot refuses a contribution to a study of people unless its credential is valid. The
// state has accepted the rest of it.
func (b *studies) verifyBallot(
	ctx context.Context, caller api.Caller, req *cerberusv1.ContributeRequest,
) error {
	var s state.Study
	err := b.Raft.ReadStale(func(v *state.View) (err error) {
		s, err = findStudy(v, req.GetStudy())
		return err
	})
	if err != nil || !s.People() {
		return refusal(err)
	}
	err = b.ballots.Verify(ctx,
		ballot.Study{Digest: s.Study, File: s.File, Policy: s.Endorsement.Policy},
		caller.Address, req.GetNullifier(), req.GetData())
	switch {
	case errors.Is(err, ballot.ErrBusy):
		return api.Refuse(api.Busy, "", "%s", err)
	case errors.Is(err, ballot.ErrSize):
		return api.Refuse(api.BlobSize, "data", "%s", err)
	case errors.Is(err, ballot.ErrCredential):
		return api.Refuse(api.CredentialInvalid, "data", "%s", err)
	}
	return err
}

// GiveShare implements StudyService.
func (b *studies) GiveShare(
	ctx context.Context, req *cerberusv1.GiveShareRequest,
) (*cerberusv1.GiveShareResponse, error) {
	caller := api.CallerFrom(ctx)
	done, err := b.beginUpload(req.GetStudy(), caller)
	if err != nil {
		return nil, err
	}
	defer done()
	cmd := logcmd.GiveShare(caller.Address, req)
	if repeated, err := checkStep(ctx, b, caller, cmd); err != nil || repeated {
		return &cerberusv1.GiveShareResponse{}, err
	}
	err = publishStep(ctx, b, caller, cmd, cmd.GetBlob(), req.GetData())
	return &cerberusv1.GiveShareResponse{}, err
}

// beginUpload admits one upload of a party to a study at a time. Otherwise many different blobs
// with one credential would pass the checks together, and be stored before the log takes one.
func (b *studies) beginUpload(study []byte, caller api.Caller) (done func(), err error) {
	key := studyUpload{abi.Digest(study), caller.Address}
	if _, running := b.uploading.LoadOrStore(key, struct{}{}); running {
		return nil, api.Refuse(api.Busy, "", "another upload of %s to this study is in progress",
			caller.Address)
	}
	return func() { b.uploading.Delete(key) }, nil
}

// checkStep returns the refusal that the log would give to a step of a study, or reports that the
// step is already recorded. Parties need no role, and the log remembers every request that it
// refuses, so no step is proposed without this check.
func checkStep[B state.Body](
	ctx context.Context, b *studies, caller api.Caller, body B,
) (repeated bool, err error) {
	cmd, err := state.NewCommand(state.Request{
		Signer: caller.Address, Nonce: caller.Nonce, ExpiryMS: caller.ExpiryMS,
	}, body)
	if err != nil {
		return false, refusal(err)
	}
	err = b.read(ctx, func(v *state.View) (err error) {
		if err := needStudies(v); err != nil {
			return err
		}
		repeated, err = v.CheckStudyCommand(cmd, b.Time().UnixMilli())
		return err
	})
	return repeated, err
}

// proposeStep records a step that has no blob, unless it is already recorded.
func proposeStep[B state.Body](ctx context.Context, b *studies, caller api.Caller, body B) error {
	if repeated, err := checkStep(ctx, b, caller, body); err != nil || repeated {
		return err
	}
	_, err := proposeFor(ctx, b.base, caller, body)
	return err
}

// publishStep stores and replicates the blob of a checked step, and then records the step. commit
// is the part of body that describes data.
func publishStep[B state.Body](
	ctx context.Context, b *studies, caller api.Caller, body B, commit *raftlogv1.CommitBlob,
	data []byte,
) error {
	replicas := b.blobs.catalog.Replicas
	digest, err := replicas.Put(ctx, data, holdings.Upload)
	if err != nil {
		return refusal(err)
	}
	b.blobs.metrics.BlobIn(len(data))
	err = replicas.Publish(ctx, replica.Blob{Digest: digest, Bytes: int64(len(data))},
		func(ctx context.Context, holders []abi.Address) error {
			commit.Holders = logbook.Addresses(holders)
			_, err := proposeCall(ctx, b.base, caller, body)
			return catalog.RefusedByLog(err)
		})
	if errors.Is(err, &state.Error{Code: state.CodeNonceReused}) {
		// The same call has reached another node meanwhile, which chose other holders.
		if repeated, _ := checkStep(ctx, b, caller, body); repeated {
			return nil
		}
	}
	return refusal(err)
}

// needStudies refuses a call if the cluster's level has no studies.
func needStudies(v *state.View) error {
	if v.Level() >= level.Studies {
		return nil
	}
	return api.Refuse(api.Unsupported, "", "this cluster has level %d, studies need level %d: an "+
		"admin can raise it with `cerberus cluster upgrade`", v.Level(), level.Studies)
}
