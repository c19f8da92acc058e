package audit

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

func TestCompare(t *testing.T) {
	type numbers = map[string]float64
	const settled, open = client.LabelSettled, client.LabelOpen
	for name, tt := range map[string]struct {
		label, state     string
		numbers          numbers
		match, undecided bool
	}{
		"within the tolerance":  {"yes", settled, numbers{"p": 0.609}, true, false},
		"above it":              {"yes", settled, numbers{"p": 0.611}, false, false},
		"below it":              {"", settled, numbers{"p": 0.589}, false, false},
		"another label":         {"no", settled, numbers{"p": 0.6}, false, false},
		"an open label":         {"no", open, numbers{"p": 0.6}, true, false},
		"only an open label":    {"no", open, nil, false, true},
		"only an equal label":   {"yes", open, nil, true, false},
		"without a known error": {"yes", settled, numbers{"q": 0}, false, true},
		"an unknown label":      {"approved", settled, numbers{"p": 0.6}, false, true},
		"unknown and open":      {"approved", open, numbers{"p": 0.6}, false, true},
		"unknown and wrong":     {"approved", settled, numbers{"p": 0.7}, false, false},
		"outside the tie":       {"maybe", open, numbers{"p": 0.6}, false, true},
	} {
		c := matching()
		c.recorded = csvask.Recorded{Label: tt.label, Numbers: tt.numbers}
		c.certified.Precision.Label = tt.state
		if got := c.run(); got.Match != tt.match || got.Undecided != tt.undecided {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

// matching returns a comparison in which every part is recorded and right.
func matching() *comparison {
	return &comparison{
		recorded: csvask.Recorded{
			Label: "yes", Numbers: map[string]float64{"p": 0.6}, Reasons: []string{"Debt", ""},
		},
		certified: client.Reply{
			Answer: client.Answer{Label: "yes", Numbers: []hostcall.Number{
				{Name: "p", Value: 0.6}, {Name: "yes", Value: 0.45}, {Name: "maybe", Value: 0.1},
			}},
			Precision: &client.Precision{Numbers: map[string]float64{"p": 0.01}},
			Reasons:   &client.Explanation{Main: []string{"Debt"}},
		},
		labels: []string{"yes", "no", "maybe"}, reasonsAllowed: true, identified: true,
	}
}

func TestVerdictStatesItsScope(t *testing.T) {
	for want, tt := range map[string]struct {
		change  func(*comparison)
		matches int
		omitted string
	}{
		`compared  "p", identifiers, labels, reasons`: {func(*comparison) {}, 1, ""},

		"scores were not":      {func(c *comparison) { c.recorded.Numbers = nil }, 1, "scores"},
		"labels were not":      {func(c *comparison) { c.recorded.Label = "" }, 1, "labels"},
		"reasons were not":     {func(c *comparison) { c.recorded.Reasons = nil }, 1, "reasons"},
		"a model with reasons": {func(c *comparison) { c.certified.Reasons = nil }, 1, "reasons"},
		"identifiers were not": {func(c *comparison) { c.identified = false }, 1, "identifiers"},
		"gives no answer":      {func(c *comparison) { c.certified.Err = errors.New("trap") }, 0, ""},

		`recorded ["Postcode"], certified ["Debt"]`: {func(c *comparison) {
			c.recorded.Reasons[0] = "Postcode"
			c.reasonsAllowed = false
		}, 0, ""},
		"without their effects": {func(*comparison) {}, 1, ""},
		`certified ["Debt"] (the tolerance allows both)`: {func(c *comparison) {
			c.recorded.Reasons[0] = "Postcode"
		}, 1, ""},
		`near tie: recorded "no", certified "yes"`: {func(c *comparison) {
			c.recorded.Label = "no"
			c.certified.Precision.Label = client.LabelOpen
		}, 1, ""},
	} {
		c := matching()
		tt.change(c)
		v := Verdict{Sampled: true, Rows: []Row{c.run()}}
		v.summarize()

		text := strings.Join(v.Lines(), "\n")
		if !strings.Contains(text, want) || v.Matches != tt.matches ||
			!slices.Equal(v.NotCompared, strings.Fields(tt.omitted)) {
			t.Errorf("want %s, got a verdict without %q:\n%s", want, v.NotCompared, text)
		}
	}
}

// A match allows a difference that a buyer may want to judge for itself.
func TestMatchShowsBothNumbers(t *testing.T) {
	c := matching()
	c.recorded.Numbers["p"] = 0.609
	v := Verdict{Rows: []Row{c.run()}}
	v.summarize()

	const want = "p 0.6 (recorded 0.609)"
	if text := strings.Join(v.Lines(), "\n"); v.Matches != 1 || !strings.Contains(text, want) {
		t.Errorf("want a match with %q, got:\n%s", want, text)
	}
}

func TestRespell(t *testing.T) {
	known := []string{"repaid", "1", "False", "2.5", "-x", "ab", "AB", "None", "9007199254740993"}
	for cell, want := range map[string]string{
		"  Repaid  ": "repaid", "1.0": "1", "1e0": "1", "WAHR": "1", "0": "False", "2,50": "2.5",
		"'-x": "-x", "AB": "AB", "Ab": "Ab", "NONE": "None", "NA": "", "approved": "approved",
		"1,000": "1,000", "9007199254740992": "9007199254740992", "1e999999999": "1e999999999",
	} {
		if got := respell(cell, known); got != want {
			t.Errorf("%q: got %q, want %q", cell, got, want)
		}
	}
}

func TestCompareIDs(t *testing.T) {
	columns := []string{"branch_id", "id"}
	table := Table{IDs: columns, Rows: &client.Rows{Columns: columns}}
	for recorded, want := range map[string]struct{ identified, refused bool }{
		"|1234567890123410016":   {true, false},
		"|1234567890123410017":   {false, true},
		"|1234567890123410017.0": {false, true},
		"10|1234567890123410017": {false, true},
		"|1.23456789012341e+18":  {false, false},
		"10.0|":                  {true, false},
		"|":                      {false, false},
	} {
		cells := []string{"010", "1234567890123410016"}
		identified, err := table.compareIDs(1, cells, strings.Split(recorded, "|"))
		if identified != want.identified || errors.Is(err, client.ErrUsage) != want.refused {
			t.Errorf("%s: got %t, %v", recorded, identified, err)
		}
	}
}

func TestExcerptKeepsReasons(t *testing.T) {
	e := Excerpt{Requests: [][]byte{[]byte("{}")}, Answers: []csvask.Recorded{matching().recorded}}
	_, scores, err := e.Files()
	if err != nil || !strings.Contains(string(scores), `"reason 1":"Debt","reason 2":""`) {
		t.Errorf("got %s, %v", scores, err)
	}
}

func TestRanges(t *testing.T) {
	if got, want := Ranges([]int{1, 3, 4, 7, 8, 9, 20}), "1,3-4,7-9,20"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
