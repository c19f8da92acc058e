package party

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func TestMemberColumns(t *testing.T) {
	for header, want := range map[string]string{
		"Key,Birth Year,shift":      "",
		"key,birth_year,Birth-Year": "",
		"key,Birth Year,Birth-Year": "columns 2 and 3 both match",
		"KEY,Key,birth_year":        "columns 1 and 2 both match",
		"key,year,shift":            "is not a column",
	} {
		var cells []ingest.Cell
		for name := range strings.SplitSeq(header, ",") {
			cells = append(cells, ingest.Cell{Text: name})
		}
		var table MemberTable
		columns, err := table.chooseColumns(cells, []string{"birth_year"})
		if want != "" {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%s: got %v, want %q", header, err, want)
			}
		} else if err != nil || !slices.Equal(columns, []int{0, 1}) ||
			table.Attributes[0] != "birth_year" {
			t.Errorf("%s: got the columns %v as %q, %v", header, columns, table.Attributes, err)
		}
	}
}
