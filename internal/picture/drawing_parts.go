package picture

import "math"

// part is a piece of a drawing whose pixels touch each other.
type part struct {
	left, top, right, bottom int
	// area counts its pixels, edge those at the picture's edge.
	area, edge int
	// outside tells that it comes in from a side, or is a frame.
	outside bool
}

// parts returns the parts of a drawing, and the index of each pixel's part. Part 0 is the ground.
func (g *grey) parts() (label []int32, parts []part) {
	label, parts = make([]int32, len(g.pixels)), []part{{}}
	for i, v := range g.pixels {
		if v > 0 && label[i] == 0 {
			parts = append(parts, g.fill(label, i, int32(len(parts))))
		}
	}
	return label, parts
}

// cut returns the pixels in the box of a part.
func (g *grey) cut(box part) *grey {
	out := newGrey(box.right-box.left+1, box.bottom-box.top+1)
	for y := range out.height {
		copy(out.pixels[y*out.width:(y+1)*out.width],
			g.pixels[(box.top+y)*g.width+box.left:][:out.width])
	}
	return out
}

// clean takes spots and marks that touch the sides out of a drawing, and returns the box around
// the rest.
func (g *grey) clean() part {
	label, parts := g.parts()
	largest, side := 0, 0 // of the parts that come in from nowhere
	for i := range parts {
		p := &parts[i]
		p.outside = i == 0 || g.surrounds(label, int32(i), parts) ||
			2*p.edge > max(p.right-p.left, p.bottom-p.top)
		if !p.outside {
			largest = max(largest, p.area)
			side = max(side, p.right-p.left, p.bottom-p.top)
		}
	}
	cutClose := float64(side) < restShare*float64(max(g.width, g.height))
	box := part{left: g.width, top: g.height}
	for i := range parts {
		p := &parts[i]
		size := float64(p.area) / float64(largest)
		switch {
		case i == 0:
			continue
		case cutClose: // all that is drawn touches the sides
		case p.outside, size < spotShare, p.edge > 0 && size < sideShare:
			p.area = 0
			continue
		}
		box.left, box.top = min(box.left, p.left), min(box.top, p.top)
		box.right, box.bottom = max(box.right, p.right), max(box.bottom, p.bottom)
	}
	for i := range g.pixels {
		if parts[label[i]].area == 0 {
			g.pixels[i] = 0
		}
	}
	return box
}

// surrounds reports whether a part is a frame, as forms have it: it reaches into the four corners
// of its box, and another part lies in there.
func (g *grey) surrounds(label []int32, name int32, parts []part) bool {
	p := parts[name]
	if 3*max(p.right-p.left, p.bottom-p.top) < max(g.width, g.height) {
		return false // noise makes many small parts, and looking at each would take long
	}
	wide, high := (p.right-p.left)/10, (p.bottom-p.top)/10
	right, low := p.right-wide, p.bottom-high
	for _, corner := range [][2]int{{p.left, p.top}, {right, p.top}, {p.left, low}, {right, low}} {
		found := false
		for y := corner[1]; y <= corner[1]+high; y++ {
			for x := corner[0]; x <= corner[0]+wide; x++ {
				found = found || label[y*g.width+x] == name
			}
		}
		if !found {
			return false
		}
	}
	for _, q := range parts[1:] {
		if q.left > p.left+wide/2 && q.right < p.right-wide/2 && q.top > p.top+high/2 &&
			q.bottom < p.bottom-high/2 && 5*(q.bottom-q.top) > p.bottom-p.top {
			return true
		}
	}
	return false
}

// fill gives the part that a pixel belongs to a label.
func (g *grey) fill(label []int32, from int, name int32) part {
	p := part{left: g.width, top: g.height}
	label[from] = name
	for next := []int{from}; len(next) > 0; {
		at := next[len(next)-1]
		next = next[:len(next)-1]
		x, y := at%g.width, at/g.width
		p.left, p.top = min(p.left, x), min(p.top, y)
		p.right, p.bottom = max(p.right, x), max(p.bottom, y)
		p.area++
		if x == 0 || y == 0 || x == g.width-1 || y == g.height-1 {
			p.edge++
		}
		for v := max(0, y-1); v <= min(g.height-1, y+1); v++ {
			for u := max(0, x-1); u <= min(g.width-1, x+1); u++ {
				if to := v*g.width + u; g.pixels[to] > 0 && label[to] == 0 {
					label[to] = name
					next = append(next, to)
				}
			}
		}
	}
	return p
}

// thicker widens the strokes of a thin pen, which would be lost when the drawing gets small.
func (g *grey) thicker() *grey {
	var area, edge float64
	at := func(x, y int) bool {
		return x >= 0 && y >= 0 && x < g.width && y < g.height && g.pixels[y*g.width+x] > 0.5
	}
	for y := range g.height {
		for x := range g.width {
			if !at(x, y) {
				continue
			}
			area++
			if !at(x-1, y) || !at(x+1, y) || !at(x, y-1) || !at(x, y+1) {
				edge++
			}
		}
	}
	wanted := strokeShare * float64(max(g.width, g.height))
	radius := (wanted - 2*area/max(edge, 1)) / 2
	if radius < 0.5 {
		return g
	}
	room := int(math.Ceil(radius))
	out := newGrey(g.width+2*room, g.height+2*room)
	for i, v := range g.pixels {
		if v == 0 {
			continue
		}
		x, y := i%g.width+room, i/g.width+room
		if u, w := i%g.width, i/g.width; at(u-1, w) && at(u+1, w) && at(u, w-1) && at(u, w+1) {
			out.pixels[y*out.width+x] = max(out.pixels[y*out.width+x], v)
			continue // the pixels around it reach further
		}
		for dy := -room; dy <= room; dy++ {
			for dx := -room; dx <= room; dx++ {
				if float64(dx*dx+dy*dy) <= radius*radius {
					to := (y+dy)*out.width + x + dx
					out.pixels[to] = max(out.pixels[to], v)
				}
			}
		}
	}
	return out
}
