package picture_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"image"
	"image/color"
	"image/gif"
	"image/jpeg"
	"image/png"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/picture"
)

// corner is what tests draw: an L, which tells left from right and top from bottom.
func corner(x, y, width, height int) bool {
	u, v := float64(x)/float64(width), float64(y)/float64(height)
	return u > 0.3 && u < 0.4 && v > 0.2 && v < 0.8 || u >= 0.4 && u < 0.6 && v > 0.7 && v < 0.8
}

// drawn makes a picture of the corner; light says how light a pixel is.
func drawn(width, height int, light func(ink bool, x, y int) color.Color) image.Image {
	img := image.NewNRGBA64(image.Rect(0, 0, width, height))
	for y := range height {
		for x := range width {
			img.Set(x, y, light(corner(x, y, width, height), x, y))
		}
	}
	return img
}

func grey(v float64) color.Color { return color.Gray{Y: uint8(255 * max(0, min(1, v)))} }

func asPNG(t testing.TB, img image.Image) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := png.Encode(&b, img); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func asJPEG(t testing.TB, img image.Image) []byte {
	t.Helper()
	var b bytes.Buffer
	if err := jpeg.Encode(&b, img, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// held returns a JPEG picture that says how the camera was held.
func held(raw []byte, orientation byte) []byte {
	exif := "Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00" +
		string([]byte{orientation}) + "\x00\x00\x00\x00\x00\x00"
	head := binary.BigEndian.AppendUint16([]byte{0xff, 0xd8, 0xff, 0xe1}, uint16(len(exif)+2))
	return append(append(head, exif...), raw[2:]...)
}

// heldPNG is held for a PNG picture, which has a chunk for it after its header.
func heldPNG(raw []byte, orientation byte) []byte {
	const headerBytes = 33
	chunk := []byte("eXIfII*\x00\x08\x00\x00\x00\x01\x00\x12\x01\x03\x00\x01\x00\x00\x00" +
		string([]byte{orientation}) + "\x00\x00\x00\x00\x00\x00\x00")
	out := binary.BigEndian.AppendUint32(bytes.Clone(raw[:headerBytes]), uint32(len(chunk)-4))
	out = binary.BigEndian.AppendUint32(append(out, chunk...), crc32.ChecksumIEEE(chunk))
	return append(out, raw[headerBytes:]...)
}

// ink returns a plain PGM picture as rows of characters: # for what is more than half white.
func ink(t testing.TB, text string) string {
	t.Helper()
	words := strings.Fields(text)
	if len(words) != 4+12*12 || words[0] != "P2" || words[1] != "12" || words[2] != "12" {
		t.Fatalf("got %.40q with %d words", text, len(words))
	}
	var white int
	if _, err := fmt.Sscan(words[3], &white); err != nil {
		t.Fatal(err)
	}
	var b strings.Builder
	for i, w := range words[4:] {
		var v int
		if _, err := fmt.Sscan(w, &v); err != nil || v > white {
			t.Fatalf("grey value %q", w)
		}
		b.WriteByte(".#"[2*v/(white+1)])
		if i%12 == 11 {
			b.WriteByte('\n')
		}
	}
	return b.String()
}

// differences counts the pixels that are not the same: strokes can be a little wider or thinner.
func differences(a, b string) (n int) {
	for i := range min(len(a), len(b)) {
		if a[i] != b[i] {
			n++
		}
	}
	return n
}

// TestDrawingsAreFound: whatever size, ground, light and format a drawing has, the same is read.
func TestDrawingsAreFound(t *testing.T) {
	frame := picture.Frame{Width: 12, Height: 12, Drawing: true, Margin: 1}
	noise := rand.New(rand.NewPCG(1, 2))
	onPaper := drawn(300, 400, func(ink bool, x, y int) color.Color {
		light := 0.9 - float64(x)/700 - float64(y)/1500 + 0.02*noise.NormFloat64()
		if ink {
			light *= 0.3
		}
		return grey(light)
	})
	onDark := drawn(120, 160, func(ink bool, _, _ int) color.Color {
		return map[bool]color.Color{true: color.White, false: color.Black}[ink]
	})
	see := drawn(90, 120, func(ink bool, _, _ int) color.Color {
		return map[bool]color.Color{true: color.NRGBA{R: 200, A: 255}, false: color.Transparent}[ink]
	})
	pgm := "P5 # a comment\r120 160\n65535\n"
	for y := range 160 {
		for x := range 120 {
			pgm += map[bool]string{true: "\x10\x00", false: "\xf0\x00"}[corner(x, y, 120, 160)]
		}
	}
	want := ""
	for name, raw := range map[string][]byte{
		"light on dark": asPNG(t, onDark), "photograph": asJPEG(t, onPaper),
		"16 bits": asPNG(t, onPaper), "transparent ground": asPNG(t, see), "raw PGM": []byte(pgm),
	} {
		text, err := picture.Read(raw, frame, 1000)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		got := ink(t, text)
		if want == "" {
			want = got
		}
		if differences(got, want) > 4 || !strings.Contains(got, "####") || strings.HasPrefix(got, "#") {
			t.Errorf("%s:\n%s, want\n%s", name, got, want)
		}
	}
	// Somebody turned the camera to the right: without a look at that, the L lies on its side.
	turned := image.NewGray(image.Rect(0, 0, 400, 300))
	for y := range 400 {
		for x := range 300 {
			turned.Set(y, 299-x, onPaper.At(x, y))
		}
	}
	text, err := picture.Read(held(asJPEG(t, turned), 6), frame, 1000)
	if err != nil || differences(ink(t, text), want) > 4 {
		t.Errorf("turned: %v\n%s", err, ink(t, text))
	}
	text, err = picture.Read(heldPNG(asPNG(t, turned), 6), frame, 1000)
	if err != nil || differences(ink(t, text), want) > 4 {
		t.Errorf("turned PNG: %v\n%s", err, ink(t, text))
	}
	frame.Light = true
	if text, err = picture.Read(asPNG(t, onDark), frame, 1000); err != nil ||
		strings.Count(ink(t, text), "#") < 72 {
		t.Errorf("dark on light: %v\n%s", err, text)
	}
}

func TestPicturesWithoutADrawing(t *testing.T) {
	half := drawn(24, 24, func(_ bool, x, _ int) color.Color { return grey(float64(x / 12)) })
	text, err := picture.Read(asPNG(t, half), picture.Frame{Width: 12, Height: 12}, 1000)
	if err != nil || ink(t, text) != strings.Repeat("......######\n", 12) {
		t.Errorf("%v\n%s", err, text)
	}
	// It has as many levels of grey as have room.
	text, err = picture.Read(asPNG(t, half), picture.Frame{Width: 12, Height: 12}, 310)
	if err != nil || ink(t, text) != strings.Repeat("......######\n", 12) || len(text) > 310 {
		t.Errorf("%v\n%s", err, text)
	}
}

func TestPicturesAreRefused(t *testing.T) {
	blank := drawn(50, 50, func(_ bool, x, _ int) color.Color { return grey(0.5 + float64(x)/200) })
	var animated bytes.Buffer
	if err := gif.Encode(&animated, blank, nil); err != nil {
		t.Fatal(err)
	}
	// A picture of a few bytes that says it has billions of pixels.
	bomb := asPNG(t, image.NewGray(image.Rect(0, 0, 1, 1)))
	binary.BigEndian.PutUint32(bomb[16:], 1<<16)
	binary.BigEndian.PutUint32(bomb[20:], 1<<16)
	binary.BigEndian.PutUint32(bomb[29:], crc32.ChecksumIEEE(bomb[12:29]))
	for name, c := range map[string]struct {
		raw     []byte
		problem string
	}{
		"blank":    {asPNG(t, blank), "is blank"},
		"bomb":     {bomb, "65536 by 65536 pixels: scale it down"},
		"GIF":      {animated.Bytes(), "not a PNG, JPEG or PGM"},
		"cut":      {asPNG(t, blank)[:100], "cannot be read"},
		"cut JPEG": {asJPEG(t, blank)[:300], "truncated"},
		"short":    {[]byte("P5 12 12 255 abc"), "needs 144 grey values"},
		"word":     {[]byte("P2 2 2 9 1 2 3 x"), "4 grey values from 0 to 9"},
		"more":     {[]byte("P2 2 2 9 1 2 3 4 5"), "more than 4"},
		"no size":  {[]byte("P2 two 2 9"), "does not begin with its width"},
		"large":    {[]byte("P5 99999 99999 255 "), "scale it down"},
		"empty":    {nil, "not a PNG"},
	} {
		_, err := picture.Read(c.raw, picture.Frame{Width: 12, Height: 12, Drawing: true}, 1000)
		if err == nil || !strings.Contains(err.Error(), c.problem) {
			t.Errorf("%s: %v", name, err)
		}
	}
	_, err := picture.Read(asPNG(t, blank), picture.Frame{Width: 12, Height: 12}, 200)
	if err == nil {
		t.Error("a picture was written in fewer bytes than it has pixels")
	}
}

func FuzzPicture(f *testing.F) {
	small := drawn(9, 12, func(ink bool, _, _ int) color.Color {
		return map[bool]color.Color{true: color.White, false: color.Transparent}[ink]
	})
	f.Add(asPNG(f, small))
	f.Add(held(asJPEG(f, small), 5))
	f.Add(heldPNG(asPNG(f, small), 7))
	for _, size := range [][2]int{{100, 1}, {2, 100}, {100, 60}} {
		f.Add([]byte(fmt.Sprintf("P5 %d %d 255 ", size[0], size[1]) +
			strings.Repeat("\xff\xff\xff\xf0\xff\xff\xff\xff\x00\x80", size[0]*size[1]/10)))
	}
	f.Add([]byte("P2 5 5 1 0 0 0 0 0 0 0 1 0 0 0 0 1 0 0 0 0 1 0 0 0 0 0 0 0"))
	f.Add([]byte("P5 1 3 300 \x01\x00\x00\x00\x01\x00"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		for _, frame := range []picture.Frame{
			{Width: 12, Height: 12, Drawing: true, Margin: 2}, {Width: 12, Height: 12, Light: true},
		} {
			text, err := picture.Read(raw, frame, 1000)
			if err == nil && (len(text) > 1000 || !strings.HasPrefix(text, "P2")) {
				t.Errorf("%q", text)
			}
		}
	})
}
