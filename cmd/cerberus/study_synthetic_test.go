package main

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/tariff"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/report"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

// syntheticColumn rehearses a private study of one column x, in which some cells are equally
// frequent. It returns the report with its synthetic table, and that table's file.
func syntheticColumn(t *testing.T, declaration string, cells ...string) (*report.Report, string) {
	t.Helper()
	s, err := study.ParseDraft([]byte(`{"study": 3, "epsilon": 10, "name": "a", "purpose": "A test",
"sites": [], "ends": "2027-03-01", "columns": [{"name": "x", ` + declaration + `}],
"analyses": [{"count": "x"}]}`))
	if err != nil {
		t.Fatal(err)
	}

	rows := "x,y\n" + strings.Repeat(strings.Join(cells, ",1\n")+",1\n", 200)
	table, err := s.ReadTable(strings.NewReader(rows), study.ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	results, pooled, err := s.Rehearse([]*study.Table{table})
	if err != nil {
		t.Fatal(err)
	}

	// Without the noise, the table is the same in each run.
	results.Analyses, results.Rows = pooled.Analyses, pooled.Rows
	made, err := synthetic.Draw(s, results, 500)
	if err != nil {
		t.Fatal(err)
	}

	var file strings.Builder
	if err := made.WriteCSV(&file); err != nil {
		t.Fatal(err)
	}
	return &report.Report{Study: s, Results: results, Synthetic: made}, file.String()
}

// syntheticLabels returns the sorted labels in a table of one column.
func syntheticLabels(t *testing.T, file string) (labels []string) {
	t.Helper()
	rows, err := csv.NewReader(strings.NewReader(file)).ReadAll()
	if err != nil || len(rows) != 501 {
		t.Fatalf("got %d lines, %v; want a header and 500 rows", len(rows), err)
	}

	for _, row := range rows[1:] {
		labels = append(labels, row[0])
	}
	slices.Sort(labels)
	return slices.Compact(labels)
}

func TestSyntheticBandsAreBins(t *testing.T) {
	t.Parallel()
	r, file := syntheticColumn(t, `"cuts": [-1.8, -1, -0.1, 2, 45]`, "-2", "-1.8", "-1", "0", "2", "45")
	bands := []string{"<-1.8", "[-1.8, -1)", "[-1, -0.1)", "[-0.1, 2)", "2 to <45", ">=45"}
	if got := syntheticLabels(t, file); !slices.Equal(got, slices.Sorted(slices.Values(bands))) {
		t.Fatalf("got the labels %q, want %q", got, bands)
	}

	card := "variable,bin,points\n"
	for points, band := range bands {
		card += fmt.Sprintf("x,%q,%d\n", band, points)
	}
	model, err := tariff.Read([]byte(card), tariff.Options{})
	if err != nil {
		t.Fatal(err)
	}

	points := map[float64]float64{-1.81: 0, -1.8: 1, -1: 2, -0.11: 2, -0.1: 3, 2: 4, 45: 5}
	for x, want := range points {
		if got := model.Scores([]float64{x}); !slices.Equal(got, []float64{want}) {
			t.Errorf("%v gets the points %v, want %v", x, got, want)
		}
	}

	table, err := r.Study.ReadTable(strings.NewReader(file), study.ReadOptions{})
	if err != nil || !slices.Equal(table.Notes, []string{"Missing values: x 0.0 %."}) {
		t.Errorf("the study reads its synthetic table as %+v, %v", table, err)
	}
}

func TestSyntheticLabelsSurviveOrAreReported(t *testing.T) {
	t.Parallel()
	written := map[string]string{
		"+": "+", "-": "-", "++": "++", "+/-": "+/-", "-1": "-1", "+5": "+5", "rent": "rent", "NA": "NA",
		"@home": "'@home", "-2+3": "'-2+3", "+ve": "'+ve", "=x": "''=x", "'=x": "'=x",
	}
	var values, quoted, want []string
	for value, label := range written {
		values, quoted = append(values, value), append(quoted, strconv.Quote(value))
		want = append(want, label)
	}

	// A row whose only cell is empty must not become a blank line, which readers skip.
	r, file := syntheticColumn(t, `"values": [`+strings.Join(quoted, ",")+`]`, append(values, "")...)
	want = slices.Sorted(slices.Values(append(want, "")))
	if got := syntheticLabels(t, file); !slices.Equal(got, want) {
		t.Errorf("got the labels %q, want %q", got, want)
	}

	text := strings.Join(strings.Fields(r.Text()), " ")
	for value, label := range written {
		if strings.Contains(text, fmt.Sprintf("%q as %q", value, label)) != (value != label) {
			t.Errorf("%q is written as %q, but the report is %s", value, label, text)
		}
	}
	if page, err := r.HTML(); err != nil || !bytes.Contains(page, []byte("&#39;@home")) {
		t.Errorf("the page names no changed label: %v", err)
	}
}
