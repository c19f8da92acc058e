package csvask_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

func TestCellDisarmsFormulas(t *testing.T) {
	for cell, want := range map[string]string{
		"=1+1": "'=1+1", " =1+1": "' =1+1", "@SUM(A1)": "'@SUM(A1)", "-1+A1%": "'-1+A1%", "＝1": "'＝1",
		"-1.5": "-1.5", "-7%": "-7%", "a=b": "a=b", "": "", " ": " ", "\x1b[2J": "\ufffd[2J",
	} {
		if got := csvask.Cell(cell); got != want {
			t.Errorf("%q became %q, want %q", cell, got, want)
		}
	}
}

// TestWorkbookNumbersFollowTheSeparator: a German spreadsheet reads 1.5 as a date.
func TestWorkbookNumbersFollowTheSeparator(t *testing.T) {
	table := &client.Rows{
		Columns: []string{"dose", "section"},
		List:    []client.Row{{Cells: []string{"1.5", "1.5"}, Numeric: []bool{true, false}}},
	}
	var out strings.Builder
	err := csvask.Write(&out, table, []csvask.Answer{{Line: 2, Refused: "no"}}, ';')
	if err != nil || !strings.HasSuffix(out.String(), "\n2;1,5;1.5;;;no\n") {
		t.Errorf("%q, %v", out.String(), err)
	}
}

// TestRegressionFillsTheAnswerColumn: readers that go by name take the first of two equal names.
func TestRegressionFillsTheAnswerColumn(t *testing.T) {
	table := &client.Rows{Columns: []string{"age"}, List: []client.Row{{Cells: []string{"41"}}}}
	result := &client.Result{}
	result.Answer.Numbers = []client.Number{{Name: "answer", Value: -1.5}}
	var out strings.Builder
	err := csvask.Write(&out, table, []csvask.Answer{{Line: 2, Result: result}}, ',')
	if err != nil || !strings.Contains(out.String(), "\n2,41,-1.5,-1.5,") {
		t.Errorf("%q, %v", out.String(), err)
	}
}
