package client

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/library"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fetchedRows are the rows of one question as a node sent them.
type fetchedRows struct {
	numbers []int
	data    [][]byte
	// from has the node that answered each call.
	from []*libraryNode
	// scores are those of the search, for all passages.
	scores []int32
}

// askNodes searches, fetches rows and hangs up. From the moment that the search is signed, no
// answer changes the calls: an invalid one is reported at the end.
func (l *Library) askNodes(
	ctx context.Context, parts *libraryParts, q *libraryQuestion, cost *trafficSum,
) (_ *fetchedRows, err error) {
	defer l.client.conn.Transport.CloseIdle()
	if err := l.checkNewNode(ctx, parts, cost); err != nil {
		return nil, err
	}
	l.client.event(ctx, Event{Phase: "search"})
	if err := l.checkAtRandom(ctx, parts, cost); err != nil {
		return nil, err
	}
	secret, err := parts.search.Ask(q.numbers)
	if err != nil {
		return nil, fmt.Errorf("encrypt the question: %w", err)
	}
	defer secret.Forget()
	answer, err := l.search(ctx, secret.Bytes(), cost)
	if err != nil {
		return nil, err
	}
	scores, failed := secret.Open(answer)
	if failed != nil {
		failed = l.noAnswer(failed)
		scores = make([]int32, l.header.Passages)
	}
	l.client.event(ctx, Event{Phase: phases.ReadPassages})
	rows := &fetchedRows{scores: scores}
	rows.numbers = rowsOf(q.words.Combine(scores), q.words.Words(), parts.index, l.header.Rows)
	for numbers := range slices.Chunk(rows.numbers, rowsOfCall) {
		from, data, err := l.fetch(ctx, parts.fetch, numbers, cost)
		if err != nil {
			return nil, err
		}
		rows.from, rows.data = append(rows.from, from), append(rows.data, data[:]...)
	}
	return rows, failed
}

// open returns the passages of the rows, and notes in found how many rows a node has changed. A
// repeated row is checked too: otherwise the same lie would be noticed for some questions only.
func (r *fetchedRows) open(index *library.Index, found *Found) (passages []scoredPassage) {
	from := r.from[0]
	for i, row := range r.numbers {
		texts, err := index.Open(row, r.data[i])
		if err != nil {
			found.RowsRefused++
			from = r.from[i/rowsOfCall]
		}
		if slices.Contains(r.numbers[:i], row) {
			continue
		}
		first, _ := index.Passages(row)
		for _, j := range bestScores(r.scores[first:][:len(texts)], rankedOfRow) {
			passages = append(passages, scoredPassage{texts[j], r.scores[first+j]})
		}
	}
	found.RowsFrom = &Signer{from.address, from.url}
	return passages
}

// noAnswer returns an error that names the node that signed an invalid answer.
func (l *Library) noAnswer(err error) error {
	return fmt.Errorf("%w: %s signed an invalid answer: %w", ErrVerification, l.nodes[0], err)
}

// fetch reads up to rowsOfCall rows in one call. An invalid answer yields an empty row.
func (l *servedTable) fetch(
	ctx context.Context, asker *scan.Asker, rows []int, cost *trafficSum,
) (from *libraryNode, data [rowsOfCall][]byte, err error) {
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
		one := make([]int32, asker.Shape().Numbers)
		one[row] = 1
		if questions[i], err = asker.Ask(one); err != nil {
			return nil, data, fmt.Errorf("encrypt a row index: %w", err)
		}
		req.Questions = append(req.Questions, questions[i].Bytes())
	}
	var resp *cerberusv1.ScanResponse
	nodes := l.nodes
	if nodes[0].absent.Load() {
		nodes = slices.Concat(nodes[1:], nodes[:1])
	}
	for _, from = range nodes { // another one if the first cannot answer any more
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
