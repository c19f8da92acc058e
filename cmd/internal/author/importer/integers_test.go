package importer_test

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
)

func TestIntegerScores(t *testing.T) {
	const rounded = "can only be integers"
	for name, c := range map[string]struct {
		sealed bool
		edges  string
		// step is the value of two trees that the rows reach, and rare that of one that they do not.
		step, rare float64
		report     string
	}{
		"sealed":           {true, "", 37, 5, rounded},
		"on a grid":        {true, spec.EdgesData, 37, 5, rounded},
		"public":           {false, "", 37, 5, rounded},
		"walked":           {false, spec.EdgesWalk, 37, 5, rounded},
		"a rare fraction":  {true, "", 37, 5.25, "do not guarantee an integer"},
		"too wide a range": {true, "", 3701, 5, "use --answer-bits 16"},
	} {
		t.Run(name, func(t *testing.T) {
			p := new(plane)
			sum := p.op("Add", p.op("Mul", p.stumps("X", -1, 1), c.step),
				p.op("Mul", p.stumps("X", 50), c.rare))
			o := p.options(t, tableOf(scatter(60), "", nil), p.op("Min", p.op("Add", sum, 563.0), 9000.0))
			o.Sealed, o.Edges, o.AnswerBits = c.sealed, c.edges, spec.DefaultAnswerBits
			d := converted(t, o)

			text := strings.Join(append(d.Notes, d.Warnings...), "\n")
			if !strings.Contains(text, c.report) {
				t.Errorf("the report lacks %q:\n%s", c.report, text)
			}
			// The report's errors include simulated noise.
			if largest := d.All.Numbers[0].Largest; (largest == 0) != (c.report == rounded) {
				t.Errorf("the largest error is %v", largest)
			}
		})
	}
}

func TestLimitFollowsSmallNumbers(t *testing.T) {
	p := new(plane)
	d := converted(t, p.options(t, tableOf(scatter(60), "", nil), p.op("Mul", p.stumps("X", 0), 1e-7)))
	if limit := d.All.Numbers[0].Limit; limit > 2e-8 {
		t.Errorf("numbers up to 1e-7 may be off by %v", limit)
	}
}
