package client

import (
	"fmt"

	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// checkQuoting returns an error unless a stream can have [Stream.OnQuote].
func (b *Brain) checkQuoting(table Stream) error {
	switch {
	case table.OnQuote == nil:
		return nil
	case !b.OnlyGarbles():
		return fmt.Errorf("%w: OnQuote needs a sealed Brain that was opened with GarbledAlways, because "+
			"the evidence of other answers would reveal a secret key", ErrUsage)
	case table.Journal != "":
		return fmt.Errorf("%w: OnQuote excludes a Journal", ErrUsage)
	}
	return nil
}

// completeQuote adds the Brain and the reply to the part of a quote that the protocol has made.
func (b *Brain) completeQuote(q *Quote, reply Reply) {
	q.Model = b.name
	q.Time = b.client.conn.Now().UTC()
	q.Author = b.Seal().Author
	q.Module = b.module

	if q.Result.Status != quote.Damaged {
		q.Result = quotedResult(reply)
	}
}

// passQuotes calls OnQuote for the answers to the first of some rows. With an error, it returns
// only the answers before the one that has failed.
//
// It runs in the job's goroutine. If the quotes waited for earlier rows, as the answers do, one
// slow call could keep thousands of them in memory.
func (s *stream) passQuotes(rows []*streamRow, answers []RowAnswer) ([]RowAnswer, error) {
	for i := range answers {
		q := answers[i].quote
		if q == nil {
			continue
		}
		answers[i].quote = nil

		q.Request = rows[i].Row.Request
		if err := s.OnQuote(rows[i].index, q); err != nil {
			return answers[:i], err
		}
	}
	return answers, nil
}
