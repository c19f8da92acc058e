package client

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// MembersProbe lets tests call the members of a list without fetching its rows.
type MembersProbe struct {
	members *members.Round
	wallet  *voucher.Wallet
	public  list.PublicKey
}

func (c *Client) ProbeMembers(s *Seal, public list.PublicKey, p Payment) MembersProbe {
	w := c.newWallet(p)
	return MembersProbe{seals.NewRound(c.conn, s, w), w, public}
}

// Evaluate has n keys evaluated, and returns how many were and the reason for the rest.
func (m MembersProbe) Evaluate(ctx context.Context, n int) (done int, reason string, err error) {
	var request *list.Request
	var last *cerberusv1.SealCall
	send := func(ctx context.Context, at *members.Call) (err error) {
		if at.Header != last {
			keys := make([][]byte, at.Count)
			for i := range keys {
				keys[i] = fmt.Append(nil, at.First+i)
			}
			if request, err = list.Blind(m.public, keys); err != nil {
				return err
			}
			last = at.Header
		}
		resp, err := at.Client.Evaluate(ctx,
			&cerberusv1.EvaluateRequest{Call: at.Header, Elements: request.Blinded()})
		if err != nil {
			return err
		}
		if _, _, err := request.Finalize(resp.GetElements(), resp.GetProof()); err != nil {
			return fmt.Errorf("%w: %w", ErrVerification, err)
		}
		return nil
	}
	done, err = m.members.AskAll(ctx, n, list.BatchMax, send)
	if err != nil {
		reason = base.ReasonOf(err)
	}
	return done, reason, err
}

// AnswerForSignature pays a member other than first for a signature, and asks it for an answer.
func (m MembersProbe) AnswerForSignature(ctx context.Context, first abi.Address) (reason string) {
	request, err := list.Blind(m.public, [][]byte{{1}})
	if err != nil {
		return err.Error()
	}
	reason = "the voucher was refused"
	one := members.Demand{Least: 1, Most: 1}
	_ = m.members.Cosign(ctx, first, one, func(ctx context.Context, at *members.Call) error {
		_, err := at.Client.Evaluate(ctx,
			&cerberusv1.EvaluateRequest{Call: at.Header, Elements: request.Blinded()})
		reason = base.ReasonOf(base.WrapRPC("", err))
		return err
	})
	return reason
}

// PayForBlock pays for the answer to a block and for its signature, but sends no call. It returns
// the number of rows that each covers.
func (m MembersProbe) PayForBlock(ctx context.Context, rows int) (answered, signed int, err error) {
	var first abi.Address
	d := members.Demand{Reserve: true, Cosigned: true, Least: 1, Most: rows}
	answered, err = m.members.Ask(ctx, d, func(_ context.Context, at *members.Call) error {
		first = at.Member
		return nil
	})
	if err != nil {
		return 0, 0, err
	}
	d.Least, d.Most = answered, answered
	err = m.members.Cosign(ctx, first, d, func(_ context.Context, at *members.Call) error {
		signed = at.Count
		return nil
	})
	return answered, signed, err
}

func (m MembersProbe) HangUp(ctx context.Context) Cost {
	return m.members.End(ctx).Charge(m.wallet)
}

func (c *Client) MemberTransport(node *url.URL, member abi.Address) http.RoundTripper {
	return c.conn.Transport.MemberTransport(node, member)
}
