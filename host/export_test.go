package host

import (
	"context"
	"encoding/hex"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Forge has the node keep other bundles than those that it makes. It is called before the
// first proof is owed.
func (n *Node) Forge(change func(bundle []byte) []byte) {
	keep := n.keep
	n.keep = func(
		ctx context.Context, data []byte, t *state.Task,
	) (abi.Digest, error) {
		return keep(ctx, change(data), t)
	}
}

// RaiseLevel raises the level in an admin's name without asking whether the members are ready: one
// of them became older since.
func (n *Node) RaiseLevel(ctx context.Context, admin abi.Address, level uint32) error {
	_, err := logbook.ProposeAs(ctx, n.book, admin, &raftlogv1.RaiseLevel{Level: level})
	return err
}

// Signed proposes a command that the owner of a key signed as every replica wants it.
func Signed[B state.Body](ctx context.Context, n *Node, key *identity.Key, body B) error {
	nonce, err := n.book.RandomBytes(state.NonceBytesMax)
	if err != nil {
		return err
	}
	if _, act := any(body).(*raftlogv1.Act); !act {
		nonce = nonce[:state.NonceBytesMin]
	}
	cmd, err := state.NewSignedCommand(state.Request{
		Signer: key.Address(), Nonce: nonce,
		ExpiryMS: n.book.LogTime().Add(time.Minute).Truncate(time.Second).UnixMilli(),
	}, hex.EncodeToString(n.book.Cluster()), func(d abi.Digest) attest.Signature {
		return attest.Signature(key.Sign(d))
	}, body)
	if err == nil {
		_, err = n.book.Raft.Propose(ctx, cmd)
	}
	return err
}

// PaidOnResult are rules for units by which the node gets the whole price.
func PaidOnResult() *raftlogv1.SetNetwork {
	return &raftlogv1.SetNetwork{Terms: &raftlogv1.Terms{
		PaidOn: raftlogv1.PaidOn_PAID_ON_RESULT, MinerShare: 100,
	}}
}

// LogEntries returns the number of the log's last entry.
func (n *Node) LogEntries() uint64 {
	s, err := n.book.Raft.Stats()
	if err != nil {
		return 0
	}
	return uint64(s.LastIndex)
}

// SealReceipts stores the full pages of receipts, without waiting until the node does, and returns
// how many have left the state.
func (n *Node) SealReceipts(ctx context.Context) (sealed uint64, err error) {
	if err := n.receipts.Seal(ctx); err != nil {
		return 0, err
	}
	err = n.book.Raft.ReadStale(func(v *state.View) error {
		sealed = v.Receipts().Sealed
		return nil
	})
	return sealed, err
}

// Spend deducts the work of a call from a session, as a service that takes vouchers does.
func (n *Node) Spend(ctx context.Context, token []byte, work uint64) error {
	_, err := n.vouchers.Spend(ctx, token, work)
	return err
}

// Redeem books a voucher that is addressed to the node.
func (n *Node) Redeem(ctx context.Context, request state.Request, m *raftlogv1.Redeem) error {
	cmd, err := state.NewCommand(request, m)
	if err == nil {
		_, err = n.book.Raft.Propose(ctx, cmd)
	}
	return err
}
