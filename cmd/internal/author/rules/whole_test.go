package rules

import (
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
)

func TestEveryMemberIsUsedOrNamed(t *testing.T) {
	const valid = head + `"sum": [5, {"column": "a", "from": {"-1.5": 1, "0": 2}},
	{"column": "b", "table": {"0": 3, "1": {"column": "a", "from": {"1": 4}, "else": 5}}, "else": 6,
	"missing": 7}]}`
	original, err := Additive([]byte(valid))
	if err != nil || len(original.Warnings) > 0 {
		t.Fatal(original, err)
	}

	// Each element is tried after any opening brace or bracket.
	elements := []string{
		`"extra": 9`, `"else": 9`, `"Else": 9`, `"MISSING": 9`, `"Sum": [9]`, `"From": {"0": 9}`,
		`"0": 9`, `"0.5": 9`, `"Name": "c"`, `"answer_bits": 8`, `9`, `"9"`, `{"name": "c", "max": 9}`,
	}
	var places []int
	for at, c := range valid {
		if strings.ContainsRune("{[", c) {
			places = append(places, at+1)
		}
	}

	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 0))
		at := places[r.IntN(len(places))]
		text := valid[:at] + elements[r.IntN(len(elements))] + ", " + valid[at:]

		if m, err := Additive([]byte(text)); err == nil && reflect.DeepEqual(m, original) {
			t.Fatalf("seed %d: an element vanished from\n%s", seed, text)
		}
	}
}

func TestValuesKeepTheirCase(t *testing.T) {
	m, err := Additive([]byte(`{"rules": 1, "columns": [{"name": "a", "values": ["table", "Table"]}],
	"sum": [{"Column": "a", "Table": {"table": 1, "Table": 2}}]}`))
	if err != nil || m.Scores([]float64{m.Fields[0].Category("Table")})[0] != 2 {
		t.Errorf("got %v, %v", m, err)
	}
}
