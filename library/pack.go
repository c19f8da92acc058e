package library

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"

	// It is one version for everybody who builds this program, so that rows do not change with the
	// version of Go.
	"github.com/klauspost/compress/flate"

	"github.com/cerberus-host/cerberus/fhe/scan"
)

const (
	// rowsFetched is how many rows a client fetches in one call.
	rowsFetched = 4
	// questionsOfHint is among how many questions the price of a hint is divided when sizes are
	// chosen.
	questionsOfHint = 20
	// trials is how often passages are divided into rows before the last time, each time with what
	// the one before told about their sizes.
	trials = 4
	// trialLevel is how well rows are deflated to learn that: quickly.
	trialLevel = 5
	// deflatedShare is what part of its length a text is expected to take before that is known.
	deflatedShare = 3
)

// packer divides passages into rows that are alike in what they say and in length.
type packer struct {
	arranger

	passages []Passage
	// sizes are the bytes of each passage in a row.
	sizes []int
}

// packing is one division.
type packing struct {
	// rows are the numbers of each row's passages, texts the rows as they are sent.
	rows  [][]int32
	texts [][]byte
}

// longest returns the length of the longest row.
func (p *packing) longest() int {
	most := 1
	for _, t := range p.texts {
		most = max(most, len(t))
	}
	return most
}

// rowsFor returns how many rows make questions to a collection cheap, by the bytes of all rows: few
// long rows cost when they are received, many short ones when they are asked for.
func rowsFor(texts int) int {
	best, least := RowsMax, 0
	for rows := 1; rows <= RowsMax; rows *= 2 {
		row := texts/rows + 1
		if row > RowBytesMax {
			continue
		}
		s := scan.Fetch(row, rows)
		moved := rowsFetched*(s.QuestionBytes()+s.AnswerBytes()) + s.HintBytes()/questionsOfHint
		if least == 0 || moved < least {
			best, least = rows, moved
		}
	}
	return best
}

// newPacker takes the vectors of the passages, each as long as numbers.
func newPacker(passages []Passage, vectors []int8, numbers int) *packer {
	p := &packer{passages: passages, sizes: make([]int, len(passages))}
	p.arranger = arranger{numbers: numbers, vectors: vectors, weights: make([]int, len(passages))}
	for i := range passages {
		p.sizes[i] = len(appendPassage(nil, passages[i]))
		p.weights[i] = p.sizes[i]
	}
	return p
}

// pack divides the passages.
func (p *packer) pack(ctx context.Context, progress func(done, total int)) (*packing, error) {
	all := 0
	for _, n := range p.sizes {
		all += n
	}
	count := rowsFor(all / deflatedShare)
	for trial := range trials {
		tried, err := p.try(ctx, count, trialLevel, func(done int) {
			progress(trial*count+done, (trials+1)*count)
		})
		if err != nil {
			return nil, err
		}
		if total := p.weigh(tried); trial == 0 {
			count = rowsFor(total)
		}
	}
	packed, err := p.try(ctx, count, flate.BestCompression, func(done int) {
		progress(trials*count+done, (trials+1)*count)
	})
	if err == nil {
		err = p.even(ctx, packed)
	}
	if err != nil {
		return nil, err
	}
	if n := packed.longest(); n > RowBytesMax {
		return nil, fmt.Errorf("%w: %d rows of %d bytes, more than %d: split the documents into several "+
			"collections", ErrFormat, count, n, RowBytesMax)
	}
	return packed, nil
}

// try divides the passages by the weights that they have now.
func (p *packer) try(
	ctx context.Context, count, level int, progress func(done int),
) (*packing, error) {
	packed := &packing{rows: make([][]int32, count), texts: make([][]byte, count)}
	order := make([]int32, len(p.passages))
	for i := range order {
		order[i] = int32(i)
	}
	p.divide(order, packed.rows)
	all := make([]int, count)
	for i := range all {
		all[i] = i
	}
	return packed, p.deflate(ctx, packed, all, level, progress)
}

// weigh gives each passage its share of the row that it was in, and returns the sum.
func (p *packer) weigh(packed *packing) int {
	total := 0
	for i, row := range packed.rows {
		all := 0
		for _, n := range row {
			all += p.sizes[n]
		}
		for _, n := range row {
			// What deflates very well fills a row by its text.
			p.weights[n] = max(p.sizes[n]*len(packed.texts[i])/all,
				p.sizes[n]/(RowTextBytesMax/RowBytesMax), 1)
			total += p.weights[n]
		}
	}
	return total
}

// deflate makes the texts of some rows, on all processors.
func (p *packer) deflate(
	ctx context.Context, packed *packing, rows []int, level int, progress func(done int),
) error {
	errs := make([]error, runtime.GOMAXPROCS(0))
	var next atomic.Int64
	var group sync.WaitGroup
	for worker := range errs {
		group.Go(func() {
			w, err := flate.NewWriter(nil, level)
			var text []byte
			for err == nil && ctx.Err() == nil {
				done := int(next.Add(1))
				if done > len(rows) {
					return
				}
				row := rows[done-1]
				text = text[:0]
				for _, n := range packed.rows[row] {
					text = appendPassage(text, p.passages[n])
				}
				packed.texts[row], err = deflate(w, text)
				if progress != nil {
					progress(done)
				}
			}
			errs[worker] = err
		})
	}
	group.Wait()
	if err := errors.Join(append([]error{ctx.Err()}, errs...)...); err != nil {
		return fmt.Errorf("deflate rows: %w", err)
	}
	return nil
}

func deflate(w *flate.Writer, text []byte) ([]byte, error) {
	if len(text) > RowTextBytesMax {
		return nil, fmt.Errorf("%w: a row of %d bytes, more than %d: split the documents into several "+
			"collections", ErrFormat, len(text), RowTextBytesMax)
	}
	var out bytes.Buffer
	w.Reset(&out)
	if _, err := w.Write(text); err != nil {
		return nil, err
	}
	err := w.Close()
	return out.Bytes(), err
}
