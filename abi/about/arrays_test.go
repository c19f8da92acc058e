package about_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

var typed = &abi.Manifest{Request: []abi.Field{
	{Name: "x", Type: abi.FieldArray, Length: 3, Optional: true},
	{Name: "on", Type: abi.FieldBoolean, Optional: true},
}}

func typedSource(inputs string) (*about.Section, error) {
	text := `{"about":1,"languages":{"en":{"warn_missing":true,"inputs":{` + inputs + `}}}}`
	return about.ParseSource([]byte(text), typed)
}

// elements is a request that has only the array x.
type elements map[string]float64

func (e elements) Text(string) (string, bool) { return "", false }

func (e elements) Number(field, key string) (float64, bool) {
	v, ok := e[key]
	return v, ok && field == "x"
}

func TestRangeOfAnArrayHoldsForEachElement(t *testing.T) {
	s, err := typedSource(`"x":{"min":-1,"max":1,"unit":"V","example":"[0, 1, -1]","reference":"0"},
		"on":{"example":"true","values":{"true":"switched on"}}`)
	if err != nil {
		t.Fatal(err)
	}

	for _, valid := range []elements{{"0": -1, "1": 0, "2": 1}, nil} {
		if err := s.CheckNumbers(typed, valid.Number); err != nil {
			t.Errorf("%v: %v", valid, err)
		}
	}

	err = s.CheckNumbers(typed, elements{"0": 0, "1": 0, "2": 1.5}.Number)
	if err == nil || !strings.Contains(err.Error(), `"x[2]" is 1.5 but must be -1 to 1 V`) {
		t.Errorf("got %v", err)
	}
}

func TestNoticesOfArraysAndBooleans(t *testing.T) {
	s, err := typedSource(`"x":{"max":1,"advisory":true}`)
	if err != nil {
		t.Fatal(err)
	}
	outside := elements{"0": 0, "1": 2, "2": 3}
	if err := s.CheckNumbers(typed, outside.Number); err != nil {
		t.Errorf("an advisory range refuses: %v", err)
	}

	got := slices.Concat(s.Notices(typed, outside), s.Notices(typed, elements{}))
	if len(got) != 3 || !strings.Contains(got[0], "x[1]") || !strings.Contains(got[2], "x, on") {
		t.Errorf("notices: %q", got)
	}
}

func TestSourceOfArraysAndBooleansIsChecked(t *testing.T) {
	for inputs, want := range map[string]string{
		`"x":{"min":0,"missing":-1}`:        "missing elements",
		`"x":{"example":"[1,2]"}`:           "with 3 numbers",
		`"x":{"example":"[1,2,null]"}`:      "with 3 numbers",
		`"x":{"max":2,"example":"[1,2,3]"}`: "with 3 numbers",
		`"x":{"max":2,"reference":"3"}`:     "not a number that the input accepts",
		`"x":{"values":{"1":"one"}}`:        "can name their values",
		`"on":{"min":0}`:                    "can have a range",
		`"on":{"reference":"1"}`:            "has no value",
	} {
		if _, err := typedSource(inputs); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", inputs, err, want)
		}
	}
}
