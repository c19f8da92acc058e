package picture

import (
	"bytes"
	"image"
	"strconv"
	"strings"
)

// whiteMax is the largest number for white that the format allows.
const whiteMax = 65535

// decodePGM reads a PGM picture of Netpbm, plain ("P2") or raw ("P5").
func decodePGM(raw []byte) (image.Image, error) {
	w := pgmWords{rest: raw[2:]}
	width, height, white := w.number(), w.number(), w.number()
	if w.failed || white < 1 || white > whiteMax {
		return nil, inputError("the PGM image does not begin with its width, height and maximum grey " +
			"value")
	}
	if err := bounded(image.Config{Width: width, Height: height}, 1); err != nil {
		return nil, err
	}
	count, size := width*height, 1
	if white > 255 {
		size = 2
	}
	isRaw := raw[1] == '5'
	if isRaw && len(w.rest) > 0 {
		w.rest = w.rest[1:] // one white space is before the pixels
	}
	if isRaw && len(w.rest) < count*size || !isRaw && len(w.rest) < 2*count-1 {
		return nil, inputError("the PGM image is truncated: it needs %d grey values", count)
	}
	img := image.NewGray(image.Rect(0, 0, width, height))
	for i := range img.Pix {
		var v int
		switch {
		case !isRaw:
			v = w.number()
		case size == 1:
			v = int(w.rest[i])
		default:
			v = int(w.rest[2*i])<<8 | int(w.rest[2*i+1])
		}
		if w.failed || v > white {
			return nil, inputError("the PGM image needs %d grey values from 0 to %d", count, white)
		}
		img.Pix[i] = uint8((v*255 + white/2) / white)
	}
	if !isRaw && w.word() != "" {
		return nil, inputError("the PGM image has more than %d grey values", count)
	}
	return img, nil
}

// pgmWords cuts a PGM file into words; a comment goes from # to the end of its line.
type pgmWords struct {
	rest   []byte
	failed bool
}

func (w *pgmWords) word() string {
	const space = " \t\r\n\v\f"
	for {
		w.rest = bytes.TrimLeft(w.rest, space)
		if !bytes.HasPrefix(w.rest, []byte("#")) {
			break
		}
		end := bytes.IndexAny(w.rest, "\r\n")
		if end < 0 {
			end = len(w.rest) - 1
		}
		w.rest = w.rest[end+1:]
	}
	end := bytes.IndexAny(w.rest[:min(len(w.rest), 16)], space+"#")
	if end < 0 {
		end = min(len(w.rest), 16)
	}
	word := string(w.rest[:end])
	w.rest = w.rest[end:]
	return word
}

func (w *pgmWords) number() int {
	n, err := strconv.ParseUint(w.word(), 10, 31)
	w.failed = w.failed || err != nil
	return int(n)
}

// plain writes a picture as a plain PGM file, with as many levels of grey as have room.
func (g *grey) plain(bytesMax int) (string, error) {
	for _, white := range []int{255, 99, 9} {
		var b strings.Builder
		b.WriteString("P2\n" + strconv.Itoa(g.width) + " " + strconv.Itoa(g.height) + "\n" +
			strconv.Itoa(white) + "\n")
		for i, v := range g.pixels {
			b.WriteString(strconv.Itoa(int(max(0, min(1, v))*float32(white) + 0.5)))
			if i%g.width == g.width-1 {
				b.WriteByte('\n')
			} else {
				b.WriteByte(' ')
			}
		}
		if text := b.String(); len(text) <= bytesMax {
			return text, nil
		}
	}
	return "", inputError("the Brain's field is too small for an image of %d by %d pixels", g.width,
		g.height)
}
