package network

import (
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
)

// roundThresholds returns the trees with round thresholds in place of their own, and with as few as
// keep the answers within the limits. More thresholds need larger keys.
func (s *search) roundThresholds(
	e *ensemble.Ensemble, t *inputs.Table,
) (*ensemble.Ensemble, error) {
	known := s.Known
	var (
		ladders []*ladder
		best    judge.Agreement
	)

	asked := thresholdsOf(e, t.Client)
	for at := range t.Client.Columns {
		if asked[at] != nil {
			ladders = append(ladders,
				newLadder(t, known, at, asked[at], e.Reaches[ensemble.Feature{Column: at}]))
		}
	}

	for i, slots := range []int{256, 512, 1024} {
		refine(ladders, len(known), min(slots, abi.VectorLengthMax/e.Leaves))
		rounded := withLadders(e, ladders)
		same := s.Judge.Compare(rounded.Scores(t, known), known)
		if same.Enough() {
			return rounded, nil
		}
		if i == 0 || same.Excess() < best.Excess() {
			best = same
		}
	}

	return nil, best.Refusal(judge.NumberMargin)
}

// withLadders returns a copy of the trees in which each threshold is replaced by one of its ladder.
func withLadders(e *ensemble.Ensemble, ladders []*ladder) *ensemble.Ensemble {
	out := *e
	out.Trees = make([]ensemble.Tree, len(e.Trees))
	for i, t := range e.Trees {
		out.Trees[i] = slices.Clone(t)
	}

	for q := range out.Branches {
		at := slices.IndexFunc(ladders, func(k *ladder) bool { return k.column == q.Column })
		if at < 0 {
			continue
		}

		values := ladders[at].values
		edges := ladders[at].edges[ladders[at].level]
		q.Thresholds = slices.Clone(q.Thresholds)
		for i, edge := range q.Thresholds {
			nearest, _ := substitute(values, edges, edge)
			q.Thresholds[i] = edges[nearest]
		}

		slices.Sort(q.Thresholds)
	}

	return &out
}

// stepCounts returns the numbers of steps that are tried for a column.
func stepCounts() []int { return []int{8, 16, 32, 64, 128, 256, 512, 1024} }

// endShares returns the shares of a column's span that the steps may cover. A few outliers may need
// no thresholds between them.
func endShares() []float64 { return []float64{1, 0.5, 0.2, 0.1, 0.05, 0.02, 0.01, 0.001} }

// evenEdges returns round numbers at even steps, from the low end of a column over a share of its
// span.
func evenEdges(c *inputs.Column, most int, share float64) []float32 {
	span := (c.High - c.Low) * share
	step := math.Pow(10, math.Floor(math.Log10(max(span, 0x1p-60)/float64(most))))
	for _, more := range []float64{2, 2.5, 2, 2} {
		if span/step <= float64(most) {
			break
		}
		step *= more
	}

	if c.Whole {
		step = max(step, 1)
	}

	var out []float32
	for k := math.Ceil(c.Low / step); k*step < c.Low+span; k++ {
		out = append(out, float32(num.RoundTo(k*step, step)))
	}

	if len(out) == 0 {
		out = []float32{float32(c.Low)}
	}
	return out
}

// refine chooses a level for each ladder, with at most total thresholds in all. Finer steps go
// where each further threshold moves the most of so many rows to the right side.
func refine(ladders []*ladder, rows, total int) {
	for _, k := range ladders {
		k.level = 0
		total -= len(k.edges[0])
	}
	for {
		var best *ladder
		to := 0
		gain := gainMin * float64(rows)
		for _, k := range ladders {
			for level := range k.edges {
				more := len(k.edges[level]) - len(k.edges[k.level])
				saved := (k.wrong[k.level] - k.wrong[level]) / float64(max(1, more))
				if more <= total && saved > gain {
					best = k
					to = level
					gain = saved
				}
			}
		}

		if best == nil {
			return
		}

		total -= len(best.edges[to]) - len(best.edges[best.level])
		best.level = to
	}
}

// ladder holds the ways to cut a column into even steps, the coarsest first.
type ladder struct {
	column, level int
	// values are the column's sorted numbers.
	values []float32
	edges  [][]float32
	// wrong estimates for each way how many values it puts on the wrong side of a threshold.
	wrong []float64
}

// newLadder returns the ladder of a column whose trees have the asked thresholds. With reaches, a
// value that equals a round number counts as above it.
func newLadder(t *inputs.Table, rows []int, at int, asked []float32, reaches bool) *ladder {
	k := &ladder{column: at}
	col := &t.Client.Columns[at]
	for _, row := range rows {
		if v := t.Rows[row][at].Number; !math.IsNaN(v) {
			k.values = append(k.values, float32(v))
		}
	}

	if k.values == nil {
		k.values = []float32{float32(col.Low)}
	}

	slices.Sort(k.values)
	for _, share := range endShares() {
		for _, n := range stepCounts() {
			edges := evenEdges(col, n, share)
			for i, edge := range edges {
				if reaches {
					edges[i] = num.Before(edge)
				}
			}
			k.edges = append(k.edges, edges)
			k.wrong = append(k.wrong, wrongSide(k.values, asked, edges))
		}
	}

	return k
}

// uniformWeight is the weight of a uniform distribution over a column's span, relative to the rows.
const uniformWeight = 0.1

// gainMin is the share of the values that one more threshold must move to the right side.
const gainMin = 1e-4

// wrongSide estimates how many values change sides when edges replace the asked thresholds. It
// counts the sorted values of the rows, and a uniform distribution over their span.
func wrongSide(values, asked, edges []float32) (n float64) {
	span := float64(values[len(values)-1] - values[0])
	for _, edge := range asked {
		at, wrong := substitute(values, edges, edge)
		apart := math.Abs(float64(edges[at] - edge))
		n += float64(wrong) + uniformWeight*float64(len(values))*min(1, apart/max(span, 0x1p-60))
	}
	return n
}

// substitute returns which of the two edges around a threshold puts fewer values on the wrong side,
// and how many.
func substitute(values, edges []float32, edge float32) (at, wrong int) {
	below := func(edge float32) int {
		n, _ := slices.BinarySearchFunc(values, edge, func(v, edge float32) int {
			return num.Bit(v > edge)*2 - 1
		})
		return n
	}

	at, _ = slices.BinarySearch(edges, edge)
	at = min(at, len(edges)-1)
	differ := func(at int) int {
		d := below(edge) - below(edges[at])
		return max(d, -d)
	}

	wrong = differ(at)
	if at > 0 {
		// At the midpoint the lower edge wins: data has round numbers, and trees split halfway between
		// two.
		const middle = 1.001
		nearer := edge-edges[at-1] < (edges[at]-edge)*middle
		if less := differ(at - 1); less < wrong || less == wrong && nearer {
			return at - 1, less
		}
	}

	return at, wrong
}
