package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// askNodes searches, and fetches four rows. From the moment that the search is signed, no answer
// changes what is sent: what is wrong with one is told at the end.
func (l *Library) askNodes(
	ctx context.Context, parts *libraryParts, question string, found *Found, cost *trafficSum,
) ([]library.Passage, error) {
	l.client.event(ctx, Event{Phase: "search"})
	numbers := embed.Question(question)
	q, err := parts.search.Ask(numbers[:])
	if err != nil {
		return nil, fmt.Errorf("encrypt the question: %w", err)
	}
	defer q.Forget()
	answer, err := l.search(ctx, q.Bytes(), cost)
	if err != nil {
		return nil, err
	}
	scores, failed := q.Open(answer)
	if failed != nil {
		failed = l.noAnswer(failed)
		scores = make([]int32, l.header.Passages)
	}
	l.client.event(ctx, Event{Phase: "read passages"})
	rows := rowsOf(scores, parts.index, l.header.Rows)
	from, data, err := l.fetch(ctx, parts, rows, cost)
	if err == nil {
		err = failed
	}
	if err != nil {
		return nil, err
	}
	found.RowsFrom = &Signer{from.address, from.url}
	var passages []library.Passage
	for i, row := range rows {
		if slices.Contains(rows[:i], row) {
			continue
		}
		of, err := parts.index.Open(row, data[i])
		if err != nil {
			found.RowsRefused++
		}
		passages = append(passages, of...)
	}
	return passages, nil
}

// noAnswer says who answered what cannot be opened.
func (l *Library) noAnswer(err error) error {
	return fmt.Errorf("%w: %s signed an invalid answer: %w", ErrVerification, l.nodes[0], err)
}

// fetch reads rows of texts, in one call. What is no row comes back as nothing.
func (l *Library) fetch(
	ctx context.Context, parts *libraryParts, rows [rowsFetched]int, cost *trafficSum,
) (from *libraryNode, data [rowsFetched][]byte, err error) {
	req := &cerberusv1.ScanRequest{
		HeaderDigest: l.record.digest[:], Table: cerberusv1.ScanTable_SCAN_TABLE_FETCH,
	}
	questions := make([]*scan.Question, len(rows))
	defer func() {
		for _, q := range questions {
			if q != nil {
				q.Forget()
			}
		}
	}()
	for i, row := range rows {
		one := make([]int32, l.header.Rows)
		one[row] = 1
		if questions[i], err = parts.fetch.Ask(one); err != nil {
			return nil, data, fmt.Errorf("encrypt a row index: %w", err)
		}
		req.Questions = append(req.Questions, questions[i].Bytes())
	}
	var resp *cerberusv1.ScanResponse
	for _, from = range l.nodes { // another one if the first cannot answer any more
		resp, err = from.scan(ctx, req, cost)
		if err == nil || ctx.Err() != nil {
			break
		}
	}
	if err != nil {
		return nil, data, err
	}
	for i, answer := range resp.GetAnswers()[:min(len(rows), len(resp.GetAnswers()))] {
		numbers, err := questions[i].Open(answer)
		if err != nil {
			continue // its digest is missed, and told with those of changed rows
		}
		data[i] = library.RowBytes(numbers)
	}
	return from, data, nil
}
