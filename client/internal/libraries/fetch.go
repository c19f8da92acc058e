package libraries

import (
	"context"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/served"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/library"
)

// fetchedRows are the rows of one question as a node sent them.
type fetchedRows struct {
	numbers []int
	data    [][]byte
	// from has the node that answered each call.
	from []*served.Node
	// scores are those of the search, for all passages.
	scores []int32
}

// askNodes searches, fetches rows and hangs up. From the moment that the search is signed, no
// answer changes the calls: an invalid one is reported at the end.
func (l *Library) askNodes(
	ctx context.Context, parts *libraryParts, q *libraryQuestion, cost *served.TrafficSum,
) (_ *fetchedRows, err error) {
	defer l.Conn.Transport.CloseIdle()
	if err := l.checkNewNode(ctx, parts, cost); err != nil {
		return nil, err
	}
	l.Conn.Emit(ctx, base.Event{Phase: "search"})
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
	l.Conn.Emit(ctx, base.Event{Phase: phases.ReadPassages})
	rows := &fetchedRows{scores: scores}
	rows.numbers = RowsOf(q.words.Combine(scores), q.words.Words(), parts.index, l.header.Rows)
	for numbers := range slices.Chunk(rows.numbers, served.RowsOfCall) {
		from, data, err := l.Fetch(ctx, parts.fetch, numbers, cost)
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
			from = r.from[i/served.RowsOfCall]
		}
		if slices.Contains(r.numbers[:i], row) {
			continue
		}
		first, _ := index.Passages(row)
		for _, j := range BestScores(r.scores[first:][:len(texts)], rankedOfRow) {
			passages = append(passages, scoredPassage{texts[j], r.scores[first+j]})
		}
	}
	found.RowsFrom = &served.Signer{Node: from.Address, URL: from.URL}
	return passages
}

// noAnswer returns an error that names the node that signed an invalid answer.
func (l *Library) noAnswer(err error) error {
	return fmt.Errorf("%w: %s signed an invalid answer: %w", base.ErrVerification, l.Nodes[0], err)
}
