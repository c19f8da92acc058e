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
	answers := []csvask.Answer{{Line: 2, Refused: "no", Row: table.List[0]}}
	err := csvask.Write(&out, table, answers, ';')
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
	answers := []csvask.Answer{{Line: 2, Result: result, Row: table.List[0]}}
	err := csvask.Write(&out, table, answers, ',')
	if err != nil || !strings.Contains(out.String(), "\n2,41,-1.5,-1.5,") {
		t.Errorf("%q, %v", out.String(), err)
	}
}

func TestColumnsHaveDistinctNames(t *testing.T) {
	for _, c := range []struct{ table, numbers, want string }{
		{"age", "yes,no", "line,age,answer,yes,no,attestation,refused,notices"},
		{"age", "refused", "line,age,answer,refused (2),attestation,refused,notices"},
		{"age", "answer", "line,age,answer,answer (2),attestation,refused,notices"},
		{"price", "price,price (2)", "line,price,answer,price (3),price (2),attestation,refused,notices"},
		{"line,notices", "x", "line (2),line,notices,answer,x,attestation,refused,notices (2)"},
		{"a,a,answer", "x", "line,a,a (2),answer,answer (2),x,attestation,refused,notices"},
	} {
		columns := strings.Split(c.table, ",")
		table := &client.Rows{Columns: columns, List: []client.Row{{Cells: columns}}}
		result := &client.Result{Notices: []string{"=age is unusual", "so is x"}}
		for name := range strings.SplitSeq(c.numbers, ",") {
			result.Answer.Numbers = append(result.Answer.Numbers, client.Number{Name: name})
		}
		var out strings.Builder
		answers := []csvask.Answer{{Result: result, Row: table.List[0]}}
		if err := csvask.Write(&out, table, answers, ','); err != nil {
			t.Fatal(err)
		}
		head, row, _ := strings.Cut(strings.TrimPrefix(out.String(), csvask.ByteOrderMark), "\n")
		if head != c.want || !strings.HasSuffix(row, ",'=age is unusual; so is x\n") {
			t.Errorf("got %s, want the header %s", out.String(), c.want)
		}
	}
}

func TestBoundedAnswersStateTheirError(t *testing.T) {
	table := &client.Rows{Columns: []string{"x"}, List: make([]client.Row, 2)}
	table.List[0].Cells, table.List[1].Cells = []string{"1"}, []string{"2"}
	precision := &client.Precision{
		Model: client.ModelBounded, Numbers: map[string]float64{"a": 0.25, "b": 0.5},
	}
	answers := []csvask.Answer{
		{Result: &client.Result{Precision: precision}, Row: table.List[0]},
		{Refused: "no", Row: table.List[1]},
	}
	var out strings.Builder
	if err := csvask.Write(&out, table, answers, ';'); err != nil {
		t.Fatal(err)
	}
	for _, end := range []string{";refused;stated error\n", ";;0,5\n", ";no;\n"} {
		if !strings.Contains(out.String(), end) {
			t.Errorf("no line ends with %q:\n%s", end, &out)
		}
	}
}

func TestOwnErrorHasAColumn(t *testing.T) {
	table := &client.Rows{List: make([]client.Row, 1)}
	precision := &client.Precision{
		Formula: client.FormulaBounded, Numbers: map[string]float64{"a": 0.25},
	}

	answers := []csvask.Answer{{Result: &client.Result{Precision: precision}}}

	var out strings.Builder
	err := csvask.Write(&out, table, answers, ',')
	if got := out.String(); err != nil || !strings.Contains(got, ",stated error\n") ||
		!strings.HasSuffix(got, ",0.25\n") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestEachOfSeveralNumbersHasItsError(t *testing.T) {
	result := &client.Result{Precision: &client.Precision{
		Formula: client.FormulaBounded, Numbers: map[string]float64{"share": 0.25, "price": 8},
	}}
	result.Answer.Numbers = []client.Number{{Name: "share", Value: 1}, {Name: "price", Value: 900}}

	var out strings.Builder
	table := &client.Rows{List: make([]client.Row, 2)}
	err := csvask.Write(&out, table, []csvask.Answer{{Result: result}, {Refused: "no"}}, ';')

	header := ";stated error;stated error of share;stated error of price\n"
	if got := out.String(); err != nil || !strings.Contains(got, header) ||
		!strings.Contains(got, ";8;0,25;8\n") || !strings.HasSuffix(got, ";no;;;\n") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestEachElementHasAColumn(t *testing.T) {
	result := &client.Result{
		Answer: client.Answer{
			Numbers: []client.Number{{Name: "n", Value: 7}},
			Vectors: []client.Vector{{Name: "x", Values: []float64{0.5, -2.5}}},
		},
		Attestation: client.Attestation{State: client.AttestationRerun},
		Precision: &client.Precision{
			Formula: client.FormulaBounded, Numbers: map[string]float64{"n": 0.1, "x": 0.2},
		},
	}
	answers := []csvask.Answer{{Line: 2, Refused: "no"}, {Line: 3, Result: result}}

	var out strings.Builder
	if err := csvask.Write(&out, new(client.Rows), answers, ';'); err != nil {
		t.Fatal(err)
	}

	const want = csvask.ByteOrderMark +
		"line;answer;n;x[0];x[1];attestation;refused;stated error;stated error of n;stated error of x\n" +
		"2;;;;;;no;;;\n" +
		"3;;7;0,5;-2,5;rerun;;0,2;0,1;0,2\n"
	if out.String() != want {
		t.Errorf("got\n%s", &out)
	}
}
