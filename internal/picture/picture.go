// Package picture scales a PNG, JPEG or PGM image to a Brain's input size, and locates the drawing
// or writing in it. It rejects a photograph that does not show one drawing.
//
// All input is untrusted, and its size is checked before it is decoded. Errors are of type
// [*ingest.InputError].
package picture

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"image/png"
	"io"
	"strings"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// BytesMax bounds the file of a picture.
	BytesMax = 64 << 20
	// PixelsMax bounds the pixels that a picture is decoded to.
	PixelsMax = 1 << 26
	// memoryMax bounds the memory that this takes.
	memoryMax = 512 << 20
	// sideMax bounds the side of the picture that is looked at: larger ones are made smaller first.
	sideMax = 512
)

// Is reports whether a file is a picture of a kind that [Read] reads.
func Is(raw []byte) bool { return readerOf(raw) != nil }

// readerOf returns what decodes a picture; nil if it is none, or of another kind.
func readerOf(raw []byte) func([]byte) (image.Image, error) {
	switch {
	case bytes.HasPrefix(raw, []byte("\x89PNG")):
		return decodePNG
	case bytes.HasPrefix(raw, []byte("\xff\xd8\xff")):
		return decodeJPEG
	case len(raw) > 2 && (string(raw[:2]) == "P5" || string(raw[:2]) == "P2") &&
		strings.IndexByte(" \t\r\n#", raw[2]) >= 0:
		return decodePGM
	}
	return nil
}

// Frame is what a picture is brought to.
type Frame struct {
	Width, Height int
	// Drawing tells that the picture shows strokes on a ground, which are found, cut out and brought
	// to the middle, with Margin pixels free on each side. Otherwise all of the picture counts.
	Drawing bool
	Margin  int
	// Light tells that the result has dark strokes on a light ground, and not light ones on a dark
	// one.
	Light bool
}

// Read reads a PNG, JPEG or PGM picture of any size and returns it as a plain PGM file ("P2") of
// the frame's size that has at most bytesMax bytes. Strokes can be darker or lighter than their
// ground.
func Read(raw []byte, f Frame, bytesMax int) (string, error) {
	if len(raw) > BytesMax {
		return "", inputError("the image is larger than %d MiB", BytesMax>>20)
	}
	read := readerOf(raw)
	if read == nil {
		return "", inputError("not a PNG, JPEG or PGM image")
	}
	img, err := read(raw)
	if err != nil {
		return "", err
	}
	size := img.Bounds().Size()
	exact := size.X == f.Width && size.Y == f.Height
	if exact && bytes.HasPrefix(raw, []byte("P2")) && len(raw) <= bytesMax {
		return string(raw), nil
	}
	g := shrink(img).turned(orientation(raw))
	switch {
	case f.Drawing && exact: // it was made for this
		if g.mean() > 0.5 {
			g.invert()
		}
	case f.Drawing:
		if g, err = g.drawing(f); err != nil {
			return "", err
		}
		g = g.framed(f)
	default:
		g = g.scaled(f.Width, f.Height)
	}
	if f.Drawing && f.Light {
		g.invert()
	}
	return g.plain(bytesMax)
}

// bounded refuses a picture that would take too much memory, before it is decoded.
func bounded(c image.Config, bytesAPixel int) error {
	pixels := int64(c.Width) * int64(c.Height)
	if c.Width < 1 || c.Height < 1 || pixels > PixelsMax || pixels*int64(bytesAPixel) > memoryMax {
		return inputError("the image is %d by %d pixels: scale it down to 4000 by 4000 or less",
			c.Width, c.Height)
	}
	return nil
}

func decodePNG(raw []byte) (image.Image, error) {
	c, err := png.DecodeConfig(bytes.NewReader(raw))
	if err != nil {
		return nil, damaged("PNG", err)
	}
	size := 4
	switch c.ColorModel {
	case color.GrayModel:
		size = 1
	case color.RGBA64Model, color.NRGBA64Model:
		size = 8
	}
	if err := bounded(c, size); err != nil {
		return nil, err
	}
	img, err := png.Decode(bytes.NewReader(raw))
	if err != nil {
		return nil, damaged("PNG", err)
	}
	return img, nil
}

func decodeJPEG(raw []byte) (image.Image, error) {
	c, err := jpeg.DecodeConfig(bytes.NewReader(raw))
	if err != nil {
		return nil, damaged("JPEG", err)
	}
	// A progressive one is kept as coefficients until its end.
	size := 4
	if progressive(raw) {
		size = 16
	}
	if err := bounded(c, size); err != nil {
		return nil, err
	}
	img, err := jpeg.Decode(bytes.NewReader(raw))
	if err != nil {
		return nil, damaged("JPEG", err)
	}
	return img, nil
}

func damaged(kind string, err error) error {
	if errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) {
		return inputError("the %s image is truncated: copy it again", kind)
	}
	return inputError("the %s image cannot be read: %v", kind, err)
}

func inputError(format string, args ...any) *ingest.InputError {
	return &ingest.InputError{Text: fmt.Sprintf(format, args...)}
}
