package squeeze

import (
	"fmt"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/cosine"
	"github.com/cerberus-host/cerberus/internal/forest"
)

const (
	// moveBaby is the number of baby steps of the matrix that moves scores into coefficients, and
	// moveFrac the number of fractional bits of its cosines.
	moveBaby, moveFrac = 16, 30
	// sumScaleBits is the scale of a block's sums, whose values are integers up to 2^forest.Frac. A
	// larger scale would reduce the noise of the trees, and leave less for the matrix after them.
	sumScaleBits = 10
)

// block writes the Plan for a block, and returns the scores with each row in one coefficient.
//
// It compares all columns with all their thresholds, one threshold in each lane at a time. It then
// evaluates the trees on results that are rotated into the first lane, and moves that lane into
// coefficients. The other lanes compute meaningless values, which the last matrix removes.
func (c *forestCompiler) block(scores []int) ([]*operand, error) {
	layout, err := c.shape.BlockLayout(c.params.Slots())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", fhe.ErrLimit, err)
	}
	top := 1 + bits.Len(uint(c.height()))
	digits, err := c.inputs(layout.Inputs(), top, c.params.DefaultScale())
	if err != nil {
		return nil, err
	}
	// The face lists the keys, so they must not depend on the trees.
	first := c.drop(digits[0], digits[0].level-1)
	c.relin(c.tensor(first, first))
	for lane := range layout.Groups[0].Columns {
		c.rotate(c.drop(first, 0), nil, lane*layout.Rows)
	}
	results := c.compareBlock(layout, digits, top)
	sums := newTreeEvaluator(c.assembler, results, top).sums(c.trees, scores, c.drop(digits[0], 2))
	firstMove, diagonals := len(c.plan.Constants), make(map[int]int)
	for i, x := range sums {
		if !c.failed() {
			sums[i] = c.moveLane(x, layout.Rows, diagonals)
		}
	}
	c.narrow(firstMove)
	return sums, nil
}

// A cut is a threshold of a column.
type cut struct {
	column    int
	threshold uint64
}

// A laneResult is a lane of a ciphertext that tells whether the rows' keys are above a threshold.
type laneResult struct {
	x *operand
	// by is the distance of the lane from the first one.
	by int
}

// blockResults has the results of all comparisons. The threshold 0 is compared in every lane of its
// column, so that the test for a missing value needs no rotation of its own.
type blockResults map[cut][]laneResult

// compareBlock compares the keys of all rows with every distinct threshold of their columns, and
// returns the ciphertext and the lane of each result, at the given level. digits must hold the
// ciphertexts of all groups in the order of the layout.
//
// One comparison serves a whole group, with another threshold in each lane, so a group takes as
// many comparisons as its busiest lane has thresholds. A column's thresholds are therefore dealt
// out in turn among its lanes, even if those lie in several groups. The threshold 0, which tests
// for a missing value, goes to all of them. For example, a column with the thresholds 0, 5, 9
// and 12 and two lanes gets the queues [0 9] and [0 5 12].
//
// Each queue ascends, so successive thresholds tend to share their high digits and the partial
// results for them. [digitTable.advance] lets a short queue wait for a cheap moment, but always
// moves a lane whose queue is as long as the number of remaining comparisons. No queue is ever
// longer than that number, so every threshold gets a result, on which [treeEvaluator.answers]
// relies.
//
// A result is recorded only for the lanes that have just advanced. The other lanes of the same
// ciphertext hold other comparisons or meaningless values, and must not be read as that result.
// The thresholds decide only which digits the masks select. They affect neither the layout nor
// any rotation key, both of which are public.
func (c *forestCompiler) compareBlock(
	layout *forest.BlockLayout, digits []*operand, level int,
) blockResults {
	thresholds := forest.Thresholds(c.trees, len(c.shape.Columns))
	copies, dealt := make([]int, len(thresholds)), make([]int, len(thresholds))
	for _, g := range layout.Groups {
		for _, column := range g.Columns {
			copies[column]++
		}
	}
	masks := make([]int, len(layout.Groups[0].Columns))
	for lane := range masks {
		mask := make([]int64, c.params.Slots())
		copy(mask[lane*layout.Rows:], slices.Repeat([]int64{1}, layout.Rows))
		masks[lane] = c.slots(0, mask...)
	}
	results := make(blockResults)
	for _, g := range layout.Groups {
		queues, longest := make([][]uint64, len(g.Columns)), 0
		for lane, column := range g.Columns {
			for i, t := range thresholds[column] {
				if t == 0 || i%copies[column] == dealt[column] {
					queues[lane] = append(queues[lane], t)
				}
			}
			dealt[column]++
			longest = max(longest, len(queues[lane]))
		}
		table := &digitTable{
			comparison: newComparison(c.assembler, digits[0].level), Numeral: g.Numeral, masks: masks,
			greater: digits[:g.Ciphertexts()], equals: make([]*operand, g.Digits*g.Radix),
			current: make(map[int]uint64),
		}
		for left := longest; left > 0 && !c.failed(); left-- {
			lanes := table.advance(queues, left)
			x := table.compare(level)
			for _, lane := range lanes {
				at := cut{g.Columns[lane], table.current[lane]}
				results[at] = append(results[at], laneResult{x, lane * layout.Rows})
			}
		}
		digits = digits[g.Ciphertexts():]
	}
	return results
}

// A digitTable holds the digits of one group of lanes.
type digitTable struct {
	*comparison
	forest.Numeral

	// masks has an interned constant for each lane that is 1 in that lane alone.
	masks []int
	// greater has the group's inputs. equals caches whether digit d equals v, at d*Radix + v.
	greater, equals []*operand
	// current has the threshold of each lane that is in use.
	current map[int]uint64
}

// entry returns whether digit d equals v or, unless equal is set, whether it is above v.
func (t *digitTable) entry(d, v int, equal bool) *operand {
	greater, cached := t.greater[d*(t.Radix-1):][:t.Radix-1], &t.equals[d*t.Radix+v]
	switch {
	case !equal && v == len(greater):
		return nil
	case !equal:
		return greater[v]
	case *cached != nil:
	case v == 0:
		*cached = t.not(greater[0])
	case v == len(greater):
		*cached = greater[v-1]
	default:
		*cached = t.sub(greater[v-1], greater[v])
	}
	return *cached
}

// advance moves some lanes to their next thresholds, and returns those lanes. left is the number of
// remaining comparisons.
//
// A comparison costs less the more high digits it shares with the previous one, in all lanes. A
// lane that has time to spare therefore waits until its first new digit is computed anyway.
func (t *digitTable) advance(queues [][]uint64, left int) (lanes []int) {
	shared := func(lane int) (d int) {
		old, ok := t.current[lane]
		for ok && d < t.Digits && t.Digit(old, d) == t.Digit(queues[lane][0], d) {
			d++
		}
		return d
	}
	first := t.Digits
	for lane, queue := range queues {
		if len(queue) == left {
			first = min(first, shared(lane))
		}
	}
	t.forget(first)
	for lane, queue := range queues {
		if len(queue) == 0 {
			delete(t.current, lane)
		} else if shared(lane) >= first {
			t.current[lane], queues[lane], lanes = queue[0], queue[1:], append(lanes, lane)
		}
	}
	return lanes
}

// compare returns, at a level, whether the keys in each lane are above its current threshold.
func (t *digitTable) compare(level int) *operand {
	t.lookup = func(d int, equal bool, level int, scale fhe.Scale) (sum *operand) {
		entries := make([]*operand, len(t.masks))
		for lane := range entries {
			threshold, ok := t.current[lane]
			if !ok {
				continue
			}
			if x := t.entry(d, t.Digit(threshold, d), equal); x != nil {
				entries[lane] = t.drop(x, level)
			}
		}
		for lane, x := range entries { // Engines fuse a sum of products that no other steps interrupt.
			if x != nil {
				sum = t.add(sum, t.times(x, t.masks[lane], scale))
			}
		}
		return sum
	}
	return t.beyond(0, t.Digits, level, t.params.DefaultScale())
}

// moveLane returns the ciphertext whose coefficient jN/2n is slot j of x times 2^-forest.Frac, for
// the first n slots. x has level 1, and known is as in [band].
//
// Slot k of such a polynomial m is m_0 + 2 Σ m_j cos(π 5^k j/2n), with the period n. A band of n
// diagonals computes the terms for j < n in slots that are congruent to k, and a fold over the
// lanes adds them up.
func (c *forestCompiler) moveLane(x *operand, n int, known map[int]int) *operand {
	slots, cos, roots := c.params.Slots(), cosine.Table(n, moveFrac), make([]int, n)
	for k, root := 0, 1; k < n; k, root = k+1, root*5%(4*n) {
		roots[k] = root
	}
	turned := []*operand{x}
	for len(turned) < moveBaby {
		turned = append(turned, c.rotate(turned[len(turned)-1], nil, 1))
	}
	m := band{count: n, stride: 1, frac: moveFrac + forest.Frac, entry: func(i, diagonal int) int64 {
		j := (i + diagonal) & (slots - 1)
		if j >= n {
			return 0
		}
		return int64(min(j+1, 2)) * cos[roots[i&(n-1)]*j&(4*n-1)]
	}}
	m.known = known
	sum := c.timesBand(turned, m, 1, c.above(c.outputScale(), 1))
	for by := slots / 2; by >= n; by /= 2 {
		sum = c.add(sum, c.rotate(sum, nil, by))
	}
	return c.rescale(sum)
}
