package report

import (
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/internal/study"
)

func estimate(value, low, high float64) *study.Estimate {
	return &study.Estimate{Value: value, Interval: &study.Interval{Low: low, High: high}}
}

func TestForest(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		e          *study.Estimate
		ratios     bool
		axis, mark string
	}{
		"ratio": {
			estimate(1, 0.1, 10), true, "0.1       1        10", "----------*----------",
		},
		"ratio beyond the axis": {
			estimate(1e9, 10, math.MaxFloat64), true,
			"1                 100", "|         ---------->",
		},
		"ratio that underflows": {
			estimate(0.1, 0, 1), true, "0.01                1", "<---------*---------|",
		},
		"coefficient": {
			estimate(-0.5, -1, 0.9), false, "-1        0         1", "-----*----|--------- ",
		},
		"no interval": {
			&study.Estimate{Value: 15}, false, "0                  20", "|              *     ",
		},
		"no effect": {
			&study.Estimate{}, false, "0                   1", "*                    ",
		},
	} {
		f := newForest([]*study.Estimate{c.e}, c.ratios)
		if axis, mark := f.axisText(), f.markText(f.Marks[0]); axis != c.axis || mark != c.mark {
			t.Errorf("%s:\n%q\n%q\nwant\n%q\n%q", name, axis, mark, c.axis, c.mark)
		}
	}
}

func TestNumbersShowTheirInterval(t *testing.T) {
	t.Parallel()
	for want, e := range map[string]*study.Estimate{
		"1.00012 to 1.00048":   estimate(1.0003, 1.00012, 1.00048),
		"0.500 to 12.0":        estimate(2.5, 0.5, 12),
		"51234 to 53457":       estimate(52345.6, 51234.4, 53456.7),
		"-3.00e-09 to 0":       estimate(-1.5e-9, -3e-9, 0),
		"2019.17 to 2019.83":   estimate(2019.5, 2019.171, 2019.829),
		"1.00e-30 to 1.00e+30": estimate(1, 1e-30, 1e30),
	} {
		if got := intervalText(e.Interval, digitsFor(e)); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestColumns(t *testing.T) {
	t.Parallel()
	if got := columns("年齢 e\u0301"); got != 6 {
		t.Errorf("got %d columns, want 6", got)
	}
}
