package study

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

// hospitalFile returns a file of the UCI Heart Disease data, or skips the test.
func hospitalFile(t *testing.T, name string) string {
	t.Helper()
	data, err := os.ReadFile("../../../shared/prototypes/rest/hospitals/" + name)
	if errors.Is(err, fs.ErrNotExist) {
		t.Skip("the hospitals' tables are not there")
	}
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func hospitals(t *testing.T, s *Study, o ReadOptions, change func(string) string) (list []*Table) {
	t.Helper()
	for _, name := range []string{"cleveland.csv", "budapest.csv", "long-beach.csv"} {
		table, err := s.ReadTable(strings.NewReader(change(hospitalFile(t, name))), o)
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, table)
	}
	return list
}

func hospitalStudy(t *testing.T) *Study {
	t.Helper()
	s, err := ParseDraft([]byte(hospitalFile(t, "heart.json")))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// TestPooledFitHasAllUsableRows has the values of statsmodels for the same files.
func TestPooledFitHasAllUsableRows(t *testing.T) {
	s := hospitalStudy(t)
	joint, pooled := rehearse(t, hospitals(t, s, ReadOptions{}, strings.Clone)...)
	if cellRows(pooled, 0) != 797 || pooled.Analyses[0].Rows != 797 || cellRows(joint, 0) != 780 {
		t.Errorf("the count has %d rows, and %d pooled", cellRows(joint, 0), cellRows(pooled, 0))
	}

	terms := func(analysis int) []Term { return pooled.Analyses[analysis].Fit.Terms }
	sex := []float64{terms(2)[2].Value, terms(3)[2].OddsRatio.Value}
	near(t, "sex", sex, []float64{-8.32, 5.18}, 5e-3)
	near(t, "p of pulse", []float64{*terms(5)[7].P}, []float64{0.032}, 5e-4)

	_, err := s.ReadTable(strings.NewReader(hospitalFile(t, "zurich.csv")), ReadOptions{})
	wantError(t, err, "chol is missing in 123 of 123 rows; ask the owner to drop that column")
}

// visits gives each row a patient_id, and writes it three times.
func visits(table string) string {
	header, rows, _ := strings.Cut(strings.TrimSpace(table), "\n")
	var b strings.Builder
	b.WriteString("patient_id," + header + "\n")
	for i, row := range strings.Split(rows, "\n") {
		b.WriteString(strings.Repeat(fmt.Sprintf("P%d,%s\n", i, row), 3))
	}
	return b.String()
}

func TestRepeatedPersons(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns, `{"count": ["chol", "sex", "ill"]}`))
	text := heartHeader + "\n" + strings.Join(heartRows(t)[:40], "\n")
	read := func(text, person string) *Table {
		table, err := s.ReadTable(strings.NewReader(text), ReadOptions{Person: person})
		if err != nil {
			t.Fatal(err)
		}
		return table
	}

	once, repeated := read(text, ""), read(visits(text), "")
	if once.Disclosures() == nil || repeated.Disclosures() != nil ||
		!strings.Contains(repeated.Notes[0], `80 rows repeat an earlier "patient_id"`) {
		t.Errorf("without --person: %q, %q", repeated.Disclosures(), repeated.Notes)
	}

	first := read(visits(text)+" p0 ,99,1,male,99,yes\n,99,1,male,99,yes\n", "Patient ID")
	if !slices.Equal(total(t, first), total(t, once)) ||
		!slices.Equal(first.Disclosures(), once.Disclosures()) {
		t.Errorf("with --person: %d rows, %q", first.Rows, first.Disclosures())
	}

	for person, want := range map[string]string{"mrn": "has no column", "sex": "the study reads"} {
		_, err := s.ReadTable(strings.NewReader(text), ReadOptions{Person: person})
		wantError(t, err, want)
	}
}

func TestAdviceCountsCombinations(t *testing.T) {
	t.Parallel()
	var columns, names []string
	for i, values := range []int{2, 4, 3, 3, 3, 2, 3} {
		names = append(names, fmt.Sprint("c", i))
		columns = append(columns, fmt.Sprintf(`{"name": "c%d", "values": [%s]}`, i,
			quoted([]string{"a", "b", "c", "d"}[:values]...)))
	}
	s := mustParse(t, currentFile(strings.Join(columns, ",")+`, {"name": "ill", "cuts": [1]}`,
		fmt.Sprintf(`{"logistic": "ill", "on": [%s]}`, quoted(names...))))

	advice := (&approximation{shrinkage: 1}).problem(s, s.Analyses[0], new(Fit), 3)
	if !strings.Contains(advice, "have 1296 combinations, and with at most 256") ||
		strings.Contains(advice, "only choices") {
		t.Errorf("got %q", advice)
	}
}

// TestCalibrate has the intercepts of statsmodels, with the other terms as an offset.
func TestCalibrate(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns, heartAnalyses))
	fit := &Fit{BySite: true, Terms: []Term{
		{Estimate: Estimate{Value: 0.4}, Column: "chol", Level: "200 to <240"},
		{Estimate: Estimate{Value: 1.1}, Column: "chol", Level: ">=240"},
		{Estimate: Estimate{Value: 0.7}, Column: "sex", Level: "male"},
		{Estimate: Estimate{Value: 0.05}, Column: "age"},
	}}
	text := heartHeader + "\n" + strings.Join(heartRows(t)[:60], "\n") + "\n50,,male,70,yes"

	for _, c := range []struct {
		kind    Kind
		outcome string
		want    float64
	}{{Logistic, "ill", -3.461833059128769}, {Linear, "weight", 63.01833333333334}} {
		result := &Result{Kind: c.kind, Outcome: c.outcome, Columns: s.names()[:3], Fit: fit}
		got, err := s.Calibrate(result, strings.NewReader(text), ReadOptions{})
		if err != nil || got.Rows != 60 {
			t.Fatalf("got %+v, %v", got, err)
		}
		near(t, string(c.kind), []float64{got.Intercept}, []float64{c.want}, 1e-9)
	}

	result := &Result{Kind: Logistic, Outcome: "ill", Columns: s.names()[:3], Fit: fit}
	_, err := s.Calibrate(result, strings.NewReader("age,chol,sex,ill\n50,1,male,no\n"), ReadOptions{})
	wantError(t, err, "an intercept needs both")
}

func TestDraftOmitsRareValuesAndKeepsCodes(t *testing.T) {
	t.Parallel()
	example := "diagnosis,ward\nrare disease,01\n" +
		strings.Repeat("flu,02\ncold,010\nflu,10\ncold,01\n", 8)
	var notes []string
	d := Draft{Name: "a", Ends: heart(t).Ends}
	d.Notice = func(note string) { notes = append(notes, note) }
	file, _, err := d.Like(strings.NewReader(example), ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(file), "rare") || len(notes) != 1 ||
		!strings.Contains(string(file), `"values": ["01", "010", "02", "10"]`) {
		t.Errorf("got %s, %q", file, notes)
	}

	s := mustParse(t, currentFile(`{"name": "ward", "values": ["01", "02", "10"]}`, `{"count": "ward"}`))
	table := mustRead(t, s, "ward", "010", "10.0", "02")
	if !slices.Equal(table.Notes, []string{`In ward, "010" is read as "10".`}) {
		t.Errorf("the notes are %q", table.Notes)
	}
}
