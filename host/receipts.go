package host

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/holdings"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	"github.com/cerberus-host/cerberus/host/internal/receipts"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// openReceipts connects what reads the cluster's receipts. They belong to the node that stores
// them, which votes and has no quota.
func (n *Node) openReceipts() *receipts.Store {
	return receipts.New(receipts.Config{
		Log: receiptLog{n.book}, Key: n.book.Key, Now: n.book.Time, Messages: n.opts.Log,
		Dir: n.opts.path("receipts"),
		Read: func(ctx context.Context, d abi.Digest, limit int64) ([]byte, error) {
			return n.replicas.ReadAll(ctx, d, limit, holdings.Read)
		},
		Keep: func(ctx context.Context, data []byte) (abi.Digest, error) {
			return n.service.Blobs.PutOwn(ctx, data, state.BlobReceipts, n.book.Self(), nil)
		},
		Sign: func(ctx context.Context, voter abi.Address, text string) ([]byte, error) {
			m, err := n.book.Member(voter)
			if err != nil {
				return nil, err
			}
			return n.net.peers.SignCheckpoint(ctx, m, text)
		},
	})
}

// receiptLog is the replicated log as receipts see it.
type receiptLog struct{ *logbook.Book }

var _ receipts.Log = receiptLog{}

// ReadStale implements receipts.Log.
func (l receiptLog) ReadStale(fn func(*state.View) error) error { return l.Raft.ReadStale(fn) }

// Read implements receipts.Log.
func (l receiptLog) Read(ctx context.Context, fn func(*state.View) error) error {
	return l.Raft.Read(ctx, fn)
}

// SealPage implements receipts.Log.
func (l receiptLog) SealPage(ctx context.Context, m *raftlogv1.SealPage) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}

// EraseNames implements receipts.Log.
func (l receiptLog) EraseNames(ctx context.Context, m *raftlogv1.EraseNames) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}

// ReplaceNames implements receipts.Log.
func (l receiptLog) ReplaceNames(ctx context.Context, m *raftlogv1.ReplaceNames) error {
	_, err := logbook.ProposeOwn(ctx, l.Book, m)
	return err
}
