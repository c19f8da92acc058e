package oneround

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

// The numbers of texts that an import needs, holds out and calibrates on.
const textsMin, heldOutMax, calibrationMax = 30, 120, 600

type example struct {
	text string
	ids  []int32
	// label is the index of the expected label, or -1.
	label int
	hash  [sha256.Size]byte
}

// data has distinct texts of a table. No held-out text has the tokens of one for calibration.
type data struct {
	calibration, heldOut []example
	// texts counts the rows with a text, and tooLong those that the Brain would refuse for it.
	texts, tooLong int
	column         string
	warnings       []string
}

func textNames() []string  { return []string{"text", "sentence", "content", "review"} }
func labelNames() []string { return []string{"label", "labels", "class", "target"} }

func readTable(o Options) (table *ingest.Table, encoding string, err error) {
	f, err := os.Open(o.Data)
	if err != nil {
		return nil, "", err
	}
	defer func() { _ = f.Close() }()
	raw, err := io.ReadAll(io.LimitReader(f, ingest.TableBytesMax+1))
	if err != nil {
		return nil, "", err
	}
	if len(raw) > ingest.TableBytesMax {
		return nil, "", fmt.Errorf("it is larger than %d MiB; a few thousand rows are enough",
			ingest.TableBytesMax>>20)
	}
	file, err := ingest.Open(raw, o.Encoding, o.Sheet)
	if err != nil {
		return nil, "", err
	}
	known := slices.Concat(textNames(), labelNames(), []string{o.Column, o.Label})
	table, err = file.Table("text,label", func(name string) bool {
		return name != "" && ingest.HasColumn(name, known)
	})
	return table, file.Encoding, err
}

// findColumn returns the index of the column that a flag names, or else of the only one with a
// usual name. It returns -1 if the flag is not set and there is none.
func findColumn(columns []string, flag, name string, usual []string) (int, error) {
	if name != "" {
		i, err := ingest.FindColumn(name, columns)
		if err == nil && i < 0 {
			err = fmt.Errorf("%s names %.80q, but the columns are %s", flag, name, ingest.List(columns))
		}
		return i, err
	}
	isUsual := func(column string) bool { return ingest.HasColumn(column, usual) }
	i := slices.IndexFunc(columns, isUsual)
	if slices.ContainsFunc(columns[i+1:], isUsual) {
		return i, fmt.Errorf("several of the columns %s could hold the %s; choose one with %s",
			ingest.List(columns), usual[0], flag)
	}
	return i, nil
}

func readData(o Options, m *Model, tokensMax int) (*data, error) {
	table, encoding, err := readTable(o)
	if err != nil {
		return nil, err
	}
	columns := ingest.Texts(table.Columns)
	text, textErr := findColumn(columns, "--columns", o.Column, textNames())
	label, labelErr := findColumn(columns, "--label", o.Label, labelNames())
	if err := cmp.Or(textErr, labelErr); err != nil {
		return nil, err
	}
	if text < 0 {
		return nil, errors.New("name the column of the texts with --columns; the columns are " +
			ingest.List(columns))
	}
	d := &data{column: columns[text], warnings: table.LayoutWarnings()}
	if encoding != "" {
		d.warnings = append(d.warnings, "the data was read as "+encoding+"; --encoding overrides that")
	}
	if notice := table.SheetNotice(); notice != "" {
		d.warnings = append(d.warnings, notice)
	}
	rows := slices.DeleteFunc(table.Rows, func(row []ingest.Cell) bool { return row[text].Text == "" })
	if empty := len(table.Rows) - len(rows); empty > 0 {
		d.warnings = append(d.warnings, fmt.Sprintf("rows without a text are skipped: %d", empty))
	}
	labels := d.readLabels(rows, label, m.source.Encoder.Labels)
	var all []example
	for i, row := range rows {
		if len(row) > len(columns) {
			return nil, row[len(columns)].Errorf("the row has more cells than the header; quote a text " +
				"that contains the separator")
		}
		e := example{text: row[text].Text, label: labels[i]}
		if len(e.text) > textBytesMax {
			continue
		}
		if e.ids = m.Tokens(e.text); len(e.ids) <= tokensMax {
			e.hash = sha256.Sum256(fmt.Append(nil, e.ids))
			all = append(all, e)
		}
	}
	d.texts, d.tooLong = len(rows), len(rows)-len(all)
	return d, d.split(all, tokensMax)
}

// readLabels returns the class of each row. A column holds either names or indices.
func (d *data) readLabels(rows [][]ingest.Cell, column int, names []string) []int {
	none := slices.Repeat([]int{-1}, len(rows))
	if column < 0 {
		return none
	}
	indices := tabulate(len(names), func(i int) float64 { return float64(i) })
	byName := func(text string) int { return slices.Index(names, text) }
	byIndex := func(text string) int {
		if v, err := ingest.Number(text, 0); err == nil {
			return slices.Index(indices, v)
		}
		return -1
	}
	unknown := 0
	for _, class := range []func(string) int{byName, byIndex} {
		labels := make([]int, len(rows))
		for i, row := range rows {
			labels[i] = class(row[column].Text)
		}
		if !slices.Contains(labels, -1) {
			return labels
		}
		unknown = max(unknown, slices.Index(labels, -1))
	}
	cell := rows[unknown][column]
	d.warnings = append(d.warnings, fmt.Sprintf("accuracy was not measured: line %d has the label "+
		"%.40q; use either %s or their indices from 0", cell.Line, cell.Text, ingest.List(names)))
	return none
}

// split holds out texts by their hash, so that the order of the rows does not matter. Half of the
// texts for calibration are the longest, which have the widest ranges.
func (d *data) split(all []example, tokensMax int) error {
	slices.SortStableFunc(all, func(a, b example) int { return bytes.Compare(a.hash[:], b.hash[:]) })
	all = slices.CompactFunc(all, func(a, b example) bool { return a.hash == b.hash })
	if len(all) < textsMin {
		return fmt.Errorf("it has %d different texts of at most %d tokens, and %d longer ones; add "+
			"texts until there are at least %d", len(all), tokensMax, d.tooLong, textsMin)
	}
	held := min(len(all)/3, heldOutMax)
	d.heldOut, d.calibration = all[:held], all[held:]
	if len(d.calibration) > calibrationMax {
		slices.SortStableFunc(d.calibration[calibrationMax/2:], func(a, b example) int {
			return len(b.ids) - len(a.ids)
		})
		d.calibration = d.calibration[:calibrationMax]
	}
	return nil
}
