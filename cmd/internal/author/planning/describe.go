package planning

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const (
	// TablesBytesMax bounds the files that a function reads, all together.
	TablesBytesMax = 16 << 20
	// tablesMax bounds their number.
	tablesMax = 64
)

// ErrTablesTooLarge refuses a file that takes the tables beyond [TablesBytesMax].
var ErrTablesTooLarge = errors.New("it is too large: a Brain's tables may have 16 MiB together; " +
	"round their numbers, or remove rows or columns")

type tableReport struct {
	File    string  `json:"file"`
	Secret  bool    `json:"secret"`
	Min     float64 `json:"min"`
	Max     float64 `json:"max"`
	Numbers int     `json:"numbers"`
	// LeftOut names the columns of text, if the function takes whole rows.
	LeftOut []string `json:"left_out"`
	// Total is the name of the last row, if that looks like a sum.
	Total string `json:"total"`
}

// describe runs the function until it has all the tables that it asks for.
func (p planner) describe(
	ctx context.Context, readTable func(file string) ([]byte, error),
) (*description, error) {
	tables, room := make(entries), TablesBytesMax
	for range tablesMax + 1 {
		response, err := p.ask(ctx, tables)
		file, missing := response["missing"]
		if err == nil {
			return parseDescription(response, tables)
		}
		if !missing {
			return nil, err
		}

		// The planners of earlier SDKs overlook a long entry.
		if _, sent := tables[tablePrefix+file]; sent {
			return nil, errTooLarge
		}
		if !filepath.IsLocal(file) {
			return nil, fmt.Errorf("%w; name a file inside the Brain's directory", err)
		}
		text, cause := readTable(file)
		if cause != nil {
			return nil, fmt.Errorf("%w: %w", err, cause)
		}

		room -= len(text)
		if room < 0 {
			return nil, fmt.Errorf("%w: %w", err, ErrTablesTooLarge)
		}
		if !utf8.Valid(text) {
			return nil, fmt.Errorf("%w: it is not UTF-8; save it as CSV in that encoding", err)
		}
		tables[tablePrefix+file] = asReleasesSent(string(text))
	}
	return nil, fmt.Errorf("the function reads more than %d tables; merge some", tablesMax)
}

// asReleasesSent returns a table as earlier releases gave it to a planner, so that their Brains
// keep their digests. They normalised it, and failed if that changed its length.
func asReleasesSent(text string) string {
	normal := ingest.Normal(text)
	if len(normal) != len(text) {
		return text
	}
	return normal
}

func parseDescription(response, tables entries) (*description, error) {
	d := &description{stored: response["stored"], early: response["early"], realTables: tables}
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

	// The modules of earlier SDKs have all their tables.
	own, ok := response["module_tables"]
	if !ok {
		own = d.publicTables.text()
	}
	d.stored += own
	return d, err
}

// tableNotes says where a table may have been read otherwise than its author expects.
func (d *description) tableNotes() []string {
	var notes []string
	for _, t := range d.Tables {
		if len(t.LeftOut) > 0 {
			text := fmt.Sprintf("the rows of %s leave out the columns without numbers: %s", t.File,
				strings.Join(t.LeftOut, ", "))
			notes = append(notes, abi.Printable(text, abi.LabelBytesMax))
		}
		if t.Total != "" {
			notes = append(notes, fmt.Sprintf("the row %.64q of %.256q counts like any other; remove it if "+
				"it is their sum", t.Total, t.File))
		}
	}
	return notes
}
