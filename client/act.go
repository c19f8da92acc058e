package client

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// signedActFor is how long typed data counts: nodes take it up to an hour ahead, and clocks differ.
const signedActFor = 55 * time.Minute

// Act does something with the units or licences of the client's own address: it signs what is done
// as typed data and hands it in.
func (c *Client) Act(ctx context.Context, what typed.What) (*cerberusv1.ActResponse, error) {
	d, err := c.TypedData(ctx, c.Address(), what)
	if err != nil {
		return nil, err
	}
	signature := c.identity.Sign(d.Digest())
	return c.ActSigned(ctx, d, signature[:])
}

// TypedData returns what the owner of an address has to sign to do something with his units or
// licences, within an hour: his wallet shows [typed.Data.JSON]. [Client.ActSigned] hands it in.
func (c *Client) TypedData(
	ctx context.Context, from abi.Address, what typed.What,
) (*typed.Data, error) {
	conn, err := c.connect(ctx, false)
	if err != nil {
		return nil, err
	}
	d := &typed.Data{
		Cluster: conn.id, From: from, What: what,
		Expires: uint64(c.now().Add(signedActFor).Unix()),
	}
	if _, err := io.ReadFull(c.rand, d.Nonce[:]); err != nil {
		return nil, fmt.Errorf("generate nonce: %w", err)
	}
	return d, nil
}

// ActSigned hands in typed data that its owner signed, here or in a wallet. Done twice it does no
// more than once.
func (c *Client) ActSigned(
	ctx context.Context, d *typed.Data, signature []byte,
) (*cerberusv1.ActResponse, error) {
	conn, err := c.connect(ctx, false)
	if err != nil {
		return nil, err
	}
	signature = typed.Canonical(signature)
	switch now := uint64(c.now().Unix()); {
	case d.Cluster != conn.id:
		return nil, fmt.Errorf("%w: the transaction was signed for cluster %x, but the node belongs to "+
			"%x", ErrUsage,
			d.Cluster, conn.id)
	case d.Expires <= now:
		return nil, fmt.Errorf("%w: the signed data expired at %s: create and sign it again", ErrUsage,
			time.Unix(int64(d.Expires), 0).UTC().Format(time.RFC3339))
	}
	if err := d.Verify(signature); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUsage, err)
	}
	req := &cerberusv1.ActRequest{
		From: d.From[:], Expires: d.Expires, Nonce: d.Nonce[:], Signature: signature,
	}
	if err := writeAct(req, d.What); err != nil {
		return nil, err
	}
	resp, err := c.accounts.Act(ctx, req)
	return resp, wrapRPC(doing(d.What), err)
}

// doing says what is done, for errors.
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

// writeAct writes what is done into a request.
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
		return fmt.Errorf("%w: %T must be submitted through its own call", ErrUsage, what)
	}
	return nil
}
