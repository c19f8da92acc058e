package hostcall_test

import (
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// vectorGuest has the number "n" and the first elements of the vector "x", which has three.
func vectorGuest(t *testing.T, elements ...float64) *guest {
	t.Helper()
	g := decodeFor(t, abi.Answer{
		Numbers: []string{"x", "n"}, Lengths: map[string]int{"x": 3}, Errors: abi.ErrorsBounded,
	})
	g.put(0, "xn")

	for _, element := range elements {
		g.want(abi.ErrnoNone, "answer_number", 0, 1, math.Float64bits(element))
	}
	g.want(abi.ErrnoNone, "answer_number", 1, 1, math.Float64bits(7))
	return g
}

func TestVectorArrivesInOrder(t *testing.T) {
	g := vectorGuest(t, 0.5, -2)
	g.want(abi.ErrnoRange, "answer_number", 0, 1, math.Float64bits(math.NaN()))
	g.want(abi.ErrnoNone, "answer_number", 0, 1, math.Float64bits(3))
	g.want(abi.ErrnoLimit, "answer_number", 0, 1, math.Float64bits(4))

	answer, err := g.run.Answer()
	if err != nil {
		t.Fatal(err)
	}

	text, err := json.Marshal(answer)
	if err != nil || string(text) != `{"label":"","n":7,"x":[0.5,-2,3]}` {
		t.Errorf("got %s: %v", text, err)
	}

	names := hostcall.FlatNames([]string{"n", "x"}, map[string]int{"x": 3})
	if want := []string{"n", "x[0]", "x[1]", "x[2]"}; !slices.Equal(names, want) {
		t.Errorf("got the names %q", names)
	}
	for i, n := range answer.Flat() {
		if value, _ := answer.Get(names[i]); n.Name != names[i] || n.Value != value {
			t.Errorf("%s is %v, but Flat has %v", names[i], value, n)
		}
	}

	for _, name := range []string{"x", "x[3]", "x[-1]", "x[01]", "x[+1]", "x[1", "x[]", "n[0]"} {
		if _, ok := answer.Get(name); ok || hostcall.Stem(answer, name) != name {
			t.Errorf("%s counts as an element", name)
		}
	}
}

func TestIncompleteVectorFailsTheRun(t *testing.T) {
	_, err := vectorGuest(t, 1, 2).run.Answer()
	if !errors.Is(err, hostcall.ErrGuest) || !strings.Contains(err.Error(), `"x" has 3 elements`) {
		t.Errorf("got %v", err)
	}
}

func TestNegativeErrorOfAnElementFailsTheRun(t *testing.T) {
	g := vectorGuest(t, 1, -1, 1)
	if err := g.run.SetRadii(nil); err != nil {
		t.Fatal(err)
	}
	if answer, err := g.run.Answer(); !errors.Is(err, hostcall.ErrGuest) {
		t.Errorf("answer %+v, error %v", answer, err)
	}
}
