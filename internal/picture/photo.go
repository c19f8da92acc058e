package picture

import "slices"

// A photograph shows more than the drawing: shadows, the desk around the paper, ruled lines, a pen.
// It is read in four steps:
//
//  1. A morphological closing estimates the ground, and dividing by it removes the lighting.
//  2. Textured areas, such as a wooden desk, are masked.
//  3. Ruled lines are found and divided out (photo_lines.go).
//  4. The remaining strokes must form one drawing that lies clear of the sides (photo_parts.go).

const (
	// groundMin is the darkest ground that contrast is relative to; below it, noise dominates.
	groundMin = 0.25
	// photoContrastMin is the least contrast of strokes in a photograph, relative to their ground.
	photoContrastMin = 0.12
	// faint is the contrast from which a pixel belongs to a texture or a ruled line.
	faint = 0.06
	// edgeStep is the difference between neighbouring pixels from which they form an edge.
	edgeStep = 0.02
	// darkBias favours dark ink, the usual kind, when both kinds explain the edges about as well.
	darkBias = 0.85
	// textureRadius is half the side of the square in which texture is measured.
	textureRadius = 8
	// inkLow and inkHigh are the shares of the highest contrast where ink begins and where it is full.
	inkLow, inkHigh = 0.28, 0.65
)

// photo is a picture with dark ink, separated from its ground.
type photo struct {
	// light is the picture, and ground the same without strokes.
	light, ground *grey
	// contrast is how much darker than the ground each pixel is, as a share of the ground.
	contrast *grey
	// masked marks the pixels that are not paper.
	masked []bool
	// flat is set if the ground has one level, as in a drawing made on a computer.
	flat bool
}

// photographed returns the strokes of the one drawing in a photograph, from 0 to 1, and their box.
func (g *grey) photographed() (*grey, part, error) {
	p := newPhoto(g)
	p.maskTexture()
	lines := p.contrast.removeLines()
	peak := slices.Max(p.contrast.smooth())
	if peak < max(photoContrastMin, lines/2) {
		return nil, part{}, blankPicture()
	}
	ink := newGrey(g.width, g.height)
	for i, v := range p.contrast.pixels {
		ink.pixels[i] = max(0, min(1, (v/peak-inkLow)/(inkHigh-inkLow)))
	}
	box, err := p.isolate(ink)
	return ink, box, err
}

// newPhoto decides whether the ink is dark or light: removing the right kind of strokes removes
// many edges and changes few pixels.
func newPhoto(g *grey) *photo {
	smooth := &grey{g.width, g.height, g.smooth()}
	p := &photo{light: &grey{g.width, g.height, slices.Clone(g.pixels)}, ground: smooth.closed(false)}
	if opened := smooth.closed(true); opened.cost(smooth) < darkBias*p.ground.cost(smooth) {
		p.ground = opened
		p.ground.invert()
		p.light.invert()
	}
	p.ground = p.ground.spread(1, true) // smoothing has moved its edges by a pixel
	p.flat = slices.Max(p.ground.pixels)-slices.Min(p.ground.pixels) < edgeStep
	p.contrast = newGrey(g.width, g.height)
	for i, ground := range p.ground.pixels {
		p.contrast.pixels[i] = max(0, ground-p.light.pixels[i]) / max(ground, groundMin)
	}
	return p
}

// closed removes the dark, or the light, features that are narrower than a stroke can be. The
// picture is continued beyond its sides, so that a strip of desk along one counts as wide.
func (g *grey) closed(light bool) *grey {
	room := int(flattenShare * float64(max(g.width, g.height)))
	padded := newGrey(g.width+2*room, g.height+2*room)
	for y := range padded.height {
		row := g.pixels[max(0, min(g.height-1, y-room))*g.width:]
		for x := range padded.width {
			padded.pixels[y*padded.width+x] = row[max(0, min(g.width-1, x-room))]
		}
	}
	return padded.spread(room, light).spread(room, !light).cut(part{
		left: room, top: room, right: room + g.width - 1, bottom: room + g.height - 1,
	})
}

// cost rates g as the ground of a picture: it sums the edges that remain, without the gradual steps
// of uneven light, and the changes. Removing the widest stroke costs as much as it saves.
func (g *grey) cost(picture *grey) (sum float32) {
	weight := 1 / (flattenShare * float32(max(g.width, g.height)))
	for i, v := range g.pixels {
		sum += weight * max(v-picture.pixels[i], picture.pixels[i]-v)
		if i%g.width > 0 {
			sum += max(0, v-g.pixels[i-1]-edgeStep, g.pixels[i-1]-v-edgeStep)
		}
		if i >= g.width {
			sum += max(0, v-g.pixels[i-g.width]-edgeStep, g.pixels[i-g.width]-v-edgeStep)
		}
	}
	return sum
}

// maskTexture masks the wide areas in which most pixels differ from the ground.
func (p *photo) maskTexture() {
	width, height := p.light.width, p.light.height
	rough := newGrey(width, height)
	for i, v := range p.light.smooth() {
		if ground := p.ground.pixels[i]; ground-v > faint*max(ground, groundMin) {
			rough.pixels[i] = 1
		}
	}
	wide := rough.blurred(textureRadius).closed(true).spread(textureRadius, false)
	p.masked = make([]bool, len(wide.pixels))
	for i, v := range wide.pixels {
		if p.masked[i] = v > 0.4; p.masked[i] {
			p.contrast.pixels[i] = 0
		}
	}
}

// blurred gives each pixel the mean of the square around it.
func (g *grey) blurred(radius int) *grey {
	stride := g.width + 1
	sums := make([]float64, stride*(g.height+1)) // of all pixels above and to the left
	for y := range g.height {
		row := 0.0
		for x := range g.width {
			row += float64(g.pixels[y*g.width+x])
			sums[(y+1)*stride+x+1] = sums[y*stride+x+1] + row
		}
	}
	out := newGrey(g.width, g.height)
	for y := range g.height {
		top, bottom := max(0, y-radius), min(g.height, y+radius+1)
		for x := range g.width {
			left, right := max(0, x-radius), min(g.width, x+radius+1)
			sum := sums[bottom*stride+right] - sums[bottom*stride+left] - sums[top*stride+right] +
				sums[top*stride+left]
			out.pixels[y*g.width+x] = float32(sum / float64((bottom-top)*(right-left)))
		}
	}
	return out
}
