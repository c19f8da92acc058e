package about_test

import (
	"errors"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

// TestCheckNumbers: a range holds whatever the language that says it, its limits included, and the
// refusal names field, value, range and unit, and the number in the right unit where it is known.
func TestCheckNumbers(t *testing.T) {
	s, err := about.ParseSource([]byte(`{"about":1,"languages":{
		"de":{"inputs":{"age":{"unit":"Jahre","min":18,"max":120}}},
		"en":{"inputs":{"age":{"unit":"years"},"sex":{"min":0},
			"pressure":{"unit":"mmHg","max":300,"min":50,"other_units":{"kPa":7.50062,"Pa":0.00750062}}}}}}`),
		manifest(t))
	if err != nil {
		t.Fatal(err)
	}
	const refused = "request does not fit the schema: field "
	for _, c := range []struct {
		key   string
		value float64
		want  string
	}{
		{"age", 18, ""},
		{"age", 120, ""},
		{"age", 670, `"features.age" is 670 but must be 18 to 120 years: check the value and its unit`},
		{"age", 1e-7, `"features.age" is 0.0000001 but must be 18 to 120 years: check the value and its unit`},
		{"sex", -1, `"features.sex" is -1 but must be at least 0`},
		{"pressure", 16, `"features.pressure" is 16 but must be 50 to 300 mmHg; if it is in kPa, write 120`},
		{"pressure", 16000, `"features.pressure" is 16000 but must be 50 to 300 mmHg; if it is in Pa, write 120`},
	} {
		number := func(field, key string) (float64, bool) {
			return c.value, field == "features" && key == c.key
		}
		err := s.CheckNumbers(manifest(t), number)
		if c.want == "" && err == nil {
			continue
		}
		var outside *about.RangeError
		if !errors.Is(err, abi.ErrRequest) || !errors.As(err, &outside) ||
			err.Error() != refused+c.want {
			t.Errorf("%s %v: %v, want %s", c.key, c.value, err, c.want)
		}
	}
	var none *about.Section
	if err := none.CheckNumbers(manifest(t), func(_, _ string) (float64, bool) {
		return 1e300, true
	}); err != nil {
		t.Error(err)
	}
	if in := s.Words("ja", manifest(t)).Inputs["age"]; in.Limits() != "18 to 120" {
		t.Errorf("to others: %+v", in)
	}
}

// TestUselessRange: a range that no number is in refuses none, whoever wrote the section.
func TestUselessRange(t *testing.T) {
	s, err := about.Parse([]byte(
		`{"about":1,"languages":{"en":{"inputs":{"age":{"min":2,"max":1}}}}}`))
	if err != nil {
		t.Fatal(err)
	}
	number := func(_, _ string) (float64, bool) { return 5, true }
	if err := s.CheckNumbers(manifest(t), number); err != nil {
		t.Error(err)
	}
}
