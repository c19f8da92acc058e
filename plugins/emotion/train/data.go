package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/plugins/emotion/internal/message"
	"github.com/cerberus-host/cerberus/plugins/internal/wordmodel"
)

// load reads a file of the data set. Its label numbers count the names in alphabetical order.
func load(dir, name string) ([]wordmodel.Example, error) {
	file := filepath.Join(dir, "emotions", name)
	content, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("read data: %w (see -data)", err)
	}

	labels := message.Labels()
	alphabetical := slices.Sorted(slices.Values(labels))

	var examples []wordmodel.Example
	for line := range strings.Lines(string(content)) {
		cells := strings.Split(line, "\t")
		if len(cells) != 3 {
			return nil, fmt.Errorf("%s:%d: want a text, labels and an ID", file, len(examples)+1)
		}

		e := wordmodel.Example{Text: message.Prepare(cells[0])}
		for number := range strings.SplitSeq(cells[1], ",") {
			k, err := strconv.Atoi(number)
			if err != nil || k < 0 || k >= len(labels) {
				return nil, fmt.Errorf("%s:%d: unknown label %q", file, len(examples)+1, number)
			}
			e.Classes = append(e.Classes, slices.Index(labels, alphabetical[k]))
		}
		examples = append(examples, e)
	}
	return examples, nil
}
