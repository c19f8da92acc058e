package study

import (
	"fmt"
	"math"
	"os"
	"strings"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"
)

const (
	heartColumns = `{"name": "age", "range": [18, 100]}, {"name": "chol", "cuts": [200, 240]},
{"name": "sex", "values": ["female", "male"]}, {"name": "weight", "range": [30, 200]},
{"name": "ill", "values": ["no", "yes"]}`
	heartAnalyses = `{"count": ["sex", "ill"]}, {"mean": "age", "by": "ill"},
{"linear": "weight", "on": ["chol", "sex", "age"]},
{"linear": "weight", "on": ["chol", "sex", "age"], "by_site": true},
{"logistic": "ill", "on": ["chol", "sex", "age"]},
{"logistic": "ill", "on": ["chol", "sex", "age"], "by_site": true}`
	heartHeader = "age,chol,sex,weight,ill"
)

func address(n int) string { return fmt.Sprintf(`"0x%040x"`, n) }

func sitesFile(columns, analyses string) string {
	return fmt.Sprintf(`{"study": 1, "name": "heart", "purpose": "A test", "ends": "2027-03-01",
"pay": "100", "sites": [%s, %s, %s],
"columns": [%s],
"analyses": [%s]}`, address(1), address(2), address(3), columns, analyses)
}

// currentFile is like sitesFile, for the newest version.
func currentFile(columns, analyses string) string {
	return strings.Replace(sitesFile(columns, analyses), `"study": 1`, `"study": 2`, 1)
}

func peopleFile() string {
	return fmt.Sprintf(`{"study": 1, "name": "wages", "purpose": "A poll",
"ends": "2027-03-01T19:00:00+01:00", "issuer": %s, "members": "sha256:%064x",
"aggregators": [%s, %s], "where": {"years": [1, 40], "age": [18, 65]},
"columns": [{"name": "wage", "cuts": [2000, 3000]}, {"name": "happy", "values": ["no", "yes"]}],
"analyses": [{"count": ["wage", "happy"]}, {"count": "happy"}]}`,
		address(9), 7, address(1), address(2))
}

func mustParse(tb testing.TB, file string) *Study {
	tb.Helper()
	s, err := Parse([]byte(file))
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

func heart(tb testing.TB) *Study {
	tb.Helper()
	return mustParse(tb, sitesFile(heartColumns, heartAnalyses))
}

// heartRows returns 120 invented rows with the columns of heartHeader.
func heartRows(tb testing.TB) []string {
	tb.Helper()
	data, err := os.ReadFile("testdata/rows.csv")
	if err != nil {
		tb.Fatal(err)
	}
	return strings.Fields(string(data))[1:]
}

func mustRead(tb testing.TB, s *Study, header string, rows ...string) *Table {
	tb.Helper()
	t, err := s.ReadTable(strings.NewReader(header+"\n"+strings.Join(rows, "\n")), ReadOptions{})
	if err != nil {
		tb.Fatal(err)
	}
	return t
}

// threeSites deals heart's rows to three sites.
func threeSites(tb testing.TB, s *Study, rows []string) (tables []*Table) {
	tb.Helper()
	for i := range 3 {
		tables = append(tables, mustRead(tb, s, heartHeader, rows[40*i:40*i+40]...))
	}
	return tables
}

func total(tb testing.TB, tables ...*Table) fr.Vector {
	tb.Helper()
	sum := make(fr.Vector, tables[0].study.Len())
	for _, t := range tables {
		v, err := t.Sums()
		if err != nil {
			tb.Fatal(err)
		}
		sum.Add(sum, v)
	}
	return sum
}

func rehearse(tb testing.TB, tables ...*Table) (joint, pooled *Results) {
	tb.Helper()
	joint, pooled, err := tables[0].study.Rehearse(tables)
	if err != nil {
		tb.Fatal(err)
	}
	return joint, pooled
}

// near compares the first numbers of got with want.
func near(tb testing.TB, name string, got, want []float64, tolerance float64) {
	tb.Helper()
	for i, w := range want {
		if d := math.Abs(got[i] - w); d > tolerance || math.IsNaN(d) {
			tb.Errorf("%s: got %v, want %v", name, got, want)
			return
		}
	}
}

func wantError(tb testing.TB, err error, text string) {
	tb.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		tb.Errorf("got the error %v, want one with %q", err, text)
	}
}
