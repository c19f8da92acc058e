package main

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// example is one line of a data file.
type example struct {
	tokens   [][]byte
	text     string
	positive bool
	// folds is the set of folds, a bit each, that the sentences around the phrase are in.
	folds uint
	// whole says that the phrase is no part of a longer one.
	whole bool
}

// load reads a file of the data set. The columns' order differs between the files, and
// the lines of one end in carriage returns, which also occur inside.
func load(dir, name, textColumn string) ([]example, error) {
	file := filepath.Join(dir, "sst2", name)
	b, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read data: %w (see -data)", err)
	}
	lines := strings.Split(strings.TrimSuffix(string(b), "\n"), "\n")
	header := strings.Split(strings.TrimSuffix(lines[0], "\r"), "\t")
	label, text := slices.Index(header, "label"), slices.Index(header, textColumn)
	if label < 0 || text < 0 {
		return nil, fmt.Errorf("read data: %s needs the columns label and %s", file, textColumn)
	}
	examples := make([]example, 0, len(lines)-1)
	for i, l := range lines[1:] {
		cells := strings.Split(strings.TrimSuffix(l, "\r"), "\t")
		if len(cells) != len(header) || (cells[label] != "0" && cells[label] != "1") {
			return nil, fmt.Errorf("read data: %s: line %d is malformed", file, i+2)
		}
		examples = append(examples, example{
			tokens: features.Tokens(cells[text]), text: cells[text], positive: cells[label] == "1",
		})
	}
	return examples, nil
}

func labels(examples []example) []bool {
	out := make([]bool, len(examples))
	for i, e := range examples {
		out[i] = e.positive
	}
	return out
}

// newCorpus weighs examples by their length, with a mean weight of 1.
func newCorpus(examples []example, s settings) *wordmodel.Corpus {
	list := make([]wordmodel.Example, len(examples))
	mean := 0.0
	for i, e := range examples {
		weight := math.Pow(float64(len(e.tokens)), s.lengthPower)
		mean += weight / float64(len(examples))

		list[i] = wordmodel.Example{Text: e.text, Classes: []int{0}, Weight: weight}
		if e.positive {
			list[i].Classes[0] = 1
		}
	}

	for i := range list {
		list[i].Weight /= mean
	}
	return wordmodel.NewCorpus(list, 2)
}

// score returns the model's score of each example.
func score(m *wordmodel.Model, examples []example) ([]float64, error) {
	texts := make([]string, len(examples))
	for i, e := range examples {
		texts[i] = e.text
	}

	scores, err := m.Scores(texts)
	return slices.Concat(scores...), err
}
