package importer_test

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

func firms(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("firm %02d", i))
	}
	return names
}

// listModel returns a sealed model that gives some of 40 employers the feature 1, and the others
// the feature otherwise. last reads that feature as "flag".
func listModel(
	t *testing.T, listed []string, otherwise float32, last *format.NodeProto,
) spec.Options {
	t.Helper()
	values := slices.Repeat([]float32{1}, len(listed))
	if len(listed) == 40 {
		values[0] = 0 // The scores must vary.
	}
	encoder := node("LabelEncoder", "ai.onnx.ml", []string{"employer"}, []string{"flag"},
		texts("keys_strings", listed...),
		floats("values_floats", values...),
		&format.AttributeProto{
			Name: new("default_float"), Type: format.AttributeProto_FLOAT.Enum(), F: &otherwise,
		})

	var model format.ModelProto
	if err := proto.Unmarshal(read(t, file(t, 1, encoder, last)), &model); err != nil {
		t.Fatal(err)
	}
	model.Graph.Input[0] = value("employer", format.TensorProto_STRING, 1)
	raw, err := proto.Marshal(&model)
	if err != nil {
		t.Fatal(err)
	}
	return sealed(writeInputs(t, raw, "employer\n"+strings.Join(firms(40), "\n")))
}

func flagStump() *format.NodeProto {
	stump := &split{mode: "GT", threshold: 0.5, yes: leafOf(5), no: leafOf(0)}
	return regressor([]*split{stump}, "flag", "p")
}

func flagLine() *format.NodeProto {
	return node("LinearRegressor", "ai.onnx.ml", []string{"flag"}, []string{"p"},
		floats("coefficients", 5), floats("intercepts", 0))
}

func vocabularyFile(t *testing.T, names []string) string {
	t.Helper()
	raw, err := json.Marshal(map[string][]string{"employer": names})
	if err != nil {
		t.Fatal(err)
	}
	return tableFile(t, string(raw))
}

func warns(d *importer.Draft, text string) bool {
	return strings.Contains(strings.Join(d.Warnings, "\n"), text)
}

func TestPublishedNames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		listed, vocabulary int
		warning            string
	}{
		{3, 0, `only the special names of "employer" ("firm 00", "firm 01", "firm 02"), and 37 of 40`},
		{3, 3, "only the special names"},
		{38, 0, "only the special names"},
		{40, 0, "identify 40 of 40 rows"},
		{40, 39, `the vocabulary lacks ("firm 39")`},
	} {
		o := listModel(t, firms(c.listed), 0, flagStump())
		if c.vocabulary > 0 {
			o.Categories = vocabularyFile(t, firms(c.vocabulary))
		}

		d := converted(t, o)
		line := fmt.Sprintf(`%d public names of "employer": "firm 00", `, c.listed)
		if !strings.Contains(d.Text(), line) || !warns(d, c.warning) ||
			!slices.Equal(d.Names[0].Names, firms(c.listed)) || d.Names[0].Special != (c.listed < 40) {
			t.Errorf("%+v: %s", c, d.Text())
		}
	}
}

func TestVocabularyHidesSpecialNames(t *testing.T) {
	t.Parallel()
	listed := []string{"firm 31", "firm 17", "firm 20"}
	for kind, o := range map[string]spec.Options{
		"trees":           listModel(t, listed, 0, flagStump()),
		"trees with gaps": listModel(t, listed, float32(math.NaN()), flagStump()),
		"grid":            onGrid(listModel(t, listed, float32(math.NaN()), flagStump())),
		"linear":          listModel(t, listed, 0, flagLine()),
	} {
		o.Categories = vocabularyFile(t, firms(50))
		d := converted(t, o)
		if !slices.Equal(d.Names[0].Names, firms(50)) || warns(d, "names") {
			t.Errorf("%s: %s", kind, d.Text())
		}

		public, _ := d.Parts(t)
		if strings.Count(public, "firm 17") != strings.Count(public, "firm 18") {
			t.Errorf("%s: the module shows a special name: %s", kind, public)
		}
		for name, want := range map[string]float64{"firm 17": 5, "firm 18": 0, "firm 49": 0, "x": 0} {
			got, err := d.Ask(fmt.Sprintf(`{"employer":%q}`, name))
			if err != nil || math.Abs(got.Numbers[0].Value-want) > 0.01 {
				t.Errorf("%s, %s: got %v, %v; want %v", kind, name, got, err, want)
			}
		}
	}
}

func TestPublishedCodes(t *testing.T) {
	t.Parallel()
	encoder := node("LabelEncoder", "ai.onnx.ml", []string{"X"}, []string{"flag"},
		floats("keys_floats", 2, 3), floats("values_floats", 1, 1), &format.AttributeProto{
			Name: new("default_float"), Type: format.AttributeProto_FLOAT.Enum(), F: new(float32(0)),
		})
	table := tableFile(t, "branch\n"+strings.Repeat("1\n2\n3\n4\n", 10))

	for exposed, last := range map[bool]*format.NodeProto{false: flagStump(), true: flagLine()} {
		o := sealed(options(t, file(t, 1, encoder, last), table))
		if d := converted(t, o); !warns(d, `only the special names of "branch" ("2", "3")`) {
			t.Error(d.Text())
		}

		o.Categories = tableFile(t, `{"branch": [1, 2, "3.0", 4]}`)
		d := converted(t, o)
		if len(d.Names[0].Names) != 4 || warns(d, "special names") != exposed {
			t.Error(d.Text(), d.Recipe().Text())
		}
	}
}

func TestInvalidVocabulary(t *testing.T) {
	t.Parallel()
	o := listModel(t, firms(3), 0, flagStump())
	for text, want := range map[string]string{
		`["firm"]`:             "cannot be read",
		`{"job": []}`:          "no column of the model",
		`{"employer": [null]}`: "neither a text nor a number",
	} {
		o.Categories = tableFile(t, text)
		_, err := importer.Convert(t.Context(), o)
		wantRefusal(t, err, want)
	}
}

// TestComparedNumbers has a list of codes without an encoder. A rounded number, as in an offset, is
// no code.
func TestComparedNumbers(t *testing.T) {
	t.Parallel()
	table := tableFile(t, "branch\n"+strings.Repeat("1\n2\n3\n4\n", 10))
	for first, want := range map[string]bool{"Identity": true, "Round": false} {
		model := file(t, 1, constant("two", reals(2), 1), constant("four", reals(4), 1),
			node(first, "", []string{"X"}, []string{"code"}),
			node("Equal", "", []string{"code", "two"}, []string{"a"}),
			node("Equal", "", []string{"code", "four"}, []string{"b"}),
			node("Or", "", []string{"a", "b"}, []string{"either"}),
			node("Cast", "", []string{"either"}, []string{"flag"}, integer("to", 1)), flagStump())

		d := converted(t, sealed(options(t, model, table)))
		if warns(d, `shows the special names of "branch"`) != want || (d.Names != nil) != want {
			t.Errorf("%s: %s", first, d.Text())
		}
	}
}
