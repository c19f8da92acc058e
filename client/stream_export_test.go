package client

import (
	"context"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/codec"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/seals"
)

// RankMembers returns the members in the order in which the client tries them.
func (c *Client) RankMembers(s *Seal) (ranked []abi.Address) {
	for _, m := range seals.NewRound(c.conn, s, nil).Members {
		ranked = append(ranked, m.Address)
	}
	return ranked
}

// KeepKeys sets whether the client keeps small keys, as it does large ones.
func (c *Client) KeepKeys(keep bool) { c.keepKeys = keep }

// AllowAnyControls permits controls in the blocks of every sealed Brain.
func (c *Client) AllowAnyControls() { c.anyControls = true }

func (c *Client) RevokeKeySet(ctx context.Context, set abi.Digest) { c.keyring.Revoke(ctx, set) }

// HasBlob reports whether the cluster serves a blob.
func (c *Client) HasBlob(ctx context.Context, d abi.Digest) bool {
	_, err := c.conn.Download(ctx, d, 1<<30)
	return err == nil
}

// DecodeScores decodes a protocol's scores for one request to a sealed Brain.
func (b *Brain) DecodeScores(ctx context.Context, request string, scores codec.Scores) error {
	parsed, _, err := b.parse([]byte(request))
	if err != nil {
		return err
	}

	block := &exchange.Block{Rows: []exchange.Row{{Request: parsed}}}
	batch, err := sealedGuest{brain: b}.Encode(ctx, block, nil)
	if err == nil {
		_, err = batch.Decode(ctx, scores)
	}
	return err
}

// SeriesGas returns the gas of ten runs, for a guest that needs 1,000 at first and then 1.
func (b *Brain) SeriesGas(ctx context.Context) (gas uint64) {
	p := &pace{Encode: budget{Gas: 1000, GasAgain: 1}}
	b.paced(ctx, p, series{phase: abi.PhaseEncode, count: 10}, func(s *share) {
		gas = 10 * s.ordinary.own
	})
	return gas
}
