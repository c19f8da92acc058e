package peer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

const (
	// blobTimeout bounds one piece of a blob.
	blobTimeout = time.Minute
	// copyBytesPerSecond is the least speed at which a node has to copy a blob.
	copyBytesPerSecond = 1 << 20
	// versionBytesMax bounds what a node calls its program: 100 characters in the schema.
	versionBytesMax = 400
)

// ask makes a call and turns its error into what the other node's backend returned, or into
// [ErrUnreachable].
func ask[Req, Resp any](
	ctx context.Context, p *Peers, to raftstore.Member, timeout time.Duration, req Req,
	call func(*link, context.Context, Req) (Resp, error),
) (Resp, error) {
	var none Resp
	l, err := p.link(to)
	if err != nil {
		return none, err
	}
	ctx, cancel, _ := begin(ctx, timeout)
	defer cancel()
	resp, err := call(l, ctx, req)
	if err == nil {
		return resp, nil
	}
	remoteErr := p.words.decode(err)
	if remoteErr == nil {
		p.missed(to.Address)
		remoteErr = errors.Join(ErrUnreachable, err)
	}
	return none, fmt.Errorf("node %s: %w", to.Address, remoteErr)
}

// Heartbeat tells the leader that this node is alive, and reports its activity.
func (p *Peers) Heartbeat(
	ctx context.Context, leader raftstore.Member, beat *peerv1.HeartbeatRequest,
) error {
	_, err := ask(ctx, p, leader, callTimeout, beat, (*link).Heartbeat)
	return err
}

// Beats returns the latest heartbeat that the leader has from each member.
func (p *Peers) Beats(ctx context.Context, leader raftstore.Member) ([]*peerv1.Beat, error) {
	resp, err := ask(ctx, p, leader, callTimeout, &peerv1.ListBeatsRequest{}, (*link).ListBeats)
	if err != nil {
		return nil, err
	}
	for _, b := range resp.GetBeats() {
		if len(b.GetAddress()) != abi.AddressBytes || len(b.GetVersion()) > versionBytesMax {
			return nil, fmt.Errorf("%w: %s reported a malformed heartbeat", ErrAnswer, leader.Address)
		}
	}
	return resp.GetBeats(), nil
}

// Voters returns who votes, as another voter knows it.
func (p *Peers) Voters(ctx context.Context, of raftstore.Member) ([]abi.Address, error) {
	resp, err := ask(ctx, p, of, callTimeout, &peerv1.ListVotersRequest{}, (*link).ListVoters)
	if err != nil {
		return nil, err
	}
	return parseVoters(of.Address, resp.GetVoters())
}

// ReadBlob reads at most limit bytes of a blob that a node has, 1 to 1 MiB, from offset on,
// and returns them and the size of the whole.
func (p *Peers) ReadBlob(
	ctx context.Context, from raftstore.Member, d abi.Digest, offset int64, limit int,
) (data []byte, total int64, err error) {
	resp, err := ask(ctx, p, from, blobTimeout, &peerv1.ReadBlobRequest{
		Digest: d[:], Offset: offset, Limit: int32(limit),
	}, (*link).ReadBlob)
	if err != nil {
		return nil, 0, err
	}
	if len(resp.GetData()) > limit || resp.GetTotalBytes() < offset+int64(len(resp.GetData())) {
		return nil, 0, fmt.Errorf("%w: %s sent %d bytes of %s", ErrAnswer, from.Address,
			len(resp.GetData()), d)
	}
	return resp.GetData(), resp.GetTotalBytes(), nil
}

// Copy describes a blob that a node is to copy.
type Copy struct {
	Digest abi.Digest
	// Bytes is the size of the blob.
	Bytes int64
	// Regions are those that the blob may lie in, sorted; none means everywhere.
	Regions []string
	// Committed is set if the log names the blob already.
	Committed bool
	// Owed is set for the result or proof of an accepted task.
	Owed bool
}

// CopyBlob has a node fetch a blob from this one, and returns when its copy is on stable storage.
func (p *Peers) CopyBlob(ctx context.Context, to raftstore.Member, c Copy) error {
	timeout := blobTimeout + time.Duration(c.Bytes/copyBytesPerSecond)*time.Second
	_, err := ask(ctx, p, to, timeout, &peerv1.CopyBlobRequest{
		Digest: c.Digest[:], Bytes: c.Bytes, Regions: c.Regions, Committed: c.Committed, Owed: c.Owed,
	}, (*link).CopyBlob)
	return err
}

// SignHolding returns a node's word on whether and when it had a blob. The signature is not
// checked.
func (p *Peers) SignHolding(
	ctx context.Context, node raftstore.Member, d abi.Digest,
) (text []byte, sig identity.Signature, err error) {
	resp, err := ask(ctx, p, node, callTimeout, &peerv1.SignHoldingRequest{Digest: d[:]},
		(*link).SignHolding)
	if err != nil {
		return nil, sig, err
	}
	if len(resp.GetSignature()) != len(sig) {
		return nil, sig, fmt.Errorf("%w: %s sent a signature of %d bytes", ErrAnswer, node.Address,
			len(resp.GetSignature()))
	}
	copy(sig[:], resp.GetSignature())
	return resp.GetText(), sig, nil
}

// SignCheckpoint returns a voter's signature over a root of the receipts. It is not checked.
func (p *Peers) SignCheckpoint(
	ctx context.Context, voter raftstore.Member, text string,
) ([]byte, error) {
	resp, err := ask(ctx, p, voter, callTimeout, &peerv1.SignCheckpointRequest{Text: text},
		(*link).SignCheckpoint)
	if err != nil {
		return nil, err
	}
	return resp.GetSignature(), nil
}
