package ingest_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func TestInferDecimal(t *testing.T) {
	const refused = '!'
	many := func(cell string) string { return strings.Repeat(cell+" ", 400) }
	for name, tt := range map[string]struct {
		// columns has "|" between columns, and spaces between their cells.
		columns   string
		separator byte
		want      ingest.Decimal
	}{
		"a stray comma":        {many("1.100") + "2,5", ',', refused},
		"with semicolons":      {many("1.100") + "2,5 3,5 4,5", ';', refused},
		"a short table":        {"1.100 1.200 2,5", '\t', refused},
		"in other columns":     {"1.100 1.200|2,5|3,5|4,5", ',', refused},
		"a stray point":        {many("1,100") + "2.5", ';', refused},
		"a stray million":      {many("1.100") + "1.100.000", ';', refused},
		"a stray fraction":     {many("1.100") + "2.5", ';', refused},
		"two sources":          {many("1.100") + many("2,5"), ',', refused},
		"a point among commas": {many("1.100") + "|" + many("2,5") + "2.5", ',', refused},
		"a comma among points": {many("1.100 0.900") + "2,5", ',', 0},
		"usual points":         {many("1.100") + "2.5", ',', '.'},
		"usual commas":         {many("1,100") + "2,5", ';', ','},
		"a column of commas":   {many("1.100") + "|" + many("2,5"), ',', ','},
		"both ambiguous":       {many("56,437") + "|" + many("1.009") + "0.916", ',', '.'},
		"some halves":          {many("5.400 6.100 7.200") + "|" + many("2 2,5 3"), ';', ','},
		"some millions":        {many("12,500") + "1,250,000 2,000,000", ',', '.'},
		"nothing ambiguous":    {many("1100") + "2,5", ',', ','},
		"no evidence":          {many("1.100"), ';', 0},
	} {
		var columns []ingest.Notation
		for cells := range strings.SplitSeq(tt.columns, "|") {
			var n ingest.Notation
			for text := range strings.FieldsSeq(cells) {
				n.Add(ingest.Cell{Text: text})
			}
			columns = append(columns, n)
		}

		got, err := ingest.InferDecimal(columns, ingest.UsualDecimal(tt.separator, ""))
		if err != nil {
			got = refused
		}
		if got != tt.want {
			t.Errorf("%s: got %q, want %q; %v", name, got, tt.want, err)
		}
	}
}
