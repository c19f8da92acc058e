package synthetic_test

import (
	"encoding/csv"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/synthetic"
)

// draw rehearses a drafted study on three sites, and returns its synthetic rows.
func draw(t *testing.T, header []string, rows [][]string, epsilon float64) [][]string {
	t.Helper()
	file := func(rows [][]string) *strings.Reader {
		var b strings.Builder
		_ = csv.NewWriter(&b).WriteAll(append([][]string{header}, rows...))
		return strings.NewReader(b.String())
	}
	d := study.Draft{Name: "test", Ends: time.Unix(2e9, 0), Epsilon: epsilon}
	draft, _, err := d.Like(file(rows), study.ReadOptions{})
	must(t, err)
	s, err := study.ParseDraft(draft)
	must(t, err)

	var tables []*study.Table
	for site := range slices.Chunk(rows, len(rows)/3+1) {
		table, err := s.ReadTable(file(site), study.ReadOptions{})
		must(t, err)
		tables = append(tables, table)
	}
	results, _, err := s.Rehearse(tables)
	must(t, err)

	table, err := synthetic.Draw(s, results, 5000)
	must(t, err)
	var out strings.Builder
	must(t, table.WriteCSV(&out))
	made, err := csv.NewReader(strings.NewReader(out.String())).ReadAll()
	must(t, err)
	if !slices.Equal(made[0], header) || len(made) != 5001 || results.Privacy.TooNoisy {
		t.Fatalf("got %d rows of %q, with %+v", len(made)-1, made[0], results.Privacy)
	}
	return made[1:]
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// distance returns the mean total variation distance between the pairs of columns of two tables.
func distance(first, second [][]string) float64 {
	total, n := 0.0, len(first[0])
	for a := range n {
		for b := range a {
			shares := make(map[[2]string]float64)
			for _, row := range first {
				shares[[2]string{row[a], row[b]}] += 1 / float64(len(first))
			}
			for _, row := range second {
				shares[[2]string{row[a], row[b]}] -= 1 / float64(len(second))
			}
			for _, d := range shares {
				total += math.Abs(d) / 2
			}
		}
	}
	return total / float64(n*(n-1)/2)
}

func TestTableKeepsPairs(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	var rows [][]string
	for range 30_000 {
		// Each column mostly repeats the one before it. Only the last has missing values.
		row := []string{fmt.Sprint("v", random.IntN(3))}
		for j := range 3 {
			row = append(row, row[j])
			if random.IntN(3) == 0 {
				row[j+1] = fmt.Sprint("v", random.IntN(4))
			}
		}
		if row[3] == "v2" {
			row[3] = ""
		}
		rows = append(rows, row)
	}

	// Independent columns would have a distance of 0.3.
	if d := distance(rows, draw(t, []string{"a", "b", "c", "d"}, rows, 1)); d > 0.04 {
		t.Errorf("the pairs have a distance of %.3f", d)
	}
}

func TestExactStudyIsRefused(t *testing.T) {
	_, err := synthetic.Draw(new(study.Study), new(study.Results), 0)
	if !errors.Is(err, synthetic.ErrExact) {
		t.Errorf("got %v", err)
	}
}

// TestAdult trains a logistic regression on synthetic rows of UCI's Adult, and tests it on every
// fourth real row.
func TestAdult(t *testing.T) {
	slowtest.Only(t)
	const path = "../../../../shared/prototypes/rest/adult.csv.xz"
	if _, err := os.Stat(path); err != nil {
		t.Skip("Adult is not there")
	}
	text, err := exec.CommandContext(t.Context(), "xz", "-dc", path).Output()
	must(t, err)
	all, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	must(t, err)

	var train, test [][]string
	for i, row := range all[1:] {
		if i%4 == 0 {
			test = append(test, row)
		} else {
			train = append(train, row)
		}
	}

	const runs = 3
	var meanAUC, meanDistance float64
	for range runs {
		made := draw(t, all[0], train, 1)
		meanAUC += auc(t, made, test) / runs
		meanDistance += distance(train, made) / runs
	}
	t.Logf("AUC %.3f, against %.3f on real rows; distance %.3f", meanAUC, auc(t, train, test),
		meanDistance)
	if meanAUC < 0.89 || meanDistance > 0.04 {
		t.Fail()
	}
}

// auc fits the last column from indicators of the others, and returns its area under the ROC curve.
func auc(t *testing.T, train, test [][]string) float64 {
	t.Helper()
	const dim = 128
	indexes := make(map[string]int32)
	encode := func(row []string) (x learn.Sparse, positive bool) {
		for j, value := range row[:len(row)-1] {
			key := fmt.Sprint(j, " ", value)
			if _, known := indexes[key]; !known {
				indexes[key] = int32(len(indexes))
			}
			x.Index, x.Value = append(x.Index, indexes[key]), append(x.Value, 1)
		}
		return x, row[len(row)-1] == "1"
	}

	task := learn.Logistic{Dim: dim, C: 1}
	for _, row := range train {
		x, positive := encode(row)
		task.Rows, task.Labels = append(task.Rows, x), append(task.Labels, positive)
	}
	weights, err := task.Fit()
	must(t, err)

	scores := make(map[bool][]float64)
	for _, row := range test {
		x, positive := encode(row)
		scores[positive] = append(scores[positive], x.Dot(weights))
	}
	slices.Sort(scores[false])
	lower := 0
	for _, score := range scores[true] {
		n, _ := slices.BinarySearch(scores[false], score)
		lower += n
	}
	return float64(lower) / float64(len(scores[true])*len(scores[false]))
}
