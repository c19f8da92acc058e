// Package packing places the layers of a network in the slots of ciphertexts, and writes the
// matrices between them as diagonals.
//
// An image is stored row by row, with the channels of a pixel side by side. After a stride the
// remaining pixels keep their slots, and further channels fill the gaps: first those between
// pixels, then those between rows, and then the slots after the image. A convolution thus has few
// diagonals and takes one level. The choice of layouts affects only the cost, never the result.
package packing

import (
	"context"
	"math"
	"math/bits"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/unroll"
)

// A Layout places a layer in a vector.
type Layout struct {
	// Slots has the index of each element, and Length is that of the vector.
	Slots  []int
	Length int
	// pixel, row and plane are the slots that these parts of an image take, and origin is the slot
	// of the first pixel. All are 0 for a flat layout.
	pixel, row, plane, origin int
}

// Flat reports whether the vector consists of the elements in their order.
func (l Layout) Flat() bool { return l.pixel == 0 }

func (l Layout) period() int { return ceilPower(l.Length) }

func ceilPower(n int) int { return 1 << bits.Len(uint(n-1)) }

func flat(l *unroll.Layer) Layout {
	out := Layout{Slots: make([]int, l.Len()), Length: l.Len()}
	for i := range out.Slots {
		out.Slots[i] = i
	}
	return out
}

// image returns the layout with these distances between pixels and rows. It widens rows that are
// too short.
func image(l *unroll.Layer, pixel, row int) Layout {
	g := l.Grid
	width := ceilPower(g.Width * pixel)
	if row < g.Width*pixel {
		row = width
	}
	out := Layout{Slots: make([]int, l.Len()), pixel: pixel, row: row}
	out.plane = ceilPower(g.Height * row)
	gaps := max(1, row/width)
	for i, cell := range l.Cells {
		c, y, x := cell/g.Area(), cell/g.Width%g.Height, cell%g.Width
		out.Slots[i] = c/pixel/gaps*out.plane + y*row + c/pixel%gaps*width + x*pixel + c%pixel
	}
	out.Length = ceilPower(slices.Max(out.Slots) + 1)
	return out
}

// Arrange returns a layout for each layer, indexed by ID. No layer may have more elements than
// slots. The result is flat, and so is the input unless reorder is set.
func Arrange(
	ctx context.Context, layers []*unroll.Layer, slots int, reorder bool,
) ([]Layout, error) {
	inputs := []Layout{flat(layers[0])}
	for pixel := 1; pixel <= slots && reorder && layers[0].Grid.Area() > 1; pixel *= 2 {
		if l := image(layers[0], pixel, 0); l.Length <= slots {
			inputs = append(inputs, l)
		}
	}
	var best []Layout
	least := math.MaxInt
	for _, input := range slices.Backward(inputs) {
		a, total := arranger{make([]Layout, layers[len(layers)-1].ID+1), slots}, 0
		a.layouts[0] = input
		for i := 1; i < len(layers) && total < least; i++ {
			if err := ctx.Err(); err != nil {
				return nil, err
			}
			total += a.place(layers[i])
		}
		if total < least {
			best, least = a.layouts, total
		}
	}
	return best, nil
}

type arranger struct {
	layouts []Layout
	slots   int
}

// strideMax is the largest stride for which a layout is tried.
const strideMax = 4

// place chooses the cheapest layout for a layer, and returns its cost.
func (a arranger) place(l *unroll.Layer) int {
	sources := unroll.Sources(slices.Concat(l.Arguments...))
	best, least := Layout{}, math.MaxInt
	try := func(to Layout) {
		if to.Length > a.slots {
			return
		}
		if cost := a.cost(l, sources, to, least); cost < least {
			best, least = to, cost
		}
	}
	if l.Grid.Area() > 1 {
		for _, id := range sources {
			for i, from := 0, a.layouts[id]; i < strideMax*strideMax && !from.Flat(); i++ {
				try(image(l, from.pixel*(1+i%strideMax), from.row*(1+i/strideMax)))
			}
		}
		try(image(l, ceilPower(l.Grid.Channels), 0))
	}
	try(flat(l))
	a.layouts[l.ID] = a.aligned(l, sources[len(sources)-1], best)
	return least
}

// cost weighs the diagonals that lead to a layout. It stops when it reaches the limit.
func (a arranger) cost(l *unroll.Layer, sources []int, to Layout, limit int) (cost int) {
	seen, price := make([][]bool, len(a.layouts)), make([]int, len(a.layouts))
	for _, id := range sources {
		from := a.layouts[id]
		seen[id] = make([]bool, min(from.period(), to.period()))
		// A diagonal takes a product and memory. It takes more if the rows differ in their weights.
		if price[id] = a.slots + max(from.period(), to.period()); l.Grid.Channels > to.pixel {
			price[id] += price[id] / 2
		}
	}
	for _, forms := range l.Arguments {
		for i := 0; i < len(forms) && cost < limit; i++ {
			for _, t := range forms[i].Terms {
				offsets := seen[t.Layer]
				if d := (a.layouts[t.Layer].Slots[t.Index] - to.Slots[i]) & (len(offsets) - 1); !offsets[d] {
					offsets[d], cost = true, cost+price[t.Layer]
				}
			}
		}
	}
	return cost
}

// aligned moves an image so that each pixel is in the first row of its window in a source. The
// rotations between rows are then to the left, which takes far fewer keys in sequence.
func (a arranger) aligned(l *unroll.Layer, source int, to Layout) Layout {
	from, above := a.layouts[source], 0
	if from.Flat() || to.Flat() {
		return to
	}
	for i, f := range l.Arguments[0][:min(l.Len(), l.Grid.Area())] {
		for _, t := range f.Terms {
			if int(t.Layer) == source {
				slot := (from.Slots[t.Index] - from.origin) & (min(from.plane, from.Length) - 1)
				above = max(above, to.Slots[i]%to.plane/from.row-slot/from.row)
			}
		}
	}
	to.origin = from.origin - above*from.row
	for i, slot := range to.Slots {
		to.Slots[i] = (slot + to.origin) & (to.Length - 1)
	}
	return to
}
