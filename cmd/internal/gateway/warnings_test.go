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
