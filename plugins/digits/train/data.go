package main

import (
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/cerberus-host/cerberus/plugins/digits/features"
)

// classes is the number of digits.
const classes = 10

// picture is a handwritten digit: features.Pixels grey values from 0 to 1.
type picture struct {
	grey  []float64
	digit int
}

var errData = errors.New("unexpected data set format")

// heldPictures is how many pictures of each digit, the last ones of its file, nothing is trained
// on: `make eval` asks the Brain about them.
const heldPictures = 50

// load reads the pictures, one file for each digit, in turns, so that every run of them has all
// digits. The held ones are apart.
func load(dir string) (pictures, held []picture, err error) {
	var files [classes][]picture
	count := 0
	for digit := range files {
		name := filepath.Join(dir, "mnist", fmt.Sprintf("train10k-%d.json.gz", digit))
		if files[digit], err = loadFile(name, digit); err != nil {
			return nil, nil, err
		}
		last := max(0, len(files[digit])-heldPictures)
		held = append(held, files[digit][last:]...)
		files[digit] = files[digit][:last]
		count += len(files[digit])
	}
	pictures = make([]picture, 0, count)
	for i := 0; len(pictures) < count; i++ {
		for _, f := range files {
			if i < len(f) {
				pictures = append(pictures, f[i])
			}
		}
	}
	return pictures, held, nil
}

func loadFile(name string, digit int) (_ []picture, err error) {
	f, err := os.Open(name)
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
	if len(content.Data) == 0 || len(content.Data)%features.Pixels != 0 {
		return nil, fmt.Errorf("%w: %d numbers in %s", errData, len(content.Data), name)
	}
	var out []picture
	for rest := content.Data; len(rest) > 0; rest = rest[features.Pixels:] {
		out = append(out, picture{grey: rest[:features.Pixels], digit: digit})
	}
	return out, nil
}
