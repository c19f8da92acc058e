package importer

import (
	"math"
	"slices"
)

// EdgesData, EdgesModel and EdgesWalk say what all can see of a model with trees: above all the
// edges that a client compares values with.
const (
	// EdgesData takes round numbers at even steps between the ends of a column.
	EdgesData = "data"
	// EdgesModel takes those of the trees, which changes no answer and shows them.
	EdgesModel = "model"
	// EdgesWalk lets the client walk the trees: no key is needed, and all can see them whole.
	EdgesWalk = "walk"
)

// stepCounts are how many steps a column may be cut into, at most.
func stepCounts() []int { return []int{8, 16, 32, 64, 128, 256, 512, 1024} }

// endShares say where the last edge is: a few large values may need none between them.
func endShares() []float64 { return []float64{1, 0.5, 0.2, 0.1, 0.05, 0.02, 0.01, 0.001} }

// evenEdges returns round numbers at even steps, from the low end of a column over a share of its
// span.
func (c *column) evenEdges(most int, share float64) []float32 {
	span := (c.high - c.low) * share
	step := math.Pow(10, math.Floor(math.Log10(max(span, 0x1p-60)/float64(most))))
	for _, more := range []float64{2, 2.5, 2, 2} {
		if span/step <= float64(most) {
			break
		}
		step *= more
	}
	if c.whole {
		step = max(step, 1)
	}
	var out []float32
	for k := math.Ceil(c.low / step); k*step < c.low+span; k++ {
		out = append(out, float32(roundTo(k*step, step)))
	}
	if len(out) == 0 {
		out = []float32{float32(c.low)}
	}
	return out
}

// roundTo takes the digits from a multiple of a step that computing has added.
func roundTo(v, step float64) float64 {
	digits := math.Pow(10, max(0, 2-math.Floor(math.Log10(step))))
	return math.Round(v*digits) / digits
}

// chooseEdges gives each column that the trees ask about the edges that a client compares with. The
// rows decide into how many steps a column is cut, and nothing else.
func (f *forest) chooseEdges(rows [][]cell, from string, most int) {
	f.edges, f.values = make(map[int][]float32), make(map[int][]float32)
	if from == EdgesModel {
		for c, asked := range f.asked {
			f.edges[c] = slices.Compact(slices.Clone(asked))
		}
		return
	}
	var list []*ladder
	total := 0
	for c := range f.client.columns {
		if f.asked[c] == nil {
			continue
		}
		k := f.newLadder(c, rows)
		total += len(k.edges[0])
		list = append(list, k)
	}
	// Finer steps go where they save the most for each edge more.
	for {
		var best *ladder
		to, gain := 0, worthIt*float64(len(rows))
		for _, k := range list {
			for level := range k.edges {
				more := len(k.edges[level]) - len(k.edges[k.level])
				saved := (k.wrong[k.level] - k.wrong[level]) / float64(max(1, more))
				if total+more <= most && saved > gain {
					best, to, gain = k, level, saved
				}
			}
		}
		if best == nil {
			break
		}
		total += len(best.edges[to]) - len(best.edges[best.level])
		best.level = to
	}
	for _, k := range list {
		f.edges[k.column] = k.edges[k.level]
		f.values[k.column] = k.values
	}
}

// ladder has the ways to cut a column into even steps, the coarsest first.
type ladder struct {
	column, level int
	values        []float32
	edges         [][]float32
	// wrong is how many values of as many rows each puts on the wrong side.
	wrong []float64
}

func (f *forest) newLadder(at int, rows [][]cell) *ladder {
	k := &ladder{column: at}
	var values []float32
	for _, row := range rows {
		if v := row[at].number; !math.IsNaN(v) {
			values = append(values, float32(v))
		}
	}
	if values == nil {
		values = []float32{float32(f.client.columns[at].low)}
	}
	slices.Sort(values)
	k.values = values
	for _, share := range endShares() {
		for _, n := range stepCounts() {
			edges := f.client.columns[at].evenEdges(n, share)
			for i, edge := range edges {
				if f.reached[at] {
					edges[i] = before(edge)
				}
			}
			k.edges = append(k.edges, edges)
			k.wrong = append(k.wrong, wrongSide(values, f.asked[at], edges))
		}
	}
	return k
}

// unseen is what a value counts that lies evenly where the rows do, beside one of the rows.
const unseen = 0.1

// worthIt is the share of values that one edge more has to bring to the right side.
const worthIt = 1e-4

// wrongSide estimates how many values are on another side of the edge that stands for one than of
// the one itself: those of the rows, which are sorted, and others that lie evenly where the rows
// do.
func wrongSide(values, asked, edges []float32) (n float64) {
	span := float64(values[len(values)-1] - values[0])
	for _, edge := range asked {
		at, wrong := standIn(values, edges, edge)
		apart := math.Abs(float64(edges[at] - edge))
		n += float64(wrong) + unseen*float64(len(values))*min(1, apart/max(span, 0x1p-60))
	}
	return n
}

// standIn returns which of the two edges around one that was asked for puts fewer values on the
// wrong side, and how many.
func standIn(values, edges []float32, edge float32) (at, wrong int) {
	below := func(edge float32) int {
		n, _ := slices.BinarySearchFunc(values, edge, func(v, edge float32) int {
			return btoi(v > edge)*2 - 1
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
		// In the middle the lower one is right: people write down round numbers, and trees ask about
		// the middle between two.
		const middle = 1.001
		nearer := edge-edges[at-1] < (edges[at]-edge)*middle
		if less := differ(at - 1); less < wrong || less == wrong && nearer {
			return at - 1, less
		}
	}
	return at, wrong
}
