package wordmodel

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// A Model has a score for each class but the first: the log-odds of that class against the first.
type Model struct {
	// Terms are the lines of the dictionary.
	Terms []string
	// Weights has a vector for each score: its bias, and then the weight of each term.
	Weights [][]float64
}

// Dictionary returns the file that [features.ParseDictionary] reads.
func (m *Model) Dictionary() string { return strings.Join(m.Terms, "\n") + "\n" }

// Scale multiplies all scores by a factor, which changes no label.
func (m *Model) Scale(factor float64) {
	for _, w := range m.Weights {
		for i := range w {
			w[i] *= factor
		}
	}
}

// Scores returns the scores of each text, by the code that the client runs. A text without a known
// term gets the biases.
func (m *Model) Scores(texts []string) ([][]float64, error) {
	d, err := features.ParseDictionary(m.Dictionary())
	if err != nil {
		return nil, err
	}

	scores := make([][]float64, len(texts))
	for i, text := range texts {
		x, err := d.Vector(text, len(m.Terms)+1)
		if errors.Is(err, features.ErrUnknown) {
			x = []float64{1}
		} else if err != nil {
			return nil, err
		}

		for _, w := range m.Weights {
			scores[i] = append(scores[i], w[0]+learn.Dot(x[1:], w[1:]))
		}
	}
	return scores, nil
}

// Bound returns a bound on the size of any score, which holds because the terms' vector has length
// one.
func (m *Model) Bound() float64 {
	var bound float64
	for _, w := range m.Weights {
		bound = max(bound, math.Abs(w[0])+math.Sqrt(learn.Dot(w[1:], w[1:])))
	}
	return bound
}

// OutputBound returns the power of two that a manifest declares for a result of [Model.Bound].
func OutputBound(bound float64) int { return 1 << max(0, int(math.Ceil(math.Log2(bound)))) }

// Round rounds the weights to 16 bits. It returns the rounded model, and a blob whose tensor "w"
// has the weights of one score after the other, each padded to length.
func (m *Model) Round(length int) (*Model, *learn.Blob, error) {
	all := make([]float64, len(m.Weights)*length)
	for k, w := range m.Weights {
		copy(all[k*length:], w)
	}

	blob := new(learn.Blob)
	all, err := blob.Add("w", abi.Int16, learn.FracFor(all, 16, 20), all, len(all))
	if err != nil {
		return nil, nil, err
	}
	return unpad(m.Terms, all, length), blob, nil
}

func unpad(terms []string, all []float64, length int) *Model {
	m := &Model{Terms: terms}
	for w := range slices.Chunk(all, length) {
		m.Weights = append(m.Weights, w[:1+len(terms)])
	}
	return m
}

// WriteDictionary writes dictionary.txt and dictionary.index into a directory.
func (m *Model) WriteDictionary(dir string) error {
	d, err := features.ParseDictionary(m.Dictionary())
	if err != nil {
		return err
	}
	return errors.Join(
		learn.WriteFile(filepath.Join(dir, "dictionary.txt"), []byte(m.Dictionary())),
		learn.WriteFile(filepath.Join(dir, "dictionary.index"), []byte(d.Index())),
	)
}

// Read reads the model in a Brain's directory, whose vectors have the given length and whose
// weights have frac fractional bits.
func Read(dir string, length, frac int) (*Model, error) {
	dictionary, err := os.ReadFile(filepath.Join(dir, "dictionary.txt"))
	if err != nil {
		return nil, fmt.Errorf("read the dictionary: %w", err)
	}
	blob, err := os.ReadFile(filepath.Join(dir, "model.bin"))
	if err != nil {
		return nil, fmt.Errorf("read the weights: %w", err)
	}

	var all []float64
	for b := range slices.Chunk(blob, 2) {
		all = append(all, math.Ldexp(float64(int16(binary.LittleEndian.Uint16(b))), -frac))
	}
	terms := strings.Split(strings.TrimSuffix(string(dictionary), "\n"), "\n")
	return unpad(terms, all, length), nil
}
