package picture

import (
	"math"
	"slices"
)

const (
	// slopeMax is the steepest slope of a ruled line, about 22 degrees.
	slopeMax = 0.4
	// lineShare is the least length of a ruled line, as a share of the picture's side.
	lineShare = 0.28
	// lineReach is how many pixels a ruled line can extend to each side of its centre.
	lineReach = 4
	// familyMin is how many parallel lines make paper ruled; a digit has at most three.
	familyMin = 4
	// linesMax bounds the lines that are examined in each direction.
	linesMax = 160
	// lineMargin multiplies the contrast of a line when it is removed, because that varies.
	lineMargin = 1.15
)

// line is a straight line that runs from the left to the right.
type line struct {
	// start is its y at x = 0.
	start, slope float64
	// profile is its median contrast at each distance from the centre.
	profile [2*lineReach + 1]float32
}

// y returns the row of the line's centre in a column.
func (l *line) y(x int) int { return int(math.Round(l.start + l.slope*float64(x))) }

func (l *line) contrast() float32 { return slices.Max(l.profile[:]) }

// removeLines removes the lines of ruled or squared paper from a picture of contrasts, and returns
// their contrast, or 0 if there are none. Strokes that cross a line stay whole, because ink on a
// line is darker than the line.
func (g *grey) removeLines() float32 {
	const transposed = 5 // the Exif orientation that exchanges x and y
	across, down := g.findLines(), g.turned(transposed).findLines()
	family := across
	if len(down) > len(across) {
		family = down
	}
	if len(family) < familyMin {
		return 0
	}
	contrasts := make([]float32, len(family))
	for i := range family {
		contrasts[i] = family[i].contrast()
	}
	usual := median(contrasts)
	for _, lines := range [][]line{across, down} {
		for _, l := range lines {
			if l.contrast() < 1.6*usual { // a darker one is a straight stroke
				g.divideOut(&l)
			}
		}
		*g = *g.turned(transposed)
	}
	return usual
}

// findLines returns the long, thin lines that are nearly horizontal, by a Hough transform.
func (g *grey) findLines() (lines []line) {
	steps := int(slopeMax * float64(g.width) / 2) // neighbouring slopes differ by a pixel at each end
	margin := int(slopeMax*float64(g.width)) + 1
	starts := g.height + 2*margin
	slope := func(step int) float64 { return 2 * float64(step-steps) / float64(g.width) }
	votes, voted := make([]int16, (2*steps+1)*starts), make([]bool, len(g.pixels))
	vote := func(x, y int, weight int16) {
		voted[y*g.width+x] = weight > 0
		for step := range 2*steps + 1 {
			votes[step*starts+int(float64(y+margin)+0.5-slope(step)*float64(x))] += weight
		}
	}
	for i, v := range g.pixels {
		if x, y := i%g.width, i/g.width; x%2 == 0 && v > faint && g.ridge(x, y) {
			vote(x, y, 2)
		}
	}
	for range linesMax {
		most := slices.Max(votes)
		if float64(most) < lineShare*float64(g.width) {
			break
		}
		best := slices.Index(votes, most)
		l := line{start: float64(best%starts - margin), slope: slope(best / starts)}
		if g.measure(&l, voted) {
			lines = append(lines, l)
		}
		for x := range g.width {
			for y := max(0, l.y(x)-lineReach); y <= min(g.height-1, l.y(x)+lineReach); y++ {
				if voted[y*g.width+x] {
					vote(x, y, -2)
				}
			}
		}
	}
	return lines
}

// at returns a pixel, or 0 outside the picture.
func (g *grey) at(x, y int) float32 {
	if x < 0 || y < 0 || x >= g.width || y >= g.height {
		return 0
	}
	return g.pixels[y*g.width+x]
}

// ridge reports whether a pixel has clearly more contrast than those a line's reach above and
// below.
func (g *grey) ridge(x, y int) bool {
	return g.at(x, y) > faint/2+max(g.at(x, y-lineReach), g.at(x, y+lineReach))
}

// measure sets the profile of a line from the columns that voted for it, and reports whether they
// are dense enough for a line.
func (g *grey) measure(l *line, voted []bool) bool {
	var columns []int
	for x := range g.width {
		if y := l.y(x); y >= 0 && y < g.height && voted[y*g.width+x] {
			columns = append(columns, x)
		}
	}
	if len(columns) == 0 {
		return false
	}
	values := make([]float32, len(columns))
	for d := range l.profile {
		for i, x := range columns {
			values[i] = g.at(x, l.y(x)+d-lineReach)
		}
		l.profile[d] = median(values)
	}
	return 4*len(columns) > columns[len(columns)-1]-columns[0]
}

// divideOut removes a line, which can lie a pixel off its centre.
func (g *grey) divideOut(l *line) {
	for d := range l.profile {
		level := lineMargin * slices.Max(l.profile[max(0, d-1):min(len(l.profile), d+2)])
		level = min(level, 0.9)
		for x := range g.width {
			if y := l.y(x) + d - lineReach; y >= 0 && y < g.height {
				v := &g.pixels[y*g.width+x]
				*v = max(0, (*v-level)/(1-level))
			}
		}
	}
}

// median sorts values, of which there must be some, and returns the middle one.
func median(values []float32) float32 {
	slices.Sort(values)
	return values[len(values)/2]
}
