package audit

import (
	"errors"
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
	} {
		got := compare(csvask.Recorded{Label: tt.label, Numbers: tt.numbers}, client.Reply{
			Answer:    client.Answer{Label: "yes", Numbers: []hostcall.Number{{Name: "p", Value: 0.6}}},
			Precision: &client.Precision{Label: tt.state, Numbers: numbers{"p": 0.01}},
		})
		if (got.Difference == "") != tt.match || got.Undecided != tt.undecided {
			t.Errorf("%s: got %+v", name, got)
		}
	}
	if compare(csvask.Recorded{Label: "yes"}, client.Reply{Err: errors.New("trap")}).Difference == "" {
		t.Error("a row without a certified answer matches")
	}
}

func TestRanges(t *testing.T) {
	if got, want := Ranges([]int{1, 3, 4, 7, 8, 9, 20}), "1,3-4,7-9,20"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
