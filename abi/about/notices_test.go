package about_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
)

// request holds numbers by their keys, and texts by their fields.
type request map[string]any

func (r request) Number(_, key string) (float64, bool) {
	v, ok := r[key].(float64)
	return v, ok
}

func (r request) Text(field string) (string, bool) {
	v, ok := r[field].(string)
	return v, ok
}

const advisory = `{"about":1,"languages":{"de":{"warn_missing":true,"inputs":{
	"age":{"unit":"years","min":18,"max":90,"advisory":true,"missing":-99.9},
	"sex":{"categories":["0","1"]},"note":{"categories":["web","mail"]}}}}}`

func TestNotices(t *testing.T) {
	m := manifest(t)
	m.Request[1].MaxBytes = 10
	s, err := about.ParseSource([]byte(advisory), m)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		request request
		want    []string
	}{
		{request{"note": "web", "age": 90.0, "sex": 1.0}, nil},
		{request{"note": "fax\x1b", "age": 900.0, "sex": 2.0}, []string{
			`note is "fax\x1b", a category that the model was not trained on`,
			"age is 900, outside its usual range of 18 to 90 years: check the value and its unit",
			"sex is 2, a category that the model was not trained on",
		}},
		// Hundreds of digits would overrun the padded time of a row.
		{request{"note": "web", "age": -1e300, "sex": 1.0}, []string{
			"age is -1e+300, outside its usual range of 18 to 90 years: check the value and its unit",
		}},
		{request{"note": "web", "age": 5e-324, "sex": 1e300}, []string{
			"age is 5e-324, outside its usual range of 18 to 90 years: check the value and its unit",
			"sex is 1e+300, a category that the model was not trained on",
		}},
		{request{"age": float64(float32(-99.9)), "sex": 0.0}, []string{
			"note, age are missing, so the model answered without them",
		}},
	} {
		c.request["exam"] = "heart"
		err := s.CheckNumbers(m, c.request.Number)
		if have := s.Notices(m, c.request); err != nil || !slices.Equal(have, c.want) {
			t.Errorf("%v: got %q, %v; want %q", c.request, have, err, c.want)
		}
	}
	for _, c := range []struct{ old, mistake, want string }{
		{`"min":18,"max":90,`, "", "require a range"},
		{`["0","1"]`, `"0"`, "must be a list"},
		{`["0","1"]`, `["a"]`, "must list quoted values"},
		{`"mail"`, `"a much longer text"`, "must list quoted values"},
		{`"advisory":true`, `"advisory":1`, "must be true or false"},
	} {
		_, err := about.ParseSource([]byte(strings.Replace(advisory, c.old, c.mistake, 1)), m)
		if !errors.Is(err, about.ErrSource) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s in place of %s: %v", c.mistake, c.old, err)
		}
	}
}
