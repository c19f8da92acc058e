package picture

// flattenShare is half of how wide a stroke can be at most, as a share of a picture's longer side.
const flattenShare = 0.12

// flattened returns the picture with the ground at 1 and dark strokes below, whatever shadows lie
// on the ground and whatever is around it: all that is wider than a stroke counts as ground.
func (g *grey) flattened() *grey {
	room := int(flattenShare * float64(max(g.width, g.height)))
	closed := (&grey{g.width, g.height, g.smooth()}).spread(room, false).spread(room, true)
	out := newGrey(g.width, g.height)
	for i, v := range g.pixels {
		out.pixels[i] = 1 - max(0, closed.pixels[i]-v)
	}
	return out
}

// spread gives each pixel the lightest, or the darkest, value of a square around it.
func (g *grey) spread(room int, darkest bool) *grey {
	sign := float32(1)
	if darkest {
		sign = -1
	}
	rows, out := newGrey(g.width, g.height), newGrey(g.width, g.height)
	for y := range g.height {
		most(g.pixels[y*g.width:], rows.pixels[y*g.width:], g.width, 1, room, sign)
	}
	for x := range g.width {
		most(rows.pixels[x:], out.pixels[x:], g.height, g.width, room, sign)
	}
	return out
}

// most writes for each of count values, which lie step apart, the largest within room of it, times
// sign.
func most(from, to []float32, count, step, room int, sign float32) {
	queue := make([]int, 0, count) // places of values that get smaller, the first is the largest
	for next, at := 0, 0; at < count; at++ {
		for ; next < count && next <= at+room; next++ {
			for len(queue) > 0 && sign*from[queue[len(queue)-1]*step] <= sign*from[next*step] {
				queue = queue[:len(queue)-1]
			}
			queue = append(queue, next)
		}
		for queue[0] < at-room {
			queue = queue[1:]
		}
		to[at*step] = from[queue[0]*step]
	}
}
