package study

import (
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
)

// A Calibration is the intercept that suits one table.
type Calibration struct {
	Intercept float64 `json:"intercept"`
	// Rows is the number of rows that have the regression's columns.
	Rows int `json:"rows"`
	// Notes are those of the table.
	Notes []string `json:"notes,omitempty"`
}

// Calibrate fits the intercept of a regression with an estimate to a table, and keeps its other
// coefficients. The table needs only the regression's columns.
func (s *Study) Calibrate(result *Result, from io.Reader, o ReadOptions) (*Calibration, error) {
	// A study without analyses runs no disclosure checks.
	narrow := &Study{Version: s.Version}
	for _, name := range append(slices.Clone(result.Columns), result.Outcome) {
		narrow.Columns = append(narrow.Columns, *s.Column(name))
	}
	t, err := narrow.ReadTable(from, o.without(s, narrow))
	if err != nil {
		return nil, err
	}

	offsets := make([]float64, t.Rows)
	for _, coefficient := range result.Fit.Terms {
		if column := narrow.index(coefficient.Column); column >= 0 {
			level := max(0, slices.Index(narrow.Columns[column].Values, coefficient.Level))
			addScaled(offsets, coefficient.Value, t.variable(term{column, level}))
		}
	}

	c := &Calibration{Rows: t.Rows, Notes: t.Notes}
	y := t.variable(narrow.terms([]string{result.Outcome})[0])
	if result.Kind == Linear {
		addScaled(y, -1, offsets)
		c.Intercept = centre(y)
		return c, nil
	}

	events := dot(y, y)
	if events == 0 || int(events) == t.Rows {
		return nil, fmt.Errorf("all %d rows have the same value of %s, but an intercept needs both",
			t.Rows, result.Outcome)
	}
	c.Intercept = matchingIntercept(offsets, events)
	return c, nil
}

// matchingIntercept returns the intercept for which the predicted probabilities add up to the
// events, which is where the likelihood has its maximum. Their sum rises with the intercept, so a
// bisection finds it.
func matchingIntercept(offsets []float64, events float64) float64 {
	odds := math.Log(events / (float64(len(offsets)) - events))
	low, high := odds-slices.Max(offsets), odds-slices.Min(offsets)
	for range 100 {
		middle, predicted := (low+high)/2, 0.0
		for _, offset := range offsets {
			predicted += sigmoid(middle + offset)
		}

		if predicted < events {
			low = middle
		} else {
			high = middle
		}
	}
	return (low + high) / 2
}

// without returns the options, less those for the columns that whole has and narrow lacks.
func (o ReadOptions) without(whole, narrow *Study) ReadOptions {
	dropped := func(name string) bool {
		has := func(c Column) bool { return sameName(c.Name, name) }
		return slices.ContainsFunc(whole.Columns, has) && !slices.ContainsFunc(narrow.Columns, has)
	}

	o.Columns = maps.Clone(o.Columns)
	maps.DeleteFunc(o.Columns, func(name, _ string) bool { return dropped(name) })
	o.Recodings = slices.DeleteFunc(slices.Clone(o.Recodings), func(r Recoding) bool {
		return dropped(r.Column)
	})
	return o
}
