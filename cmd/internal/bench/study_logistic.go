package bench

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/study"
)

const (
	// dataVariable names the directory with the files of [publicSets].
	dataVariable = "CERBERUS_DATA"
	// Accuracy is cross-validated over logisticFolds, for each of logisticShuffles orders of the rows.
	// In one order, a single row of the smallest set would move it by 0.45 points.
	logisticFolds, logisticShuffles, logisticSites = 5, 20, 3
)

// A publicSet describes the file NAME-train.csv of a data set from the UCI repository.
type publicSet struct {
	name string
	// The predictors are the columns from first up to but excluding end.
	first, end, outcome int
	healthy             string
}

func publicSets() []publicSet {
	return []publicSet{{"heart", 0, 13, 13, "0"}, {"pima", 0, 8, 8, "0"}, {"wdbc", 2, 12, 1, "B"}}
}

// measureLogistic compares the accuracy of the one-round logistic fit with that of the pooled fit.
func (b *bench) measureLogistic(ctx context.Context, f *benchfile.File) error {
	dir := os.Getenv(dataVariable)
	if dir == "" {
		b.sayf("logistic accuracy is left out: %s is not set", dataVariable)
		return nil
	}
	for _, set := range publicSets() {
		data, err := os.ReadFile(filepath.Join(dir, set.name+"-train.csv"))
		if err != nil {
			return err
		}
		joint, pooled, err := set.crossValidate(ctx, string(data))
		if err != nil {
			return fmt.Errorf("%s: %w", set.name, err)
		}
		f.Add(benchfile.Row{
			Figure: set.name + ", 3 sites: logistic accuracy, distance from the pooled fit",
			Value:  100 * math.Abs(joint-pooled), Unit: "points", Asked: "<= 0.5 points",
			Reference: fmt.Sprintf("%.2f %% of held-out rows; pooled %.2f %%", 100*joint, 100*pooled),
		})
	}
	return nil
}

// read returns the complete rows with the outcome last, and a study whose ranges hold them.
func (set publicSet) read(data string) (rows []string, s *study.Study, err error) {
	values := make([][]float64, set.end-set.first)
	for line := range strings.Lines(data) {
		cells := strings.Split(strings.TrimSpace(line), ",")
		if len(cells) < max(set.end, set.outcome+1) {
			continue
		}
		var numbers []float64
		for _, cell := range cells[set.first:set.end] {
			if v, err := strconv.ParseFloat(cell, 64); err == nil {
				numbers = append(numbers, v)
			}
		}
		if len(numbers) < len(values) {
			continue // It is the header, or a value is missing.
		}
		for i, v := range numbers {
			values[i] = append(values[i], v)
		}
		rows = append(rows, fmt.Sprintf("%s,%t\n", strings.Join(cells[set.first:set.end], ","),
			cells[set.outcome] != set.healthy))
	}
	if len(rows) == 0 {
		return nil, nil, fmt.Errorf("no row has %d numbers", len(values))
	}
	var columns, names []string
	for i, v := range values {
		names = append(names, fmt.Sprintf(`"x%d"`, i))
		columns = append(columns, fmt.Sprintf(`{"name": %s, "range": [%v, %v]}`, names[i],
			slices.Min(v), slices.Max(v)))
	}
	s, err = study.Parse(studyFile(logisticSites, fmt.Sprintf(
		`"columns": [%s, {"name": "ill", "values": ["false", "true"]}],
"analyses": [{"logistic": "ill", "on": [%s]}]`,
		strings.Join(columns, ", "), strings.Join(names, ", "))))
	return rows, s, err
}

// crossValidate returns the shares of held-out rows that the two fits predict.
func (set publicSet) crossValidate(
	ctx context.Context, data string,
) (joint, pooled float64, err error) {
	rows, s, err := set.read(data)
	if err != nil {
		return 0, 0, err
	}
	random := learn.NewRandom(1)
	for n := range logisticShuffles * logisticFolds {
		if n%logisticFolds == 0 {
			random.Shuffle(len(rows), func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
		}
		sites, held, err := deal(s, rows, n%logisticFolds)
		if err != nil {
			return 0, 0, err
		}
		ours, theirs, err := s.Rehearse(sites)
		if err != nil {
			return 0, 0, err
		}
		a, b := ours.Analyses[0].Fit, theirs.Analyses[0].Fit
		if a.Problem != "" || b.Problem != "" {
			return 0, 0, fmt.Errorf("no estimate: %s", a.Problem+b.Problem)
		}
		weight := float64(held.Rows) / float64(logisticShuffles*len(rows))
		joint, pooled = joint+weight*held.Accuracy(0, a), pooled+weight*held.Accuracy(0, b)
	}
	return joint, pooled, ctx.Err()
}

// deal holds out one fold of the rows, and deals the others to the sites.
func deal(s *study.Study, rows []string, fold int) ([]*study.Table, *study.Table, error) {
	var names []string
	for _, c := range s.Columns {
		names = append(names, c.Name)
	}
	parts := make([]strings.Builder, logisticSites+1)
	for i, row := range rows {
		part := i % logisticSites
		if i%logisticFolds == fold {
			part = logisticSites
		}
		parts[part].WriteString(row)
	}
	tables := make([]*study.Table, len(parts))
	for i := range parts {
		text := strings.Join(names, ",") + "\n" + parts[i].String()
		var err error
		if tables[i], err = s.ReadTable(strings.NewReader(text), study.ReadOptions{}); err != nil {
			return nil, nil, err
		}
	}
	return tables[:logisticSites], tables[logisticSites], nil
}
