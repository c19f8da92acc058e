package gateway

import (
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/jsonschema-go/jsonschema"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
)

// shippedSource returns the manifest and the texts of a Brain in plugins.
func shippedSource(t *testing.T, name string) (*abi.Manifest, *about.Section) {
	t.Helper()
	read := func(file string) []byte {
		raw, err := os.ReadFile("../../../plugins/" + name + "/" + file)
		if err != nil {
			t.Fatal(err)
		}
		return raw
	}
	m := new(abi.Manifest)
	if err := json.Unmarshal(read("manifest.json"), m); err != nil {
		t.Fatal(err)
	}
	texts, err := about.ParseSource(read("about.json"), m)
	if err != nil {
		t.Fatal(err)
	}
	return m, texts
}

// validateRequest checks a request against a schema with an independent implementation.
func validateRequest(t *testing.T, s *Schema, request []byte) error {
	t.Helper()
	text, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var schema jsonschema.Schema
	if err := json.Unmarshal(text, &schema); err != nil {
		t.Fatal(err)
	}
	resolved, err := schema.Resolve(nil)
	if err != nil {
		t.Fatal(err)
	}
	var value any
	if err := json.Unmarshal(request, &value); err != nil {
		t.Fatalf("%q: %v", request, err)
	}
	return resolved.Validate(value)
}

// TestSchemaAgreesWithClient: the schema accepts the canonical requests that the client accepts.
func TestSchemaAgreesWithClient(t *testing.T) {
	m, texts := shippedSource(t, "medical")
	m.Request = append(m.Request,
		abi.Field{Name: "note", Type: abi.FieldText, MaxBytes: 4, Optional: true},
		abi.Field{Name: "dose", Type: abi.FieldNumber, Optional: true},
		abi.Field{Name: "level", Type: abi.FieldNumber, Optional: true},
		abi.Field{Name: "x", Type: abi.FieldArray, Length: 2, Optional: true},
		abi.Field{Name: "on", Type: abi.FieldBoolean, Optional: true})
	inputs := texts.Languages["en"].Inputs
	inputs["x"] = about.Input{Range: about.Range{Max: new(1.0)}}
	inputs["dose"] = about.Input{Range: about.Range{Min: new(1.0), Missing: new(0.0)}}
	inputs["level"] = about.Input{Range: about.Range{Max: new(1.0), Advisory: true}}
	schema := requestSchema(m, texts.Words("de", m))
	const heart = `{"exam":"heart","features":`
	for request, want := range map[string]bool{
		heart + `{"age":120,"sex":1}}`: true, heart + `{"age":121}}`: false,
		heart + `{"age":1}}`: false, heart + `{"age":"67"}}`: false,
		heart + `{"agee":67}}`: false, heart + `{"radius_mean":10}}`: false,
		heart + `{},"note":"four"}`: true, heart + `{},"note":"seven"}`: false,
		heart + `{},"dose":0}`: true, heart + `{},"dose":0.5}`: false,
		heart + `{},"level":9}`: true, heart + `{},"other":1}`: false,
		heart + `{},"x":[0,1]}`: true, heart + `{},"x":[0,2]}`: false,
		heart + `{},"x":[0]}`: false, heart + `{},"x":[0,0,0]}`: false,
		heart + `{},"on":false}`: true, heart + `{},"on":0}`: false,
		`{"exam":"breast","features":{"radius_mean":10}}`: true,
		`{"exam":"liver","features":{}}`:                  false,
		`{"exam":"heart"}`:                                false,
	} {
		parsed, err := hostcall.ParseRequest(m, []byte(request))
		if err == nil {
			err = texts.CheckNumbers(m, parsed.Number)
		}
		invalid := validateRequest(t, schema, []byte(request))
		if (err == nil) != want || (invalid == nil) != want {
			t.Errorf("%s: client: %v; schema: %v", request, err, invalid)
		}
	}
}

func TestExamplesOfShippedBrains(t *testing.T) {
	for _, name := range []string{"digits", "medical", "sentiment"} {
		m, texts := shippedSource(t, name)
		d := newDescription(m, texts.Words("ja", m), texts.Words("", m))
		if err := validateRequest(t, d.Schema, d.Example); err != nil {
			t.Errorf("%s: %s: %v", name, d.Example, err)
		}
	}
}

func TestDescriptionOfVariants(t *testing.T) {
	m, texts := shippedSource(t, "medical")
	words := texts.Words("", m)
	d := newDescription(m, words, words)
	if !slices.Equal(d.PublicFields, []string{"exam"}) || len(d.Columns) != 44 ||
		len(d.Classes) != 4 || len(d.Variants) != 2 {
		t.Fatalf("%+v", d)
	}
	heart := d.Variants[1]
	if heart.When["exam"] != "heart" || len(heart.Columns) != 14 || len(heart.Classes) != 2 ||
		!slices.Equal(heart.Columns[:3], []string{"exam", "age", "sex"}) {
		t.Errorf("%+v", heart)
	}
	fields := d.Schema.Properties
	if !strings.Contains(fields["exam"].Description, "Sent in clear.") ||
		!strings.Contains(fields["features"].Properties["sex"].Description, "0 = female") {
		t.Errorf("%+v, %+v", fields["exam"], fields["features"].Properties["sex"])
	}
	words.Inputs["age"] = about.Input{Example: "400", Range: words.Inputs["age"].Range}
	if example := exampleRequest(m, words); example != nil {
		t.Errorf("an example outside its range: %s", example)
	}
}
