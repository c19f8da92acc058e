package parity

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// The differences that 32-bit arithmetic can cause between two implementations of one model.
const (
	// A probability may be off by logitNoise in its log-odds, and by probabilityNoise.
	logitNoise       = 5e-4
	probabilityNoise = 5e-7
	// Another number may be off by these shares of its size and of the scores' interquartile range.
	sizeNoise   = 2e-5
	spreadNoise = 1e-4
)

// A score is one supplied score.
type score struct {
	// row is an index into the table.
	row             int
	supplied, model float64
	// rounding and noise bound the effects of the score's last digit and of arithmetic.
	rounding, noise float64
}

func (s score) difference() float64 { return math.Abs(s.supplied - s.model) }

// within reports whether v is within some multiple of the score's tolerance.
func (s score) within(v, tolerances float64) bool {
	return math.Abs(s.supplied-v) <= tolerances*(s.rounding+s.noise)
}

// A comparison holds one column of scores beside one output of the model.
type comparison struct {
	table   *Table
	model   Model
	options Options
	output  int
	scores  []score
	// probabilities reports that the scores and the model's values are both probabilities.
	probabilities bool
	// wrong and right divide the scores by whether they match.
	wrong, right []score
}

func newComparison(t *Table, column string, m Model, output int, o Options) (*comparison, error) {
	values, err := t.Numbers(column)
	if err != nil {
		return nil, err
	}

	c := &comparison{table: t, model: m, options: o, output: output, probabilities: true}
	for row, v := range values {
		if !math.IsNaN(v) {
			c.scores = append(c.scores, score{row: row, supplied: v})
			c.probabilities = c.probabilities && isProbability(v)
		}
	}
	if len(c.scores) < rowsMin {
		return nil, fmt.Errorf("only %d of the %d rows that were read have a score; supply at least "+
			"%d, and put those rows first", len(c.scores), len(values), rowsMin)
	}

	if m.Classifier && !m.hasProbabilities() && (c.probabilities || o.Scale != nil) {
		c.model = m.softmax()
	}
	if !c.model.hasProbabilities() {
		if o.Scale != nil {
			return nil, errors.New("the model's outputs are not probabilities; omit --scores-points")
		}
		c.probabilities = false
	}

	c.setTolerances()
	for i := range c.scores {
		s := &c.scores[i]
		s.model = c.predict(output, s.row)
		if s.within(s.model, 1) {
			c.right = append(c.right, *s)
		} else {
			c.wrong = append(c.wrong, *s)
		}
	}
	return c, nil
}

// predict returns the value of an output for a row, in the unit of the scores.
func (c *comparison) predict(output, row int) float64 {
	v := c.model.Outputs[output].Values[row]
	if c.options.Scale != nil {
		return c.options.Scale.points(v)
	}
	return v
}

// setTolerances bounds the rounding and the noise of each score.
//
// A system writes its scores with a fixed number of either decimals or significant digits. A single
// score does not show that number, because trailing zeros are dropped. So both numbers are taken as
// their maxima over the column, and each score gets the coarser of the two resulting units.
func (c *comparison) setTolerances() {
	decimals, digits := 0, 0
	for _, s := range c.scores {
		whole, fraction := countDigits(s.supplied)
		decimals = max(decimals, fraction)
		digits = max(digits, whole+fraction)
	}

	sorted := c.sorted(supplied)
	spread := sorted[len(sorted)*3/4] - sorted[len(sorted)/4]

	for i := range c.scores {
		s := &c.scores[i]
		unit := math.Pow10(-decimals)
		if s.supplied != 0 {
			whole, _ := countDigits(s.supplied)
			unit = max(unit, math.Pow10(whole-digits))
		}
		s.rounding = cmp.Or(c.options.Tolerance, unit/2)

		s.noise = sizeNoise*math.Abs(s.supplied) + spreadNoise*spread
		if c.probabilities {
			s.noise = logitNoise*s.supplied*(1-s.supplied) + probabilityNoise
		}
	}
}

// countDigits returns the numbers of digits that v had before and after the point. Zeros between
// the point and the first digit make the first number negative. It ignores the digits that a
// rounded score gains when it is stored in 32 bits or is divided by 100.
func countDigits(v float64) (whole, fraction int) {
	text := strconv.FormatFloat(math.Abs(v), 'e', 13, 64)
	if float64(float32(v)) == v {
		text = strconv.FormatFloat(math.Abs(v), 'e', -1, 32)
	}

	mantissa, exponent, _ := strings.Cut(text, "e")
	power, _ := strconv.Atoi(exponent)
	digits := len(strings.TrimRight(strings.Replace(mantissa, ".", "", 1), "0"))
	return power + 1, max(0, digits-power-1)
}

func supplied(s score) float64  { return s.supplied }
func predicted(s score) float64 { return s.model }

// sorted returns the values of a function of the scores, in ascending order.
func (c *comparison) sorted(f func(score) float64) []float64 {
	values := make([]float64, len(c.scores))
	for i, s := range c.scores {
		values[i] = f(s)
	}
	slices.Sort(values)
	return values
}

// check returns an error unless the scores confirm the model.
func (c *comparison) check() error {
	if c.tooCoarse() {
		return errors.New("the scores are rounded too coarsely to confirm the model; supply " +
			"probabilities, points or amounts with more digits, and not labels")
	}
	if len(c.wrong) == 0 {
		return nil
	}

	slices.SortStableFunc(c.wrong, func(a, b score) int {
		return cmp.Compare(b.difference(), a.difference())
	})
	e := &MismatchError{
		Output: c.model.Outputs[c.output].Name,
		Rows:   len(c.scores),
		Differ: len(c.wrong),
		Cause:  c.cause(),
	}
	for _, s := range c.wrong[:min(len(c.wrong), worstRows)] {
		e.Worst = append(e.Worst, Difference{c.table.Rows[s.row].Number, s.supplied, s.model})
	}
	return e
}

// tooCoarse reports whether rounding has left so few distinct scores that a different model would
// match too. Scores that equal the predictions were not rounded.
func (c *comparison) tooCoarse() bool {
	const stepsMin = 5
	sorted := c.sorted(supplied)
	span := sorted[len(sorted)-1] - sorted[0]

	rounded := slices.ContainsFunc(c.scores, func(s score) bool { return s.difference() > s.noise })
	fine := slices.ContainsFunc(c.scores, func(s score) bool { return 2*s.rounding*stepsMin <= span })
	return rounded && !fine && c.options.Tolerance == 0
}
