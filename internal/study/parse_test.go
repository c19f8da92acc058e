package study

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/proofs/typed"
)

func TestParse(t *testing.T) {
	t.Parallel()
	file := sitesFile(heartColumns, heartAnalyses)
	s := mustParse(t, "\ufeff"+strings.ReplaceAll(file, "\n", "\r\n"))
	if s.People() || s.Pay != 100*typed.Unit || s.Ends.String() != "2027-03-01 23:59:59 +0000 UTC" ||
		len(s.Aggregators) != 3 || s.Minimum != 3 {
		t.Errorf("parsed %+v", s)
	}
	if want := 1 + 4 + 6 + 21 + 15 + 20 + 14; s.Len() != want || len(s.Labels()) != want {
		t.Errorf("%d numbers and %d labels, want %d", s.Len(), len(s.Labels()), want)
	}
	if got := s.Column("chol").Values; !slices.Equal(got, []string{"<200", "200 to <240", ">=240"}) {
		t.Errorf("the groups are %q", got)
	}
	s = mustParse(t, peopleFile())
	if !s.People() || s.Minimum != 100 || s.Ends.Hour() != 18 ||
		!slices.Equal(s.Where, []Condition{{"age", 18, 65}, {"years", 1, 40}}) {
		t.Errorf("parsed %+v", s)
	}
}

func TestParseRejects(t *testing.T) {
	t.Parallel()
	sites, people := sitesFile(heartColumns, heartAnalyses), peopleFile()
	cuts := func(n int) string {
		list := make([]string, n)
		for i := range list {
			list[i] = fmt.Sprint(i)
		}
		return "[" + strings.Join(list, ",") + "]"
	}
	for _, c := range []struct{ file, from, to, want string }{
		{sites, `"pay": "100"`, `"pay": "100", "pay": "1"`, `line 2, column 15: the key "pay" is rep`},
		{sites, `"pay": "100"`, `"pay": "100", "p\u0061y": "1"`, `the key "pay" is repeated`},
		{sites, `"by": "ill"`, `"by": "ill", "by": "sex"`, `the key "by" is repeated`},
		{sites, `"pay"`, `"Pay"`, `unknown key "Pay": did you mean "pay"?`},
		{sites, `"by": "ill"`, `"module": "x"`, `unknown key "module"`},
		{sites, `"pay": "100"`, `"minimum": 20`, `unknown key "minimum"`},
		{sites, `true}]}`, `true}]} {}`, "not valid JSON"},
		{sites, `true}]}`, `true},]}`, "remove the comma"},
		{sites, `"study": 1`, `"study": 4`, "upgrade"},
		{sites, `"heart"`, `"../heart"`, `as in "heart"`},
		{sites, `A test`, `A\u001b[2J`, "hidden characters"},
		{sites, `A test`, `A\u202e`, "hidden characters"},
		{sites, `"100"`, `"-1"`, "pay: invalid amount"},
		{sites, `2027-03-01`, `01/03/2027`, "ends: write a date"},
		{sites, ", " + address(3), ``, "expected 3 to 32 entries, found 2"},
		{sites, address(3), address(1), "is listed twice"},
		{sites, `"name": "weight"`, `"name": "A_ge"`, `"A_ge" is declared twice`},
		{sites, `[18, 100]`, `[18, 100], "cuts": [80]`, "exactly one of"},
		{sites, `[18, 100]`, `[100, 18]`, "must be greater"},
		{sites, `[18, 100]`, `[18, 1e999]`, "expected a number"},
		{sites, `[18, 100]`, `[[[[[[[[1]]]]]]]]`, "nested too deeply"},
		{sites, `"female", "male"`, `"male", "Male"`, "listed twice"},
		{sites, `"mean": "age"`, `"mean": "ward"`, `"ward" is not declared`},
		{sites, `"mean": "age"`, `"mean": "sex"`, "sex is a choice"},
		{sites, `["sex", "ill"]`, `["age"]`, "age is a number"},
		{sites, `["sex", "ill"]`, `["sex", "SEX"]`, `uses the column "sex" twice`},
		{sites, `"logistic": "ill"`, `"logistic": "weight"`, "needs two values"},
		{sites, `[200, 240]`, cuts(62), "has 65 coefficients"},
		{sites, `[200, 240]`, cuts(61), "the limit is 4096"},
		{people, `[2000, 3000]`, cuts(200), "the limit is 512"},
		{people, `{"count": "happy"}`, `{"logistic": "happy", "on": "wage"}`, `can only "count"`},
		{people, `"cuts"`, `"range"`, "people answer only choices"},
		{people, `"no", "yes"`, `"No answer", "yes"`, "which every question has"},
		{people, `"where"`, `"minimum": 19, "where"`, "from 20 to 16384"},
		{people, `"where"`, `"most": 50, "where"`, "less than the minimum"},
		{people, `[18, 65]`, `[65, 18]`, "age: expected an integer from 65"},
		{people, address(1) + ", ", ``, "expected 2 to 7 entries"},
	} {
		if !strings.Contains(c.file, c.from) {
			t.Fatalf("the file lacks %s", c.from)
		}
		_, err := Parse([]byte(strings.Replace(c.file, c.from, c.to, 1)))
		wantError(t, err, c.want)
	}
}

func TestBallot(t *testing.T) {
	t.Parallel()
	s := mustParse(t, peopleFile())
	if !slices.Equal(s.Tables(), []int{12, 3}) {
		t.Fatalf("the tables have %v cells", s.Tables())
	}
	for _, c := range []struct {
		answers map[string]string
		want    []string
	}{
		{map[string]string{"wage": "2000", "happy": "Yes"}, []string{"2000 to <3000", "yes"}},
		{map[string]string{"wage": "<2000"}, []string{"<2000", NoAnswer}},
		{map[string]string{"wage": NoAnswer, "happy": ""}, []string{NoAnswer, NoAnswer}},
	} {
		choices, err := s.Choices(c.answers)
		if err != nil {
			t.Fatal(err)
		}
		r, err := s.Solve(s.Ballot(choices), 1)
		if err != nil {
			t.Fatal(err)
		}
		cell := r.Analyses[0].Cells[choices[0]]
		if cell.Count != 1 || !slices.Equal(cell.Values, c.want) {
			t.Errorf("%v are counted as %+v", c.answers, cell)
		}
	}
	_, err := s.Choices(map[string]string{"happy": "maybe"})
	wantError(t, err, "one of: no, yes, no answer")
	_, err = s.Choices(map[string]string{"sad": "no"})
	wantError(t, err, `no question "sad"`)
	// One person must not be able to stop a study by answering two tables differently.
	if _, err := s.Solve(s.Ballot([]int{0, 1}), 1); err != nil {
		t.Error(err)
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sitesFile(heartColumns, heartAnalyses))
	f.Add(peopleFile())
	f.Add(`[{"sites": []}]`)
	f.Add(`{"study": `)
	f.Fuzz(func(t *testing.T, file string) {
		s, err := Parse([]byte(file))
		if err == nil && (s.Len() > NumbersMax || len(s.Labels()) != s.Len()) {
			t.Errorf("%d numbers and %d labels", s.Len(), len(s.Labels()))
		}
	})
}
