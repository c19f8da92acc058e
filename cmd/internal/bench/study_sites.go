package bench

import (
	"bytes"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/internal/benchfile"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/internal/study/studytest"
)

// statsmodelsScript computes the analyses of wardStudy from the pooled rows.
//
//go:embed study_statsmodels.py
var statsmodelsScript string

// wardStudy is the part of a study file that describes the tables of [wardRows].
const wardStudy = `"columns": [
  {"name": "age", "range": [18, 100]}, {"name": "chol", "cuts": [200, 240]},
  {"name": "sex", "values": ["female", "male"]}, {"name": "pressure", "range": [0, 300]},
  {"name": "ill", "values": ["no", "yes"]}],
"analyses": [
  {"count": ["sex", "ill"]}, {"mean": "age", "by": "ill"},
  {"linear": "pressure", "on": ["age", "chol", "sex"]},
  {"logistic": "ill", "on": ["age", "chol", "sex", "pressure"]}]`

const wardHeader = "age,chol,sex,pressure,ill\n"

// siteSizes describes a study whose first site has firstRows rows.
type siteSizes struct{ sites, rows, firstRows int }

func (s siteSizes) String() string {
	if s.firstRows != s.rows {
		return fmt.Sprintf("%d sites, one with %d rows", s.sites, s.firstRows)
	}
	return fmt.Sprintf("%d sites of %d rows", s.sites, s.rows)
}

// studyFile returns the file of a study with these columns and analyses.
func studyFile(sites int, body string) []byte {
	var addresses []string
	for _, a := range studytest.Addresses(sites) {
		addresses = append(addresses, `"`+a.String()+`"`)
	}
	return fmt.Appendf(nil, `{"study": 2, "name": "bench", "purpose": "A benchmark",
"ends": "2099-01-01", "sites": [%s], %s}`, strings.Join(addresses, ", "), body)
}

// wardRows returns made-up patients as CSV without a header.
func wardRows(random *learn.Random, rows int) string {
	var b strings.Builder
	for range rows {
		age, chol, male := 30+55*random.Float64(), 150+140*random.Float64(), random.Uint64()%2
		pressure := 95 + 0.5*age + 4*float64(male) + 12*random.Normal()
		ill := "no"
		score := 0.05*age + 0.01*chol + 0.7*float64(male) - 6
		if random.Float64() < 1/(1+math.Exp(-score)) {
			ill = "yes"
		}
		fmt.Fprintf(&b, "%.1f,%.0f,%s,%.1f,%s\n", age, chol, []string{"female", "male"}[male], pressure,
			ill)
	}
	return b.String()
}

// measureSites runs every party's steps of a study in this process, and compares the verified
// result with the pooled rows.
func (b *bench) measureSites(ctx context.Context, f *benchfile.File, size siteSizes) error {
	file := studyFile(size.sites, wardStudy)
	s, err := study.Parse(file)
	if err != nil {
		return err
	}
	add := func(figure string, value float64, unit, asked, reference string) {
		f.Add(benchfile.Row{
			Figure: size.String() + ": " + figure, Value: value, Unit: unit, Asked: asked,
			Reference: reference,
		})
	}
	random := learn.NewRandom(1)
	texts := []string{wardRows(random, size.firstRows)}
	for len(texts) < size.sites {
		texts = append(texts, wardRows(random, size.rows))
	}
	run, err := runSites(s, texts)
	if err != nil {
		return err
	}
	_, pooled, err := s.Rehearse(run.tables)
	if err != nil {
		return err
	}
	references := map[string]summary{"the pooled fit": summarize(pooled)}
	if python := os.Getenv(pythonVariable); python == "" {
		b.sayf("statsmodels is left out: %s is not set", pythonVariable)
	} else if references["statsmodels"], err = b.statsmodels(ctx, python, texts); err != nil {
		return err
	}
	for _, name := range []string{"the pooled fit", "statsmodels"} {
		if want, ok := references[name]; ok {
			got := summarize(run.results)
			add("counts, error against "+name, largestError(got.Counts, want.Counts), "rows", "0", "")
			add("means and linear fit, error against "+name, largestError(got.Numbers, want.Numbers),
				"", "<= 1e-8", "estimates and standard errors")
		}
	}
	add("the first site's sums", run.sumsMS, "ms", "", "CPU time to read, check and fit its table")
	add("masks, shares and result", run.protocolMS, "ms", "", "CPU time of all parties")
	add("a contribution", float64(protocol.ContributionBytesMax(s))/1e3, "KB", "", "")
	add("verify", run.verifyMS, "ms", "", fmt.Sprintf("CPU time; the file has %d bytes", run.bytes))
	return ctx.Err()
}

// A siteRun is a finished study of sites with its costs.
type siteRun struct {
	tables                       []*study.Table
	results                      *study.Results
	sumsMS, protocolMS, verifyMS float64
	// bytes is the size of the result file.
	bytes int
}

func runSites(s *study.Study, texts []string) (*siteRun, error) {
	run := &siteRun{tables: make([]*study.Table, len(texts))}
	sums := make([]fr.Vector, len(texts))
	for i, text := range texts {
		_, work, err := worked(func() (err error) {
			run.tables[i], err = s.ReadTable(strings.NewReader(wardHeader+text), study.ReadOptions{})
			if err != nil {
				return err
			}
			if found := run.tables[i].Disclosures(); len(found) > 0 {
				return fmt.Errorf("site %d: %s", i+1, found[0])
			}
			sums[i], err = run.tables[i].Sums()
			return err
		})
		if err != nil {
			return nil, err
		}
		if i == 0 {
			run.sumsMS = millis(work)
		}
	}
	var result *protocol.Result
	_, work, err := worked(func() (err error) {
		result, err = studytest.Sites(s.File(), sums)
		return err
	})
	if err != nil {
		return nil, err
	}
	file := result.Bytes()
	run.protocolMS, run.bytes = millis(work), len(file)
	_, work, err = worked(func() (err error) {
		if result, err = protocol.VerifyResult(file); err == nil {
			run.results, err = s.Solve(result.Sums, len(result.Contributors))
		}
		return err
	})
	run.verifyMS = millis(work)
	return run, err
}

// A summary has the exact results of a study: all counts, and each mean and linear coefficient
// followed by its standard error.
type summary struct {
	Counts  []float64 `json:"counts"`
	Numbers []float64 `json:"numbers"`
}

func summarize(r *study.Results) summary {
	var s summary
	for _, a := range r.Analyses {
		for _, c := range a.Cells {
			if s.Counts = append(s.Counts, float64(c.Count)); c.Mean != nil {
				s.Numbers = append(s.Numbers, c.Mean.Value, c.Mean.SE)
			}
		}
		if a.Kind == study.Linear {
			for _, t := range a.Fit.Terms {
				s.Numbers = append(s.Numbers, t.Value, t.SE)
			}
		}
	}
	return s
}

// largestError returns the largest absolute difference of two lists. It is huge if their lengths
// differ.
func largestError(got, want []float64) float64 {
	if len(got) != len(want) {
		return math.MaxFloat64
	}
	worst := 0.0
	for i := range got {
		worst = max(worst, math.Abs(got[i]-want[i]))
	}
	return worst
}

// statsmodels returns the results that statsmodels computes from the rows of all sites.
func (b *bench) statsmodels(ctx context.Context, python string, texts []string) (summary, error) {
	var s summary
	path := filepath.Join(b.scratch, "pooled.csv")
	if err := os.WriteFile(path, []byte(wardHeader+strings.Join(texts, "")), 0o600); err != nil {
		return s, err
	}
	var stderr bytes.Buffer
	//nolint:gosec // the user names the interpreter
	cmd := exec.CommandContext(ctx, python, "-c", statsmodelsScript, path)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return s, fmt.Errorf("run statsmodels with $%s: %w\n%s", pythonVariable, err, &stderr)
	}
	err = json.Unmarshal(out, &s)
	return s, err
}
