package gateway

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/host/hostcall"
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
	names := hostcall.FlatNames(shape.Numbers, shape.Lengths)
	scores, err := readScores(c.Scores, names, b.Module().String())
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

// noteControls counts those controls of a block that no earlier block had.
func (s *Sheet) noteControls(indices []int) {
	if s.checked == nil {
		s.checked = make(map[int]bool)
	}
	for _, i := range indices {
		s.checked[i] = true
	}
	s.DistinctControls = len(s.checked)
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
	if err != nil {
		return nil, fmt.Errorf("%w; %s", err, csvask.OrderAdvice)
	}
	var scores []map[string]float64
	for a, err := range csvask.Read(table.Stream(), nil, names, len(names)) {
		if err != nil {
			return nil, err
		} else if a.Module != "" && a.Module != module {
			return nil, fmt.Errorf("they are from the model %.80q; score the known rows with this one, "+
				"and check those scores", a.Module)
		}
		scores = append(scores, a.Numbers)
	}
	return scores, nil
}
