package importer_test

import (
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/level"
)

func projected(t *testing.T, build func(*plane) string, table string, degree int) *importer.Draft {
	t.Helper()
	p := &plane{}
	o := sealed(p.options(t, table, build(p)))
	o.ChooseBits, o.Degree, o.MaxError = true, degree, 100
	return converted(t, o)
}

// TestProjectedRows asks rows in all directions, from the middle of the table to a hundred times
// its radius. Each must be within its stated error, and some row must come close to it.
func TestProjectedRows(t *testing.T) {
	t.Parallel()
	for name, degrees := range map[string][]int{
		"linear": {0}, "linear with an imputer": {0}, "ReLU with an imputer": {14, 126, 130, 511},
		"two layers": {126},
	} {
		for _, degree := range degrees {
			t.Run(fmt.Sprint(name, "/", degree), func(t *testing.T) {
				t.Parallel()
				c := cornerModels[name]
				d := projected(t, c.build, tableOf(scatter(60), "", nil), degree)
				if d.Manifest().Level() != level.StatedErrors {
					t.Fatalf("the Brain states no error:\n%s", d.Text())
				}
				ask, closest := d.BoundedAsker(t), 0.0
				for i := range 400 {
					radius := math.Pow(100, float64(i%5)/4)
					u, v := radius*math.Cos(float64(i)), radius*math.Sin(float64(i))
					got, stated := ask(fmt.Sprintf(`{"features":{"u":%v,"v":%v}}`, u, v))
					closest = max(closest, math.Abs(got-c.want(u, v))/stated)
				}
				if !(closest <= 1) || degree != 0 && closest < 0.05 {
					t.Errorf("the largest error is %.3g times the stated one", closest)
				}
			})
		}
	}
}

func TestShortAnswers(t *testing.T) {
	t.Parallel()
	models := map[string]int{"linear": 1, "linear with an imputer": 1, "two layers": 2}
	for name, outputs := range models {
		p, c := &plane{}, cornerModels[name]
		o := sealed(p.options(t, tableOf(scatter(60), "", nil), c.build(p)))
		o.ChooseBits, o.MaxError, o.ShortAnswers = true, 100, true
		d := converted(t, o)
		if got := len(d.Manifest().Outputs); got != outputs {
			t.Fatalf("%s has %d outputs, want %d", name, got, outputs)
		}

		ask := d.BoundedAsker(t)
		for i := range 100 {
			radius := math.Pow(100, float64(i%5)/4)
			u, v := radius*math.Cos(float64(i)), radius*math.Sin(float64(i))
			got, stated := ask(fmt.Sprintf(`{"features":{"u":%v,"v":%v}}`, u, v))
			if want := c.want(u, v); !(math.Abs(got-want) <= stated) {
				t.Fatalf("%s: got %v ± %v, want %v", name, got, stated, want)
			}
		}
	}
}

func TestAxesDoNotDependOnWeights(t *testing.T) {
	t.Parallel()
	axes := func(weight float32) string {
		d := projected(t, func(p *plane) string {
			hidden := p.dense("X", []float32{weight, -2, -3, 2.5}, weight, 0)
			return p.dense(p.relu(hidden), []float32{1, 2}, 0)
		}, diagonal(), 14)
		_, rest, _ := strings.Cut(d.Source(), "\nsphere ")
		line, _, _ := strings.Cut(rest, "\n")
		return line
	}
	if a, b := axes(3), axes(-40); a == "" || a != b {
		t.Errorf("the axes are %q and %q", a, b)
	}
}

// TestProjectedConstantColumn asks other values of a column that has only one in the table.
func TestProjectedConstantColumn(t *testing.T) {
	t.Parallel()
	for constant, name := range map[float64]string{
		0: "linear with an imputer", 3: "linear with an imputer", 2026: "linear",
	} {
		points, c := scatter(60), cornerModels[name]
		for i := range points {
			points[i][1] = constant
		}
		ask := projected(t, c.build, tableOf(points, "", nil), 0).BoundedAsker(t)
		got, stated := ask(fmt.Sprintf(`{"features":{"u":1,"v":%v}}`, constant+7))
		if want := c.want(1, constant+7); !(math.Abs(got-want) <= stated) || stated > math.Abs(want)/100 {
			t.Errorf("got %v ± %v, want %v", got, stated, want)
		}
	}
}

// TestUnprojectedModels has models and options that need the columns' ranges.
func TestUnprojectedModels(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		build   func(p *plane) string
		outside string
	}{
		"--outside refuse": {cornerModels["linear"].build, spec.OutsideRefuse},
		"a product":        {build: cornerModels["product"].build},
		"bins":             {build: cornerModels["scorecard"].build},
		"a limit beyond the rows": {build: func(p *plane) string {
			return p.dense(p.op("Min", "X", []float32{17.3, 21.9}), []float32{4, -3}, 1)
		}},
	} {
		p := &plane{}
		o := sealed(p.options(t, diagonal(), c.build(p)))
		o.Outside, o.MaxError = c.outside, 1000
		d := converted(t, o)
		_, err := d.Ask(`{"features":{"u":30,"v":30}}`)
		if err == nil || !strings.Contains(d.Text(), "approximate: ") || d.Manifest().StatesErrors() {
			t.Errorf("%s: a row beyond the ranges is answered, or an error is stated", name)
		}
	}
}
