package report_test

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/spreadsheet"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/report"
)

// rehearse returns the report of a study on made-up rows. The study has a choice with the given
// name and second value.
func rehearse(t *testing.T, sites int, choice, value string) *report.Report {
	t.Helper()
	var addresses []string
	for i := range sites {
		addresses = append(addresses, fmt.Sprintf(`"0x%040d"`, i+1))
	}
	s, err := study.Parse(fmt.Appendf(nil, `{
	  "study": 1, "name": "heart", "purpose": %[3]q, "ends": "2099-01-01", "sites": [%[1]s],
	  "columns": [
	    {"name": "age", "range": [18, 100]}, {"name": "chol", "cuts": [200, 240]},
	    {"name": %[2]q, "values": ["no", %[3]q]}, {"name": "ill", "values": ["no", "yes"]}],
	  "analyses": [
	    {"count": [%[2]q, "ill"]}, {"mean": "age", "by": "ill"},
	    {"linear": "age", "on": ["chol", "ill"]}, {"logistic": "ill", "on": ["age", "chol", %[2]q]}]
	}`, strings.Join(addresses, ", "), choice, value))
	must(t, err)
	random := learn.NewRandom(1)
	tables := make([]*study.Table, sites)
	for i := range tables {
		var b strings.Builder
		fmt.Fprintf(&b, "age,chol,%s,ill\n", choice)
		for range 100 {
			age, chol, level := 30+random.Uint64()%55, 150+random.Uint64()%140, random.Uint64()%2
			ill := []string{"no", "yes"}[min(1, (random.Uint64()%100+age+20*level)/110)]
			fmt.Fprintf(&b, "%d,%d,%s,%s\n", age, chol, []string{"no", value}[level], ill)
		}
		tables[i], err = s.ReadTable(strings.NewReader(b.String()), study.ReadOptions{})
		must(t, err)
	}
	joint, pooled, err := s.Rehearse(tables)
	must(t, err)
	return &report.Report{Study: s, Results: joint, Pooled: pooled}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func html(t *testing.T, r *report.Report) string {
	t.Helper()
	page, err := r.HTML()
	must(t, err)
	return string(page)
}

// records returns the rows of a report's CSV by their columns' names.
func records(t *testing.T, r *report.Report) []map[string]string {
	t.Helper()
	data := bytes.TrimPrefix(r.CSV(), []byte(spreadsheet.ByteOrderMark))
	rows, err := csv.NewReader(bytes.NewReader(data)).ReadAll()
	must(t, err)
	out := make([]map[string]string, len(rows)-1)
	for n, row := range rows[1:] {
		out[n] = make(map[string]string)
		for i, name := range rows[0] {
			out[n][name] = row[i]
		}
	}
	return out
}

func TestText(t *testing.T) {
	t.Parallel()
	goldentest.Equal(t, "testdata/report.txt", rehearse(t, 3, "smoker", "daily").Text(), "")
}

func TestWithheldRowsAreReported(t *testing.T) {
	t.Parallel()
	s, err := study.Parse(fmt.Appendf(nil, `{
	  "study": 2, "name": "gaps", "purpose": "A test", "ends": "2099-01-01",
	  "sites": ["0x%040d", "0x%040d", "0x%040d"],
	  "columns": [{"name": "sex", "values": ["f", "m"]}, {"name": "ill", "values": ["no", "yes"]}],
	  "analyses": [{"count": "sex"}, {"count": "ill"}]
	}`, 1, 2, 3))
	must(t, err)

	// Two rows have a sex alone, and are too few to pass a check.
	rows := "sex,ill\n" + strings.Repeat("f,no\nm,yes\n", 5) + "f,\nm,\n"
	table, err := s.ReadTable(strings.NewReader(rows), study.ReadOptions{})
	must(t, err)
	joint, pooled, err := s.Rehearse([]*study.Table{table, table, table})
	must(t, err)

	const want = "Withheld: 6 rows with these columns"
	for _, reference := range []*study.Results{nil, pooled} {
		r := &report.Report{Study: s, Results: joint, Pooled: reference}
		first, second, _ := strings.Cut(r.Text(), "\n2. ")
		if !strings.Contains(first, want) || strings.Contains(second, "Withheld") {
			t.Errorf("got:\n%s", r.Text())
		}
		if note := records(t, r)[0]["note"]; !strings.HasPrefix(note, want) {
			t.Errorf("the CSV has the note %q", note)
		}
	}
}

func TestCSVHasFullPrecision(t *testing.T) {
	t.Parallel()
	r := rehearse(t, 3, "smoker", "daily")
	rows, term := records(t, r), r.Results.Analyses[3].Fit.Terms[4]
	if len(rows) != 4+2+4+5 {
		t.Fatalf("got %d rows:\n%s", len(rows), r.CSV())
	}
	last := rows[len(rows)-1]
	for name, want := range map[string]float64{
		"analysis": 4, "n": 300, "estimate": term.Value, "std_error": term.SE, "p_value": *term.P,
		"conf_low": term.Interval.Low, "conf_high": term.Interval.High,
		"odds_ratio": term.OddsRatio.Value, "odds_ratio_low": term.OddsRatio.Interval.Low,
		"odds_ratio_high": term.OddsRatio.Interval.High,
	} {
		if got, err := strconv.ParseFloat(last[name], 64); err != nil || got != want {
			t.Errorf("%s is %q, want %v", name, last[name], want)
		}
	}
	if last["outcome"] != "ill: yes" || last["term"] != "smoker: daily" ||
		rows[1]["term"] != "smoker: no" || rows[1]["term2"] != "ill: yes" {
		t.Errorf("wrong labels:\n%s", r.CSV())
	}
}

func TestLogisticIsApproximateAndHasNoIntervalsAboveFiveSites(t *testing.T) {
	t.Parallel()
	for sites, intervals := range map[int]bool{5: true, 6: false} {
		r := rehearse(t, sites, "smoker", "daily")
		for format, text := range map[string]string{"text": r.Text(), "HTML": html(t, r)} {
			exact, logistic, _ := strings.Cut(text, "4. logistic")
			if strings.Contains(exact, "pproximate") || !strings.Contains(logistic, "(approximate)") ||
				strings.Contains(logistic, "95 % interval") != intervals ||
				strings.Contains(logistic, "above five sites") == intervals {
				t.Errorf("%d sites, %s:\n%s", sites, format, text)
			}
		}
		for _, row := range records(t, r)[4:] {
			logistic := row["kind"] == "logistic"
			uncertainty := row["std_error"] + row["conf_low"] + row["p_value"] + row["odds_ratio_low"]
			approximate, uncertain := row["note"] == "approximate", uncertainty != ""
			if approximate != logistic || uncertain != (intervals || !logistic) {
				t.Errorf("%d sites, CSV: %v", sites, row)
			}
		}
	}
}

func TestTextsOfTheOwnerStayText(t *testing.T) {
	t.Parallel()
	r := rehearse(t, 3, "=1+é", "<script>alert(1)</script>")
	if page := html(t, r); strings.Contains(page, "<script") || !strings.Contains(page, "&lt;script") {
		t.Errorf("the page does not escape the value:\n%s", page)
	}
	if got := records(t, r)[0]["term"]; got != "'=1+é: no" {
		t.Errorf("the cell is %q", got)
	}
	if !bytes.HasPrefix(r.CSV(), []byte(spreadsheet.ByteOrderMark)) {
		t.Error("a spreadsheet would not read the CSV as UTF-8")
	}
}

// TestDegenerateResults formats a group of one, an empty group, a regression without an estimate,
// and one with extreme numbers.
func TestDegenerateResults(t *testing.T) {
	t.Parallel()
	r := rehearse(t, 3, "smoker", "daily")
	a := r.Results.Analyses
	a[0].Cells[0].Count, a[0].Cells[1].Count = 0, 0
	a[1].Cells[0] = study.Cell{Values: []string{"no"}}
	a[1].Cells[1] = study.Cell{Values: []string{"yes"}, Count: 1, Mean: &study.Estimate{Value: 44}}
	a[2].Fit = &study.Fit{Problem: "no row has that value"}
	a[3].Fit.Terms[1].OddsRatio = &study.Estimate{Interval: &study.Interval{High: math.MaxFloat64}}
	for _, text := range []string{r.Text(), html(t, r), string(r.CSV())} {
		if !strings.Contains(text, "estimate: no row has that value") || slices.ContainsFunc(
			[]string{"NaN", "Inf", "ZgotmplZ"}, func(s string) bool { return strings.Contains(text, s) }) {
			t.Error(text)
		}
	}
	if strings.Count(r.Text(), "can identify a person") != 1 {
		t.Error(r.Text())
	}
}

func TestPageIsReadyForACoAuthor(t *testing.T) {
	t.Parallel()
	s, err := study.Parse(fmt.Appendf(nil, `{"study": 2, "name": "trial", "purpose": "A test",
	  "ends": "2099-01-01", "sites": ["0x%040d", "0x%040d", "0x%040d"], "columns": [
	    {"name": "horTh", "label": "Therapy", "values": ["no", "yes"]},
	    {"name": "age", "label": "Age (years)", "range": [0, 100]},
	    {"name": "cens", "label": "Recurrence", "values": ["no", "yes"]}],
	  "analyses": [{"count": "horTh"}, {"mean": "age"}, {"logistic": "cens", "on": "horTh"}]}`,
		1, 2, 3))
	must(t, err)
	rows := strings.Repeat("no,40,no\nno,50,yes\nyes,60,no\nyes,70,yes\nyes,,no\nno,,yes\n", 5)
	table, err := s.ReadTable(strings.NewReader("horTh,age,cens\n"+rows), study.ReadOptions{})
	must(t, err)
	joint, _, err := s.Rehearse([]*study.Table{table, table, table})
	must(t, err)
	page := html(t, &report.Report{
		Study: s, Results: joint, Names: map[abi.Address]string{s.Sites[0]: "North <b>"},
	})
	for _, want := range []string{
		"2099-01-01", "30 further rows (Age (years) in 30)", "<h2>Characteristics</h2>",
		`Age (years)</th><td></td><td>60</td><td></td><td>55.0</td>`,
		"regression of Recurrence on Therapy, in 90 rows", "Therapy: no</th><td>reference",
		"Recurrence: yes (45 events)", "North &lt;b&gt; <code>",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q:\n%s", want, page)
		}
	}
}

func TestNotesUseLabels(t *testing.T) {
	t.Parallel()
	s, err := study.Parse(fmt.Appendf(nil, `{"study": 2, "name": "trial", "purpose": "A test",
	  "ends": "2099-01-01", "sites": ["0x%040d", "0x%040d", "0x%040d"], "columns": [
	    {"name": "tgrade", "label": "Grade", "values": ["I", "II", "III", "IV"]},
	    {"name": "cens", "label": "Recurrence", "values": ["no", "yes"]}],
	  "analyses": [{"logistic": "cens", "on": "tgrade"},
	    {"logistic": "cens", "on": "tgrade", "by_site": true}]}`, 1, 2, 3))
	must(t, err)
	rows := strings.Repeat("II,no\nII,yes\nIII,no\nIII,yes\nIV,yes\n", 5)
	table, err := s.ReadTable(strings.NewReader("tgrade,cens\n"+rows), study.ReadOptions{})
	must(t, err)
	joint, pooled, err := s.Rehearse([]*study.Table{table, table, table})
	must(t, err)
	r := &report.Report{Study: s, Results: joint, Pooled: pooled}
	text := strings.Join(strings.Fields(r.Text()), " ")
	const separated = `"Grade: IV" separates the outcomes: all 15 rows with it have "Recurrence: yes"`
	if strings.Count(text, separated) < 2 || !strings.Contains(text, "no row has it: Grade: I.") ||
		strings.Contains(text, "tgrade") || strings.Contains(text, "cens") {
		t.Error(text)
	}
	if got := joint.Analyses[0].Fit.Omitted; !slices.Equal(got, []string{"tgrade: I"}) {
		t.Errorf("the report changed the results: %q", got)
	}
}

func TestPollQuotesItsQuestion(t *testing.T) {
	t.Parallel()
	r := rehearse(t, 3, "smoker", "yes")
	r.Study.Sites, r.Study.Issuer = nil, abi.Address{1}
	r.Study.Aggregators = []abi.Address{{2}, {3}}
	r.Study.Column("smoker").Question = "Do you smoke <daily>?"
	r.Study.Analyses = []study.Analysis{{Kind: study.Count, On: []string{"smoker"}}}
	r.Results.Analyses = []study.Result{{
		Kind: study.Count, Columns: []string{"smoker"},
		Cells: []study.Cell{{Values: []string{"yes"}, Count: 20}},
	}}
	if text := r.Text(); !strings.Contains(text, "Question for smoker: Do you smoke <daily>?") {
		t.Error(text)
	}
	if page := html(t, r); !strings.Contains(page, "Do you smoke &lt;daily&gt;?") {
		t.Error(page)
	}
}
