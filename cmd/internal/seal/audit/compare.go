package audit

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// The parts of a record that a verdict may be unable to compare.
const (
	partScores      = "scores"
	partLabels      = "labels"
	partReasons     = "reasons"
	partIdentifiers = "identifiers"
)

// A comparison judges the recorded answer to one row.
type comparison struct {
	recorded  csvask.Recorded
	certified client.Reply
	// labels are those of the model.
	labels []string
	// reasonsAllowed is the result of [client.Certificate.AllowsReasons] for the recorded ones.
	reasonsAllowed bool
	// identified reports that an identifier ties the answer to its row.
	identified bool

	row Row
	// wrong describes the parts that the certificate refutes, and undecided those that it neither
	// refutes nor confirms.
	wrong, undecided []string
	// tied reports that the labels differ, and that the stated error allows both.
	tied bool
}

// run returns the result, without the row's number.
func (c *comparison) run() Row {
	c.row = Row{
		Recorded:  c.recorded.Numbers,
		Certified: make(map[string]float64), Tolerance: make(map[string]float64),
	}
	if !c.identified {
		c.skip(partIdentifiers)
	}
	if c.certified.Err != nil {
		c.row.RecordedLabel = c.recorded.Label
		c.row.Difference = "the model gives no answer: " + c.certified.Err.Error()
		return c.row
	}

	c.compareLabel()
	c.compareNumbers()
	c.compareReasons()

	differences := c.wrong
	for _, text := range c.undecided {
		differences = append(differences, "undecided: "+text)
	}
	if len(differences) > 0 && c.tied {
		differences = append(differences, "in a near tie, "+c.row.bothLabels())
	}
	c.row.Difference = strings.Join(differences, "; ")
	c.row.Match = len(differences) == 0
	c.row.Undecided = !c.row.Match && len(c.wrong) == 0
	return c.row
}

func (c *comparison) skip(part string) { c.row.NotCompared = append(c.row.NotCompared, part) }

func (c *comparison) compareLabel() {
	recorded, certified := c.recorded.Label, c.certified.Answer.Label
	if certified == "" && len(c.labels) == 0 {
		// A regression's column "answer" has the number of that name, or else the user's own text.
		if _, numeric := c.recorded.Numbers["answer"]; recorded != "" && !numeric {
			c.skip(partLabels)
		}
		if len(c.recorded.Numbers) == 0 {
			c.undecided = append(c.undecided, "the row has no recorded score")
		}
		return
	}

	c.row.RecordedLabel, c.row.CertifiedLabel = recorded, certified
	c.row.NearTie = c.certified.Precision.Label == client.LabelOpen
	both := c.row.bothLabels()
	switch {
	case recorded == "":
		c.skip(partLabels)
	case recorded == certified:
	case !slices.Contains(c.labels, recorded):
		c.undecided = append(c.undecided, both+", but the recorded label is none of the model's")
	case !c.row.NearTie:
		c.wrong = append(c.wrong, both)
	case c.outsideTie():
		c.undecided = append(c.undecided, both+", but the near tie is with another label")
	case len(c.recorded.Numbers) == 0:
		c.undecided = append(c.undecided, both+", but the stated error allows either")
	default:
		c.tied = true
	}
}

// outsideTie reports whether the recorded label, as one of more than two, has a clearly lower score
// than the certified one. Two labels can tie at any threshold.
func (c *comparison) outsideTie() bool {
	answer, bounds := c.certified.Answer, c.certified.Precision.Numbers
	recorded, hasRecorded := answer.Get(c.recorded.Label)
	best, hasBest := answer.Get(answer.Label)
	return len(c.labels) > 2 && hasRecorded && hasBest &&
		recorded+bounds[c.recorded.Label] < best-bounds[answer.Label]
}

// compareNumbers reports only the number that exceeds its tolerance most.
func (c *comparison) compareNumbers() {
	const float32Error = 1e-7 // Scores are often saved with 32 bits.
	r := &c.row
	if len(r.Recorded) == 0 && len(c.certified.Answer.Numbers) > 0 {
		c.skip(partScores)
	}

	var largest float64
	var worst string
	for _, name := range slices.Sorted(maps.Keys(r.Recorded)) {
		want, _ := c.certified.Answer.Get(name)
		tolerance, bounded := c.certified.Precision.Numbers[name]
		if !bounded {
			c.undecided = append(c.undecided, fmt.Sprintf("%q has no stated error", name))
			continue
		}
		r.Certified[name] = want
		r.Tolerance[name] = tolerance + float32Error*math.Abs(want)

		// Probabilities differ by equal amounts, and rounding should not choose among them.
		if excess := math.Abs(r.Recorded[name]-want) - r.Tolerance[name]; excess > 1.01*largest {
			largest = excess
			worst = fmt.Sprintf("%q: recorded %.7g, certified %.7g ± %.2g", name, r.Recorded[name], want,
				tolerance)
		}
	}
	if worst != "" {
		c.wrong = append(c.wrong, worst)
	}
}

func (c *comparison) compareReasons() {
	named := c.recorded.Reasons
	for len(named) > 0 && named[len(named)-1] == "" {
		named = named[:len(named)-1]
	}
	if c.certified.Reasons == nil {
		if len(named) > 0 { // They may come from another seal.
			c.skip(partReasons)
		}
		return
	}

	c.row.CertifiedReasons = append([]string{}, c.certified.Reasons.Main...)
	if len(c.recorded.Reasons) == 0 {
		c.skip(partReasons)
		return
	}
	c.row.RecordedReasons = named
	if !c.reasonsAllowed {
		c.wrong = append(c.wrong, c.row.bothReasons())
	}
}
