package about_test

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi/about"
)

// TestSourceErrors: an author reads where the mistake is and what would be right.
func TestSourceErrors(t *testing.T) {
	german := func(members string) string {
		return "{\n\"about\": 1,\n\"languages\": {\"de\": {\n" + members + "\n}}}"
	}
	long := strings.Repeat("x", about.NameBytesMax+1)
	for _, c := range []struct{ source, want string }{
		{german(`"titel": "x"`), `line 4: unknown member "titel"; the closest match is "title"`},
		{german(`"Title": "x"`), `line 4: unknown member "Title"; the closest match is "title"`},
		{
			german("\"title\": \"x\",\n\"inputs\": {\"aeg\": {}}"),
			`line 5: the manifest has no input "aeg"; the closest match is "age"`,
		},
		{german(`"labels": {"hihg": "x"}`), `line 4: the manifest has no label "hihg"; the closest match is "high"`},
		{
			german(`"inputs": {"exam": {"values": {"hart": "x"}}}`),
			`line 4: the manifest has no value "hart"; the closest match is "heart"`,
		},
		{german(`"inputs": {"age": {"values": {"01": "x"}}}`), `numbers such as 0 and 1.5, not "01"`},
		{german(`"inputs": {"age": {"values": {"NaN": "x"}}}`), `not "NaN"`},
		{german(`"inputs": {"note": {"values": {"a": "x"}}}`), "only enum and number inputs"},
		{german(`"inputs": {"age": {"max": 120, "example": "130"}}`), "not a number that the input accepts"},
		{german(`"inputs": {"age": {"example": "x"}}`), "not a number that the input accepts"},
		{german(`"inputs": {"exam": {"example": "hart"}}`), `the closest match is "heart"`},
		{german(`"inputs": {"features": {"example": "1"}}`), "only text, number and enum inputs"},
		{german(`"inputs": {"age": {"mim": 1}}`), `unknown member "mim"; the closest match is "min"`},
		{german(`"inputs": {"age": {"min": "1"}}`), "age.min must be a number without quotes"},
		{german(`"inputs": {"age": {"min": 1e999}}`), "line 4: "},
		{german(`"inputs": {"age": {"min": 2, "max": 1}}`), "line 4: languages.de.inputs.age: min is greater"},
		{german(`"inputs": {"exam": {"max": 1}}`), "exam.max: only a number input can have a range"},
		{german(`"inputs": {"age": {"other_units": {"days": 0.00274}}}`), "add min or max"},
		{german(`"inputs": {"age": {"max": 120, "other_units": {"days": 0}}}`), "greater than 0"},
		{german(`"inputs": {"age": {"max": 120, "other_units": {"\u001b": 1}}}`), "is not a printable unit name"},
		{
			german(`"inputs": {"age": {"max": 120}}}, "en": {"inputs": {"age": {"max": 99}}`),
			"line 4: languages.en.inputs.age has a different range in another language",
		},
		{german(`"title": 1`), "line 4: languages.de.title must be a quoted string"},
		{german(`"calibrated": "yes"`), "line 4: languages.de.calibrated must be true or false"},
		{german(`"title": ""`), "languages.de.title is empty: omit it"},
		{german(`"title": "` + long + `"`), "has 257 bytes, more than 256"},
		{german(`"title": "a\u202eb"`), "contains the non-printing character U+202E"},
		{german(`"title": "a", "title": "b"`), `line 4: duplicate member "title"`},
		{german(`"title": "a" "b"`), "line 4: invalid character"},
		{german(`"title": "a",`), "line 5: invalid character"},
		{german(`"inputs": []`), "languages.de.inputs must be an object in braces"},
		{german("\"title\": \"\xff\""), "line 4: invalid UTF-8"},
		{german(`"title": "a"`) + "{}", "line 5: unexpected data after the end"},
		{"{\"about\": 1,\n\"languages\": {\"de\": {", "line 2: unexpected end of file"},
		{"", "line 1: unexpected end of file"},
		{"[]", "line 1: the file must be an object"},
		{`{"about": 2}`, "about must be 1"},
		{`{"languages": {"de": {}}}`, `"about": 1 is missing`},
		{`{"about": 1}`, "languages is empty"},
		{`{"about": 1, "languages": {"German": {}, "d": {}}}`, `"d" is not a language tag`},
		{strings.Repeat(" ", about.BytesMax+1), "65537 bytes, more than 65536"},
	} {
		_, err := about.ParseSource([]byte(c.source), manifest(t))
		if !errors.Is(err, about.ErrSource) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.120q: %v, want %q", c.source, err, c.want)
		}
	}
}

// TestEveryMemberCounts adds an unknown or a repeated member to each object of a valid file.
func TestEveryMemberCounts(t *testing.T) {
	const valid = `{"about":1,"languages":{"de":{"labels":{"low":"b"},"inputs":{"age":{"max":9,` +
		`"other_units":{"d":2}},"exam":{"values":{"eye":"c"}}}}}}`
	if _, err := about.ParseSource([]byte(valid), manifest(t)); err != nil {
		t.Fatal(err)
	}

	for at, c := range valid {
		if c != '{' {
			continue
		}
		var value json.RawMessage
		name, rest, _ := strings.Cut(valid[at+1:], ":")
		if err := json.NewDecoder(strings.NewReader(rest)).Decode(&value); err != nil {
			t.Fatal(err)
		}

		for _, member := range [][2]string{{name, string(value)}, {`"x y"`, "null"}} {
			source := valid[:at+1] + member[0] + ":" + member[1] + "," + valid[at+1:]
			_, err := about.ParseSource([]byte(source), manifest(t))
			if err == nil || !strings.Contains(err.Error(), strings.Trim(member[0], `"`)) {
				t.Errorf("%s: got %v", source, err)
			}
		}
	}
}

// FuzzParseSource: what the build takes, readers read as it was written.
func FuzzParseSource(f *testing.F) {
	f.Add([]byte(`{"about":1,"languages":{"de":{"title":"a","labels":{"low":"b"}}}}`))
	f.Add([]byte(`{"about":1,"languages":{"de":{"inputs":{"age":{"min":1e-9,"other_units":{"d":2}}}}}}`))
	f.Add([]byte(`{"about":1,"languages":{"de":{"inputs":{"exam":{"values":{"eye":"\ud800"}}}}}}`))
	m := manifest(f)
	f.Fuzz(func(t *testing.T, file []byte) {
		s, err := about.ParseSource(file, m)
		if err != nil {
			return
		}
		if _, err := s.Attach([]byte(emptyModule)); err != nil {
			t.Errorf("%q is taken, and then: %v", file, err)
		}
		for tag, text := range s.Languages {
			checkClean(t, tag, text)
		}
	})
}
