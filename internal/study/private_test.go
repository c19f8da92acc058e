package study

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

const (
	privateColumns = `{"name": "dose", "cuts": [1, 2, 1000]}, {"name": "sex", "values": ["female", "male"]},
{"name": "town", "values": ["Köln", "Bonn", "Trier"]}`
	// The last table repeats a pair.
	privateAnalyses = `{"pairs": ["dose", "sex", "town"]}, {"count": "sex"},
{"count": ["dose", "sex", "town"]}, {"count": ["dose", "sex"]}`
	privateTables = 6
)

func privateFile(columns, analyses string) string {
	return strings.Replace(sitesFile(columns, analyses), `"study": 1`, `"study": 3, "epsilon": 1`, 1)
}

func TestPrivateFileIsChecked(t *testing.T) {
	t.Parallel()
	valid := privateFile(privateColumns, privateAnalyses)
	if got, want := mustParse(t, valid).Mechanism(), privacy.Calibrate(1, privateTables); got != want {
		t.Errorf("got the noise %+v, want %+v", got, want)
	}

	var wide, names []string
	for i := range columnsMax {
		names = append(names, fmt.Sprint("c", i))
		wide = append(wide, fmt.Sprintf(`{"name": "c%d", "cuts": [0]}`, i))
	}
	change := func(old, text string) string { return strings.Replace(valid, old, text, 1) }
	for want, file := range map[string]string{
		`"epsilon" needs "study": 3`:  change(`"study": 3`, `"study": 2`),
		`needs an "epsilon"`:          change(`"epsilon": 1,`, ""),
		"a number from 0.1 to 10":     change(`"epsilon": 1`, `"epsilon": 10.5`),
		"epsilon: expected a number":  change(`"epsilon": 1`, `"epsilon": 0`),
		`replace "range" with "cuts"`: change(`"cuts": [1, 2, 1000]`, `"range": [0, 1]`),
		`remove the value "missing"`:  change("Trier", "Missing"),
		`has only "count" and`:        change(`{"count": "sex"}`, `{"logistic": "sex", "on": "town"}`),
		"uses the column":             change(`"pairs": ["dose"`, `"pairs": ["sex"`),
		`"pairs" needs "epsilon"`:     currentFile(privateColumns, privateAnalyses),
		"only sites add noise":        strings.Replace(peopleFile(), `"study": 1`, `"study": 3, "epsilon": 1`, 1),
		"at least 4104 sums":          privateFile(strings.Join(wide, ","), `{"pairs": [`+quoted(names...)+`]}`),
	} {
		_, err := Parse([]byte(file))
		wantError(t, err, want)
	}
}

// messyRow returns a row of one person, with the faults of real exports.
func messyRow(random *rand.Rand, person int, separator string) string {
	pick := func(list ...string) string { return list[random.IntN(len(list))] }
	cells := []string{
		fmt.Sprint("p", person),
		pick("1.100", "1.100", "1.100", `"2,5"`, `"1,100"`, "0.5", "", "NA", "many", "1e999", "\xff1"),
		pick("female", "male", "F", "none", "other", "", `5'10"`, "\x00"),
		pick("Köln", "Köln", "K\xf6ln", "\x82\xa0", "Bonn", "trier.", "town", "\x1a"),
	}
	switch random.IntN(12) {
	case 0:
		cells = append(cells, "a;b\tc", "surplus")
	case 1:
		cells = cells[:2]
	}
	return strings.Join(cells, separator) + pick("\n", "\r\n")
}

// TestOnePersonChangesOneCellOfEachTable checks the sensitivity, from the bytes of a file.
func TestOnePersonChangesOneCellOfEachTable(t *testing.T) {
	t.Parallel()
	s := mustParse(t, privateFile(privateColumns, privateAnalyses))
	random, counted := rand.New(rand.NewPCG(3, 4)), 0

	for round := range 300 {
		separator := []string{",", ";", "\t"}[round%3]
		header := strings.Join([]string{"id", "dose", "sex", "town"}, separator) + "\n"
		persons := 1 + round%8
		var rows []string
		for range random.IntN(3*persons) + 1 {
			rows = append(rows, messyRow(random, random.IntN(persons), separator))
		}

		tallies := func(rows []string) []int64 {
			file := header + strings.Join(rows, "")
			table, err := s.ReadTable(strings.NewReader(file), ReadOptions{Person: "id", Decimal: '.'})
			if err != nil || table.Disclosures() != nil {
				t.Fatalf("%q: a site would stop: %v", file, err)
			}
			return table.tallies
		}

		all := tallies(rows)
		for person := range persons {
			own := func(row string) bool { return strings.HasPrefix(row, fmt.Sprint("p", person)) }
			used := slices.ContainsFunc(rows, func(row string) bool {
				return own(row) && !strings.Contains(row, "surplus") && !strings.Contains(row, "a;b")
			})

			changed := 0
			for i, n := range tallies(slices.DeleteFunc(slices.Clone(rows), own)) {
				if all[i]-n != 0 && all[i]-n != 1 {
					t.Fatalf("%q: without p%d, cell %d goes from %d to %d", rows, person, i, all[i], n)
				}
				changed += int(all[i] - n)
			}
			if changed != privateTables*btoi(used) {
				t.Fatalf("%q: p%d changes %d cells", rows, person, changed)
			}
			counted += btoi(used)
		}
	}
	if counted < 500 {
		t.Errorf("only %d persons were counted", counted)
	}
}

func TestPrivateCells(t *testing.T) {
	t.Parallel()
	s := mustParse(t, privateFile(privateColumns, `{"count": "dose"}, {"count": "town"}`))
	for _, c := range []struct {
		file string
		o    ReadOptions
		want []int64
	}{
		{"dose,sex,town\n", ReadOptions{}, []int64{0, 0, 0, 0, 0, 0, 0, 0, 0}},
		{"dose\tsex\ttown\n\t\"a\tb\"\tBonn\n", ReadOptions{}, []int64{0, 0, 0, 0, 1, 0, 1, 0, 0}},
		{
			"id,dose,sex,town\nM\xfcller,,,Bonn\nM\xf6ller,,,\n7,,,Bonn\n",
			ReadOptions{Person: "id"},
			[]int64{0, 0, 0, 0, 1, 0, 1, 0, 0},
		},
		{
			";;\n\ndose;sex;town\n1.100;m;K\xf6ln\n2,5;;Köln\nmany;;Paris",
			ReadOptions{Decimal: '.'},
			[]int64{0, 1, 1, 0, 1, 1, 0, 0, 2},
		},
		{
			"dose;sex;town\r1.100;m;K\xf6ln\r",
			ReadOptions{Decimal: ',', Encoding: "latin1"},
			[]int64{0, 0, 0, 1, 0, 1, 0, 0, 0},
		},
		{
			"\ufeffsex,town\nmale,Bonn\n",
			ReadOptions{Absent: []string{"dose"}},
			[]int64{0, 0, 0, 0, 1, 0, 1, 0, 0},
		},
	} {
		table, err := s.ReadTable(strings.NewReader(c.file), c.o)
		if err != nil || !slices.Equal(table.tallies, c.want) {
			t.Errorf("%q: got %+v, %v; want %v", c.file, table, err, c.want)
		}
	}

	for file, want := range map[string]string{
		"sex,town\nmale,Bonn\n":                          "declare that with --absent",
		"dose,sex,town\n1,\"m,a\n1,m,Bonn\n1,m\",Bonn\n": "a quoted cell does not end in this line",
		"dose\tsex\ttown\n1\t\"m\ta\n":                   "a quoted cell does not end in this line",
		"dose;sex;town\n":                                "pass --decimal",
		"id,remark\n1,none\n2,dose\n":                    "no header",
		`{"dose": 1, "sex": "male", "town": "Bonn"}`:     "no header",
	} {
		_, err := s.ReadTable(strings.NewReader(file), ReadOptions{})
		wantError(t, err, want)
	}
}

func TestMisreadPrivateTableWarns(t *testing.T) {
	t.Parallel()
	s := mustParse(t, privateFile(privateColumns, privateAnalyses))
	for rows, want := range map[string]string{
		"1.100\tm\tBonn\n2,5\tm\tBonn\n": "decimal comma",
		"1\tmännlich\tBonn\n":            "in sex, 1 of 1 cells",
	} {
		table, err := s.ReadTable(strings.NewReader("dose\tsex\ttown\n"+rows), ReadOptions{})
		if err != nil {
			t.Fatal(err)
		}
		warns := func(note string) bool { return IsWarning(note) && strings.Contains(note, want) }
		if !slices.ContainsFunc(table.Notes, warns) {
			t.Errorf("got the notes %q, want a warning with %q", table.Notes, want)
		}
	}
}

func TestDraftCutsNumbersWithRareValues(t *testing.T) {
	t.Parallel()
	example := "late,ill\n" + strings.Repeat("0,no\n1,no\n2,yes\n", 10) + "7,yes\n"
	d := Draft{Name: "loans", Ends: heart(t).Ends, Epsilon: 1}
	file, _, err := d.Like(strings.NewReader(example), ReadOptions{})
	if err != nil || !strings.Contains(string(file), `"cuts": [1, 2]`) {
		t.Errorf("got %s, %v", file, err)
	}
}

func FuzzPrivateTable(f *testing.F) {
	s := mustParse(f, privateFile(privateColumns, privateAnalyses))
	f.Add("p1,1.100,male,Bonn\np1,2,f,Köln\n", "p2,\"2,5\",\xff")
	f.Fuzz(func(t *testing.T, rows, row string) {
		read := func(text string) (*Table, error) {
			return s.ReadTable(strings.NewReader("id,dose,sex,town\n"+text), ReadOptions{})
		}
		without, err := read(rows)
		if err != nil || strings.Contains(row, "\n") {
			return
		}
		with, err := read(row + "\n" + rows)
		if err != nil {
			return
		}

		for i, n := range with.tallies {
			if d := n - without.tallies[i]; d != 0 && d != 1 {
				t.Errorf("one line changes cell %d by %d", i, d)
			}
		}
	})
}

// TestEverySiteAddsTheWholeNoise measures the empty cells of three sites. With 3,375 of them, the
// variance has a standard error of 2.4 %.
func TestEverySiteAddsTheWholeNoise(t *testing.T) {
	t.Parallel()
	const cuts = `"cuts": [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13]}`
	const columns = `{"name": "a", ` + cuts + `, {"name": "b", ` + cuts + `, {"name": "c", ` + cuts
	s := mustParse(t, privateFile(columns, `{"count": ["a", "b", "c"]}`))
	empty := mustRead(t, s, "a,b,c")

	joint, _ := rehearse(t, empty, empty, empty)
	squares := 0.0
	for _, cell := range joint.Analyses[0].Cells {
		squares += float64(cell.Count * cell.Count)
	}
	if variance := squares / float64(s.Len()); math.Abs(variance/(3*21)-1) > 0.17 {
		t.Errorf("the variance is %.1f, want 3 times 21", variance)
	}
	if p := joint.Privacy; !p.TooNoisy || math.Abs(p.SD*p.SD-63) > 1e-9 {
		t.Errorf("got %+v", p)
	}

	sum := make(fr.Vector, s.Len())
	sum[7].SetInt64(-3*noisyCountMax - 1)
	_, err := s.Solve(sum, 3)
	wantError(t, err, "a count is too large")
}

func TestZurichJoinsAPrivateStudy(t *testing.T) {
	s := mustParse(t, privateFile(`{"name": "chol", "cuts": [240]}`, `{"count": "chol"}`))
	table := mustRead(t, s, hospitalFile(t, "zurich.csv"))
	if !slices.Equal(table.tallies, []int64{0, 0, 123}) {
		t.Errorf("got %v", table.tallies)
	}
}

func TestPrivateDraft(t *testing.T) {
	t.Parallel()
	example := heartHeader + "\n" + strings.Join(heartRows(t), "\n")
	d := Draft{Name: "a", Ends: heart(t).Ends, Epsilon: 2}
	file, _, err := d.Like(strings.NewReader(example), ReadOptions{})
	if err != nil {
		t.Fatal(err)
	}

	s, err := ParseDraft(file)
	if err != nil || s.Epsilon != 2 || len(s.Analyses) != 10 || len(s.Columns[0].Cuts) != 3 {
		t.Errorf("got %s, %v", file, err)
	}
	if got := quartiles([]float64{0, 0, 0, 0, 0, 0, 0, 1234}); !slices.Equal(got, []float64{1200}) {
		t.Errorf("got the cuts %v for a sparse column", got)
	}
}
