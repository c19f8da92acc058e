package gateway

import (
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

func TestWarningsQuoteEachCause(t *testing.T) {
	const (
		gap     = "age is missing, so the model answered without it"
		unknown = `country is "USA", a category that the model was not trained on`
	)
	sheet := &Sheet{rows: 1, Ignored: []string{"area"}}
	for _, notices := range [][]string{
		nil,
		{gap},
		{"income is missing, so the model answered without it"},
		{unknown, gap},
		{`country is "UK", a category that the model was not trained on`},
	} {
		result := &client.Result{Notices: notices}
		if _, err := sheet.add(csvask.Answer{Result: result}); err != nil {
			t.Fatal(err)
		}
	}
	sheet.warn([]string{"zone"})
	want := []string{
		`the table has no column for "zone", which the Brain reads; add it, or rename one of the ` +
			`unused columns "area"`,
		"4 of 6 rows have notices, such as: " + gap + "; " + unknown,
	}
	if !slices.Equal(sheet.Warnings, want) {
		t.Errorf("got %q, want %q", sheet.Warnings, want)
	}
}

func TestReadingWarnings(t *testing.T) {
	const skipped = "rows above the header are skipped"
	text := &client.Rows{Warnings: []string{skipped}}
	workbook := &client.Rows{Sheets: []string{"May", "June"}, Sheet: "June"}

	for name, c := range map[string]struct {
		table Table
		rows  *client.Rows
		want  []string
	}{
		"text":           {Table{}, text, []string{skipped}},
		"read by caller": {Table{Read: text}, text, nil},
		"guessed sheet":  {Table{}, workbook, []string{`of the sheets "May", "June", only "June" was read`}},
		"chosen sheet":   {Table{Options: client.RowOptions{Sheet: "June"}}, workbook, nil},
	} {
		if got := c.table.readingWarnings(c.rows); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
