package picture

import "image"

// grey is a picture of values from 0, black, to 1, white.
type grey struct {
	width, height int
	pixels        []float32
}

func newGrey(width, height int) *grey {
	return &grey{width, height, make([]float32, width*height)}
}

// shrink makes a picture grey, and so small that no side is above [sideMax]: a pixel is the mean of
// those that it stands for. What is transparent gets the ground that lets the rest be seen.
func shrink(img image.Image) *grey {
	b := img.Bounds()
	step := 1 + (max(b.Dx(), b.Dy())-1)/sideMax
	g := newGrey((b.Dx()+step-1)/step, (b.Dy()+step-1)/step)
	cover, count := make([]float32, len(g.pixels)), make([]float32, len(g.pixels))
	light := lightOf(img)
	var sum, covered float32
	for y := b.Min.Y; y < b.Max.Y; y++ {
		row := (y - b.Min.Y) / step * g.width
		for x := b.Min.X; x < b.Max.X; x++ {
			v, alpha := light(x, y)
			at := row + (x-b.Min.X)/step
			g.pixels[at] += v
			cover[at] += alpha
			count[at]++
		}
	}
	for i := range g.pixels {
		g.pixels[i] /= count[i]
		cover[i] /= count[i]
		sum += g.pixels[i]
		covered += cover[i]
	}
	if sum < covered/2 { // what is there is dark
		for i := range g.pixels {
			g.pixels[i] += 1 - cover[i]
		}
	}
	return g
}

// lightOf returns what tells how light a pixel is, times how much it covers, and how much it does.
func lightOf(img image.Image) func(x, y int) (light, alpha float32) {
	switch m := img.(type) {
	case *image.Gray:
		return func(x, y int) (float32, float32) {
			return float32(m.Pix[m.PixOffset(x, y)]) / 255, 1
		}
	case *image.YCbCr:
		return func(x, y int) (float32, float32) { return float32(m.Y[m.YOffset(x, y)]) / 255, 1 }
	}
	luma := func(r, g, b, white float32) float32 { return (0.299*r + 0.587*g + 0.114*b) / white }
	switch m := img.(type) {
	case *image.RGBA:
		return func(x, y int) (float32, float32) {
			p := m.Pix[m.PixOffset(x, y):]
			return luma(float32(p[0]), float32(p[1]), float32(p[2]), 255), float32(p[3]) / 255
		}
	case *image.NRGBA:
		return func(x, y int) (float32, float32) {
			p := m.Pix[m.PixOffset(x, y):]
			alpha := float32(p[3]) / 255
			return alpha * luma(float32(p[0]), float32(p[1]), float32(p[2]), 255), alpha
		}
	}
	return func(x, y int) (float32, float32) {
		r, g, b, a := img.At(x, y).RGBA()
		return luma(float32(r), float32(g), float32(b), 65535), float32(a) / 65535
	}
}

func (g *grey) mean() float32 {
	var sum float32
	for _, v := range g.pixels {
		sum += v
	}
	return sum / float32(len(g.pixels))
}

func (g *grey) invert() {
	for i, v := range g.pixels {
		g.pixels[i] = 1 - v
	}
}

// turned puts a picture upright that has one of Exif's orientations.
func (g *grey) turned(orientation int) *grey {
	if orientation == 1 {
		return g
	}
	out := newGrey(g.width, g.height)
	if orientation >= 5 {
		out = newGrey(g.height, g.width)
	}
	right, bottom := g.width-1, g.height-1
	for y := range out.height {
		for x := range out.width {
			from := [...][2]int{
				2: {right - x, y}, 3: {right - x, bottom - y}, 4: {x, bottom - y}, 5: {y, x},
				6: {y, bottom - x}, 7: {right - y, bottom - x}, 8: {right - y, x},
			}[orientation]
			out.pixels[y*out.width+x] = g.pixels[from[1]*g.width+from[0]]
		}
	}
	return out
}

// scaled brings all of a picture to a size.
func (g *grey) scaled(width, height int) *grey {
	out := newGrey(width, height)
	for y := range height {
		for x := range width {
			out.pixels[y*width+x] = g.area(
				float64(x*g.width)/float64(width), float64(y*g.height)/float64(height),
				float64((x+1)*g.width)/float64(width), float64((y+1)*g.height)/float64(height))
		}
	}
	return out
}

// area returns the mean of the pixels in a rectangle, those at its edges by their share. Outside of
// the picture all is black.
func (g *grey) area(left, top, right, bottom float64) float32 {
	var sum float64
	for y := max(0, int(top)); y < g.height && float64(y) < bottom; y++ {
		high := min(bottom, float64(y+1)) - max(top, float64(y))
		for x := max(0, int(left)); x < g.width && float64(x) < right; x++ {
			wide := min(right, float64(x+1)) - max(left, float64(x))
			sum += high * wide * float64(g.pixels[y*g.width+x])
		}
	}
	return float32(sum / ((right - left) * (bottom - top)))
}

// framed brings a drawing to the middle of a frame, as large as has room in its margins.
func (g *grey) framed(f Frame) *grey {
	out := newGrey(f.Width, f.Height)
	scale := max(float64(g.width)/float64(f.Width-2*f.Margin),
		float64(g.height)/float64(f.Height-2*f.Margin))
	left := float64(g.width)/2 - scale*float64(f.Width)/2
	top := float64(g.height)/2 - scale*float64(f.Height)/2
	for y := range f.Height {
		for x := range f.Width {
			out.pixels[y*f.Width+x] = g.area(left+scale*float64(x), top+scale*float64(y),
				left+scale*float64(x+1), top+scale*float64(y+1))
		}
	}
	return out
}
