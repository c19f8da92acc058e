package importer_test

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/fhe/native"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const (
	// sharedVariable names the directory of trained models, if that is not "shared" beside the
	// repository's root.
	sharedVariable = "CERBERUS_SHARED"
	// encryptedVariable is the number of rows that [TestSharedModels] also asks encrypted.
	encryptedVariable = "CERBERUS_ENCRYPTED_ROWS"
)

// refusedModels has the cause that the refusal of a model must name.
var refusedModels = map[string]string{"torch-digits-gru": "GRU", "digits-maxpool": "MaxPool"}

// riskiest has the models whose later rows are the riskiest of this many.
var riskiest = map[string]int{"payments-mlp": 1500, "payments-xgboost": 1500}

// TestSharedModels imports trained models with the default flags, and checks that the answers to
// later rows differ from the trained model's by no more than the report allows. If
// CERBERUS_ENCRYPTED_ROWS is set, it also asks a node that many rows, and prints a table.
func TestSharedModels(t *testing.T) {
	slowtest.Only(t)
	shared := cmp.Or(os.Getenv(sharedVariable), "../../../../../shared")
	files, _ := filepath.Glob(filepath.Join(shared, "cases", "models2", "*", "model.onnx"))
	more, _ := filepath.Glob(filepath.Join(shared, "models", "*", "model.onnx"))
	if files = append(files, more...); files == nil {
		t.Skipf("%s has no models; set %s", shared, sharedVariable)
	}
	encrypted, _ := strconv.Atoi(os.Getenv(encryptedVariable))
	table := "| model | set | keys, MB | same label, held out | largest error, held out | later rows | " +
		"refused | other label | largest error | encrypted rows | refused | other label | " +
		"largest error |\n|" + strings.Repeat(" --- |", 13) + "\n"
	for _, file := range files {
		dir := filepath.Dir(file)
		name := filepath.Base(filepath.Dir(dir)) + "/" + filepath.Base(dir)
		t.Run(name, func(t *testing.T) {
			cells := "failed |"
			defer func() { table += "| " + name + " | " + cells + "\n" }()
			cells = checkSharedModel(t, dir, encrypted)
		})
	}
	if encrypted > 0 {
		fmt.Print(table)
	}
}

// checkSharedModel tests one model, and returns its cells of the table.
func checkSharedModel(t *testing.T, dir string, encrypted int) string {
	name := filepath.Base(dir)
	o := spec.Options{
		Model: filepath.Join(dir, "model.onnx"), Data: filepath.Join(dir, "rows.csv"), Name: name,
		Out: t.TempDir(), Agree: spec.DefaultAgree,
	}
	r, err := importer.Import(t.Context(), o)
	if cause := refusedModels[name]; cause != "" {
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Fatalf("got %v, want a refusal that names %s", err, cause)
		}
		return "refused: " + cause + " |"
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Log(r.Text())
	bench := imported(t, o, name)
	later := readLater(t, dir, o, bench.Manifest())
	plain := later.compare(t, r, len(later.rows), func(request []byte) (client.Answer, error) {
		trace, err := bench.Trace(request)
		if err != nil {
			return client.Answer{}, err
		}
		return trace.Answer, nil
	})
	if riskiest[name] > 0 && plain.largest > 0.1 {
		t.Errorf("the probability of a risky row is off by %.2g", plain.largest)
	}
	same, largest := fmt.Sprintf("%d of %d", r.Same.Rows-r.Same.Differ, r.Same.Rows), 0.0
	if r.Regression {
		same = ""
	}
	for _, n := range r.Same.Numbers {
		largest = max(largest, n.Largest)
	}
	cells := fmt.Sprintf("%s | %.1f | %s | %.2g | %v |", r.Costs.Params, float64(r.Costs.KeyBytes)/1e6,
		same, largest, plain)
	if encrypted == 0 {
		return cells
	}
	asked := later.compare(t, r, encrypted, serve(t, r))
	if asked.refused > plain.refused {
		t.Errorf("the client refused %d rows, but the recipe only %d", asked.refused, plain.refused)
	}
	return fmt.Sprintf("%s %v |", cells, asked)
}

// laterRows are requests with the trained model's answers.
type laterRows struct {
	rows   []rows.Row
	labels []string
	// expected has the label of each row, if the model has labels, and then its numbers.
	expected [][]string
	// population is the number of rows that these were selected from, or 0 for a random sample.
	population int
}

// readLater reads a model's later rows, or the rows of the import if it has no others.
func readLater(t *testing.T, dir string, o spec.Options, m *abi.Manifest) laterRows {
	data, expected := filepath.Join(dir, "later.csv"), filepath.Join(dir, "later-expected.csv")
	if _, err := os.Stat(data); err != nil {
		data, expected = o.Data, filepath.Join(dir, "expected.csv")
	}
	texts, err := about.ParseSource(read(t, filepath.Join(o.Out, o.Name, "about.json")), m)
	if err != nil {
		t.Fatal(err)
	}
	list, err := rows.Read(read(t, data), m, texts, rows.Options{})
	if err != nil {
		t.Fatal(err)
	}
	records, err := csv.NewReader(bytes.NewReader(read(t, expected))).ReadAll()
	if err != nil || len(records) != 1+len(list.Rows) {
		t.Fatalf("%s has %d lines for %d rows: %v", expected, len(records), len(list.Rows), err)
	}
	if (records[0][0] == "label") != (m.Answer.Labels != nil) {
		t.Fatalf("the model answers %q, but the Brain has the labels %q", records[0], m.Answer.Labels)
	}
	return laterRows{list.Rows, m.Answer.Labels, records[1:], riskiest[o.Name]}
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// outcome counts how answers differ from the trained model's.
type outcome struct {
	rows, refused, differ int
	largest               float64
}

func (o outcome) String() string {
	return fmt.Sprintf("%d | %d | %d | %.2g", o.rows, o.refused, o.differ, o.largest)
}

// compare asks the first n rows, and fails the test if the answers contradict the report's bounds.
func (l laterRows) compare(
	t *testing.T, r *report.Report, n int, ask func([]byte) (client.Answer, error),
) outcome {
	o, beyond := outcome{rows: min(n, len(l.rows))}, make(map[string]int)
	for i, row := range l.rows[:o.rows] {
		answer, err := client.Answer{}, row.Err
		if err == nil {
			answer, err = ask(row.Request)
		}
		if err != nil {
			t.Logf("row %d: %v", i+1, err)
			o.refused++
			continue
		}
		want := l.expected[i]
		if l.labels != nil {
			label := want[0]
			if at, err := strconv.Atoi(label); err == nil && !slices.Contains(l.labels, label) {
				label = l.labels[at]
			}
			o.differ += btoi(answer.Label != label)
			want = want[1:]
		}
		if len(r.Same.Numbers) < len(want) {
			t.Fatalf("the report has %d numbers, but the model %d", len(r.Same.Numbers), len(want))
		}
		for c, number := range r.Same.Numbers[len(r.Same.Numbers)-len(want):] {
			have, ok := answer.Get(number.Name)
			v, err := strconv.ParseFloat(want[c], 64)
			if !ok || err != nil {
				t.Fatalf("row %d: got %+v, want %q", i+1, answer, want)
			}
			o.largest = max(o.largest, math.Abs(have-v))
			beyond[number.Name] += btoi(math.Abs(have-v) > r.Bounds.Errors[number.Name])
		}
	}
	check := func(what string, count int, share float64) {
		if num.ChanceAtLeast(count, max(o.rows, l.population), share) < 1e-3 {
			t.Errorf("%d of %d rows %s, but the report bounds their share by %g", count, o.rows, what,
				share)
		}
	}
	check("are refused", o.refused, r.Bounds.Refused)
	check("have another label", o.differ, r.Bounds.Differ)
	for name, count := range beyond {
		check(fmt.Sprintf("have %q off by more than %g", name, r.Bounds.Errors[name]), count,
			r.Bounds.Beyond)
	}
	t.Logf("rows | refused | other label | largest error: %v", o)
	return o
}

// serve registers a Brain on a new node, and returns a function that asks it encrypted.
func serve(t *testing.T, r *report.Report) func([]byte) (client.Answer, error) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	engine, err := native.New(native.Options{})
	must(err)
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine, o.AllowInsecureParams, o.Config.MemoryBytes = engine, false, 3<<30
	})
	store := client.NewMemStore()
	must(client.UseIdentity(store, node.Admin.Key))
	c, err := client.New(client.Config{Node: node.URL, Store: store})
	must(err)
	t.Cleanup(c.Close)
	model := read(t, strings.TrimSuffix(r.ModulePath, ".wasm")+".model")
	_, err = admin.New(c).Register(t.Context(), 1, read(t, r.ModulePath), model)
	must(err)
	must(admin.New(c).Activate(t.Context(), 1, r.Module))
	brain, err := c.Open(t.Context(), r.Name, client.OpenOptions{Attest: client.AttestNone})
	must(err)
	return func(request []byte) (client.Answer, error) {
		result, err := brain.Ask(t.Context(), request)
		if err != nil {
			return client.Answer{}, err
		}
		return result.Answer, nil
	}
}
