package peer

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/mandate"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Propose implements peerv1connect.PeerServiceHandler. It answers when all outcomes are known:
// the log commits together what comes together.
func (s *service) Propose(
	ctx context.Context, req *peerv1.ProposeRequest,
) (*peerv1.ProposeResponse, error) {
	proposals := req.GetProposals()
	if len(proposals) == 0 || len(proposals) > batchProposalsMax {
		return nil, s.failed(ctx, fmt.Errorf("%w: %d proposals", ErrRefused, len(proposals)))
	}
	from := caller(ctx)
	resp := &peerv1.ProposeResponse{Outcomes: make([]*peerv1.Outcome, len(proposals))}
	var others sync.WaitGroup
	for i, p := range proposals[1:] {
		others.Go(func() { resp.Outcomes[i+1] = s.propose(ctx, from, p) })
	}
	resp.Outcomes[0] = s.propose(ctx, from, proposals[0])
	others.Wait()
	return resp, nil
}

// propose answers one proposal. Each has its own goroutine, which must not take the node down.
func (s *service) propose(
	ctx context.Context, from abi.Address, p *peerv1.Proposal,
) (out *peerv1.Outcome) {
	defer func() {
		if cause := recover(); cause != nil {
			s.Messages.ErrorContext(ctx, "a proposal panicked", "cause", fmt.Sprint(cause))
			out = &peerv1.Outcome{Error: &peerv1.ErrorDetail{Text: errInternal.Error()}}
		}
	}()
	act := p.GetCommand().GetType() == raftlogv1.CommandType_COMMAND_TYPE_ACT
	if (p.GetCall() != nil || act) && len(s.Cluster()) == 0 {
		// It was started again and does not lead yet. Without the cluster's id no signature holds,
		// which would be the client's fault.
		return &peerv1.Outcome{Error: s.words.detail(raftstore.ErrNotLeader)}
	}
	if err := s.mayPropose(from, p); err != nil {
		return &peerv1.Outcome{Error: s.words.detail(fmt.Errorf("%w: %w", ErrRefused, err))}
	}
	if o := p.GetCommand().GetOrigin(); o != nil {
		o.Node = from[:] // it took the request, whatever it says
	}
	resp, err := s.Log.ProposeHere(ctx, p.GetCommand())
	if err == nil || resp.Err() != nil {
		// What the state machine refuses is an answer like any other.
		return protoResponse(&resp)
	}
	detail := s.words.detail(err)
	if detail == nil {
		s.Messages.ErrorContext(ctx, "another node's proposal failed", "error", err)
		detail = &peerv1.ErrorDetail{Text: errInternal.Error()}
	}
	return &peerv1.Outcome{Error: detail}
}

// mayPropose checks in whose name a command is: the caller's, or that of a client who asked
// for it. For a node that joins its token speaks: the node called a member to hand it in.
func (s *service) mayPropose(from abi.Address, p *peerv1.Proposal) error {
	if p.GetCommand().GetType() == raftlogv1.CommandType_COMMAND_TYPE_JOIN_NODE {
		return nil
	}
	if p.GetCommand().GetType() == raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL {
		return fmt.Errorf("%w: only the leader may propose a higher level", mandate.ErrMandate)
	}
	if p.GetCommand().GetType() == raftlogv1.CommandType_COMMAND_TYPE_ACT {
		// It is signed by itself, and anybody may hand it in.
		return state.VerifyAct(hex.EncodeToString(s.Cluster()), p.GetCommand())
	}
	if p.GetCall() != nil {
		return mandate.Check(callFromProto(p.GetCall()), s.Cluster(), p.GetCommand())
	}
	if !bytes.Equal(p.GetCommand().GetRequest().GetSigner(), from[:]) {
		return fmt.Errorf("%w: %s forwarded it without the signer's request", mandate.ErrMandate, from)
	}
	if p.GetCommand().GetType() == raftlogv1.CommandType_COMMAND_TYPE_JUDGE_TASK {
		return checkVerdict(p.GetCommand().GetBody())
	}
	return nil
}

// ReadIndex implements peerv1connect.PeerServiceHandler.
func (s *service) ReadIndex(
	ctx context.Context, _ *peerv1.ReadIndexRequest,
) (*peerv1.ReadIndexResponse, error) {
	index, err := s.Log.ReadIndexHere(ctx)
	if err != nil {
		return nil, s.failed(ctx, err)
	}
	return &peerv1.ReadIndexResponse{Index: uint64(index)}, nil
}

// Heartbeat implements peerv1connect.PeerServiceHandler.
func (s *service) Heartbeat(
	ctx context.Context, req *peerv1.HeartbeatRequest,
) (*peerv1.HeartbeatResponse, error) {
	err := s.Beats.Heartbeat(ctx, caller(ctx), req)
	return &peerv1.HeartbeatResponse{}, s.failed(ctx, err)
}

// ListVoters implements peerv1connect.PeerServiceHandler.
func (s *service) ListVoters(
	ctx context.Context, _ *peerv1.ListVotersRequest,
) (*peerv1.ListVotersResponse, error) {
	s.tellClock(ctx)
	voters, err := s.Beats.Voters(ctx)
	if err != nil {
		return nil, s.failed(ctx, err)
	}
	resp := &peerv1.ListVotersResponse{}
	for _, v := range voters {
		resp.Voters = append(resp.Voters, v[:])
	}

	report := s.Beats.ReportLinks(caller(ctx))
	resp.UnreachableAt = report.UnreachableAt
	for _, v := range report.Linked {
		resp.Linked = append(resp.Linked, v[:])
	}
	return resp, nil
}

// ListBeats implements peerv1connect.PeerServiceHandler.
func (s *service) ListBeats(
	ctx context.Context, _ *peerv1.ListBeatsRequest,
) (*peerv1.ListBeatsResponse, error) {
	beats, err := s.Beats.Latest(ctx)
	return &peerv1.ListBeatsResponse{Beats: beats}, s.failed(ctx, err)
}

// ReadBlob implements peerv1connect.PeerServiceHandler.
func (s *service) ReadBlob(
	ctx context.Context, req *peerv1.ReadBlobRequest,
) (*peerv1.ReadBlobResponse, error) {
	data, total, err := s.Blobs.ReadBlob(ctx, caller(ctx), abi.Digest(req.GetDigest()),
		req.GetOffset(), int(req.GetLimit()))
	if err != nil {
		return nil, s.failed(ctx, err)
	}
	return &peerv1.ReadBlobResponse{Data: data, TotalBytes: total}, nil
}

// CopyBlob implements peerv1connect.PeerServiceHandler.
func (s *service) CopyBlob(
	ctx context.Context, req *peerv1.CopyBlobRequest,
) (*peerv1.CopyBlobResponse, error) {
	err := s.Blobs.CopyBlob(ctx, caller(ctx), Copy{
		Digest: abi.Digest(req.GetDigest()), Bytes: req.GetBytes(), Regions: req.GetRegions(),
		Committed: req.GetCommitted(), Owed: req.GetOwed(),
	})
	return &peerv1.CopyBlobResponse{}, s.failed(ctx, err)
}

// SignCheckpoint implements peerv1connect.PeerServiceHandler.
func (s *service) SignCheckpoint(
	ctx context.Context, req *peerv1.SignCheckpointRequest,
) (*peerv1.SignCheckpointResponse, error) {
	if s.Receipts == nil {
		return nil, s.failed(ctx, fmt.Errorf("%w: this node does not sign receipts", ErrRefused))
	}
	sig, err := s.Receipts.SignCheckpoint(ctx, req.GetText())
	if err != nil {
		return nil, s.failed(ctx, fmt.Errorf("%w: %w", ErrRefused, err))
	}
	return &peerv1.SignCheckpointResponse{Signature: sig[:]}, nil
}

// SignHolding implements peerv1connect.PeerServiceHandler.
func (s *service) SignHolding(
	ctx context.Context, req *peerv1.SignHoldingRequest,
) (*peerv1.SignHoldingResponse, error) {
	text, sig, err := s.Blobs.SignHolding(ctx, caller(ctx), abi.Digest(req.GetDigest()))
	if err != nil {
		return nil, s.failed(ctx, err)
	}
	return &peerv1.SignHoldingResponse{Text: text, Signature: sig[:]}, nil
}

// Announce implements peerv1connect.PeerServiceHandler.
func (s *service) Announce(
	ctx context.Context, req *peerv1.AnnounceRequest,
) (*peerv1.AnnounceResponse, error) {
	resp, err := s.Forming.Announce(ctx, caller(ctx), req)
	return resp, s.failed(ctx, err)
}

// Grant implements peerv1connect.PeerServiceHandler.
func (s *service) Grant(
	ctx context.Context, req *peerv1.GrantRequest,
) (*peerv1.GrantResponse, error) {
	err := s.Forming.Grant(ctx, caller(ctx), req)
	return &peerv1.GrantResponse{}, s.failed(ctx, err)
}

// Join implements peerv1connect.PeerServiceHandler.
func (s *service) Join(
	ctx context.Context, req *peerv1.JoinRequest,
) (*peerv1.JoinResponse, error) {
	resp, err := s.Forming.Join(ctx, caller(ctx), req)
	return resp, s.failed(ctx, err)
}
