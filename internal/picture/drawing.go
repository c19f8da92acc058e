package picture

import (
	"math"
	"slices"
)

const (
	// groundTerms are those of a surface of second degree.
	groundTerms = 6
	// groundRounds is how often the ground is fitted, each time with less of what is drawn on it.
	groundRounds = 20
	// flattenSide is the least side of a picture that can be a photograph.
	flattenSide = 100
	// contrastMin is the least difference between strokes and ground that counts as a drawing.
	contrastMin = 0.04
	// noiseMin is how many times as far from the ground as most of it strokes have to be.
	noiseMin = 5
	// levelShare is the share of the differences in a picture that two levels explain if it has
	// little else.
	levelShare = 0.8
	// spotShare is the size, as a share of the largest part, below which a part is a spot of dirt.
	spotShare = 0.03
	// restShare is the share of a picture's side below which what does not touch a side is no drawing.
	restShare = 0.05
	// sideShare is the same for a part that touches the picture's side.
	sideShare = 0.3
	// strokeShare is how wide strokes are at least, as a share of the drawing's larger side.
	strokeShare = 0.11
)

// drawing returns what is drawn, cut out: 1 where there is most of it, 0 where the ground is.
func (g *grey) drawing(f Frame) (*grey, error) {
	small := max(g.width, g.height) < flattenSide
	var (
		ink *grey
		box part
		err error
	)
	if !small {
		ink, box, err = g.photographed()
	}
	if small || err != nil && g.cropped() {
		ink, box, err = g.graphic()
	}
	if err != nil {
		return nil, err
	}
	ink = ink.cut(box)
	if !small {
		err = ink.checkDrawing(f)
	}
	return ink.thicker(), err
}

// cropped reports whether a picture is a drawing that was cut out closely: it has two levels, its
// ink consists of a few strokes, and one of them crosses the middle and reaches a side.
func (g *grey) cropped() bool {
	const partsMax, wideShare, blackOnWhite = 8, 0.3, 0.8
	if 3*min(g.width, g.height) < max(g.width, g.height) {
		return true // no camera has this format, but a 1 has
	}
	l, ok := g.levels()
	if !ok {
		return false
	}
	ink := newGrey(g.width, g.height)
	for i, v := range g.pixels {
		if (2*v < l.dark+l.light) != l.darkGround {
			ink.pixels[i] = 1
		}
	}
	_, parts := ink.parts()
	room := int(flattenShare * float64(max(g.width, g.height)))
	// No shadow or desk is as dark as this, so wide areas are strokes too.
	stark := l.light-l.dark > blackOnWhite
	if wide := ink.spread(room, true).spread(room, false); len(parts) > 1+partsMax ||
		!stark && wide.mean() > wideShare*ink.mean() {
		return false
	}
	return slices.ContainsFunc(parts[1:], func(p part) bool {
		across := 2*(p.right-p.left) > g.width || 2*(p.bottom-p.top) > g.height
		central := 3*p.left < 2*g.width && 3*p.right > g.width && 3*p.top < 2*g.height &&
			3*p.bottom > g.height
		return across && central && p.edge > 0 && (stark || p.edge < g.width+g.height)
	})
}

// graphic returns the strokes of a picture that shows nothing but a drawing, and their box.
func (g *grey) graphic() (*grey, part, error) {
	if !g.inkIsDark() {
		g.invert()
	}
	if max(g.width, g.height) >= flattenSide {
		g = g.flattened()
	}
	ink := g.ink()
	if ink == nil {
		return nil, part{}, blankPicture()
	}
	return ink, ink.clean(), nil
}

// ink tells the dark strokes from the ground; nil if there are none.
func (g *grey) ink() *grey {
	if l, ok := g.levels(); ok {
		out := newGrey(g.width, g.height)
		for i, v := range g.pixels {
			out.pixels[i] = max(0, min(1, 2*(l.light-v)/(l.light-l.dark)-0.5))
		}
		return out
	}
	return g.unevenInk()
}

// inkIsDark reports whether strokes are darker than their ground.
func (g *grey) inkIsDark() bool {
	if l, ok := g.levels(); ok {
		return !l.darkGround
	}
	var skew float64
	for _, v := range g.fromGround().pixels {
		skew += math.Pow(float64(v), 3)
	}
	return skew < 0
}

// levels are the two levels of a picture that has little else: that of the ground and that of what
// is on it.
type levels struct {
	dark, light float32
	darkGround  bool
}

// levels finds the levels; ok is false if the picture has more.
func (g *grey) levels() (l levels, ok bool) {
	const bins = 64
	var count, sum [bins]float64
	bin := func(v float32) int { return int(max(0, min(bins-1, v*bins))) }
	for _, v := range g.pixels {
		count[bin(v)]++
		sum[bin(v)] += float64(v)
	}
	all, mean := float64(len(g.pixels)), float64(g.mean())
	var best, dark, light float64
	split := 0
	var n, s float64
	for i := range bins - 1 {
		n, s = n+count[i], s+sum[i]
		if n == 0 || n == all {
			continue
		}
		low, high := s/n, (mean*all-s)/(all-n)
		if between := n / all * (1 - n/all) * (high - low) * (high - low); between > best {
			best, dark, light, split = between, low, high, i
		}
	}
	var spread float64
	for _, v := range g.pixels {
		spread += (float64(v) - mean) * (float64(v) - mean) / all
	}
	if best < levelShare*spread || light-dark < contrastMin {
		return levels{}, false
	}
	inside, border, darkInside, darkBorder := 0, 0, 0, 0
	for i, v := range g.pixels {
		x, y := i%g.width, i/g.width
		isDark := 0
		if bin(v) <= split {
			isDark = 1
		}
		inside++
		darkInside += isDark
		if x == 0 || y == 0 || x == g.width-1 || y == g.height-1 {
			border++
			darkBorder += isDark
		}
	}
	darkGround := 2*darkInside > inside
	// A border that is all of one kind, and of another than most of the picture, is a frame.
	share := float64(darkBorder) / float64(border)
	if framed := max(share, 1-share) > 0.95; max(share, 1-share) > 0.65 && !framed {
		darkGround = share > 0.5
	}
	return levels{float32(dark), float32(light), darkGround}, true
}

// fromGround returns how much lighter each pixel is than a ground that is lit unevenly.
func (g *grey) fromGround() *grey {
	ground := g.ground()
	out := newGrey(g.width, g.height)
	for i, v := range g.pixels {
		out.pixels[i] = v - ground(i%g.width, i/g.width)
	}
	return out
}

// unevenInk tells the dark strokes from a ground that is lit unevenly.
func (g *grey) unevenInk() *grey {
	out := g.fromGround()
	for i, v := range out.pixels {
		out.pixels[i] = -v
	}
	far := make([]float32, len(out.pixels))
	for i, v := range out.pixels {
		far[i] = max(v, -v)
	}
	slices.Sort(far)
	noise := far[len(far)/2]
	most := slices.Max(out.smooth())
	if most < contrastMin || most < noiseMin*noise {
		return nil
	}
	low := max(0.25*most, min(noiseMin*noise, 0.5*most))
	for i, v := range out.pixels {
		out.pixels[i] = max(0, min(1, (v-low)/(0.75*most-low)))
	}
	return out
}

// smooth returns the means of squares of nine pixels: a bright dot alone is no stroke.
func (g *grey) smooth() []float32 {
	out := make([]float32, len(g.pixels))
	for y := range g.height {
		for x := range g.width {
			var sum, n float32
			for v := max(0, y-1); v <= min(g.height-1, y+1); v++ {
				for u := max(0, x-1); u <= min(g.width-1, x+1); u++ {
					sum += g.pixels[v*g.width+u]
					n++
				}
			}
			out[y*g.width+x] = sum / n
		}
	}
	return out
}

// ground fits a surface to the pixels that most of them lie near to, and returns its value at a
// place: paper in a photograph is darker on one side.
func (g *grey) ground() func(x, y int) float32 {
	const samples = 64
	step := 1 + max(g.width, g.height)/samples
	terms := func(x, y int) [groundTerms]float64 {
		u, v := 2*float64(x)/float64(g.width)-1, 2*float64(y)/float64(g.height)-1
		return [groundTerms]float64{1, u, v, u * u, u * v, v * v}
	}
	var surface [groundTerms]float64
	value := func(t [groundTerms]float64) (sum float64) {
		for i, c := range surface {
			sum += c * t[i]
		}
		return sum
	}
	for round := range groundRounds {
		var a [groundTerms][groundTerms + 1]float64
		for y := 0; y < g.height; y += step {
			for x := 0; x < g.width; x += step {
				t, p := terms(x, y), float64(g.pixels[y*g.width+x])
				weight := 1.0
				if round > 0 { // so that the sum of differences, and not of squares, gets small
					weight = 1 / max(math.Abs(p-value(t)), 1e-3)
				}
				for i := range t {
					for j := range t {
						a[i][j] += weight * t[i] * t[j]
					}
					a[i][groundTerms] += weight * t[i] * p
				}
			}
		}
		surface = solve(a)
	}
	return func(x, y int) float32 { return float32(value(terms(x, y))) }
}

// solve returns the solution of linear equations, with 0 for what they leave open.
func solve(a [groundTerms][groundTerms + 1]float64) (x [groundTerms]float64) {
	for i := range a {
		a[i][i] += 1e-9
	}
	for i := range a {
		best := i
		for j := i + 1; j < len(a); j++ {
			if math.Abs(a[j][i]) > math.Abs(a[best][i]) {
				best = j
			}
		}
		a[i], a[best] = a[best], a[i]
		if a[i][i] == 0 {
			continue
		}
		for j := range a {
			if j == i {
				continue
			}
			share := a[j][i] / a[i][i]
			for k := i; k <= groundTerms; k++ {
				a[j][k] -= share * a[i][k]
			}
		}
	}
	for i := range x {
		if a[i][i] != 0 {
			x[i] = a[i][groundTerms] / a[i][i]
		}
	}
	return x
}
