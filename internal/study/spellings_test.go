package study

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

// sampleOf returns a table whose column x has each text in some rows.
func sampleOf(rows int, texts ...string) string {
	var b strings.Builder
	for i := range rows * len(texts) {
		fmt.Fprintf(&b, "%s,%d\n", texts[i/rows], i%2)
	}
	return b.String()
}

// readSample reads the rows of [sampleOf] for a study that declares x in some way.
func readSample(
	t *testing.T, private bool, declaration, rows string, recodings ...Recoding,
) (table *Table, notes string) {
	t.Helper()
	file := currentFile
	if private {
		file = privateFile
	}
	s := mustParse(t, file(`{"name": "x", `+declaration+`}`, `{"count": "x"}`))

	table, err := s.ReadTable(strings.NewReader("x,y\n"+rows), ReadOptions{Recodings: recodings})
	if err != nil {
		t.Fatal(err)
	}
	return table, strings.Join(table.Notes, "\n")
}

func TestFrequentSpellingsOfOneValueAreNamed(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(3, 4))
	pairs := [][2]string{
		{"Rr", "RR"}, {"mg", "Mg"}, {"B 12", "B12"}, {"714.3", "714.30"}, {"38.0", "38.00"},
	}

	for round := range 40 {
		pair, private := pairs[round%len(pairs)], round%2 == 0
		usual, added := 30+random.IntN(50), 10+random.IntN(50)
		lines := slices.Collect(strings.Lines(sampleOf(usual, pair[0], "7") + sampleOf(added, pair[1])))
		random.Shuffle(len(lines), func(i, j int) { lines[i], lines[j] = lines[j], lines[i] })
		rows := strings.Join(lines, "")

		_, _, drafted := draftOf(t, "x,y\n"+rows, float64(btoi(private)))
		_, read := readSample(t, private, `"values": [`+quoted(pair[0], "7")+`]`, rows)
		for _, notes := range []string{drafted, read} {
			if !strings.Contains(notes, fmt.Sprintf("%d × %q", usual, pair[0])) ||
				!strings.Contains(notes, fmt.Sprintf("%d × %q", added, pair[1])) {
				t.Errorf("round %d: no note has %q: %q", round, pair, notes)
			}
		}
	}
}

func TestRareVariantOfALargeTableIsNamed(t *testing.T) {
	t.Parallel()
	_, _, notes := draftOf(t, "x,y\n"+sampleOf(2000, "RR", "other")+sampleOf(25, "Rr"), 1)
	if !strings.Contains(notes, `25 × "Rr"`) {
		t.Errorf("got %q", notes)
	}
}

func TestHarmlessSpellingsAreNotNamed(t *testing.T) {
	t.Parallel()
	for values, rows := range map[string]string{
		`"0", "1"`:              sampleOf(50, "0", "0.0", "1", "1.0"),
		`"no", "yes"`:           sampleOf(50, "no", "yes", " yes") + sampleOf(4, "Yes", "NO"),
		`"V1", "38.0", "38.00"`: sampleOf(50, "V1", "38.0", "38.00"),
	} {
		_, _, drafted := draftOf(t, "x,y\n"+rows, 1)
		_, read := readSample(t, true, `"values": [`+values+`]`, rows)
		if strings.Contains(drafted+read, "×") {
			t.Errorf("%s: got %q and %q", values, drafted, read)
		}
	}
}

func TestDraftOmitsAColumnForItsSpellings(t *testing.T) {
	t.Parallel()
	for _, rows := range []string{sampleOf(2, "RR", "Rr", "rr"), sampleOf(20, "38.0", "38.00")} {
		_, _, notes := draftOf(t, "x,y\n"+rows, 1)
		if !strings.Contains(notes, "Omitted x: its spellings count as one value") {
			t.Errorf("got %q", notes)
		}
	}
}

func TestRecodingsKeepSpellingsApart(t *testing.T) {
	t.Parallel()
	const values = `"values": ["round", "Rr", "wrinkled"]`
	rows := sampleOf(30, "RR") + sampleOf(20, "Rr") + sampleOf(10, "rr")
	round, wrinkled := Recoding{"x", "RR", "round"}, Recoding{"x", "rr", "wrinkled"}

	table, notes := readSample(t, true, values, rows, round, wrinkled)
	if !slices.Equal(table.tallies, []int64{30, 20, 10, 0}) || strings.Contains(notes, "×") {
		t.Errorf("got %v and %q", table.tallies, notes)
	}

	table, notes = readSample(t, true, values, rows, round)
	if !slices.Equal(table.tallies, []int64{60, 0, 0, 0}) || !strings.Contains(notes, `10 × "rr"`) {
		t.Errorf("with one recoding: got %v and %q", table.tallies, notes)
	}

	o := ReadOptions{Recodings: []Recoding{round, wrinkled, {"x", "RR", "Rr"}}}
	_, err := table.study.ReadTable(strings.NewReader("x,y\n"+rows), o)
	wantError(t, err, "two meanings")
}

func TestDraftAdvisesOnlyMarksThatCanBeValues(t *testing.T) {
	t.Parallel()
	rows := sampleOf(10, "east", "west", "Missing", "N/A", "n/a", "unknown")
	_, _, notes := draftOf(t, "x,y\n"+rows, 1)

	_, advice, _ := strings.Cut(notes, " If ")
	advised, _, found := strings.Cut(advice, " is a category")
	if !found || advised != `"N/A" or "unknown"` {
		t.Fatalf("got %q", notes)
	}

	values := `"values": ["east", "west", ` + strings.ReplaceAll(advised, " or ", ", ") + `]`
	table, _ := readSample(t, true, values, rows)
	if !slices.Equal(table.tallies, []int64{10, 10, 20, 10, 10}) {
		t.Errorf("got %v", table.tallies)
	}
}
