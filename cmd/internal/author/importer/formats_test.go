package importer

import (
	"bytes"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/compileonce"
)

// detectToy and readToy are all that the package of a format has. A file of the toy format has the
// line "toy", and then a line for each column: its name, a threshold, and the points above that.
func detectToy(_ string, head []byte) bool { return bytes.HasPrefix(head, []byte("toy\n")) }

func readToy(raw []byte) (*additive.Model, error) {
	m := &additive.Model{Source: "toy scorecard", Target: "points", Intercepts: []float64{0}}
	for line := range strings.Lines(strings.TrimPrefix(string(raw), "toy\n")) {
		var name string
		var threshold, points float64
		if _, err := fmt.Sscan(line, &name, &threshold, &points); err != nil {
			return nil, fmt.Errorf("invalid line %q", line)
		}

		field := additive.Field{Name: name, Range: additive.Numbers()}
		term := additive.Term{Name: name, Root: &additive.Node{
			Field: len(m.Fields), Cuts: []float64{threshold},
			Children: []*additive.Node{{Value: 0}, {Value: points}},
		}}
		m.Fields, m.Terms = append(m.Fields, field), append(m.Terms, term)
		m.Parameters++
	}
	return m, nil
}

// toyFile writes a file whose name the row of tariffs claims, and returns it with its format in a
// table that has one more row.
func toyFile(t *testing.T, content string) (Format, spec.Options) {
	t.Helper()
	o := spec.Options{
		Model: filepath.Join(t.TempDir(), "card.txt"), Out: t.TempDir(), Agree: spec.DefaultAgree,
		Compiler: compileonce.Command(), Progress: func(string) {},
	}
	if err := os.WriteFile(o.Model, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}

	table := slices.Insert(formats(), 0, Format{detect: detectToy, terms: withoutOptions(readToy)})
	f, err := formatAmong(table, o.Model)
	if err != nil {
		t.Fatal(err)
	}
	return f, o
}

func TestFormatIsOneRow(t *testing.T) {
	t.Parallel()
	f, o := toyFile(t, "toy\nage 30 5\nincome 2000 12\n")
	if _, err := Import(t.Context(), o); !errors.Is(err, spec.ErrModel) {
		t.Errorf("without the row, got %v, want a refusal", err)
	}

	r, err := f.compile(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(r.ModulePath); err != nil || r.Additive.Source != "toy scorecard" {
		t.Errorf("got %v, and the report\n%s", err, r.Text())
	}

	o.Name = "card"
	d, err := f.convert(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	ask := (&Draft{examined: d}).Asker(t)
	for row, want := range map[[2]int]float64{{30, 2000}: 0, {31, 2000}: 5, {31, 2001}: 17} {
		answer, err := ask(fmt.Sprintf(`{"features": {"age": %d, "income": %d}}`, row[0], row[1]))
		if err != nil || math.Abs(answer.Numbers[0].Value-want) > 1e-3 {
			t.Errorf("%v: got %v, %v; want %v", row, answer.Numbers, err, want)
		}
	}
}

func TestErrorOfFormatNamesTheFile(t *testing.T) {
	t.Parallel()
	f, o := toyFile(t, "toy\nage\n")

	_, err := f.compile(t.Context(), o)
	if !errors.Is(err, spec.ErrModel) || err.Error() != `card.txt: invalid line "age\n"` {
		t.Errorf("got %v, want a refusal with the file's name", err)
	}
}
