package about_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
)

func TestWholeInputs(t *testing.T) {
	section, err := about.Parse([]byte(`{"about":1,"languages":{"en":{"inputs":{` +
		`"n":{"min":0,"max":6,"whole":true},"x":{"min":0,"max":6,"whole":true}}}}}`))
	if err != nil {
		t.Fatal(err)
	}

	m := &abi.Manifest{Request: []abi.Field{
		{Name: "n", Type: abi.FieldNumber}, {Name: "x", Type: abi.FieldArray, Length: 2},
	}}
	for want, request := range map[string]map[string]float64{
		"<nil>":                                      {"n": 2, "x0": 0, "x1": 6},
		`"n" is 2.5 but must be a whole number`:      {"n": 2.5},
		`"n" is 7.5 but must be 0 to 6`:              {"n": 7.5},
		`"x[1]" is 0.001 but must be a whole number`: {"x1": 0.001},
	} {
		err := section.CheckNumbers(m, func(field, key string) (float64, bool) {
			return request[field+key], true
		})
		if !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
