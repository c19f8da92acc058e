// Package requesttest has the rows that every front end must read in the same way, and a Brain
// whose answer shows how a row was read.
package requesttest

import (
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
)

// values are the inputs that the Brain has received. A missing one is 0, and home is the length of
// that category's name.
type values struct{ age, sex, chol, home float64 }

// A testCase is a row with the outcomes that it may have.
type testCase struct {
	name, row string
	// want is zero if the row must be refused.
	want values
	// mayRefuse is set for a row that is not a valid single request, or not a valid table.
	mayRefuse bool
	// names must occur in a refusal. If noticed is set, an answer needs a notice with it too.
	// Otherwise an answer must have no notice.
	names   string
	noticed bool
	// needsAbsence is set if the notice is due only because the row lacks an input's key.
	needsAbsence bool
}

func answered(name, row string, want values) testCase {
	return testCase{name: name, row: row, want: want}
}

// tolerated is the case of a harmless extra key.
func tolerated(name, row, key string, want values) testCase {
	return testCase{name: name, row: row, want: want, mayRefuse: true, names: key}
}

// reported is the case of a key that is not used, and must not vanish.
func reported(name, row, key string, want values) testCase {
	return testCase{name: name, row: row, want: want, mayRefuse: true, names: key, noticed: true}
}

// suspected is the case of an unused key that does not resemble the input that the row lacks.
func suspected(name, row, key string, want values) testCase {
	c := reported(name, row, key, want)
	c.needsAbsence = true
	return c
}

func refused(name, row, key string) testCase {
	return testCase{name: name, row: row, mayRefuse: true, names: key}
}

func cases() []testCase {
	const (
		flat    = `"age":1,"sex":2,"chol":3,"home":"own"`
		numbers = `"age":1,"sex":2,"chol":3`
		partial = `"age":1,"chol":3,"home":"own"`
	)
	all, noSex, noHome := values{1, 2, 3, 3}, values{1, 0, 3, 3}, values{1, 2, 3, 0}

	return []testCase{
		answered("schema", `{"features":{`+numbers+`},"home":"own"}`, all),
		answered("flat", `{`+flat+`}`, all),
		answered("spellings", `{"AGE":"1","features.sex":2,"Chol":3,"home":"Own"}`, all),
		answered("group in another case", `{"age":1,"Features":{"sex":2,"chol":3},"home":"own"}`, all),
		answered("wrapped", `{"request":{"features":{`+numbers+`},"home":"own"}}`, all),
		answered("null", `{`+partial+`,"sex":null}`, noSex),
		answered("null in the group", `{`+partial+`,"features":{"sex":null}}`, noSex),
		answered("null beside a value", `{`+flat+`,"features":{"sex":null}}`, all),
		answered("NA as a number", `{`+partial+`,"sex":"NA"}`, noSex),
		answered("NA as a category", `{`+numbers+`,"home":"NA"}`, noHome),
		answered("NULL as a listed category", `{`+numbers+`,"home":"NULL"}`, values{1, 2, 3, 4}),

		tolerated("identifier", `{`+flat+`,"id":7}`, "id", all),
		tolerated("identifier beside a gap", `{`+partial+`,"sex":null,"row_id":7}`, "row_id", noSex),
		tolerated("name beside null", `{`+partial+`,"sex":null,"name":"Ann"}`, "name", noSex),
		tolerated("extra object", `{`+flat+`,"patient":{"sex":1}}`, "patient", all),
		tolerated("extra array", `{`+flat+`,"tags":[1,{"a":2}]}`, "tags", all),
		tolerated("same value twice", `{`+flat+`,"Features":{"sex":2}}`, "sex", all),

		reported("other object", `{`+partial+`,"patient":{"sex":2}}`, "patient", noSex),
		reported("other object beside null", `{`+partial+`,"sex":null,"p":{"sex":2}}`, `"p`, noSex),
		suspected("deep object", `{`+partial+`,"up":{"b":{"c":{"d":{"e":{"sex":2}}}}}}`, "up", noSex),
		suspected("unknown key", `{`+partial+`,"gender":2}`, "gender", noSex),
		suspected("unknown key in the group", `{`+partial+`,"features":{"gender":2}}`, "gender", noSex),
		suspected("array of values", `{`+partial+`,"readings":[{"sex":2}]}`, "readings", noSex),
		reported("flat and nested", `{`+flat+`,"Features":{"sex":1}}`, "sex", all),
		reported("unknown category", `{`+numbers+`,"home":"None"}`, "None", values{1, 2, 3, 4}),

		refused("two spellings", `{`+flat+`,"Sex":1}`, "Sex"),
		refused("duplicate key", `{`+flat+`,"sex":1}`, "sex"),
		refused("duplicate key beside an array", `{`+flat+`,"sex":1,"tags":[]}`, "sex"),
		refused("array as a number", `{`+partial+`,"sex":[2]}`, "sex"),
		refused("object as a category", `{`+numbers+`,"home":{"previous":"own"}}`, "home"),
	}
}

// An Outcome is a front end's answer or refusal.
type Outcome struct {
	// Refusal is empty if the row was answered.
	Refusal string
	Numbers map[string]float64
	Notices []string
	// Counted is set instead of Notices by a front end that only counts the rows that have some.
	Counted bool
	// Padded is set if the row was sent with null for the inputs that it lacks.
	Padded bool
}

// OutcomeOf returns the outcome of a result whose JSON has the fields "answer" and "notices".
func OutcomeOf(t *testing.T, result any) Outcome {
	t.Helper()
	data, err := json.Marshal(result)
	if err != nil {
		t.Fatal(err)
	}

	var r struct {
		Answer  map[string]any `json:"answer"`
		Notices []string       `json:"notices"`
	}
	if err := json.Unmarshal(data, &r); err != nil {
		t.Fatalf("%s: %v", data, err)
	}

	o := Outcome{Numbers: make(map[string]float64), Notices: r.Notices}
	for _, name := range Numbers() {
		o.Numbers[name], _ = r.Answer[name].(float64)
	}
	return o
}

// Run gives each row, a JSON object, to a front end that asks the Brain [Name].
func Run(t *testing.T, ask func(t *testing.T, row string) Outcome) {
	t.Helper()
	for _, c := range cases() {
		t.Run(c.name, func(t *testing.T) {
			if err := c.check(ask(t, c.row)); err != nil {
				t.Errorf("%s: %v", c.row, err)
			}
		})
	}
}

func (c testCase) check(o Outcome) error {
	if o.Refusal != "" {
		if !c.mayRefuse || !strings.Contains(o.Refusal, c.names) {
			return fmt.Errorf("unexpected refusal: %s", o.Refusal)
		}
		return nil
	}

	root := func(name string) float64 { return math.Round(math.Sqrt(math.Abs(o.Numbers[name]))) }
	got := values{root("age"), root("sex"), root("chol"), root("home")}
	if got != c.want || c.want == (values{}) {
		return fmt.Errorf("answered for %+v, want %+v", got, c.want)
	}

	notices := strings.Join(o.Notices, "; ")
	noticed := c.noticed && (!c.needsAbsence || !o.Padded)
	if noticed && !o.Counted && !strings.Contains(notices, c.names) {
		return fmt.Errorf("no notice names %s: %q", c.names, notices)
	}
	if !noticed && (o.Counted || notices != "") {
		return fmt.Errorf("unexpected notice: %q", notices)
	}
	return nil
}
