package impute

import (
	"errors"
	"math"
	"reflect"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/plugins/medical/features"
)

// In this table, a and b are correlated, and the logit does not depend on c.
const table = Header +
	"toy\ta\t0\t10000\t5000\t10000\n" +
	"toy\tb\t0\t20000\t-2500\t8000\t10000\n" +
	"toy\tc\t0\t0\t0\t0\t0\t10000\n"

func toyExam() *features.Exam {
	exam := &features.Exam{Name: "toy"}
	for _, name := range []string{"a", "b", "c"} {
		column := features.Column{Name: name, Kind: features.Number, Deviation: 1}
		exam.Columns = append(exam.Columns, column)
	}
	return exam
}

func only(name string, value float64) func(string) (float64, bool) {
	return func(column string) (float64, bool) { return value, column == name }
}

func TestVectorFollowsTheBivariateNormal(t *testing.T) {
	m, err := Parse(table, toyExam())
	if err != nil {
		t.Fatal(err)
	}
	x, err := m.Vector(toyExam(), only("a", 2))
	if err != nil {
		t.Fatal(err)
	}

	mean, variance := 0.8*2/(1+noise), 1-0.8*0.8/(1+noise)
	want := (2 + 2*mean) / math.Sqrt(1+math.Pi*4*variance/8)
	if got := x[0] + 2*x[1]; math.Abs(got-want) > 1e-12 {
		t.Errorf("logit %v, want %v", got, want)
	}

	_, err = m.Vector(toyExam(), only("c", 2))
	if thin, ok := errors.AsType[*ThinError](err); !ok || thin.Add[0] != "b" {
		t.Errorf("error %v", err)
	}
}

func TestParseRefusesAnotherExamsTable(t *testing.T) {
	for _, text := range []string{
		"",
		table + "toy\tc\t0\t0\t0\t0\t0\t0\t1\n",
		strings.Replace(table, "\tb\t", "\td\t", 1),
		strings.Replace(table, "8000", "0.8", 1),
		strings.Replace(table, "8000", "8000\t0", 1),
		strings.Replace(table, "8000\t", "", 1),
	} {
		if _, err := Parse(text, toyExam()); !errors.Is(err, ErrTable) {
			t.Errorf("%q: error %v", text, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(table)
	f.Add("toy\ta\n")
	f.Fuzz(func(t *testing.T, text string) {
		m, err := Parse(text, toyExam())
		if err != nil {
			return
		}
		again, err := Parse(m.Format(toyExam()), toyExam())
		if err != nil || !reflect.DeepEqual(again, m) {
			t.Fatalf("%q does not read back: %v", text, err)
		}
	})
}
