package reasons

import (
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// In the airport game, whose score is the largest cost, the Shapley values have a closed form
// (Littlechild and Owen, 1973).
func TestShapley(t *testing.T) {
	for _, n := range []int{0, 1, 2, 11, 12, 30} {
		calls := 0
		values, err := Shapley(func(kept []bool) (cost float64, _ error) {
			calls++
			for i, in := range kept {
				if in {
					cost = float64(i + 1)
				}
			}
			return cost, nil
		}, n, 1<<11<<(n/30*8))
		want, sum := 0.0, 0.0
		for i, v := range values {
			want, sum = want+1/float64(n-i), sum+v.Effect
			if math.Abs(v.Effect-want) > 4*v.Error+1e-9 || (v.Error == 0) != (n <= 11) {
				t.Errorf("value %d of %d is %+v, want %g", i, n, v, want)
			}
		}
		if announced, _ := Calls(n, 1<<11<<(n/30*8)); err != nil || calls != announced ||
			math.Abs(sum-float64(n)) > 1e-9 {
			t.Errorf("%d features add up to %g after %d calls: %v", n, sum, calls, err)
		}
	}
}

func TestSplit(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "note", Type: abi.FieldText, MaxBytes: 99},
		{Name: "city", Type: abi.FieldText, MaxBytes: 99},
		{Name: "x", Type: abi.FieldNumbers, Keys: map[string][]string{"": {"a", "b", "c", "d"}}},
	}}
	parsed, err := hostcall.ParseRequest(m,
		[]byte(`{"note":"Café isn't bad,café 良い","city":"New York","x":{"a":1,"b":2,"d":4}}`))
	if err != nil {
		t.Fatal(err)
	}
	r := Split(m, map[string]about.Input{
		"city": {Reference: "Rome"}, "b": {Reference: "2"}, "c": {Reference: "3"},
	}, parsed)
	const features = "[{note Café  } {note isn't  } {note bad  } {note ,  } {note 良  } {note い  } " +
		"{city  New York Rome} {a  1 } {c   3} {d  4 }]"
	if got := fmt.Sprint(r.Features); got != features {
		t.Fatalf("got the features %s", got)
	}
	r.Fix(7)
	for kept, want := range map[bool]string{
		true:  `{"city":"New York","note":"Café isn't bad,café 良い","x":{"a":1,"b":2,"d":4}}`,
		false: `{"city":"Rome","note":"    ","x":{"a":1,"b":2,"c":3}}`,
	} {
		if got, err := r.Document(slices.Repeat([]bool{kept}, 9)); string(got) != want {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}

func TestLabelScore(t *testing.T) {
	for _, c := range []struct {
		form    string
		outputs []float64
		want    string
	}{
		{recipe.Sigmoid, []float64{-400}, "800 log-odds"},
		{recipe.Softmax, []float64{5, 1}, "8 log-odds"},
		{recipe.Softmax, []float64{6, 3, 0}, "6 score"},
		{recipe.Minus, []float64{1, 2}, "-2 score"},
	} {
		v, scale := LabelScore([]recipe.Line{
			&recipe.Scores{Output: "y", Gain: 2}, &recipe.Form{Form: c.form},
			&recipe.Labels{Labels: []string{"a", "b", "c"}},
		}, map[string][]float64{"y": c.outputs}, "a")
		if got := fmt.Sprint(v, " ", scale); got != c.want {
			t.Errorf("%s of %v: got %s, want %s", c.form, c.outputs, got, c.want)
		}
	}
}

func TestSplitArraysAndBooleans(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "x", Type: abi.FieldArray, Length: 3},
		{Name: "y", Type: abi.FieldArray, Length: 4, Optional: true},
		{Name: "on", Type: abi.FieldBoolean},
	}}
	request, err := hostcall.ParseRequest(m, []byte(`{"x":[1,0,3],"y":[4,5,6,7],"on":true}`))
	if err != nil {
		t.Fatal(err)
	}

	r := Split(m, map[string]about.Input{"x": {Reference: "0"}, "on": {Reference: "false"}}, request)
	want := []Feature{
		{"x[0]", "", "1", "0"},
		{"x[2]", "", "3", "0"},
		{"y", "", "[4,5,6,…]", ""},
		{"on", "", "true", "false"},
	}
	if !slices.Equal(r.Features, want) {
		t.Fatalf("features %v, want %v", r.Features, want)
	}

	for want, kept := range map[string][]bool{
		`{"on":true,"x":[0,0,3]}`:                {false, true, false, true},
		`{"on":false,"x":[1,0,0],"y":[4,5,6,7]}`: {true, false, true, false},
	} {
		if got, err := r.Document(kept); err != nil || string(got) != want {
			t.Errorf("%v: got %s, %v; want %s", kept, got, err, want)
		}
	}
}
