package exact

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"strconv"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A column's lattice can be replaced with a short public list of cuts, in three ways. Only that of
// [spec.Options.PublicCuts] is made of thresholds.

const (
	// binsMax is the most steps that the rows of a binned column may span.
	binsMax = 256
)

// keyBits returns the width of all keys of a row.
func keyBits(columns []*keyColumn) (n int) {
	for _, k := range columns {
		n += k.lattice.Bits
	}
	return n
}

// useBins gives lists to the binned columns, unless that saves less than a sixth of a row's bits.
func useBins(columns []*keyColumn, widths map[string]float64) {
	lists := make(map[*keyColumn]recipe.Lattice)
	saved := 0
	for _, k := range columns {
		if k.col.Values != nil || k.col.Banded || len(k.values) == 0 {
			continue
		}
		if l := k.binList(cmp.Or(widths[k.col.Name], commonStep(k.values))); l.Bits+1 < k.lattice.Bits {
			lists[k] = l
			saved = saved + k.lattice.Bits - l.Bits
		}
	}

	if 6*saved >= keyBits(columns) {
		for k, l := range lists {
			k.lattice = l
		}
	}
}

// decimal rounds a number to so many significant digits.
func decimal(v float64, digits int) float64 {
	v, _ = strconv.ParseFloat(strconv.FormatFloat(v, 'e', digits-1, 64), 64)
	return v
}

// commonStep returns the largest number with few decimals of which all values are multiples, up to
// the rounding to 32 bits. It returns 0 if there is none.
func commonStep(values []float64) float64 {
	for decimals := range decimalsMax + 1 {
		per := math.Pow10(decimals)
		step := 0.0
		if slices.ContainsFunc(values, func(v float64) bool {
			return float32(math.Round(v*per)/per) != float32(v) || math.Abs(v*per) > 0x1p53
		}) {
			continue
		}

		for _, v := range values {
			for n := math.Abs(math.Round(v * per)); n != 0; {
				step, n = n, math.Mod(step, n)
			}
		}

		return step / per
	}
	return 0
}

// binList returns the shortest list that has all thresholds of a column that was binned at the
// multiples of step, or the column's lattice if there is none.
//
// The candidates follow from the step and the rows. As in [keyColumn.chooseLattice], the thresholds
// only select one, which reveals their kind and, if they lie beyond the rows, their reach as a
// power of two. A list has the cuts of [binCuts] that are nearest to the middle of the rows, and at
// least those among the rows. Its multiples are decimals, products or 32-bit floats, because the
// author may have computed them in any of these ways.
func (k *keyColumn) binList(step float64) recipe.Lattice {
	best, low, high := k.lattice, slices.Min(k.values), slices.Max(k.values)
	first := math.Round(low / step)
	last := math.Round(high / step)
	if !(last-first <= binsMax && max(-first, last) < 1<<20 && max(-low, high, step) < 1e30) {
		return best
	}

	middle := (first + last) / 2 * step
	margin := 2*(last-first) + 8
	var forms [3][]float64
	for i := first - margin; i <= last+margin; i++ {
		if i >= 0 || low < 0 {
			for form, v := range []float64{decimal(i*step, 15), i * step, float64(float32(i * step))} {
				forms[form] = append(forms[form], v)
			}
		}
	}

	// CatBoost separates missing values with the lowest float as a threshold.
	var fixed []float64
	if len(k.cuts) > 0 && floor32(k.cuts[0]) == -math.MaxFloat32 {
		fixed = append(fixed, k.compared(k.cuts[0]))
	}

	for _, multiples := range forms {
		for _, cuts := range binCuts(multiples, best.Float) {
			if !k.within(recipe.ListOf(best.Float, slices.Concat(fixed, cuts))) {
				continue
			}

			among := sort.SearchFloat64s(cuts, high) - sort.SearchFloat64s(cuts, low)
			slices.SortStableFunc(cuts, func(a, b float64) int {
				return cmp.Compare(math.Abs(a-middle), math.Abs(b-middle))
			})
			cuts = slices.Concat(fixed, cuts)
			for n := max(4, num.Period(among+2)); n < 2*len(cuts)+4; n *= 2 {
				l := recipe.ListOf(best.Float, ascending(cuts[:min(n-2, len(cuts))]))
				if l.Bits < best.Bits && k.within(l) {
					best = l
				}
			}
		}
	}

	return best
}

// binCuts returns the lists of the places at which libraries split a column that has only the given
// values. XGBoost and binning steps split just below a value. The others split halfway between two
// values, which are further apart where training rows are sparse, and round in their own ways.
// LightGBM takes the next float, and has two thresholds that separate zero from its neighbours.
func binCuts(values []float64, float int) (lists [][]float64) {
	const lightZero = float64(float32(1e-35))
	for _, apart := range [][2]int{{0, 0}, {1, 1}, {1, 16}} {
		var below, nearest, other []float64
		for i, a := range values {
			for _, b := range values[i+apart[0] : min(i+apart[1]+1, len(values))] {
				v := (a + b) / 2
				if float == 32 {
					below = append(below, float64(num.Before(float32(v))))
					nearest, other = append(nearest, float64(float32(v))), append(other, float64(floor32(v)))
					continue
				}

				below, nearest = append(below, math.Nextafter(v, math.Inf(-1))), append(nearest, v)
				switch {
				case a == 0:
					other = append(other, lightZero)
				case b == 0:
					other = append(other, math.Nextafter(-lightZero, -1))
				default:
					other = append(other, math.Nextafter(v, math.Inf(1)))
				}
			}
		}
		lists = append(lists, ascending(below), ascending(nearest), ascending(other))
	}
	return lists
}

// ascending returns the distinct numbers in order, with 0 for a negative zero.
func ascending(numbers []float64) []float64 {
	out := slices.Compact(slices.Sorted(slices.Values(numbers)))
	if at := slices.Index(out, 0); at >= 0 {
		out[at] = 0
	}
	return out
}

// within reports whether a lattice is valid and has all of the column's thresholds.
func (k *keyColumn) within(l recipe.Lattice) bool {
	return l.Valid() &&
		!slices.ContainsFunc(k.cuts, func(t float64) bool { return !l.Has(k.compared(t)) })
}

// listed returns a copy of the column with the list that is asked for, if that shortens its
// key. The codes of categories are never rounded.
func (k keyColumn) listed(asked listing) *keyColumn {
	var cuts []float64
	switch {
	case k.col.Values != nil:
	case asked.public:
		cuts = k.paddedThresholds()
	case asked.round != 0 && k.col.Codes == nil && k.lattice.Bits > num.ShiftFor(float64(asked.round)):
		cuts = roundNumbers(k.values, asked.round-2)
	}

	for i := 0; i < len(cuts) && k.lattice.Float == 32; i++ {
		cuts[i] = float64(float32(cuts[i]))
	}

	l := recipe.ListOf(k.lattice.Float, ascending(cuts))
	if cuts != nil && l.Valid() && l.Bits < k.lattice.Bits {
		k.lattice = l
		k.published = asked.public
		k.rounded = !asked.public
	}
	return &k
}

// paddedThresholds returns the thresholds, and as many decoys as their keys have room for.
func (k *keyColumn) paddedThresholds() (cuts []float64) {
	for _, t := range k.cuts {
		cuts = append(cuts, k.compared(t))
	}
	var ends inputs.Column
	ends.Measure(k.values)
	for random := learn.NewRandom(1); len(cuts) < max(4, num.Period(len(k.cuts)+2))-2; {
		cuts = append(cuts, ends.Low+float64(random.Float64()*(ends.High-ends.Low)))
	}
	return cuts
}

// roundNumbers returns at most n round numbers for a column with these sorted values. It divides
// the range both at quantiles, which suit skewed columns, and into equal steps, which cover the
// tails. From each part it takes the number with the fewest digits.
func roundNumbers(values []float64, n int) (cuts []float64) {
	const rowsPerQuantile = 4
	var marks []float64
	for i, parts := 1, min(n/2, len(values)/rowsPerQuantile); i < parts; i++ {
		marks = append(marks, values[i*len(values)/parts])
	}

	var ends inputs.Column
	ends.Measure(values)
	marks = slices.Compact(marks)
	for i, steps := 0, n-len(marks); i <= steps; i++ {
		marks = append(marks, ends.Low+(ends.High-ends.Low)*float64(i)/float64(steps))
	}

	marks = ascending(marks)
	for i, high := range marks[1:] {
		cut := 0.0
		for digits := 1; (cut < marks[i] || cut >= high) && digits <= 17; digits++ {
			cut = decimal((marks[i]+high)/2, digits)
		}
		cuts = append(cuts, cut)
	}

	return cuts
}

// keyOf returns the key of a threshold. In a rounded column the threshold first moves to the
// neighbouring cut that sends fewer of the known rows another way, or else to the nearer one.
func (k *keyColumn) keyOf(threshold float64) uint64 {
	t := k.compared(threshold)
	cuts := k.lattice.List
	key := k.lattice.KeyOf(t)
	if !k.rounded || key == 1 || k.lattice.Has(t) {
		return key
	}
	if key > uint64(len(cuts)) {
		return key - 1
	}

	rows := func(above func(v float64) bool) int {
		return sort.Search(len(k.values), func(i int) bool { return above(k.values[i]) })
	}
	own := rows(func(v float64) bool { return v > threshold })
	down := own - rows(func(v float64) bool { return k.lattice.KeyOf(v) >= key })
	up := rows(func(v float64) bool { return k.lattice.KeyOf(v) > key }) - own
	return key - uint64(num.Bit(cmp.Or(down-up, cmp.Compare(t-cuts[key-2], cuts[key-1]-t)) < 0))
}

// A listing selects a public list of cuts, as [spec.Options.PublicCuts] and
// [spec.Options.RoundCuts] do. The zero listing selects none.
type listing struct {
	public bool
	round  int
}
