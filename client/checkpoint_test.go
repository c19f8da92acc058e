package client_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/receipt"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// bookkeeper is a node that signs whatever tree it has.
type bookkeeper struct {
	cerberusv1connect.UnimplementedNodeServiceHandler
	cerberusv1connect.UnimplementedAccountServiceHandler

	keys  []*identity.Key
	signs int
	tree  *receipt.Tree
}

func (*bookkeeper) GetStatus(
	context.Context, *cerberusv1.GetStatusRequest,
) (*cerberusv1.GetStatusResponse, error) {
	return &cerberusv1.GetStatusResponse{ClusterId: slices.Repeat([]byte{7}, 32), Ready: true}, nil
}

func (b *bookkeeper) GetCheckpoint(
	_ context.Context, req *cerberusv1.GetCheckpointRequest,
) (*cerberusv1.GetCheckpointResponse, error) {
	c := receipt.Checkpoint{Cluster: strings.Repeat("07", 32), Size: b.tree.Size(), AtMS: 1}
	var err error
	if c.Root, err = b.tree.Root(c.Size); err != nil {
		return nil, err
	}
	out := &cerberusv1.GetCheckpointResponse{Checkpoint: &cerberusv1.Checkpoint{Text: c.Text()}}
	for i, key := range b.keys {
		who, sig := key.Address(), key.Sign(c.SigningDigest())
		out.Voters = append(out.Voters, &cerberusv1.Node{Address: who[:]})
		if i < b.signs {
			out.Checkpoint.Signatures = append(out.Checkpoint.Signatures,
				&cerberusv1.CheckpointSignature{Node: who[:], Signature: sig[:]})
		}
	}
	if since := req.GetSince(); since > 0 && since < c.Size {
		path, err := b.tree.ProveGrowth(since, c.Size, nil)
		if err != nil {
			return nil, err
		}
		for i := range path {
			out.Path = append(out.Path, path[i][:])
		}
	}
	return out, nil
}

// GetReceipt answers with the receipt after the one that is asked for.
func (*bookkeeper) GetReceipt(
	_ context.Context, req *cerberusv1.GetReceiptRequest,
) (*cerberusv1.GetReceiptResponse, error) {
	return &cerberusv1.GetReceiptResponse{
		Receipt: &cerberusv1.Receipt{Number: req.GetNumber() + 1, Task: []byte("another")},
	}, nil
}

// GetAccount answers with a payer that is no address.
func (*bookkeeper) GetAccount(
	_ context.Context, req *cerberusv1.GetAccountRequest,
) (*cerberusv1.GetAccountResponse, error) {
	return &cerberusv1.GetAccountResponse{
		Purse: &cerberusv1.Purse{Address: req.GetAddress(), Payer: []byte("short")},
	}, nil
}

// grow appends receipts of a Brain.
func (b *bookkeeper) grow(brain abi.BrainID, n int) {
	for range n {
		r := receipt.Receipt{Kind: receipt.Task, Brain: brain}
		b.tree.Add(r.Append(nil))
	}
}

// TestReceiptsContinue: who has seen the tree once notices when receipts are changed or dropped,
// whoever signs.
func TestReceiptsContinue(t *testing.T) {
	b := &bookkeeper{signs: 2, tree: &receipt.Tree{}}
	for range 3 {
		b.keys = append(b.keys, hosttest.Key(t))
	}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(b))
	mux.Handle(cerberusv1connect.NewAccountServiceHandler(b))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	u := newUser(t, server.URL)
	for _, n := range []int{5, 0, 3} {
		b.grow(1, n)
		if c, err := admin.New(u.Client).Checkpoint(t.Context()); err != nil || c.Size != b.tree.Size() {
			t.Fatalf("after %d more: %v", n, err)
		}
	}
	honest := b.tree
	for what, lie := range map[string]func(){
		"dropped": func() { b.grow(1, 7) },
		"changed": func() { b.grow(2, 8) },
		"changed, and more": func() {
			b.grow(2, 1)
			b.grow(1, 9)
		},
	} {
		b.tree = &receipt.Tree{}
		lie()
		_, err := admin.New(u.Client).Checkpoint(t.Context())
		if !errors.Is(err, client.ErrChanged) || !errors.Is(err, client.ErrVerification) {
			t.Errorf("receipts are %s: %v", what, err)
		}
	}
	b.tree, b.signs = honest, 1
	if _, err := admin.New(u.Client).Checkpoint(t.Context()); !errors.Is(err, client.ErrVerification) {
		t.Errorf("one of three signed: %v", err)
	}
}

// TestAnotherReceipt: what follows from a receipt is signed, so it has to be the one that is meant.
func TestAnotherReceipt(t *testing.T) {
	b := &bookkeeper{}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(b))
	mux.Handle(cerberusv1connect.NewAccountServiceHandler(b))
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	u := newUser(t, server.URL)
	for _, req := range []*cerberusv1.GetReceiptRequest{
		{Which: &cerberusv1.GetReceiptRequest_Number{Number: 7}},
		{Which: &cerberusv1.GetReceiptRequest_Task{Task: slices.Repeat([]byte{1}, 32)}},
	} {
		if r, err := admin.New(u.Client).BookedReceipt(t.Context(), req); !errors.Is(err,
			client.ErrVerification) {
			t.Errorf("asked for %v: %v, %v", req, r, err)
		}
	}
	if _, err := u.Account(t.Context(), abi.Address{1}); !errors.Is(err, client.ErrVerification) {
		t.Errorf("an account with a payer of 5 bytes: %v", err)
	}
}
