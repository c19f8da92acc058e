package study

import (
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
		used int64
	}{
		"a group": {[]string{"40,200,male,,no", "50,200,male,,no", "60,200,male,,no"}, 3},
		"one row": {[]string{"40,200,male,,no"}, 0},
		"a row that is alone in its cell": {
			[]string{"40,200,male,,no", "50,200,male,,no", "60,200,male,,no", "70,200,male,,yes"}, 0,
		},
		"a row that stands out": {[]string{"40,200,male,,no", "40,200,male,,no", "99,200,male,,no"}, 0},
	} {
		table := mustRead(t, s, heartHeader, append(heartRows(t), c.more...)...)
		explained := strings.Contains(strings.Join(table.Notes, " "), "fail a disclosure check")
		if explained != (c.used == 0 && len(c.more) >= groupMin) {
			t.Errorf("%s: the notes are %q", name, table.Notes)
		}
		joint, pooled := rehearse(t, table)
		var counted int64
		for _, cell := range joint.Analyses[0].Cells {
			counted += cell.Count
		}
		equal, worst := distance(joint, pooled)
		if n := int64(len(c.more)); counted != 120+c.used || int64(table.Partial) != c.used ||
			joint.Analyses[2].Cells[0].Count != 120 || joint.Rows != 120 || joint.Incomplete != n ||
			joint.Missing["weight"] != n || int64(table.Footprint().Rows) != counted ||
			!equal || worst > 1e-12 {
			t.Errorf("%s: counted %d rows: %+v", name, counted, joint)
		}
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
