package main

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// A low-pass filter of 31 taps, which are Hamming's window, over 1,000 samples.
const lowPass = `package main

import (
	"math"

	"github.com/cerberus-host/cerberus/sdk-wasm/go/calc"
)

func filter(b *calc.Brain) {
	b.Describe(calc.About{Name: "filter", Version: "1", IntendedUse: "A test."})
	x := calc.Encrypt(b.Array("ecg", 1000, -5, 5, "mV"))
	y := x.Slice(0, 970).Mul(0.08 / 16.28)
	for k := 1; k < 31; k++ {
		y = y.Add(x.Slice(k, 970+k).Mul((0.54 - 0.46*math.Cos(2*math.Pi*float64(k)/30)) / 16.28))
	}
	b.Answer("filtered", y.Decrypt(0.001), "mV")
}

func init() { calc.Serve(filter) }

func main() {}
`

// filteredSignal returns a signal, and the exact answer of [lowPass] to it.
func filteredSignal() (signal, filtered []float64) {
	for i := range 1000 {
		signal = append(signal, 5*math.Sin(float64(i*i)/3000))
	}

	filtered = make([]float64, 970)
	for i := range filtered {
		for k, sample := range signal[i : i+31] {
			filtered[i] += sample * (0.54 - 0.46*math.Cos(math.Pi*float64(k)/15)) / 16.28
		}
	}
	return signal, filtered
}

func TestAnswerIsAVector(t *testing.T) {
	slowtest.Only(t)
	brains(t) // They are built from paths relative to this package.
	t.Chdir(t.TempDir())
	w := &workshop{t: t, home: t.TempDir(), node: "http://" + freeAddress(t)}

	signal, want := filteredSignal()
	list := func(values []float64) string { return strings.ReplaceAll(fmt.Sprint(values), " ", ",") }
	table := func(expected []float64) []byte {
		return fmt.Appendf(nil, "ecg,filtered\n%q,%q\n", list(signal), list(expected))
	}
	wantClose := func(got []float64, stated float64) {
		t.Helper()
		near := func(a, b float64) bool { return math.Abs(a-b) <= stated }
		if !slices.EqualFunc(got, want, near) || stated > 0.001 {
			t.Errorf("got %v ± %v", got, stated)
		}
	}

	w.run(exitOK, "brain new filter --calc")
	w.must(os.WriteFile("filter/main.go", []byte(lowPass), 0o600))
	w.must(os.WriteFile("filter/rows.csv", table(want), 0o600))
	w.startDev("filter")
	w.report(true)

	wrong := slices.Clone(want)
	wrong[500] += 0.01
	w.must(os.WriteFile("wrong.csv", table(wrong), 0o600))
	w.run(exitFailure, "brain check filter --data wrong.csv", "filtered[500] is")

	ask := "ask filter ecg=" + list(signal)
	w.run(exitOK, ask, ", …, ", " mV (970 numbers; --json has all)")
	w.run(exitUsage, ask+" --why", `"filtered" is a vector`)

	var result struct {
		Answer struct {
			Filtered []float64 `json:"filtered"`
		} `json:"answer"`
		Precision struct {
			Numbers map[string]float64 `json:"numbers"`
		} `json:"precision"`
	}
	out := w.run(exitOK, ask+" --json")
	_, object, _ := strings.Cut(out, "{")
	w.must(json.Unmarshal([]byte("{"+object), &result))
	wantClose(result.Answer.Filtered, result.Precision.Numbers["filtered"])

	w.run(exitOK, "ask filter @filter/rows.csv --out answers.csv")
	wantClose(savedVector(t, "answers.csv", "filtered"))
}

// savedVector returns a vector in the first row of a table of answers, and its stated error.
func savedVector(t *testing.T, file, name string) (elements []float64, stated float64) {
	t.Helper()

	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(strings.NewReader(string(text))).ReadAll()
	if err != nil {
		t.Fatal(err)
	}

	for i, column := range records[0] {
		value, _ := strconv.ParseFloat(records[1][i], 64) // Other columns have texts.
		switch column {
		case fmt.Sprintf("%s[%d]", name, len(elements)):
			elements = append(elements, value)
		case "stated error":
			stated = value
		}
	}
	return elements, stated
}
