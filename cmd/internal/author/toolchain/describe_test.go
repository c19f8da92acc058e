package toolchain_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
)

// TestDescribe: a Brain without texts is described in its manifest's words, and one with texts in
// people's, beside the names that a request needs.
func TestDescribe(t *testing.T) {
	m := new(abi.Manifest)
	err := json.Unmarshal([]byte(`{"name":"risk","version":"1.0.0","intended_use":"Tests.",
		"request":[{"name":"exam","type":"enum","public":true,"values":["heart","eye"]},
			{"name":"features","type":"numbers","keys_by":"exam",
			 "keys":{"heart":["age","sex"],"eye":["pressure"]}}],
		"answer":{"labels":["low","high"]}}`), m)
	if err != nil {
		t.Fatal(err)
	}
	const example = `  example  {"exam":"heart","features":{"age":%s}}` + "\n"
	for _, c := range []struct{ texts, want string }{
		{`{"about":1,"languages":{}}`, `risk 1.0.0: Tests.
  request  exam: enum of heart, eye, PUBLIC: it leaves the client's machine in clear
  request  features: numbers for eye pressure; for heart age, sex
  answers  low, high
` + fmt.Sprintf(example, `1,"sex":1`)},
		{
			`{"about":1,"languages":{"de":{"title":"Risiko","not_for":"Nicht für Pferde.","inputs":{
			"exam":{"label":"Organ","values":{"eye":"Auge"}},
			"age":{"label":"Alter","unit":"Jahre","min":18,"max":120,"help":"Geschätzt genügt."},
			"sex":{"values":{"10":"andere","2":"weiblich"}}},"labels":{"high":"hoch"},
			"warn_missing":true}}}`,
			`risk 1.0.0: Risiko
  about    Tests.
  limits   Nicht für Pferde.
  request  exam: enum of heart, eye, PUBLIC: it leaves the client's machine in clear
           Organ; eye = Auge
  request  features: numbers
           for eye (Auge)
             pressure
           for heart
             age  Alter (18 to 120 Jahre); Geschätzt genügt.
             sex  2 = weiblich, 10 = andere
  missing  the model accepts missing values in some or all inputs, with a notice
  answers  low, high (hoch)
` + fmt.Sprintf(example, `46,"sex":2`) + "  texts    de\n",
		},
	} {
		s, err := about.Parse([]byte(c.texts))
		if err != nil {
			t.Fatal(err)
		}
		got, err := toolchain.Describe(m, s.Words("de", m))
		if err != nil || strings.TrimSpace(got) != strings.TrimSpace(c.want) {
			t.Errorf("got\n%s\nwant\n%s\nerror %v", got, c.want, err)
		}
	}
}

// TestDescribePictures: people read that a field takes a picture, and the example has one.
func TestDescribePictures(t *testing.T) {
	m := new(abi.Manifest)
	err := json.Unmarshal([]byte(`{"name":"signs","version":"1.0.0","intended_use":"Tests.",
		"request":[{"name":"image","type":"text","max_bytes":900}],"answer":{"labels":["a"]}}`), m)
	if err != nil {
		t.Fatal(err)
	}
	s, err := about.ParseSource([]byte(`{"about":1,"languages":{"de":{"inputs":
		{"image":{"image":{"width":12,"height":12,"ground":"dark"}}}}}}`), m)
	if err != nil {
		t.Fatal(err)
	}
	text, err := toolchain.Describe(m, s.Words("en", m))
	if err != nil || !strings.Contains(text, `example  {"image":"P2 5 7 1 0`) ||
		!strings.Contains(text, "image: picture, a PNG, JPEG or PGM file of any size") {
		t.Errorf("%s, %v", text, err)
	}
}

func TestDescribeArraysAndBooleans(t *testing.T) {
	m := &abi.Manifest{Request: []abi.Field{
		{Name: "x", Type: abi.FieldArray, Length: 2}, {Name: "on", Type: abi.FieldBoolean},
	}}
	s, err := about.ParseSource([]byte(`{"about":1,"languages":{"en":{"inputs":
		{"x":{"min":2,"max":8}}}}}`), m)
	if err != nil {
		t.Fatal(err)
	}

	got, err := toolchain.Describe(m, s.Words("en", m))
	if err != nil {
		t.Fatal(err)
	}
	wantText(t, got, "x: array of 2 numbers", "(2 to 8)", "on: boolean", `{"on":true,"x":[4,4]}`)
}
