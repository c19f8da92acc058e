package main

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// heldImages is the number of images at the end of each digit's file that were held out from
// training.
const heldImages = 50

// imageSide is the width and height of an image, in pixels.
const imageSide = 28

// digitRows reads the held-out MNIST images, interleaving the ten digits.
func digitRows(dir string) ([]row, error) {
	const digits = 10
	rows := make([]row, heldImages*digits)
	for digit := range digits {
		file := filepath.Join(dir, "mnist", fmt.Sprintf("train10k-%d.json.gz", digit))
		grey, err := greyValues(file)
		if err != nil {
			return nil, err
		}
		const pixels = imageSide * imageSide
		if len(grey) < heldImages*pixels {
			return nil, fmt.Errorf("read data: %s has %d pixel values, want at least %d", file,
				len(grey), heldImages*pixels)
		}
		grey = grey[len(grey)-heldImages*pixels:]
		for i := range heldImages {
			rows[i*digits+digit] = row{
				Request: request{Image: plainPGM(grey[i*pixels : (i+1)*pixels])},
				Label:   fmt.Sprint(digit),
			}
		}
	}
	return rows, nil
}

func greyValues(file string) (_ []float64, err error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, fmt.Errorf("read data: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	z, err := gzip.NewReader(f)
	if err != nil {
		return nil, fmt.Errorf("read data: %w", err)
	}
	var content struct {
		Data []float64 `json:"data"`
	}
	if err := json.NewDecoder(z).Decode(&content); err != nil {
		return nil, fmt.Errorf("read data: %w", err)
	}
	return content.Data, nil
}

// plainPGM encodes grey values from 0 to 1 as a plain PGM image for the digits Brain.
func plainPGM(grey []float64) string {
	var b strings.Builder
	fmt.Fprintf(&b, "P2 %d %d 255", imageSide, imageSide)
	for _, v := range grey {
		fmt.Fprintf(&b, " %.0f", 255*v)
	}
	return b.String()
}
