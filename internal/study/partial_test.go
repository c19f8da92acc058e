package study

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
)

func TestAnalysesUseTheRowsWithTheirColumns(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns, `{"count": ["sex", "ill"]}, {"mean": "age"},
{"mean": "weight"}`))
	for name, c := range map[string]struct {
		more []string
		// counted and averaged are the rows that the count and the first mean gain.
		counted, averaged int64
	}{
		"a group": {[]string{"40,200,male,,no", "50,200,male,,no", "60,200,male,,no"}, 3, 3},
		"one row": {[]string{"40,200,male,,no"}, 0, 0},
		"a row that is alone in its cell": {
			[]string{"40,200,male,,no", "50,200,male,,no", "60,200,male,,no", "70,200,male,,yes"}, 0, 4,
		},
		"a row that stands out": {
			[]string{"40,200,male,,no", "40,200,male,,no", "99,200,male,,no"}, 3, 0,
		},
	} {
		table := mustRead(t, s, heartHeader, append(heartRows(t), c.more...)...)
		n := int64(len(c.more))
		explained := strings.Contains(strings.Join(table.Notes, " "), "fail a disclosure check")
		if explained != (min(c.counted, c.averaged) < n) {
			t.Errorf("%s: the notes are %q", name, table.Notes)
		}

		joint, pooled := rehearse(t, table)
		got := []int64{
			cellRows(joint, 0), cellRows(joint, 1), cellRows(joint, 2), joint.Missing["weight"],
			cellRows(pooled, 0), cellRows(pooled, 1), int64(table.Footprint().Rows),
		}
		want := []int64{
			120 + c.counted, 120 + c.averaged, 120, n,
			120 + n, 120 + n, 120 + max(c.counted, c.averaged),
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got the rows %v, want %v", name, got, want)
		}
	}
}

func cellRows(r *Results, analysis int) (rows int64) {
	for _, cell := range r.Analyses[analysis].Cells {
		rows += cell.Count
	}
	return rows
}

// TestDifferenceOfAnalysesHasNoSmallGroup subtracts the tables of sex and illness that a count, a
// mean and a regression release. Random rows without a weight are in some of them.
func TestDifferenceOfAnalysesHasNoSmallGroup(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(heartColumns, `{"count": ["sex", "ill"]},
{"mean": "age", "by": ["sex", "ill"]}, {"logistic": "ill", "on": ["age", "sex"]},
{"mean": "weight"}`))

	random, differing := rand.New(rand.NewPCG(1, 2)), 0
	for range 400 {
		rows := heartRows(t)
		for range random.IntN(30) {
			rows = append(rows, fmt.Sprintf("%d,200,%s,,%s", 30+random.IntN(4)*random.IntN(20),
				[]string{"female", "male"}[random.IntN(2)], []string{"no", "yes"}[random.IntN(2)]))
		}

		table := mustRead(t, s, heartHeader, rows...)
		released := make([][]int64, 3)
		for i := range released {
			released[i] = table.using(s.Analyses[i]).counts([]string{"sex", "ill"})
		}
		for _, a := range released {
			for _, b := range released {
				differing += btoi(!slices.Equal(a, b))
				for cell := range a {
					if small(a[cell] - b[cell]) {
						t.Fatalf("%v and %v differ by a small group: %q", a, b, rows[120:])
					}
				}
			}
		}
	}
	if differing == 0 {
		t.Error("no group was kept in only some analyses")
	}
}

// Among the rows without w, a and b differ only once. The two means would reveal that row's y.
func TestAnalysesThatIsolateARowDoNotShareItsGroup(t *testing.T) {
	t.Parallel()
	rows := []string{"5,1,0,"}
	for i := range 40 {
		rows = append(rows, fmt.Sprintf("%d,%d,%d,%d", i, i%2, i/2%2, i),
			fmt.Sprintf("%d,%d,%d,", i, i%2, i%2))
	}
	s := mustParse(t, currentFile(`{"name": "y", "range": [0, 50]}, {"name": "a", "values": [0, 1]},
{"name": "b", "values": [0, 1]}, {"name": "w", "range": [0, 50]}`,
		`{"mean": "y", "by": "a"}, {"mean": "y", "by": "b"}, {"mean": "w"}`))

	table := mustRead(t, s, "y,a,b,w", rows...)
	first, second := table.using(s.Analyses[0]).Rows, table.using(s.Analyses[1]).Rows
	if first != 81 || second != 40 {
		t.Errorf("the means use %d and %d rows, want 81 and 40", first, second)
	}
}

func TestSiteTranslatesItsCodes(t *testing.T) {
	t.Parallel()
	s := smallStudy(t)
	want := total(t, mustRead(t, s, "dose,ill", "5,no", "7,yes", "9,no"))
	const text = "mg,krank\n5,None\n7,2.0\n-9,2\n9,none\n3,-"
	o := ReadOptions{Columns: map[string]string{"dose": "mg", "ILL": "krank"}}
	_, err := s.ReadTable(strings.NewReader(text), o)
	wantError(t, err, `"None" can mean "no" or a missing value: pass --value "ill:None=no"`)
	o.Recodings = []Recoding{{"ill", "None", "no"}, {"ill", "2", "yes"}, {"dose", "-9", ""}}
	table, err := s.ReadTable(strings.NewReader(text), o)
	if err != nil || !slices.Equal(total(t, table), want) ||
		!slices.Equal(table.Notes, []string{`In ill, these are read as missing: 1 × "-".`}) {
		t.Fatalf("got %+v, %v", table, err)
	}
	o.Recodings = []Recoding{{"sick", "1", "no"}}
	_, err = s.ReadTable(strings.NewReader(text), o)
	wantError(t, err, `the study has no column "sick"`)
}

func TestDashCanMeanNegative(t *testing.T) {
	t.Parallel()
	s := mustParse(t, currentFile(`{"name": "test", "values": ["negative", "positive"]}`,
		`{"count": "test"}`))
	_, err := s.ReadTable(strings.NewReader("test\npositive\n-\n"), ReadOptions{})
	wantError(t, err, `"-" can mean "negative" or a missing value`)
}
