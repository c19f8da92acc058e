package bench

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/fhe/scan"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	ranking "github.com/cerberus-host/cerberus/internal/library/search"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/library/embed"
)

const (
	// rowsOfCall are fetched in one call.
	rowsOfCall = 4
	// bestPassages are those that have to come out of an encrypted search as in the clear.
	bestPassages = 10
)

// desk answers encrypted questions to a collection whose vectors are known.
type desk struct {
	// asks is how many questions are measured.
	asks    int
	header  *library.Header
	vectors []byte
	hints   []byte
	answer  func(fetch bool, questions ...[]byte) ([][]byte, error)
}

// cost is what a step of a question took: the clock's time, and processor time.
type cost struct{ took, work time.Duration }

func (c *cost) of(f func() error) error {
	took, work, err := worked(f)
	c.took, c.work = c.took+took, c.work+work
	return err
}

// measure asks questions, and fetches rows after each as a client does. The figures of a whole
// question are added up from its steps; a second node searches at the same time.
func (d *desk) measure(ctx context.Context, row *benchfile.Library) error {
	h := d.header
	search, fetch, err := d.askers()
	if err != nil {
		return err
	}
	r := drawn(textsSeed, uint64(h.Passages))
	var searches, fetches, took, work samples
	found := 0
	for range d.asks {
		if err := ctx.Err(); err != nil {
			return err
		}
		builtin := embed.Question(askAbout(r, h.Passages))
		numbers := builtin[:]
		if h.Encoder != "" {
			numbers = ranking.QuestionVector(syntheticVector(numbers))
		}
		var client, searching, fetching cost
		scores, err := d.scan(search, false, [][]int32{numbers}, &client, &searching)
		if err != nil {
			return err
		}
		found += d.found(numbers, scores[0])
		for range d.fetches() {
			rows := make([][]int32, rowsOfCall)
			for i := range rows {
				rows[i] = make([]int32, h.Rows)
				rows[i][r.IntN(h.Rows)] = 1
			}
			if _, err := d.scan(fetch, true, rows, &client, &fetching); err != nil {
				return err
			}
		}
		searches, fetches = append(searches, searching.work), append(fetches, fetching.work)
		took = append(took, client.took+searching.took+fetching.took)
		work = append(work, client.work+2*searching.work+fetching.work)
	}
	row.BestTen = float64(found) / float64(d.asks*bestPassages)
	row.SearchMS, row.FetchMS = millis(searches.median()), millis(fetches.median())
	row.QuestionMS, row.QuestionLeastMS = millis(took.median()), millis(took.least())
	row.QuestionWorkMS = millis(work.median())
	row.Rows, row.RowBytes = h.Rows, h.RowBytes
	d.count(row)
	return nil
}

// fetches returns the number of calls that fetch rows after a search.
func (d *desk) fetches() int64 {
	if d.header.Encoder != "" {
		return 2
	}
	return 1
}

// askers read the hints.
func (d *desk) askers() (search, fetch *scan.Asker, err error) {
	h, cut := d.header, d.header.SearchShape().HintBytes()
	if search, err = scan.NewAsker(h.SearchShape(), h.SearchSeed(), d.hints[:cut]); err != nil {
		return nil, nil, err
	}
	fetch, err = scan.NewAsker(h.FetchShape(), h.FetchSeed(), d.hints[cut:])
	return search, fetch, err
}

// scan encrypts vectors, has them multiplied with a table, and opens the answers.
func (d *desk) scan(
	by *scan.Asker, fetch bool, vectors [][]int32, client, node *cost,
) (results [][]int32, err error) {
	questions, sent := make([]*scan.Question, len(vectors)), make([][]byte, len(vectors))
	err = client.of(func() (err error) {
		for i := 0; i < len(vectors) && err == nil; i++ {
			if questions[i], err = by.Ask(vectors[i]); err == nil {
				sent[i] = questions[i].Bytes()
			}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	var answers [][]byte
	err = node.of(func() (err error) { answers, err = d.answer(fetch, sent...); return err })
	if err != nil {
		return nil, err
	}
	results = make([][]int32, len(vectors))
	return results, client.of(func() (err error) {
		for i := 0; i < len(vectors) && err == nil; i++ {
			results[i], err = questions[i].Open(answers[i])
		}
		return err
	})
}

// found returns how many of the best passages by encrypted scores are among the best in the clear.
// Of those that are equally good in the clear any will do.
func (d *desk) found(question []int32, scores []int32) int {
	plain := make([]int32, len(scores)) // within 32 bits, see scan.QuestionLength
	for i := range plain {
		for j, n := range d.vectors[i*len(question):][:len(question)] {
			plain[i] += question[j] * int32(int8(n))
		}
	}
	least, found := plain[best(plain)[bestPassages-1]], 0
	for _, i := range best(scores) {
		if plain[i] >= least {
			found++
		}
	}
	return found
}

// best returns the numbers of the passages with the best scores.
func best(scores []int32) []int {
	var top []int
	for i, score := range scores {
		if len(top) == bestPassages && score <= scores[top[bestPassages-1]] {
			continue
		}
		at, _ := slices.BinarySearchFunc(top, score, func(i int, score int32) int {
			return cmp.Or(cmp.Compare(score, scores[i]), -1)
		})
		top = slices.Insert(top, at, i)
		top = top[:min(len(top), bestPassages)]
	}
	return top
}

// count counts the bytes of questions, hints and answers.
func (d *desk) count(row *benchfile.Library) {
	search, fetch := d.header.SearchShape(), d.header.FetchShape()
	row.SearchSent, row.SearchReceived = 2*int64(search.QuestionBytes()), int64(search.AnswerBytes())
	row.QuestionSent = row.SearchSent + d.fetches()*rowsOfCall*int64(fetch.QuestionBytes())
	row.QuestionReceived = row.SearchReceived + d.fetches()*rowsOfCall*int64(fetch.AnswerBytes())
	row.OnceReceived = int64(len(d.hints))
}
