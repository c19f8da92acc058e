package gateway

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// controlsMax is the number of known rows from which controls are drawn.
const controlsMax = 2048

// Controls are known rows with their earlier scores: see [client.Stream.Controls].
type Controls struct {
	// Data has the rows, and is read with the options of the [Table].
	Data []byte
	// Scores is their result as CSV or JSON Lines, with one row for each.
	Scores []byte
}

// read pairs the rows with their scores, and omits those without any. A nil c has no controls.
func (c *Controls) read(
	ctx context.Context, b *client.Brain, options client.RowOptions,
) ([]client.Control, error) {
	if c == nil {
		return nil, nil
	}
	shape, err := b.AnswerShape(ctx)
	if err != nil {
		return nil, err
	}
	scores, err := readScores(c.Scores, shape.Numbers, b.Module().String())
	if err != nil {
		return nil, fmt.Errorf("%w: the scores of the controls: %s", client.ErrUsage, err.Error())
	}
	options.Together = false
	rows, err := b.ReadRows(bytes.NewReader(c.Data), options)
	if err != nil {
		return nil, fmt.Errorf("the rows of the controls: %w", err)
	}
	if len(scores) != rows.Len() {
		return nil, fmt.Errorf("%w: the controls have %d rows and %d scores; give their whole result",
			client.ErrUsage, rows.Len(), len(scores))
	}
	controls := []client.Control{}
	for i, row := range rows.List[:min(len(scores), controlsMax)] {
		if row.Err == nil && len(scores[i]) > 0 {
			controls = append(controls, client.Control{Request: row.Request, Numbers: scores[i]})
		}
	}
	return controls, nil
}

// readScores returns the named numbers of each row of a result that a module has answered.
func readScores(data []byte, names []string, module string) ([]map[string]float64, error) {
	file, err := ingest.Open(data, "", "")
	if err != nil {
		return nil, err
	}
	table, err := file.Table(strings.Join(names, ","), func(name string) bool {
		return name == "line" || slices.Contains(names, name)
	})
	const advice = "give the rows first, and then this model's result for them"
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, advice)
	}
	header := ingest.Texts(table.Columns)
	columns := make([]int, len(names))
	for i, name := range names {
		if columns[i] = resultColumn(header, name); columns[i] < 0 {
			return nil, fmt.Errorf("they have no column %q; %s", name, advice)
		}
	}
	scores, last := make([]map[string]float64, len(table.Rows)), 0
	modules, lines := resultColumn(header, "module"), resultColumn(header, "line")
	for k, row := range table.Rows {
		if modules >= 0 && row[modules].Text != "" && row[modules].Text != module {
			return nil, fmt.Errorf("they are from the model %.80q; score the known rows with this one, "+
				"and check those scores", row[modules].Text)
		}
		if lines >= 0 {
			line, _ := strconv.Atoi(row[lines].Text) // A copied column of that name may have other texts.
			if line < last && slices.Contains(header, "attestation") {
				return nil, errors.New("they are not in the order of their rows; sort them by line")
			}
			last = line
		}
		scores[k] = make(map[string]float64, len(names))
		for i, name := range names {
			if cell := row[columns[i]]; cell.Text != "" {
				scores[k][name], err = strconv.ParseFloat(strings.Replace(cell.Text, ",", ".", 1), 64)
				if err != nil {
					return nil, cell.Errorf("%s is not a score", cell.Shown())
				}
			}
		}
	}
	return scores, nil
}

// resultColumn returns the index of one of a result's own columns, or -1. If a copied column has
// the same name, the result's has a suffix.
func resultColumn(header []string, name string) int {
	index := func(name string) int {
		return max(slices.Index(header, name), slices.Index(header, csvask.Cell(name)))
	}
	if i := index(name + " (2)"); i >= 0 {
		return i
	}
	return index(name)
}
