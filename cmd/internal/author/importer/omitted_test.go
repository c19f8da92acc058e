package importer_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/ingest/ingesttest"
)

const zoneTariff = "variable,bin,factor\nbase,,200\nzone,A,1\nzone,B,1.4\nage,18-24,1.5\nage,25+,1\n"

// policies returns a header and some rows with their premiums under zoneTariff.
func policies(n int) []string {
	lines := []string{"zone,age,premium"}
	for i := range n {
		zone, age, premium := "AB"[i%2], 18+i%20, 200+80*(i%2)
		if age < 25 {
			premium += premium / 2
		}
		lines = append(lines, fmt.Sprintf("%c,%d,%d", zone, age, premium))
	}
	return lines
}

// withRows returns the options that import a table of bins with some rows. A public Brain is the
// quickest to make.
func withRows(t *testing.T, model, rows string) spec.Options {
	t.Helper()
	o := additiveOptions(t, "tariff.xlsx", model)
	o.Data, o.Sealed = additiveOptions(t, "rows.csv", rows).Model, false
	return o
}

func scored(t *testing.T, lines []string) spec.Options {
	t.Helper()
	o := withRows(t, zoneTariff, strings.Join(lines, "\n")+"\n")
	o.Scores.Columns = []string{"premium"}
	return o
}

func wantInReport(t *testing.T, o spec.Options, texts ...string) {
	t.Helper()
	report := converted(t, o).Text()
	for _, text := range texts {
		if !strings.Contains(report, text) {
			t.Errorf("the report lacks %q:\n%s", text, report)
		}
	}
}

func TestScoresOfUnansweredRows(t *testing.T) {
	t.Parallel()
	lines := append(policies(54), "C,30,700", "C,31,700", "C,32,", "A,17,300", "A,16,300", "A,,200")
	wantInReport(t, scored(t, lines), "in 54 of 59 scored rows", "6 (10.0 %) of all 60 rows",
		"warning     the model cannot answer 6 of the 60 rows, although production scored 5",
		"3 rows, first row 55", "2 rows, first row 58 (the model is not defined where age is 17)",
		"1 row, first row 60")
}

// A table that is sorted by zone has the missing one at its end.
func TestScoresBeyondTheTestedRows(t *testing.T) {
	t.Parallel()
	wantInReport(t, scored(t, append(policies(3002), "C,30,700")), "in 3000 of 3003 scored rows",
		"cannot answer 1 of the 3003 rows", "production scores of 2 further rows")
}

func TestEveryScoreIsComparedOrCounted(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 0))
	for _, row := range []string{
		"C,30,700", "A,24.5,300", "A,old,200", "A,30,200,9", "A,30,", "A,30,200",
	} {
		lines := policies(30)
		d := converted(t, scored(t, slices.Insert(lines, 1+r.IntN(len(lines)), row)))

		messages := fmt.Sprint(d.Warnings, d.Notes)
		if d.Scores.Rows != 31 && !strings.Contains(messages, "1 of the 31 rows") &&
			!strings.Contains(messages, "missing in 1 tested row") {
			t.Errorf("the row %s vanished:\n%s", row, d.Text())
		}
	}
}

func TestSheetsOfBinsAndRows(t *testing.T) {
	t.Parallel()
	rows := strings.Join(policies(30), "\n")
	book := func(sheets ...ingesttest.Sheet) string {
		return string(ingesttest.Workbook(t, sheets...))
	}
	old := ingesttest.Sheet{Name: "Old", Text: strings.Replace(zoneTariff, "200", "190", 1)}
	current := ingesttest.Sheet{Name: "New", Text: zoneTariff}
	policies := ingesttest.Sheet{Name: "Rows", Text: rows}

	apart := withRows(t, book(old, current), rows)
	alike := withRows(t, book(old, current), book(ingesttest.Sheet{Name: "New", Text: rows}))
	together := withRows(t, book(old, current, policies), "")
	together.Data = together.Model
	for _, o := range []spec.Options{apart, alike, together} {
		o.Sheet, o.Scores.Columns = "New", []string{"premium"}
		wantInReport(t, o, "in all 30 rows", `nothing from the sheets "Old"`)
	}

	both := withRows(t, book(current, policies), "")
	both.Data, both.Scores.Columns = both.Model, []string{"premium"}
	if d := converted(t, both); len(d.Warnings) > 0 {
		t.Error(d.Text())
	}

	more := ingesttest.Sheet{Name: "More", Text: rows}
	undecided := withRows(t, book(old, current), book(policies, more))
	undecided.Sheet = "New"
	_, err := importer.Convert(t.Context(), undecided)
	wantRefusal(t, err, "--sheet already chooses the bins")

	more.Hidden = true
	wantInReport(t, withRows(t, zoneTariff, book(policies, more)),
		`warning     of the workbook of rows, only the sheet "Rows" was read, and not the hidden "More"`)
}

func TestBandsAsCategoriesNeedEvidence(t *testing.T) {
	t.Parallel()
	const card = "variable,bin,points\nltv,< 60%,40\nltv,>= 60%,10\n"
	numbers := withRows(t, card, "ltv\n"+strings.Repeat("50\n70\n", 15))
	_, err := importer.Convert(t.Context(), numbers)
	wantRefusal(t, err, "looks like a band")

	labels := withRows(t, card, "ltv\n"+strings.Repeat("< 60%\n>= 60%\n", 15))
	wantInReport(t, labels, `"< 60%" is read as a category`)

	labels.Data = ""
	labels.Categories = additiveOptions(t, "names.json", `{"ltv": ["< 60%", ">= 60%"]}`).Model
	if d := converted(t, labels); len(d.Warnings) > 0 {
		t.Error(d.Text())
	}
}
