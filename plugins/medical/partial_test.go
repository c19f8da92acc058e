package main

import (
	"encoding/json"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/plugins/medical/features"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
)

type record = map[string]float64

func document(t *testing.T, exam string, r record) []byte {
	t.Helper()
	text, err := json.Marshal(map[string]any{"exam": exam, "features": r})
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func shippedExams(t *testing.T) []features.Exam {
	t.Helper()
	exams, err := features.ParseTable(columns)
	if err != nil {
		t.Fatal(err)
	}
	return exams
}

// medians returns the complete record of an exam's most typical values.
func medians(exam *features.Exam) record {
	r := make(record)
	for _, c := range exam.Columns {
		r[c.Name] = c.Missing
	}
	return r
}

// TestPartialRecords takes its labels and confidences from scikit-learn's logistic regression,
// trained on only the given columns.
func TestPartialRecords(t *testing.T) {
	bench := braintest.New(t, medical{}, "manifest.json")
	for _, c := range []struct {
		exam       string
		record     record
		label      string
		confidence float64
	}{
		{"breast", record{"radius_mean": 20, "texture_mean": 21, "perimeter_mean": 132}, "malignant", 0.99},
		{"breast", record{"radius_mean": 11, "texture_mean": 17, "perimeter_mean": 70}, "benign", 0.99},
		{"breast", record{"radius_worst": 25, "texture_worst": 23}, "malignant", 1.00},
		{"breast", record{"texture_mean": 25}, "malignant", 0.72},
		{"heart", record{"age": 67}, "disease", 0.62},
		{"heart", record{"age": 67, "sex": 1}, "disease", 0.74},
		{"heart", record{"age": 35, "sex": 0}, "healthy", 0.89},
		{"heart", record{"age": 67, "sex": 1, "cp": 4}, "disease", 0.90},
		{"heart", record{"age": 67, "sex": 1, "cp": 2}, "healthy", 0.56},
		{"heart", record{"ca": 3, "oldpeak": 4}, "disease", 0.99},
	} {
		answer := bench.Ask(string(document(t, c.exam, c.record)))
		got, _ := answer.Get("confidence")
		if answer.Label != c.label || got < c.confidence-0.05 || got > c.confidence+0.05 {
			t.Errorf("%v: %s, %.3f; want %s, %.2f", c.record, answer.Label, got, c.label, c.confidence)
		}
	}
}

// TestAnySizeOfALargeMassIsMalignant gives random measures of one mass, which is larger than every
// benign training sample.
func TestAnySizeOfALargeMassIsMalignant(t *testing.T) {
	bench := braintest.New(t, medical{}, "manifest.json")
	mass := record{
		"radius_mean": 20, "perimeter_mean": 132, "area_mean": 1250,
		"radius_worst": 24, "perimeter_worst": 160, "area_worst": 1750,
	}
	names := slices.Sorted(maps.Keys(mass))
	random := rand.New(rand.NewPCG(1, 2))

	for range 40 {
		r := make(record)
		for _, i := range random.Perm(len(names))[:1+random.IntN(3)] {
			// People round, so the measures need not agree exactly.
			r[names[i]] = mass[names[i]] * (0.95 + 0.1*random.Float64())
		}

		answer := bench.Ask(string(document(t, "breast", r)))
		if confidence, _ := answer.Get("confidence"); answer.Label != "malignant" || confidence < 0.9 {
			t.Fatalf("%v: %s, %.3f", r, answer.Label, confidence)
		}
	}
}

// TestEveryGivenValueCounts adds one value to random records. Even a typical value is evidence.
func TestEveryGivenValueCounts(t *testing.T) {
	bench := braintest.New(t, medical{}, "manifest.json")
	random := rand.New(rand.NewPCG(3, 4))

	for _, exam := range shippedExams(t) {
		logit := func(columns []int) float64 {
			r := make(record)
			for _, i := range columns {
				r[exam.Columns[i].Name] = exam.Columns[i].Missing
			}

			trace, err := bench.Trace(document(t, exam.Name, r))
			if err != nil {
				t.Fatal(err)
			}
			return trace.Outputs["logit"][0]
		}

		for range 40 {
			order := random.Perm(len(exam.Columns))
			given := 6 + random.IntN(len(order)-6)
			if logit(order[:given]) == logit(order[:given+1]) {
				t.Fatalf("%s: adding %s changes nothing", exam.Name, exam.Columns[order[given]].Name)
			}
		}
	}
}

func TestThinRecordsAreRefusedWithAdviceThatWorks(t *testing.T) {
	bench := braintest.New(t, medical{}, "manifest.json")
	for _, c := range []struct {
		exam   string
		record record
	}{
		{"heart", record{"fbs": 1}},
		{"breast", record{"fractal_dimension_mean": 0.06}},
		{"breast", record{"texture_se": 1.2, "symmetry_se": 0.02}},
	} {
		_, err := bench.Trace(document(t, c.exam, c.record))
		if err == nil || !strings.Contains(err.Error(), "say too little") {
			t.Errorf("%v: error %v", c.record, err)
			continue
		}

		advised := 0
		for name, value := range medians(features.Find(shippedExams(t), c.exam)) {
			if !strings.Contains(err.Error(), `"`+name+`"`) {
				continue
			}
			advised++

			more := maps.Clone(c.record)
			more[name] = value
			if _, err := bench.Trace(document(t, c.exam, more)); err != nil {
				t.Errorf("%v: %v", more, err)
			}
		}
		if advised != 3 {
			t.Errorf("%v: %q names %d columns", c.record, err, advised)
		}
	}
}

func TestCompleteRecordsAreEncryptedUnchanged(t *testing.T) {
	bench := braintest.New(t, medical{}, "manifest.json")
	random := rand.New(rand.NewPCG(5, 6))

	for _, exam := range shippedExams(t) {
		for range 20 {
			r := medians(&exam)
			for _, c := range exam.Columns {
				if c.Kind == features.Category {
					r[c.Name] = c.Values[random.IntN(len(c.Values))]
				} else {
					r[c.Name] *= 0.5 + random.Float64()
				}
			}

			want, err := exam.Vector(func(name string) (float64, bool) { return r[name], true })
			if err != nil {
				t.Fatal(err)
			}
			trace, err := bench.Trace(document(t, exam.Name, r))
			if err != nil {
				t.Fatal(err)
			}
			if got := trace.Inputs["x"]; !slices.Equal(got, want) {
				t.Fatalf("%v is encoded as %v, want %v", r, got, want)
			}
		}
	}
}
