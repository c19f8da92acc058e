package rows_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// matcher is the manifest of a Brain that takes an array and a Boolean.
const matcher = `{"name":"matcher","request":[{"name":"x","type":"array","length":3,"optional":true},
	{"name":"on","type":"boolean"}]}`

const matcherRequest = `{"on":true,"x":[0.5,-2,0.00001]}`

func manifestOf(t *testing.T, text string) *abi.Manifest {
	t.Helper()
	m := new(abi.Manifest)
	if err := json.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	return m
}

// outcome returns the requests of a table, or its error.
func outcome(t *testing.T, table string, o rows.Options) string {
	t.Helper()
	list, err := read(t, matcher, table, o)
	if err != nil {
		return err.Error()
	}
	if len(list.Unassigned) > 0 {
		return "no column for " + list.Unassigned[0]
	}
	return strings.TrimSpace(requests(list))
}

func TestArraysInEveryForm(t *testing.T) {
	for name, table := range map[string]string{
		"list":          "on,x\nTrue,\"[0.5, -2, 1e-05]\"\n",
		"NumPy":         "on,x\nTRUE,\"[ 5.e-01 -2.e+00\r\n  1.e-05]\"\n",
		"NumPy scalars": "on,x\n1,\"[np.float32(0.5), np.int64(-2), Decimal('0.00001')]\"\n",
		"tuple":         "on,x\n1.0,\"(0.5, -2, 1e-05)\"\n",
		"PostgreSQL":    "on,x\nt,\"{0.5,-2,1e-05}\"\n",
		"bare":          "on;x\nyes;0.5,−2,1e-5\n",
		"from 0":        "x2,x0,on,x1\n1e-5,0.5,y,-2\n",
		"from 1":        "X_1;X_2;X_3;on\n0,5;-2;0,00001;WAHR\n",
		"brackets":      "x[0],x[1],x[2],on\n0.5,-2,1e-5,true\n",
		"points":        "x.00,x.01,x.02,on\n0.5,-2,1e-5,true\n",
		"JSON":          `{"x": [0.5, "-2", 1e-5], "on": true, "tags": ["a"]}`,
		"JSON request":  `{"request": {"x": [0.5, -2, 1e-5], "on": true}}`,
		"JSON keys":     `{"x0": 0.5, "x1": -2, "x2": 0.00001, "on": "yes"}`,
	} {
		if got := outcome(t, table, rows.Options{}); got != matcherRequest {
			t.Errorf("%s: %s", name, got)
		}
		if !strings.HasPrefix(name, "JSON") {
			continue
		}

		list, err := rows.Read([]byte(table), manifestOf(t, matcher), nil, rows.Options{Records: true})
		if err != nil || string(list.Rows[0].Request) != matcherRequest {
			t.Errorf("%s as a record: %+v, %v", name, list, err)
		}
	}
}

func TestOnlyJSONSettlesTheCommasOfAnArray(t *testing.T) {
	const want = `{"on":true,"x":[1,200,3]}`
	if got := outcome(t, `{"on": true, "x": [1,200, 3]}`, rows.Options{}); got != want {
		t.Errorf("a list in JSON gives %s", got)
	}

	m := manifestOf(t, matcher)
	got, err := rows.Values([]string{"on=1", "x=1,200,3"}, m, nil, rows.Options{})
	if string(got) != want {
		t.Errorf("an argument with one separator gives %s, %v", got, err)
	}

	got, err = rows.Values([]string{"on=1", "x=1,200, 3"}, m, nil, rows.Options{})
	if err == nil || !strings.Contains(err.Error(), "x[0] is ambiguous") {
		t.Errorf("an argument with two separators gives %s, %v", got, err)
	}
}

func TestColumnsOfAnArrayCanBeRenamed(t *testing.T) {
	o := rows.Options{Columns: map[string]string{"x": "e"}}
	for _, table := range []string{
		"e_0,e_1,e_2,x,x0,on\n0.5,-2,1e-5,7,7,1\n", `{"e":[0.5,-2,1e-5],"x":[7],"x0":7,"on":1}`,
	} {
		if got := outcome(t, table, o); got != matcherRequest {
			t.Errorf("%s: %s", table, got)
		}
	}
}

func TestAnArrayIsLeftOutAsAWhole(t *testing.T) {
	for _, table := range []string{"on,x\nf,\n", "on,x\nNo,NaN\n", "on,x0,x1,x2\n0,,NA,\n"} {
		if got := outcome(t, table, rows.Options{}); got != `{"on":false}` {
			t.Errorf("%q: %s", table, got)
		}
	}
}

func TestBadArraysAndBooleansAreNamed(t *testing.T) {
	for table, want := range map[string]string{
		"on,x\n1,[1 2]\n":                  "x has length 2, but must have 3",
		"on,x\n1,[]\n":                     "x has length 0",
		"on,x\n1,[1 2 ... 9]\n":            `x[2] is "..."`,
		"on,x\n1,[[1] [2] [3]]\n":          "x[0] is an array",
		"on;x\n1;1,200, 3\n":               "x[0] is ambiguous",
		"on,x\n1,[1 nan 3]\n":              "x[1] is missing",
		"on;x\n1;{1,2,NULL}\n":             "x[2] is missing",
		"on;x\n1;1,,3\n":                   "x[1] is missing",
		"on,x\n1,[1 -inf 3]\n":             "x[1] is not a finite number",
		"on,x\n1,[1 1e999 3]\n":            "x[1] is not a finite number",
		"on,x\n1,[1 0x1p2 3]\n":            "x[1] is not a number",
		"on,x\n1,[1 2 3\n":                 "x[0] is an array",
		"on;x\n1;[0,5 1,5]\n":              "x[1] is ambiguous",
		"on,x0,x1,x2\n1,1,,3\n":            "x1 is missing",
		"on,x0,x1,x2\n1,1,inf,3\n":         "x1 is not a finite number",
		"on,X_1,X_2,X_3\n1,1,b,3\n":        "X_2: not a number",
		"on,x0,x2\n1,1,3\n":                "has 2, and none for x[1]",
		"on,x1,x2\n1,1,3\n":                "none for x[0] or x[3]",
		"on,x0,x1,x2,x3\n1,,1,2,3\n":       `"x3" is one too many`,
		"on,x2,x3,x4\n1,1,2,3\n":           `"x4" is one too many`,
		"on,x0,x1,x_1\n1,1,2,3\n":          `"x1" and "x_1" both match`,
		"on,x,x1\n1,1 2 3,4\n":             `"x" and "x1" both match`,
		"on,x\n2,1 2 3\n":                  "on is not one of true, false",
		"x\n1 2 3\n":                       "no column on, with true or false",
		`{"on":1,"x":[1,null,3]}`:          "x[1] is missing",
		`{"on":1,"x":["1,2",3]}`:           "x[0] is not a number",
		`{"on":1,"x":{"0":1,"1":2,"2":3}}`: "x: the value is not an array",
		`{"on":1,"x":{"$opaque":"NaN"}}`:   "x: the value is not an array",
		`{"on":[true],"x":[1,2,3]}`:        "on: the value is neither",
	} {
		if got := outcome(t, table, rows.Options{}); !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", table, got, want)
		}
	}
}

func TestArraysInPairsAndLooseRequests(t *testing.T) {
	m := manifestOf(t, matcher)
	for _, pairs := range []string{
		"on=true x=[0.5,-2,1e-5]", "on=yes x=0.5,-2,1e-5", "on=1 x1=0.5 x2=-2 x3=1e-5",
	} {
		got, err := rows.Values(strings.Fields(pairs), m, nil, rows.Options{})
		if err != nil || string(got) != matcherRequest {
			t.Errorf("%s: %s, %v", pairs, got, err)
		}
	}
	if got, err := rows.Values([]string{"on=1", "x0=1"}, m, nil, rows.Options{}); err == nil {
		t.Errorf("one element gives %s", got)
	}

	for request, want := range map[string]string{
		`{"ON":"True","x":[0.5,"-2",1e-5]}`:         matcherRequest,
		`{"on":1,"x":{"0":0.5,"1":-2,"2":0.00001}}`: matcherRequest,
		`{"on":"maybe","x":[1,null]}`:               `{"on":"maybe","x":[1,null]}`,
	} {
		if got, err := rows.Loosen([]byte(request), m, nil); err != nil || string(got) != want {
			t.Errorf("%s: %s, %v", request, got, err)
		}
	}
}

func TestAnInputKeepsItsNameBesideAnArray(t *testing.T) {
	m := manifestOf(t, `{"request":[{"name":"x","type":"array","length":2},
		{"name":"x1","type":"number"}]}`)

	got, err := rows.Values([]string{"X1=7", "x_0=1", "x_1=2"}, m, nil, rows.Options{})
	if want := `{"x":[1,2],"x1":7}`; err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestBooleansForAnEnumOfNoAndYes(t *testing.T) {
	m := manifestOf(t, `{"request":[{"name":"a","type":"enum","values":["Yes","No"]},
		{"name":"b","type":"enum","values":["no","yes"]},
		{"name":"c","type":"enum","values":["false","true"]},
		{"name":"d","type":"enum","values":["no","yes","former"]},
		{"name":"e","type":"enum","values":["no","yes"]}]}`)

	got, err := rows.Loosen([]byte(`{"a":true,"b":false,"c":true,"d":true,"e":1}`), m, nil)
	if want := `{"a":"Yes","b":"no","c":"true","d":"true","e":1}`; err != nil || string(got) != want {
		t.Errorf("got %s, %v; want %s", got, err, want)
	}
}

func TestStemLeavesAColumnToTheInputThatNamesIt(t *testing.T) {
	const manifest = `{"name":"m","request":[{"name":"emb","type":"array","length":2},
		{"name":"size","type":"number"}]}`
	options := rows.Options{Columns: map[string]string{"emb": "c", "size": "c2"}}

	list, err := read(t, manifest, "c0,c1,c2\n1,2,3\n", options)
	if err != nil {
		t.Fatal(err)
	}
	if got := strings.TrimSpace(requests(list)); got != `{"emb":[1,2],"size":3}` {
		t.Errorf("the request is %s", got)
	}
}
