package planning

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

// tablesMax bounds the files that a function may read.
const tablesMax = 64

type tableReport struct {
	File    string  `json:"file"`
	Secret  bool    `json:"secret"`
	Min     float64 `json:"min"`
	Max     float64 `json:"max"`
	Numbers int     `json:"numbers"`
}

// describe runs the function until it has all the tables that it asks for.
func (p planner) describe(
	ctx context.Context, readTable func(file string) ([]byte, error),
) (*description, error) {
	tables := make(entries)
	for range tablesMax + 1 {
		response, err := p.ask(ctx, tables)
		file, missing := response["missing"]
		if err == nil {
			return parseDescription(response, tables)
		}
		if !missing {
			return nil, err
		}

		if !filepath.IsLocal(file) {
			return nil, fmt.Errorf("%w; name a file inside the Brain's directory", err)
		}
		text, cause := readTable(file)
		if cause != nil {
			return nil, fmt.Errorf("%w: %w", err, cause)
		}
		if !utf8.Valid(text) {
			return nil, fmt.Errorf("%w: it is not UTF-8; save it as CSV in that encoding", err)
		}
		tables[tablePrefix+file] = string(text)
	}
	return nil, fmt.Errorf("the function reads more than %d tables; merge some", tablesMax)
}

func parseDescription(response, tables entries) (*description, error) {
	d := &description{stored: response["stored"], realTables: tables}
	if json.Unmarshal([]byte(response["report"]), d) != nil {
		return nil, errResponse
	}
	if d.Variants < 1 || d.Variants > abi.PublicCombinationsMax {
		return nil, errResponse
	}

	misplaced := func(t tie) bool { return t.Variant < 0 || t.Variant >= d.Variants }
	if slices.ContainsFunc(d.Ties, misplaced) {
		return nil, errResponse
	}

	var err error
	d.publicTables, err = parseEntries(response["tables"])
	return d, err
}
