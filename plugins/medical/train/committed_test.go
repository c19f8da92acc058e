package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/learn"
)

// TestTrainingMakesWhatIsCommitted trains again where the data are there. The integers of
// another architecture may differ in their last bit, so it compares the scores; the digests
// tell that report and model belong together.
func TestTrainingMakesWhatIsCommitted(t *testing.T) {
	r := committedReport(t)
	if abi.SumDigest(read(t, "columns.tsv")) != r.Columns ||
		abi.SumDigest(read(t, "estimates.tsv")) != r.Estimates ||
		abi.SumDigest(read(t, "model.bin")) != r.Model {
		t.Error("report.json is of another table or model")
	}
	if !strings.Contains(string(read(t, "README.md")), r.table()) {
		t.Error("README.md has another table of scores than report.json")
	}
	data := filepath.Join("..", "..", "..", "..", "shared", "data")
	blob := new(learn.Blob)
	for i, s := range sources() {
		patients, columns, err := s.load(data)
		if err != nil {
			t.Skipf("the data set is not there: %v", err)
		}
		_, _, got, err := makeExam(&s, columns, patients, 1, blob)
		if err != nil {
			t.Fatal(err)
		}
		if want := r.Exams[i]; got.CrossValidation.Accuracy != want.CrossValidation.Accuracy ||
			got.Agreement != want.Agreement {
			t.Errorf("%s: %+v, the report says %+v", s.exam, got, want)
		}
		checkAgainstRegression(t, got)
	}
}

// TestCommittedScoresOnPartialRecords needs no data.
func TestCommittedScoresOnPartialRecords(t *testing.T) {
	for _, e := range committedReport(t).Exams {
		checkAgainstRegression(t, &e)

		// Too much confidence misleads more than too little.
		for _, band := range e.Partial.Bands {
			if excess := band.Confidence - band.Accuracy; excess > 0.02 || excess < -0.07 {
				t.Errorf("%s: the confidence is not calibrated: %+v", e.Exam, band)
			}
		}
		if refused := e.Partial.Refused; refused.Regression > refused.Prior+0.02 {
			t.Errorf("%s: the refused records could be answered: %+v", e.Exam, refused)
		}
	}
}

func checkAgainstRegression(t *testing.T, e *examReport) {
	t.Helper()
	if len(e.Partial.Selections) == 0 {
		t.Fatalf("%s has no scores on partial records", e.Exam)
	}

	for _, s := range e.Partial.Selections {
		if s.Brain.Accuracy < s.Regression.Accuracy-0.02 || s.Brain.LogLoss > s.Regression.LogLoss+0.02 {
			t.Errorf("%s, %s: %+v, but the regression has %+v", e.Exam, s.Given, s.Brain, s.Regression)
		}
	}
}

func committedReport(t *testing.T) *report {
	t.Helper()
	r := new(report)
	if err := json.Unmarshal(read(t, "report.json"), r); err != nil {
		t.Fatal(err)
	}
	return r
}

func read(t *testing.T, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(filepath.Join("..", name))
	if err != nil {
		t.Fatal(err)
	}
	return b
}
