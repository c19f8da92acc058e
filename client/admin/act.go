package admin

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// signedActFor is the validity period of typed data. Nodes accept an expiry up to an hour ahead;
// the margin allows for clock skew.
const signedActFor = 55 * time.Minute

// Act signs an operation on the client's own units or licences as typed data, and submits it.
func (c *Client) Act(ctx context.Context, what typed.What) (*cerberusv1.ActResponse, error) {
	d, err := c.TypedData(ctx, c.conn.Address(), what)
	if err != nil {
		return nil, err
	}
	signature := c.conn.Identity.Sign(d.Digest())
	return c.ActSigned(ctx, d, signature[:])
}

// TypedData returns the message that the owner of an address must sign to authorize an operation on
// its units or licences. The message expires within an hour. Pass [typed.Data.JSON] to the owner's
// wallet, and submit the signature with [Client.ActSigned].
func (c *Client) TypedData(
	ctx context.Context, from abi.Address, what typed.What,
) (*typed.Data, error) {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	d := &typed.Data{
		Cluster: conn.ID, From: from, What: what,
		Expires: uint64(c.conn.Now().Add(signedActFor).Unix()),
	}
	if _, err := io.ReadFull(c.conn.Rand, d.Nonce[:]); err != nil {
		return nil, fmt.Errorf("generate nonce: %w", err)
	}
	return d, nil
}

// ActSigned submits typed data that its owner has signed, locally or in a wallet. It is idempotent.
func (c *Client) ActSigned(
	ctx context.Context, d *typed.Data, signature []byte,
) (*cerberusv1.ActResponse, error) {
	conn, err := c.conn.Connect(ctx, false)
	if err != nil {
		return nil, err
	}
	signature = typed.Canonical(signature)
	switch now := uint64(c.conn.Now().Unix()); {
	case d.Cluster != conn.ID:
		return nil, fmt.Errorf("%w: the transaction was signed for cluster %x, but the node belongs to "+
			"%x", client.ErrUsage,
			d.Cluster, conn.ID)
	case d.Expires <= now:
		return nil, fmt.Errorf("%w: the signed data expired at %s: create and sign it again", client.ErrUsage,
			time.Unix(int64(d.Expires), 0).UTC().Format(time.RFC3339))
	}
	if err := d.Verify(signature); err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	req := &cerberusv1.ActRequest{
		From: d.From[:], Expires: d.Expires, Nonce: d.Nonce[:], Signature: signature,
	}
	if err := writeAct(req, d.What); err != nil {
		return nil, err
	}
	resp, err := c.conn.Accounts.Act(ctx, req)
	return resp, base.WrapRPC(doing(d.What), err)
}

// doing describes an operation for error messages.
func doing(what typed.What) string {
	switch what.(type) {
	case *typed.Send:
		return "send units"
	case *typed.SetBond:
		return "set the bond"
	case *typed.Allow:
		return "set the allowance"
	case *typed.MintBrain:
		return "mint a Brain"
	case *typed.TransferBrain:
		return "transfer the Brain"
	case *typed.ReleaseBrain:
		return "release the Brain"
	case *typed.SetPrice:
		return "set the price"
	default:
		return "submit the signed transaction"
	}
}

// writeAct encodes an operation into a request.
func writeAct(req *cerberusv1.ActRequest, what typed.What) error {
	switch w := what.(type) {
	case *typed.Send:
		req.What = &cerberusv1.ActRequest_Send{Send: &cerberusv1.Send{
			To: w.To[:], Amount: w.Amount.String(), Note: w.Note,
		}}
	case *typed.SetBond:
		req.What = &cerberusv1.ActRequest_SetBond{SetBond: &cerberusv1.SetBond{
			Node: w.Node[:], Amount: w.Amount.String(),
		}}
	case *typed.Allow:
		req.What = &cerberusv1.ActRequest_Allow{Allow: &cerberusv1.Allow{
			Spender: w.Spender[:], Monthly: w.Monthly.String(), MaxPrice: w.MaxPrice.String(),
			Until: w.Until,
		}}
	case *typed.MintBrain:
		req.What = &cerberusv1.ActRequest_MintBrain{MintBrain: &cerberusv1.MintBrain{
			Route: w.Route, MaxCost: w.MaxCost.String(),
		}}
	case *typed.TransferBrain:
		req.What = &cerberusv1.ActRequest_TransferBrain{TransferBrain: &cerberusv1.TransferBrain{
			Brain: uint32(w.Brain), To: w.To[:],
		}}
	case *typed.ReleaseBrain:
		req.What = &cerberusv1.ActRequest_ReleaseBrain{ReleaseBrain: &cerberusv1.ReleaseBrain{
			Brain: uint32(w.Brain),
		}}
	case *typed.SetPrice:
		req.What = &cerberusv1.ActRequest_SetPrice{SetPrice: &cerberusv1.SetPrice{
			Brain: uint32(w.Brain), Price: w.Price.String(),
		}}
	default:
		return fmt.Errorf("%w: %T must be submitted through its own call", client.ErrUsage, what)
	}
	return nil
}
