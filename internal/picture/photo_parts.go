package picture

import (
	"cmp"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// blotsMax is how many blots a photograph of one drawing can have.
	blotsMax = 200
	// clearInk is how dark a part must be somewhere, from 0 to 1, to be more than a stain.
	clearInk = 0.5
	// drawingShare is the least side of a drawing, as a share of the picture's.
	drawingShare = 0.035
	// gapShare is the widest gap within a drawing, as a share of its side. photoGapShare is the same
	// from left to right in a photograph.
	gapShare, photoGapShare = 0.3, 0.13
	// fragmentShare is the least area of a blot that joins the drawing, as a share of the drawing's.
	fragmentShare = 0.01
	// paperShare is how light the ground of a blot must be, as a share of the lightest one's, for it
	// to be on the paper and not on the desk.
	paperShare = 0.7
	// rivalShare is the side, as a share of the drawing's, from which a separate mark could be the
	// drawing instead.
	rivalShare = 0.12
	// outlineMax is the longest outline of a drawing, in multiples of its side.
	outlineMax = 14
	// solidMax is the side of the largest square of ink in a drawing, as a share of its side.
	solidMax = 0.45
	// rowAspect is how much wider than its frame a drawing of separate parts can be.
	rowAspect = 1.15
)

func blankPicture() error {
	return ingest.Coded(ingest.CodeBlank, inputError("the image is blank, or its strokes are too faint: draw with a "+
		"dark pen, and take the picture in good light"))
}

func unclearPicture(cause string) error {
	return ingest.Coded(ingest.CodeUnclear, inputError("the image %s: draw one character with a dark pen on plain "+
		"paper, and photograph it from above in even light, with only paper around it", cause))
}

func (p part) side() int { return 1 + max(p.right-p.left, p.bottom-p.top) }

// near reports whether q lies above or below p as parts of a drawing do, and beside it by at most a
// share of its side.
func (p part) near(q part, across float64) bool {
	side := float64(p.side())
	return float64(max(p.left-q.right, q.left-p.right)) <= across*side &&
		float64(max(p.top-q.bottom, q.top-p.bottom)) <= gapShare*side
}

// joined returns the box around two parts.
func (p part) joined(q part) part {
	return part{
		left: min(p.left, q.left), top: min(p.top, q.top),
		right: max(p.right, q.right), bottom: max(p.bottom, q.bottom), area: p.area + q.area,
	}
}

// blot is a part of a photograph's ink that is more than a stain.
type blot struct {
	part

	label int32
	// ground is the lightest ground under it.
	ground float32
	// frame is set if it surrounds another part, as a box on a form does.
	frame bool
}

// isolate erases all ink but the drawing, and returns the box around that. The drawing is the
// longest blot that lies on the paper and clear of the sides, together with the blots near it.
func (p *photo) isolate(ink *grey) (part, error) {
	label, parts := ink.parts()
	blots := p.blots(ink, label, parts)
	if len(blots) > blotsMax {
		return part{}, unclearPicture("shows too many marks")
	}
	least := drawingShare * float64(max(ink.width, ink.height))
	var paper float32
	for _, b := range blots {
		if !b.outside && float64(b.side()) >= least {
			paper = max(paper, b.ground)
		}
	}
	onPaper := func(b blot) bool { return !b.outside && b.ground >= paperShare*paper }
	first := slices.IndexFunc(blots, onPaper)
	if first < 0 || float64(blots[first].side()) < least {
		return part{}, unclearPicture("shows no drawing that lies clear of its sides")
	}
	box, chosen := blots[first].part, make([]bool, len(parts))
	chosen[blots[first].label] = true
	for grown := true; grown; {
		grown = false
		for _, b := range blots {
			if !chosen[b.label] && !b.outside && box.near(b.part, p.gapAcross(box, b.part)) &&
				float64(b.area) >= fragmentShare*float64(box.area) {
				box, chosen[b.label], grown = box.joined(b.part), true, true
			}
		}
	}
	for _, b := range blots {
		large := float64(b.side()) >= max(least, rivalShare*float64(box.side()))
		if !chosen[b.label] && large && !b.frame && (onPaper(b) || box.near(b.part, 2*gapShare)) {
			return part{}, unclearPicture("shows more than one mark")
		}
	}
	for i, l := range label {
		if !chosen[l] {
			ink.pixels[i] = 0
		}
	}
	return box, nil
}

// gapAcross returns how far beside a drawing a part of it can lie, as a share of its side. In a
// photograph, a large part that it overtops must be close in proportion to its own size, because
// the longer one may be a pen.
func (p *photo) gapAcross(drawing, q part) float64 {
	switch {
	case p.flat:
		return gapShare
	case 3*q.side() > drawing.side() && q.top >= drawing.top && q.bottom <= drawing.bottom:
		return photoGapShare * min(1, float64(q.side())/float64(drawing.side()))
	}
	return photoGapShare
}

// blots returns the blots from the longest to the shortest. It sets outside for those that touch a
// side or a masked area, or are frames. The closing leaves slivers along the curved edge of a
// shadow or a desk; they are no blots, because they are nowhere darker than the area that they
// join.
func (p *photo) blots(ink *grey, label []int32, parts []part) []blot {
	all := make([]blot, len(parts))
	dark, deep := make([]bool, len(parts)), make([]bool, len(parts))
	rim := p.rims()
	for i, l := range label {
		if l == 0 {
			continue
		}
		all[l].ground = max(all[l].ground, p.ground.pixels[i])
		dark[l] = dark[l] || ink.pixels[i] > clearInk
		deep[l] = deep[l] || rim.pixels[i]-p.light.pixels[i] > photoContrastMin*max(rim.pixels[i],
			groundMin)
		for _, step := range []int{-1, 1, -ink.width, ink.width} {
			if to := i + step; to >= 0 && to < len(label) && p.masked[to] {
				parts[l].outside = true
			}
		}
	}
	var blots []blot
	for l, b := range all {
		if !dark[l] || !deep[l] || parts[l].side() <= 2 || len(blots) > blotsMax {
			continue
		}
		b.part, b.label = parts[l], int32(l)
		b.frame = ink.surrounds(label, b.label, parts)
		b.outside = b.outside || b.edge > 0 && !p.flat || b.frame
		blots = append(blots, b)
	}
	slices.SortStableFunc(blots, func(a, b blot) int { return cmp.Compare(b.side(), a.side()) })
	return blots
}

// rims returns, for each pixel, the lightest level that must be crossed on the darkest way from it
// to the ground: a closing by reconstruction, in a few raster scans.
func (p *photo) rims() *grey {
	const rounds = 2
	rim := &grey{p.ground.width, p.ground.height, slices.Clone(p.ground.pixels)}
	v, width := rim.pixels, rim.width
	for range rounds {
		for i := width; i < len(v); i++ {
			if i%width > 0 {
				v[i] = min(v[i], max(p.light.pixels[i], min(v[i-1], v[i-width])))
			}
		}
		for i := len(v) - width - 1; i >= 0; i-- {
			if i%width < width-1 {
				v[i] = min(v[i], max(p.light.pixels[i], min(v[i+1], v[i+width])))
			}
		}
	}
	return rim
}

// checkDrawing refuses ink, cut to its box, that is not one figure of strokes for a frame.
func (g *grey) checkDrawing(f Frame) error {
	side := max(g.width, g.height)
	solid, outline := newGrey(g.width, g.height), 0
	for i, v := range g.pixels {
		if x, y := i%g.width, i/g.width; v > 0.5 {
			solid.pixels[i] = 1
			if min(g.at(x-1, y), g.at(x+1, y), g.at(x, y-1), g.at(x, y+1)) <= 0.5 {
				outline++
			}
		}
	}
	if outline > outlineMax*side {
		return unclearPicture("shows a pattern or several marks")
	}
	// A narrow picture can be all ink, as that of a 1 is; the square must fit inside it.
	if room := int(solidMax * float64(side) / 2); room > 0 && 2*room < min(g.width, g.height) {
		inner := part{left: room, top: room, right: g.width - 1 - room, bottom: g.height - 1 - room}
		if slices.Max(solid.spread(room, true).cut(inner).pixels) > 0 {
			return unclearPicture("shows a filled area instead of strokes")
		}
	}
	_, parts := g.parts()
	tall := 0
	for _, q := range parts[1:] {
		if 10*(1+q.bottom-q.top) > 6*g.height {
			tall++
		}
	}
	if tall > 1 && float64(g.width*f.Height) > rowAspect*float64(g.height*f.Width) {
		return unclearPicture("shows several characters")
	}
	return nil
}
