package network

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// search looks for the cheapest Brain that answers as the model does.
type search struct {
	// Job is a copy, so that a copy of the search can try other options.
	draft.Job

	network *network
	// x has the client's vector for each row.
	x num.Grid
	// domain is nil unless the model is a sealed network. If that has hidden layers, corners has some
	// corners of the domain, and atCorners the model's scores for them.
	domain             *domain
	corners, atCorners num.Grid
	tried              []report.Tried
	// ranged names a column for which a sealed model's first steps are known only within its range.
	ranged string
	// blockOnly is set for sealed trees with too many weights for a Plan for one row.
	blockOnly bool
}

// candidate is a fitted network, and its agreement with the model on the known rows.
type candidate struct {
	*fitted
	same judge.Agreement
	quality
}

// candidates fits polynomials of rising degrees, one level more each time. It returns the
// candidates that meet the limits, most accurate first, and the others in the order tried.
//
// The limits apply to most rows, and the rare rows are often those that matter. So the search goes
// on past the first candidate that meets them, until one is [search.ample] or more levels would
// cost too much.
func (s *search) candidates(ctx context.Context, e *examples) (good, short []candidate, err error) {
	for next := [][]int{s.lowest()}; len(next) > 0; {
		c, err := s.fit(ctx, e, next)
		if err != nil {
			return nil, nil, err
		}

		if !c.same.Enough() {
			short = append(short, c)
		} else if good = append(good, c); s.ample(c) {
			return append([]candidate{c}, byLoss(good[:len(good)-1])...), short, nil
		}

		next = s.raised(c.degrees)
		if len(good) > 0 {
			next = slices.DeleteFunc(next, func(d []int) bool { return !s.affordable(good[0].degrees, d) })
		}
	}
	return byLoss(good), short, nil
}

func byLoss(list []candidate) []candidate {
	slices.SortStableFunc(list, func(a, b candidate) int { return cmp.Compare(a.loss, b.loss) })
	return list
}

// ample reports whether higher degrees would gain too little for their cost. The known rows flatter
// a candidate, because the examples were made from them, so it must meet the limits with room to
// spare. That flattery is greatest at low degrees, where only a small error on the examples counts.
func (s *search) ample(c candidate) bool {
	const excessMax, relativeMax = 2.0 / 3, 0.025
	if negligible(c.same) {
		return true
	}

	next := s.raised(c.degrees)
	cheap := len(next) > 0 && perUnit(slices.Max(next[0]))
	if cheap && s.ring(next[0]) == s.ring(c.degrees) {
		return false
	}
	if slices.ContainsFunc(c.same.Numbers, func(n judge.NumberError) bool { return n.Over > 0 }) {
		return false
	}

	if !cheap && len(c.same.Numbers) > 0 && s.Judge.Labels != nil && s.Judge.Ending.Shares() {
		return c.same.NumberExcess() <= excessMax
	}
	return c.relative <= relativeMax
}

// negligible reports whether no label differs and even the largest error of every number is a small
// fraction of its limit.
func negligible(a judge.Agreement) bool {
	const margin = 50
	return a.Differ == 0 && len(a.Numbers) > 0 &&
		!slices.ContainsFunc(a.Numbers, func(n judge.NumberError) bool {
			return margin*n.Largest > n.Limit
		})
}

// rejected describes a candidate that was not taken.
func (c candidate) rejected() report.Tried {
	t := report.Tried{Degrees: c.degrees, Share: c.same.Share}
	for _, n := range c.same.Numbers {
		t.Largest = max(t.Largest, n.Largest)
	}
	return t
}

// fit approximates the network with each list of degrees, and trains the most promising one.
func (s *search) fit(ctx context.Context, e *examples, lists [][]int) (candidate, error) {
	var (
		best  *approximation
		atoms []map[string]num.Grid
	)

	for _, degrees := range lists {
		s.Options.Progress("fitting polynomials of degree " + strings.Trim(fmt.Sprint(degrees), "[]"))
		a, own, err := e.approximate(ctx, degrees)
		if err != nil {
			return candidate{}, err
		}
		if best == nil || a.loss < best.loss {
			best = a
			atoms = own
		}
	}

	best, err := best.trained(ctx, atoms)
	if err != nil {
		return candidate{}, err
	}

	c := candidate{fitted: best.finish(s.network), quality: best.quality}
	if s.domain != nil {
		c.boundScores(s.domain)
	}

	scores, refused, err := s.answers(ctx, c.fitted)
	s.blur(c.fitted, scores)
	c.same = s.agreement(scores, refused)
	return c, err
}

// answers returns the scores of the known rows, and whether a client would refuse each.
func (s *search) answers(ctx context.Context, f *fitted) (all num.Grid, refused []bool, err error) {
	for rows := range slices.Chunk(s.Known, batchRows) {
		if err := ctx.Err(); err != nil {
			return num.Grid{}, nil, err
		}

		scores, outside := f.answers(s.x.Select(rows))
		all = num.Grid{
			Rows: all.Rows + scores.Rows, Cols: scores.Cols, Values: append(all.Values, scores.Values...),
		}
		for _, v := range outside {
			refused = append(refused, !(v <= 1))
		}
	}
	return all, refused, nil
}

// agreement judges the result of [search.answers]. A refused row counts as a changed label.
func (s *search) agreement(scores num.Grid, refused []bool) judge.Agreement {
	var answered, rows []int
	for i, row := range s.Known[:len(refused)] {
		if !refused[i] {
			answered, rows = append(answered, i), append(rows, row)
		}
	}

	a := s.Judge.Compare(scores.Select(answered), rows)
	a.Rows, a.Differ = len(refused), a.Differ+len(refused)-len(rows)
	a.Share *= float64(len(rows)) / float64(max(1, a.Rows))
	return a
}

// blur adds about the error of rounding to the scores of a sealed network, so that the search
// prefers polynomials with tighter bounds. The finished Brain is judged with the exact error.
func (s *search) blur(f *fitted, scores num.Grid) {
	if !s.Options.Sealed {
		return
	}
	random := learn.NewRandom(1)
	step := math.Ldexp(f.gain*float64(num.Bound(f.limit)), 1-s.Options.AnswerBits)
	width := step * math.Sqrt(float64(2*num.Period(scores.Cols)-1))
	for i := range scores.Values {
		scores.Values[i] += float64(width * (random.Float64() - 0.5))
	}
}
