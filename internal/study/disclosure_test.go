package study

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestDisclosures(t *testing.T) {
	t.Parallel()
	// The patient in line 2 is the only one of 99, and the only one with a rare number. Only for her
	// do the choices ill and treated differ.
	rows := heartRows(t)
	for i, row := range rows {
		rows[i] = row + ",0," + row[strings.LastIndex(row, ",")+1:] + ",a"
	}
	rows[0] = "99,250,female,70,yes,1,no,a"
	const header = heartHeader + ",rare,treated,ward"
	columns := heartColumns + `, {"name": "rare", "range": [0, 1]},
{"name": "treated", "values": ["no", "yes"]}, {"name": "ward", "values": ["a", "b"]}`
	oldest := strings.Replace(columns, `"range": [18, 100]`, `"cuts": [99]`, 1)
	for _, c := range []struct {
		columns, analyses string
		rows              int
		want              string
	}{
		{columns, heartAnalyses, 120, ""},
		{oldest, `{"linear": "weight", "on": ["age", "sex"]}`, 120, "Only 1 row has age = >=99"},
		{oldest, `{"mean": "weight", "by": "age"}`, 120, "Only 1 row has age = >=99"},
		{columns, `{"count": ["ill", "treated"]}`, 120, "Only 1 row has ill = yes, treated = no"},
		{columns, `{"mean": "age"}`, 2, "Only 2 rows have all of the study's values"},
		{columns, `{"linear": "weight", "on": ["age", "rare"]}`, 120, "2 stands out in the linear"},
		{columns, `{"logistic": "ill", "on": ["age", "rare"]}`, 120, "2 stands out in the logistic"},
		{columns, `{"linear": "rare", "on": ["age", "sex"]}`, 120, "2 stands out in the linear"},
		{columns, `{"mean": "rare", "by": "sex"}`, 120, "line 2 stands out in the mean"},
		{
			columns, `{"mean": "age", "by": "ill"}, {"mean": "age", "by": "treated"}`, 120,
			"line 2 stands out in the analyses of age together",
		},
		{columns, `{"linear": "weight", "on": ["age", "chol"]}`, 11, "need 12 rows; the table has 11"},
		{columns, `{"mean": "age", "by": "ward"}`, 120, "All rows have ward = a"},
	} {
		table := mustRead(t, mustParse(t, sitesFile(c.columns, c.analyses)), header, rows[:c.rows]...)
		got := strings.Join(table.Disclosures(), "\n")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", c.analyses, got, c.want)
		}
	}
	s := mustParse(t, sitesFile(columns, `{"linear": "age", "on": ["ill", "treated"]}`))
	if notes := mustRead(t, s, header, rows...).Notes; len(notes) != 1 ||
		!strings.Contains(notes[0], "fewer than 3 rows have ill = yes, treated = no") {
		t.Errorf("the notes are %q", notes)
	}
}

func TestDisclosureByCrossedCells(t *testing.T) {
	t.Parallel()
	// c is "a and b" in all rows but the first, which no sum of a and b approximates.
	rows := []string{"5,1,1,0"}
	for i := range 40 {
		a, b := i%2, i/2%2
		rows = append(rows, fmt.Sprintf("%d,%d,%d,%d", i, a, b, a*b))
	}
	s := mustParse(t, sitesFile(`{"name": "y", "range": [0, 50]}, {"name": "a", "values": [0, 1]},
{"name": "b", "values": [0, 1]}, {"name": "c", "values": [0, 1]}`,
		`{"mean": "y", "by": ["a", "b"]}, {"mean": "y", "by": "c"}`))
	got := strings.Join(mustRead(t, s, "y,a,b,c", rows...).Disclosures(), " ")
	if !strings.Contains(got, "line 2 stands out in the analyses of y together") {
		t.Errorf("got %q", got)
	}
}

func TestDisclosureWithinCell(t *testing.T) {
	t.Parallel()
	treated := slices.Repeat([]string{"10,yes", "25,yes", "40,yes"}, 10)
	for untreated, want := range map[string]bool{
		"23,no" + strings.Repeat("\n0,no\n1,no", 15): true,
		"23,no\n0,no\n0,no":                          true,
		"23,no\n0,no\n1,no":                          false,
	} {
		got := mustRead(t, smallStudy(t), "dose,ill\n"+untreated, treated...).Disclosures()
		if strings.Contains(strings.Join(got, " "), "line 2 stands out") != want {
			t.Errorf("%q: got %q", untreated, got)
		}
	}
}

func TestDisclosureByWeight(t *testing.T) {
	t.Parallel()
	// The outcomes are separated, and the first row is the only healthy one near the boundary.
	rows := []string{"0,no", "-0.9,no", "-0.8,no", "-0.7,no"}
	for range 10 {
		rows = append(rows, "0.1,yes", "0.9,yes")
	}
	s := mustParse(t, sitesFile(`{"name": "x", "range": [-1, 1]},
{"name": "y", "values": ["no", "yes"]}`,
		`{"logistic": "y", "on": "x"}`))
	got := strings.Join(mustRead(t, s, "x,y", rows...).Disclosures(), " ")
	if !strings.Contains(got, "line 2 stands out in the logistic") {
		t.Errorf("got %q", got)
	}
}

func TestOverlap(t *testing.T) {
	t.Parallel()
	file, rows := sitesFile(heartColumns, `{"mean": "age"}`), heartRows(t)
	stored, err := json.Marshal(mustRead(t, mustParse(t, file), heartHeader, rows...).Footprint())
	var earlier Footprint
	if err != nil || json.Unmarshal(stored, &earlier) != nil {
		t.Fatalf("%s: %v", stored, err)
	}
	changed := append([]string{"99" + rows[0][2:]}, rows[1:]...)
	otherSite := strings.Replace(file, address(3), address(4), 1)
	only := func(name string) string {
		return sitesFile(`{"name": "`+name+`", "range": [0, 200]}`, `{"mean": "`+name+`"}`)
	}
	for _, c := range []struct {
		file, header string
		rows         []string
		want         string
	}{
		{file, heartHeader, rows, "also used age, chol, sex, weight, ill. The sites, the number"},
		{file, heartHeader, rows[1:], "It had 120 of your rows, and this one has 119"},
		{file, heartHeader, changed, "other values of age:"},
		{otherSite, heartHeader, rows, "absent: " + address(3)[1:43]},
		{strings.Replace(file, "240]", "241]", 1), heartHeader, rows, "now the groups <200, 200 to <241"},
		{only("AGE"), heartHeader, changed, "also used AGE."},
		{only("age (y)"), "age (y),b,c,d,e", changed, "also used age (y)."},
		{only("years"), "years,b,c,d,e", rows, "also used years."},
		{only("height"), "height", []string{"170"}, ""},
	} {
		f := mustRead(t, mustParse(t, c.file), c.header, c.rows...).Footprint()
		got := strings.Join(f.Overlap(earlier), " ")
		if !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestOutlierAmongIncompleteRows(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(`{"name": "cost", "range": [0, 100000]},
{"name": "lab", "range": [0, 9]}`, `{"mean": "cost"}, {"mean": "lab"}`))
	complete := slices.Repeat([]string{"10,1", "20,2", "30,3"}, 30)
	// Three rows alone are too few for an outlier, but the mean is released over all 93.
	for cost, want := range map[string]bool{"90000": true, "35": false} {
		got := mustRead(t, s, "cost,lab\n"+cost+",\n10,\n30,", complete...).Disclosures()
		if strings.Contains(strings.Join(got, " "), "line 2 stands out in the mean") != want {
			t.Errorf("a cost of %s: got %q", cost, got)
		}
	}
}

const binaryColumns = `{"name": "a", "values": [0, 1]}, {"name": "b", "values": [0, 1]},
{"name": "y", "values": [0, 1]}, `

func TestExceptionInAnExactFit(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(binaryColumns+`{"name": "c", "values": [0, 1]}`,
		`{"logistic": "y", "on": ["a", "b", "c"]}`))
	// y is "a and b", with exceptions. The rows with a, b and c, less the events with c, give their c.
	for exceptions, want := range []bool{false, true, true, false} {
		rows := slices.Repeat([]string{"1,1,1,0"}, exceptions)
		for i := range 80 {
			rows = append(rows, fmt.Sprintf("%d,%d,%d,%d", i%2, i/2%2, i/4%2, btoi(i%4 == 3)))
		}
		if got := mustRead(t, s, "a,b,c,y", rows...).Disclosures(); (got != nil) != want {
			t.Errorf("%d exceptions: got %q", exceptions, got)
		}
	}
}

func TestWeightOfARarePair(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(binaryColumns+`{"name": "age", "range": [0, 100]}`,
		`{"logistic": "y", "on": ["a", "b", "age"]}`))
	var rows []string
	for i := range 300 {
		age := 20 + i%61
		rows = append(rows, fmt.Sprintf("%d,%d,%d,%d", i%3%2, i%3/2, age, btoi(i*37%100 < age)))
	}
	product, previous := slices.Index(s.Labels(), "logistic y: (a: 1) x (b: 1)"), 1.0
	for _, age := range []string{"60", "70", "80"} {
		table := mustRead(t, s, "a,b,age,y\n1,1,"+age+",1", rows...)
		weight := toFloat(decode(total(t, table)[product]))
		if weight >= previous {
			t.Errorf("the released weight %v does not decrease with the age %s", weight, age)
		}
		previous = weight
		if got := strings.Join(table.Disclosures(), " "); !strings.Contains(got, "has a = 1, b = 1") {
			t.Errorf("the age %s has the weight %v: got %q", age, weight, got)
		}
	}
}

func TestRarePairAmongIncompleteRows(t *testing.T) {
	t.Parallel()
	// The difference of the two analyses crosses a with y in the rows without b.
	s := mustParse(t, currentFile(strings.TrimSuffix(binaryColumns, ", "),
		`{"logistic": "y", "on": "a"}, {"count": ["a", "b", "y"]}`))
	rows := append(slices.Repeat([]string{"0,,0", "0,,1", "1,,0"}, 4), "1,,1")
	for i := range 40 {
		rows = append(rows, fmt.Sprintf("%d,%d,%d", i%2, i/2%2, i/4%2))
	}
	table := mustRead(t, s, "a,b,y", rows...)
	const want = "fewer than 3 of 13 rows with the same gaps have a = 1, y = 1"
	if table.Partial != 13 || !strings.Contains(strings.Join(table.Notes, " "), want) {
		t.Errorf("%d incomplete rows are used, and the notes are %q", table.Partial, table.Notes)
	}
}
