package study

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func smallStudy(tb testing.TB) *Study {
	tb.Helper()
	return mustParse(tb, sitesFile(`{"name": "dose", "range": [0, 2000]},
{"name": "ill", "values": ["no", "yes"]}`, `{"mean": "dose", "by": "ill"}`))
}

func TestReadTableAsPeopleTypeIt(t *testing.T) {
	t.Parallel()
	s := smallStudy(t)
	want := total(t, mustRead(t, s, "dose,ill", "1.125,no", "1500.5,yes", "3,yes"))
	for text, note := range map[string]string{
		"ILL,name,Dose\nNo,Ann,1.125\n YES ,Bo,1500.5\nyes.,Cy,3.0":                      "",
		"Ward 3\n\ndose;ill\r\n1,125;no\r\n1.500,5;yes\r\n3;yes\r\n;;\r\n":               `line 1 ("Ward 3")`,
		"dose,ill\n9.125,\n1.125,no\nNA,no\n\"1,500.5\",yes\n.,no\n３,yes\n4,?":           `missing: 1 × ".", 1 × "NA"`,
		`[{"dose":1.125,"ill":"no"},{"dose":1500.5,"ill":"yes"},{"dose":3,"ill":"yes"}]`: "",

		"dose (mg)\till\n1.125\tno\n1500.5\tyes\n3\tyes":                       "the same unit",
		"dose,ill\n1.125,0\n1500.5,TRUE\n3,Y":                                  `"0" is read as "no"`,
		"id,dose,ill\n1,1.125,no\n2,1500.5,yes\n3,3,yes\nTotal,1504.625,":      "Line 5 is labelled",
		"n,dose,ill\nJos\xe9,1.125,no\nM\xfcller,1500.5,yes\nNu\xf1ez,3,yes\n": "1252",
	} {
		table := mustRead(t, s, text)
		if !slices.Equal(total(t, table), want) {
			t.Errorf("%q has the sums %v", text, s.Format(total(t, table)))
		}
		notes := strings.Join(table.Notes, " ")
		if !strings.Contains(notes, note) || note == "" && notes != "" {
			t.Errorf("%q has the notes %q, want %q", text, notes, note)
		}
	}
}

func TestReadTableRejects(t *testing.T) {
	t.Parallel()
	s := smallStudy(t)
	for text, want := range map[string]string{
		"ill,dose\nno,5\nyes,2000.5":         "line 3, column 5: dose: 2000.5 is outside",
		"ill,dose\nno,5\n,-1":                "line 3, column 2: dose: -1 is outside",
		"ill;dose\nno;2.500\nno;0,5":         "line 2, column 4: dose: 2500 is outside",
		"ill;dose\nno;1.125":                 "line 2, column 4: 1.125 can be 1125 or 1.125",
		"ill;dose\nno;1.5\nno;1.125\nno;1,5": "line 3, column 4: 1.125 can be",
		"ill,dose\nno,5 mg":                  `line 2, column 4: dose: "5 mg": not a number`,
		"ill,dose\nmaybe,5":                  `line 2, column 1: ill: "maybe" is not one of`,
		"ill,dose\nno,1,5":                   "the row has 3 cells",
		"ill,dosis\nno,5":                    `no column "dose": if "dosis" is that column`,
		"ill,DOSE,Dose\nno,5,6":              `two columns are called "dose"`,
		"ill,dose\nno,\nyes,":                "dose is missing in 2 of 2 rows",
		"ill,dose\n":                         "no rows",
	} {
		_, err := s.ReadTable(strings.NewReader(text), ReadOptions{})
		wantError(t, err, want)
	}
	_, err := s.ReadTable(strings.NewReader("ill;dose\nno;1.125"), ReadOptions{Decimal: ','})
	if err != nil {
		t.Error(err)
	}
}

func TestOneRowCannotChooseTheDecimalSeparator(t *testing.T) {
	t.Parallel()
	s := smallStudy(t)
	const header, stray = "ill,dose\n", "no,\"2,5\"\n"
	rows := strings.Repeat("yes,1.100\n", 400)

	// As thousands, the last dose of the second table would be outside its range.
	for _, text := range []string{header + rows + stray, header + stray + rows + "no,9.100\n"} {
		_, err := s.ReadTable(strings.NewReader(text), ReadOptions{})
		wantError(t, err, `1.100 can be 1100 or 1.100, and "2,5" in line`)

		table, err := s.ReadTable(strings.NewReader(text), ReadOptions{Decimal: '.'})
		if err != nil || !slices.Contains(slices.Concat(table.data...), 1.1) {
			t.Errorf("with a decimal point, no dose is 1.1; %v", err)
		}
	}
}

func TestOneColumnCannotServeTwoDeclarations(t *testing.T) {
	t.Parallel()
	s := mustParse(t, sitesFile(`{"name": "age", "cuts": [80]},
{"name": "age (years)", "cuts": [81]}`,
		`{"count": "age"}, {"count": "age (years)"}`))
	_, err := s.ReadTable(strings.NewReader("age (years)\n50"), ReadOptions{})
	wantError(t, err, "reads this column twice")
}

func TestSumsDependOnlyOnDeclaredColumnsOfCompleteRows(t *testing.T) {
	t.Parallel()
	s, rows := heart(t), heartRows(t)
	want := total(t, mustRead(t, s, heartHeader, rows...))
	for i := range rows {
		rows[i] = strings.Repeat("x", i%3) + "," + rows[i]
	}
	// This row lacks only the weight, and must be absent from the other analyses too.
	table := mustRead(t, s, "name,"+heartHeader, slices.Insert(rows, 7, "Ann,99,300,male,,yes")...)
	if !slices.Equal(total(t, table), want) || table.Rows != 120 || table.LeftOut != 1 ||
		!slices.Equal(table.NotRead, []string{"name"}) || strings.Join(table.Read, ",") != heartHeader {
		t.Errorf("%d rows, %d left out, read %v: %v", table.Rows, table.LeftOut, table.Read,
			s.Format(total(t, table)))
	}
}

func TestDraft(t *testing.T) {
	t.Parallel()
	d := Draft{Name: "Heart 2027", Ends: time.Date(2027, time.March, 1, 0, 0, 0, 0, time.UTC)}
	const example = "PatientID;Arzt;Alter;Temp;krank\n4711;Ann;67;-1,5;ja\n4712;Bo;41;0,25;nein\n" +
		"4713;Cy;;3;Ja\n"
	file, omitted, err := d.Like(strings.NewReader(example), ReadOptions{})
	if err != nil || !slices.Equal(omitted, []string{"PatientID", "Arzt"}) {
		t.Fatalf("omitted %v: %v", omitted, err)
	}
	for _, want := range []string{
		`"heart-2027"`, `{"name": "Alter", "range": [0, 200]}`, `{"name": "Temp", "range": [-5, 5]}`,
		`"values": ["ja", "nein"]`, `{"logistic": "krank", "on": ["Alter", "Temp"]}`,
		`{"logistic": "krank", "on": ["Alter", "Temp"], "by_site": true}`,
	} {
		if !strings.Contains(string(file), want) {
			t.Errorf("the draft lacks %s:\n%s", want, file)
		}
	}
	_, err = Parse(file)
	wantError(t, err, "sites: list the addresses")
	s, err := ParseDraft(file)
	if err != nil || mustRead(t, s, example).Rows != 2 {
		t.Errorf("the draft does not read its example: %v", err)
	}
}

func FuzzReadTable(f *testing.F) {
	s := smallStudy(f)
	f.Add("dose;ill\n1,125;no\n1.500,5;y\n;no")
	f.Add(`{"dose": 1e-300, "ill": true}`)
	f.Fuzz(func(t *testing.T, text string) {
		if table, err := s.ReadTable(strings.NewReader(text), ReadOptions{}); err == nil {
			table.Disclosures()
			rehearse(t, table)
		}
	})
}
