package report

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"strconv"
	"strings"
	"unicode"

	"github.com/cerberus-host/cerberus/internal/spreadsheet"
	"github.com/cerberus-host/cerberus/internal/study"
)

// csvHeader names the columns. A count or a mean has a term for each column that it is grouped by.
const csvHeader = "analysis,kind,outcome,term,term2,term3,n,estimate,std_error,conf_low,conf_high," +
	"p_value,sd,odds_ratio,odds_ratio_low,odds_ratio_high,note"

// A record maps the names of csvHeader to cells. The others are empty.
type record map[string]string

// CSV returns one table with a row for each count, mean and coefficient, in full precision.
//
// A value of a choice follows its column's name, so that no program takes "1-2" for a date or "NA"
// for a missing value. A text that a spreadsheet would evaluate gets a leading apostrophe.
func (r *Report) CSV() []byte {
	names := strings.Split(csvHeader, ",")
	rows := [][]string{names}
	for i := range r.Results.Analyses {
		a := &r.Results.Analyses[i]
		for _, rec := range append(cellRecords(a), fitRecords(a, max(a.Rows, r.Results.Rows))...) {
			for _, note := range r.withheld(i) {
				rec["note"] = strings.TrimPrefix(rec["note"]+"; "+note, "; ")
			}
			if p := r.Results.Privacy; p != nil {
				rec["std_error"], rec["note"] = exact(p.SD), "with noise"
			}
			rec["analysis"], rec["kind"] = strconv.Itoa(i+1), string(a.Kind)
			row := make([]string, len(names))
			for at, name := range names {
				row[at] = spreadsheet.Cell(rec[name])
			}
			rows = append(rows, row)
		}
	}
	var b bytes.Buffer
	_ = csv.NewWriter(&b).WriteAll(rows) // A buffer accepts every write.
	if bytes.ContainsFunc(b.Bytes(), func(r rune) bool { return r > unicode.MaxASCII }) {
		return append([]byte(spreadsheet.ByteOrderMark), b.Bytes()...)
	}
	return b.Bytes()
}

func cellRecords(a *study.Result) []record {
	records := make([]record, len(a.Cells))
	for n, c := range a.Cells {
		rec := record{"outcome": a.Outcome, "n": strconv.FormatInt(c.Count, 10)}
		for i, name := range []string{"term", "term2", "term3"}[:len(c.Values)] {
			rec[name] = a.Columns[i] + ": " + c.Values[i]
		}
		if c.Mean != nil {
			rec.setEstimate(c.Mean)
			if c.Count > 1 {
				rec["sd"] = exact(c.SD)
			}
		}
		records[n] = rec
	}
	return records
}

func fitRecords(a *study.Result, rows int64) []record {
	if a.Fit == nil {
		return nil
	}
	outcome, n := a.Outcome, strconv.FormatInt(cmp.Or(a.Fit.Rows, rows), 10)
	if a.Fit.Event != "" {
		outcome += ": " + a.Fit.Event
	}
	if a.Fit.Problem != "" {
		return []record{{"outcome": outcome, "n": n, "note": "no estimate: " + a.Fit.Problem}}
	}
	var records []record
	for _, t := range a.Fit.Terms {
		rec := record{"outcome": outcome, "n": n, "term": t.Name}
		rec.setEstimate(&t.Estimate)
		if t.P != nil {
			rec["p_value"] = exact(*t.P)
		}
		if ratio := t.OddsRatio; ratio != nil && t.Column != "" {
			rec["odds_ratio"] = exact(ratio.Value)
			rec.setInterval("odds_ratio", ratio.Interval)
		}
		if a.Fit.Approximate {
			rec["note"] = "approximate"
		}
		records = append(records, rec)
	}
	for _, note := range omissions(a.Fit) {
		records = append(records, record{"outcome": outcome, "n": n, "note": note})
	}
	return records
}

func (rec record) setEstimate(e *study.Estimate) {
	rec["estimate"] = exact(e.Value)
	if e.Interval != nil {
		rec["std_error"] = exact(e.SE)
	}
	rec.setInterval("conf", e.Interval)
}

func (rec record) setInterval(prefix string, i *study.Interval) {
	if i != nil {
		rec[prefix+"_low"], rec[prefix+"_high"] = exact(i.Low), exact(i.High)
	}
}

func exact(v float64) string { return strconv.FormatFloat(v, 'g', -1, 64) }
