package main

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// report is the part of `cerberus eval --json` that is printed and recorded.
type report struct {
	Rows              int     `json:"rows"`
	AccuracyPlain     float64 `json:"accuracy_plain"`
	AccuracyEncrypted float64 `json:"accuracy_encrypted"`
	Agreement         float64 `json:"agreement"`
	UploadBytesMax    int64   `json:"upload_bytes_max"`
	Timings           map[string]struct {
		P50 float64 `json:"p50"`
		P95 float64 `json:"p95"`
	} `json:"timings_ms"`
}

// evaluation is one Brain on one data set.
type evaluation struct {
	name  string
	brain string
	rows  func(dir string) ([]row, error)
	// asked holds the project's targets, keyed by figure name.
	asked map[string]string
}

const (
	accuracyFigure  = "accuracy, clear twin"
	agreementFigure = "agreement"
	uploadFigure    = "upload"
	executeFigure   = "execute p50"
)

func evaluations() []evaluation {
	medical := map[string]string{agreementFigure: ">= 99.5 %", executeFigure: "<= 400 ms"}
	return []evaluation{
		{"sentiment, SST-2 dev", "sentiment", sentimentRows, map[string]string{
			accuracyFigure: ">= 80.5 %", agreementFigure: "100 %", uploadFigure: "<= 300 KB",
			executeFigure: "<= 5 ms",
		}},
		{"sentiment-large, SST-2 dev", "sentiment-large", sentimentRows, map[string]string{
			accuracyFigure: ">= 81.6 %", agreementFigure: "100 %", uploadFigure: "<= 1500 KB",
		}},
		// These rows are training data, so their accuracy has no target.
		{"medical, breast (training rows)", "medical", breastRows, medical},
		{"medical, heart (training rows)", "medical", heartRows, medical},
		{"digits, held-out pictures", "digits", digitRows, map[string]string{
			accuracyFigure: ">= 96 %", agreementFigure: ">= 99.5 %", executeFigure: "<= 1500 ms",
		}},
	}
}

func evaluate(ctx context.Context, n *node, o options) error {
	file := benchfile.New("inference", time.Now())
	for _, e := range evaluations() {
		r, err := evaluateOne(ctx, n, o, e)
		if err != nil {
			return fmt.Errorf("%s: %w", e.name, err)
		}
		printReport(e.name, r)
		addRows(file, e, r)
	}
	if o.record == "" {
		return nil
	}
	return file.Write(o.record)
}

func evaluateOne(ctx context.Context, n *node, o options, e evaluation) (*report, error) {
	rows, err := e.rows(o.data)
	if err != nil {
		return nil, err
	}
	file := n.home + "-rows.jsonl"
	if err := writeRows(file, rows); err != nil {
		return nil, err
	}
	out, err := n.cerberus(ctx, "eval", e.brain, "--data", file, "--json", "--quiet",
		"--attest=none", "--limit", fmt.Sprint(o.limit))
	if err != nil {
		return nil, err
	}
	r := new(report)
	if err := json.Unmarshal(out, r); err != nil {
		return nil, fmt.Errorf("parse report: %w", err)
	}
	return r, nil
}

func printReport(name string, r *report) {
	fmt.Printf("\n%s: %d rows\n", name, r.Rows)
	fmt.Printf("  accuracy   plain %.2f %%, encrypted %.2f %%, agreement %.2f %%\n",
		100*r.AccuracyPlain, 100*r.AccuracyEncrypted, 100*r.Agreement)
	fmt.Printf("  upload     at most %.1f KB a question, keys apart\n", float64(r.UploadBytesMax)/1e3)
	for _, phase := range []string{
		"encode", "encrypt", "upload", "queue", "infer", "execute", "download", "decrypt", "total",
	} {
		t := r.Timings[phase]
		fmt.Printf("  %-9s  p50 %8.2f ms   p95 %8.2f ms\n", phase, t.P50, t.P95)
	}
}

// addRows records the results for one data set.
func addRows(f *benchfile.File, e evaluation, r *report) {
	put := func(name string, value float64, unit string) {
		f.Add(benchfile.Row{
			Figure: e.name + ": " + name, Value: value, Unit: unit, Asked: e.asked[name],
			Reference: fmt.Sprintf("%d rows", r.Rows),
		})
	}
	put(accuracyFigure, 100*r.AccuracyPlain, "%")
	put("accuracy, encrypted", 100*r.AccuracyEncrypted, "%")
	put(agreementFigure, 100*r.Agreement, "%")
	put(uploadFigure, float64(r.UploadBytesMax)/1e3, "KB")
	put(executeFigure, r.Timings["execute"].P50, "ms")
	put("total p50", r.Timings["total"].P50, "ms")
}
