package client

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/journal"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
)

// openJournal reads the entries of a stream's rows. It returns nil if the stream has no journal.
func (c *Client) openJournal(s Stream) (*journal.Journal, error) {
	if s.Journal == "" {
		return nil, nil //nolint:nilnil // A nil journal is valid.
	}
	log, err := journal.Open(&c.conn.Env, s.Journal, s.JournalDir, s.First)
	if err != nil {
		return nil, err
	}

	// The earlier run was killed before it could revoke these.
	for _, set := range log.KeySets() {
		c.keyring.MarkTemporary(set)
	}
	return log, nil
}

// chargeSkipped adds the payments of [journal.Journal.Skipped] to the cost of some rows.
func chargeSkipped(ctx context.Context, log *journal.Journal, rows []*streamRow) {
	for _, row := range rows {
		if questions, price := log.Skipped(ctx, row.index); questions > 0 {
			row.Cost.Lost += questions
			row.Cost.Price = (voucher.Amount(row.Cost.Price) + price).String()
		}
	}
}

// RecordedQuestions returns the number of a stream's questions to a sealed Brain that an earlier
// run has sent according to the journal. Those that it has paid for are fetched again for free.
func (b *Brain) RecordedQuestions(s Stream) (n int) {
	log, _ := b.client.openJournal(s) // AskStream reports the error.
	if log == nil {
		return 0
	}
	return log.Questions(s.Controls != nil)
}
