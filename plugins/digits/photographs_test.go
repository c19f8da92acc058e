package main

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/color"
	"image/jpeg"
	"math"
	"os"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/plugins/digits/features"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
)

// scene returns the light at a place of a photograph of 240 by 320 pixels, from that of the paper
// with its ink.
type scene func(x, y, paper float64) float64

func onDesk(x, y, paper float64) float64 {
	if u, v := x-120+0.1*(y-160), y-160-0.1*(x-120); math.Abs(u) > 80 || math.Abs(v) > 110 {
		return 0.25 + 0.04*math.Sin(y+3*math.Sin(x/20))
	}
	return paper
}

func ruled(x, y, paper float64) float64 {
	return paper * (1 - 0.35*max(0, 1-math.Abs(math.Mod(y+0.06*x, 22)-11)))
}

func squared(x, y, paper float64) float64 { return ruled(y, x, ruled(x, y, paper)) }

func shaded(x, y, paper float64) float64 {
	return paper * (1 - 0.45*max(0, min(1, (x+0.3*y-168)/3)))
}

// photograph returns a JPEG file of a scene, with digits at the given distances from its left side.
func photograph(t *testing.T, light scene, digits map[float64]int) []byte {
	t.Helper()
	const width, height, size = 240, 320, 100
	inks := make(map[float64][]float64)
	for left, digit := range digits {
		ink, err := features.Parse(drawing(t, digit))
		if err != nil {
			t.Fatal(err)
		}
		inks[left] = ink
	}
	img := image.NewGray(image.Rect(0, 0, width, height))
	for i := range img.Pix {
		x, y, paper := float64(i%width), float64(i/width), 0.85
		for left, ink := range inks {
			v := features.At(ink, (y-110)*features.Side/size, (x-left)*features.Side/size)
			paper *= 1 - 0.75*max(0, min(1, 4*(v-0.4)))
		}
		img.SetGray(i%width, i/width, color.Gray{Y: uint8(255 * light(x, y, paper))})
	}
	var b bytes.Buffer
	if err := jpeg.Encode(&b, img, nil); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestPhotographs: a digit is read despite its surroundings, and a picture without exactly one is
// refused.
func TestPhotographs(t *testing.T) {
	bench := braintest.New(t, digits{}, "manifest.json")
	file, err := os.ReadFile("about.json")
	if err != nil {
		t.Fatal(err)
	}
	texts, err := about.ParseSource(file, bench.Manifest())
	if err != nil {
		t.Fatal(err)
	}
	for name, light := range map[string]scene{
		"desk": onDesk, "ruled": ruled, "squared": squared, "shadow": shaded,
		"blackboard": func(_, _, paper float64) float64 { return 1 - paper },
		"all":        func(x, y, p float64) float64 { return shaded(x, y, onDesk(x, y, ruled(x, y, p))) },
	} {
		for _, digit := range []int{2, 4, 7} {
			request, err := rows.Pictures(photograph(t, light, map[float64]int{70: digit}),
				bench.Manifest(), texts)
			if err != nil {
				t.Errorf("%d, %s: %v", digit, name, err)
			} else if got := bench.Ask(string(request)).Label; got != fmt.Sprint(digit) {
				t.Errorf("%d, %s: read as %s", digit, name, got)
			}
		}
		for _, digits := range []map[float64]int{nil, {35: 4, 105: 2}} {
			_, err := rows.Pictures(photograph(t, light, digits), bench.Manifest(), texts)
			if e, ok := errors.AsType[*ingest.InputError](err); !ok ||
				e.Code != ingest.CodeBlank && e.Code != ingest.CodeUnclear {
				t.Errorf("%d digits, %s: %v", len(digits), name, err)
			}
		}
	}
}
