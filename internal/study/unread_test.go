package study

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// policies returns a table with a header, in which nothing is missing or rare.
func policies(random *rand.Rand) [][]string {
	rows := [][]string{{"cover", "age", "claimed"}}
	for i := range 60 {
		cover, claimed := []string{"Private", "Public"}[i%2], []string{"no", "no", "yes"}[i%3]
		rows = append(rows, []string{cover, fmt.Sprint(20 + random.IntN(60)), claimed})
	}
	return rows
}

func csvOf(rows [][]string) string {
	var b strings.Builder
	for _, row := range rows {
		b.WriteString(strings.Join(row, ",") + "\n")
	}
	return b.String()
}

// addElement adds a row or a column that a study does not read in full. It returns the text by
// which a message must name that element.
func addElement(random *rand.Rand, rows [][]string) (changed [][]string, name string) {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	at, column := 1+random.IntN(len(rows)), random.IntN(len(rows[0]))
	row := slices.Clone(rows[1])

	switch random.IntN(5) {
	case 0:
		row[column] = pick("None", "NA", "unknown", "-", "?", "null", ".")
		return slices.Insert(rows, at, row), fmt.Sprintf("%q", row[column])
	case 1:
		row[column] = pick("Military", "n.d.")
		return slices.Insert(rows, at, row), fmt.Sprintf("%q", row[column])
	case 2:
		row[0] = pick("Total", "sum")
		return slices.Insert(rows, at, row), fmt.Sprint("ine ", at+1, " ")
	case 3:
		return slices.Insert(rows, at, append(row, "late")), fmt.Sprint("ine ", at+1)
	default:
		for i := range rows {
			rows[i] = slices.Insert(rows[i], column, pick("a", "b"))
		}
		rows[0][column] = ""
		return rows, fmt.Sprint("olumn ", column+1)
	}
}

func draftOf(
	t *testing.T, example string, epsilon float64,
) (file string, omitted []string, notes string) {
	t.Helper()
	d := Draft{Name: "a", Ends: heart(t).Ends, Epsilon: epsilon}
	d.Notice = func(note string) { notes += note + "\n" }

	draft, omitted, err := d.Like(strings.NewReader(example), ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return string(draft), omitted, notes
}

func TestDraftNamesWhatItDoesNotUse(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(5, 6))
	for round := range 100 {
		rows, name := addElement(random, policies(random))
		if _, _, notes := draftOf(t, csvOf(rows), float64(round%2)); !strings.Contains(notes, name) {
			t.Errorf("round %d: no note has %s: %q", round, name, notes)
		}
	}
}

func TestTableNamesWhatItDoesNotUse(t *testing.T) {
	t.Parallel()
	const columns = `{"name": "cover", "values": ["Private", "Public"]}, {"name": "age", "cuts": [50]},
{"name": "claimed", "values": ["no", "yes"]}`
	const analyses = `{"count": ["cover", "age", "claimed"]}`
	studies := []*Study{
		mustParse(t, currentFile(columns, analyses)), mustParse(t, privateFile(columns, analyses)),
	}

	random := rand.New(rand.NewPCG(7, 8))
	for round := range 200 {
		rows, name := addElement(random, policies(random))
		table, err := studies[round%2].ReadTable(strings.NewReader(csvOf(rows)), ReadOptions{})

		messages := fmt.Sprint(err)
		if err == nil {
			messages = strings.Join(table.Notes, "\n")
		}
		if !strings.Contains(messages, name) {
			t.Errorf("round %d: no message has %s: %q", round, name, messages)
		}
	}
}

func TestMarksThatCouldBeValuesAreNamed(t *testing.T) {
	t.Parallel()
	example := "cover,region\n" + strings.Repeat("None,EU\nPrivate,NA\nPublic,APAC\n", 10)
	file, _, drafted := draftOf(t, example, 1)
	read := func(file string) string {
		s, err := ParseDraft([]byte(file))
		if err != nil {
			t.Fatal(err)
		}
		return strings.Join(mustRead(t, s, example).Notes, "\n")
	}

	for _, notes := range []string{drafted, read(file)} {
		for _, want := range []string{
			`In cover, these are read as missing: 10 × "None".`,
			`In region, these are read as missing: 10 × "NA".`,
		} {
			if !strings.Contains(notes, want) {
				t.Errorf("got %q, want %q", notes, want)
			}
		}
	}

	declare := strings.NewReplacer(`"Private"`, `"None", "Private"`, `"EU"`, `"NA", "EU"`)
	if got := read(declare.Replace(file)); got != "Missing values: cover 0.0 %, region 0.0 %." {
		t.Errorf("with the marks as values, the notes are %q", got)
	}
}

func TestFrequentLossesAreNamedAfterManyOthers(t *testing.T) {
	t.Parallel()
	s := mustParse(t, privateFile(privateColumns, privateAnalyses))
	text := "dose,sex,town,id\n"
	for i := range 2000 {
		text += fmt.Sprintf("1,male,village %d,p%[1]d\n", i)
	}
	for i := range 150 {
		text += fmt.Sprintf("1,male,Paris,q%d\nTotal,,,\n1,male,Bonn,unknown\n", i)
	}

	table, err := s.ReadTable(strings.NewReader(text), ReadOptions{Person: "id"})
	if err != nil {
		t.Fatal(err)
	}
	notes := strings.Join(table.Notes, "\n")
	for _, want := range []string{`"Paris"`, "150 rows", `150 × "unknown"`} {
		if !strings.Contains(notes, want) {
			t.Errorf("no note has %s: %.500q", want, notes)
		}
	}
}

func TestDraftSplitsAmountsThatAreMostlyZero(t *testing.T) {
	t.Parallel()
	var many, signed []string
	for i := range 20 {
		many = append(many, fmt.Sprint(1260+100*i))
		signed = append(signed, fmt.Sprint(100*i-950))
	}

	for want, amounts := range map[string][]string{
		"[1]":       {"120", "340", "5600"},
		"[0.01]":    {"12.5", "340", "5600"},
		"[0.001]":   {"0.004", "3"},
		"[0]":       {"-120", "-340"},
		"[0, 0.01]": {"-120", "340.75"},
		"[1200]":    many,
		"[0, 1]":    signed,
	} {
		example := "paid\n" + strings.Repeat("0\n", 280) + strings.Join(amounts, "\n")
		example = strings.ReplaceAll(example, "\n", ",a\n") + ",b\n" + strings.Repeat("0,b\n", 5)
		if file, _, _ := draftOf(t, example, 1); !strings.Contains(file, `"paid", "cuts": `+want) {
			t.Errorf("%v: got %s, want the cuts %s", amounts, file, want)
		}
	}
}

func TestDraftGivesTheReasonForEachOmittedColumn(t *testing.T) {
	t.Parallel()
	example := "ill,state,dose,test,Ill,blank,note,tab\n"
	for i := range 60 {
		dose := fmt.Sprint(i)
		if i == 7 {
			dose = "<5"
		}
		example += fmt.Sprintf("%d,s%d,%s,%c,1,,text %d,a\t%[1]d\n", i%2, i%20, dose, "+-"[i%2], i)
	}

	_, omitted, notes := draftOf(t, example, 1)
	if !slices.Equal(omitted, []string{"state", "dose", "test", "Ill", "blank", "note", "tab"}) {
		t.Errorf("omitted %q", omitted)
	}
	for _, want := range []string{
		"Omitted state: it has 20 values",
		`Omitted dose: "<5" in line 9 is not a plain number`,
		"Omitted test: it has fewer than two values",
		`In test, these are read as missing: 30 × "-".`,
		"Omitted Ill: an earlier column has the same name",
		`Omitted tab: "a\t0" in line 2 has hidden characters`,
		"Omitted blank: it has no values",
		"Omitted as identifiers, free text or constants: note.",
	} {
		if !strings.Contains(notes, want) {
			t.Errorf("no note has %q:\n%s", want, notes)
		}
	}
}
