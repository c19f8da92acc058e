package importer_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

func trial(t *testing.T, model, data, outside string) *importer.Draft {
	t.Helper()
	brain, err := importer.Convert(t.Context(), spec.Options{
		Model: model, Data: data, Agree: spec.DefaultAgree, Outside: outside,
	})
	if err != nil {
		t.Fatal(err)
	}
	return brain
}

func pipeline(t *testing.T, name, outside string) *importer.Draft {
	t.Helper()
	dir := filepath.Join("testdata", "steps", name)
	return trial(t, filepath.Join(dir, "model.onnx"), filepath.Join(dir, "rows.csv"), outside)
}

func tableFile(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// TestPipelines compares the answers to later rows with those of scikit-learn. The first later rows
// have values that the rows of the import lack, and must come with a notice.
func TestPipelines(t *testing.T) {
	t.Parallel()
	const unseen = ", a category that the model was not trained on"
	for name, c := range map[string]struct {
		ignored, notices []string
		public           string
	}{
		"numbers": {[]string{"children", "id"}, []string{"age (years) is 150, outside"}, "Binarizer"},
		"categories": {nil, []string{
			`town is "Hull"` + unseen, "sales-channel", `sales-channel is "fax"` + unseen,
			`id is "c9"` + unseen, "children is 7" + unseen, "age (years) is missing",
			"age (years) is 900, outside its usual range",
		}, "Imputer"},
		"trees": {nil, []string{
			`town is "Hull"` + unseen, "age (years) is missing", "1st income is 1000000000, outside",
		}, "MatMul"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			brain := pipeline(t, name, "")
			r := brain.Report
			if !slices.Equal(r.Ignored, c.ignored) || r.Refused > 0 ||
				!strings.Contains(strings.Join(r.Notes, "\n"), c.public) {
				t.Error(r.Text())
			}
			later, err := brain.Read(read(t, filepath.Join("testdata", "steps", name, "later.csv")))
			if err != nil {
				t.Fatal(err)
			}
			for i, row := range later.Rows {
				answer, err := brain.Ask(string(row.Request))
				notices := brain.Notices(string(row.Request))
				have, _ := answer.Get("yes")
				want, _ := strconv.ParseFloat(row.Label, 64)
				if err != nil || math.Abs(have-want) > 2e-3 {
					t.Errorf("line %d: got %v, %v; want %v", row.Line, have, err, want)
				}
				if i < len(c.notices) && !strings.Contains(strings.Join(notices, "\n"), c.notices[i]) {
					t.Errorf("line %d: got the notices %q, want %q", row.Line, notices, c.notices[i])
				}
			}
		})
	}
}

// TestWhatIsAnswered checks that the model and --outside decide which requests are refused.
func TestWhatIsAnswered(t *testing.T) {
	t.Parallel()
	const usual = `{"features": {"age (years)": 40, "погода": 1, "children": 1}, "town": "York",
		"sales-channel": "web", "plan": "small", "id": "c1"}`
	brains := map[string]*importer.Draft{}
	for _, outside := range []string{"", spec.OutsideRefuse, spec.OutsideClamp} {
		brains[outside] = pipeline(t, "categories", outside)
	}
	ask := func(outside, old, other string) (float64, string) {
		request := strings.Replace(usual, old, other, 1)
		answer, err := brains[outside].Ask(request)
		if err != nil {
			return math.NaN(), "refused: " + err.Error()
		}
		v, _ := answer.Get("yes")
		return v, strings.Join(brains[outside].Notices(request), "; ")
	}
	for _, c := range []struct{ outside, old, other, want string }{
		{"", `"small"`, `"huge"`, "is not one of large, small"},
		{"", `"plan": "small", `, "", `"plan" is missing`},
		{"", "40", "4e6", "refused: "},
		{"", `"town": "York",`, "", "town is missing, so the model answered without it"},
		{spec.OutsideRefuse, "40", "900", "is 900 but must be"},
		{spec.OutsideRefuse, `"погода": 1`, `"погода": -50`, "is -50 but must be"},
		{spec.OutsideRefuse, `"children": 1`, `"children": 7`, "not trained on"},
	} {
		if _, said := ask(c.outside, c.old, c.other); !strings.Contains(said, c.want) {
			t.Errorf("--outside %q, %s: got %q, want %q", c.outside, c.other, said, c.want)
		}
	}
	for outside, brain := range brains {
		if _, said := ask(outside, "", ""); said != "" || strings.Contains(brain.IntendedUse(), "Say") {
			t.Errorf("--outside %q: a usual request gets %q; the use is %q", outside, said, brain.IntendedUse())
		}
		sentinel, said := ask(outside, `"погода": 1`, `"погода": -99.9`)
		if absent, _ := ask(outside, `"погода": 1,`, ""); sentinel != absent {
			t.Errorf("--outside %q: got %v for the sentinel (%s), and %v without a number", outside,
				sentinel, said, absent)
		}
	}
	far, _ := ask(spec.OutsideClamp, "40", "4e6")
	if near, _ := ask(spec.OutsideClamp, "40", "900"); far != near {
		t.Errorf("two clamped ages give %v and %v", far, near)
	}
}

// TestMissingNeedsAnImputer checks a file in which a missing number would pass a comparison and
// yield an answer, although scikit-learn refuses it.
func TestMissingNeedsAnImputer(t *testing.T) {
	t.Parallel()
	edge := &format.AttributeProto{
		Name: new("threshold"), Type: format.AttributeProto_FLOAT.Enum(), F: new(float32(50)),
	}
	model := file(t, 2, node("Binarizer", "ai.onnx.ml", []string{"X"}, []string{"in"}, edge),
		summing(1, 0, 0, 1))
	brain := trial(t, model, pairs(t, func(i int) string { return fmt.Sprint(i, ",", 90-i) }), "")
	_, err := brain.Ask(`{"features": {"a": 1}}`)
	if err == nil || !strings.Contains(err.Error(), "b is missing") {
		t.Errorf("got %v", err)
	}
}

// summing returns the node that multiplies the tensor "in" with two rows of weights.
func summing(weights ...float32) *format.NodeProto {
	return node("LinearRegressor", "ai.onnx.ml", []string{"in"}, []string{"p"},
		floats("coefficients", weights...), &format.AttributeProto{
			Name: new("targets"), Type: format.AttributeProto_INT.Enum(), I: new(int64(2)),
		})
}

// pairs writes a table of the columns a and b.
func pairs(t *testing.T, row func(i int) string) string {
	t.Helper()
	content := "a,b\n"
	for i := range 90 {
		content += row(i) + "\n"
	}
	return tableFile(t, content)
}

// TestLogarithmAndIndicator has the steps that skl2onnx does not export by itself.
func TestLogarithmAndIndicator(t *testing.T) {
	t.Parallel()
	number := func(name string, v int64) *format.AttributeProto {
		return &format.AttributeProto{Name: &name, Type: format.AttributeProto_INT.Enum(), I: &v}
	}
	nan := &format.AttributeProto{
		Name: new("replaced_value_float"), Type: format.AttributeProto_FLOAT.Enum(),
		F: new(float32(math.NaN())),
	}
	model := file(t, 2,
		node("Imputer", "ai.onnx.ml", []string{"X"}, []string{"full"},
			floats("imputed_value_floats", 3, 1e6), nan),
		node("Scaler", "ai.onnx.ml", []string{"full"}, []string{"more"}, floats("offset", -1)),
		node("Log", "", []string{"more"}, []string{"log"}),
		node("IsNaN", "", []string{"X"}, []string{"gap"}),
		node("Cast", "", []string{"gap"}, []string{"flag"}, number("to", 1)),
		node("Concat", "", []string{"log", "flag"}, []string{"in"}, number("axis", 1)),
		summing(1, 0, 10, 0, 0, 1, 0, 10))
	table := pairs(t, func(i int) string { return fmt.Sprint(i, ",", i*i) })
	brain := trial(t, model, table, "")
	answer, err := brain.Ask(`{"features": {"a": 6}}`)
	if err != nil || math.Abs(answer.Numbers[0].Value-math.Log1p(6)) > 0.01 ||
		math.Abs(answer.Numbers[1].Value-math.Log1p(1e6)-10) > 0.01 {
		t.Errorf("got %+v, %v", answer, err)
	}
	_, err = brain.Ask(`{"features": {"a": -2}}`)
	if err == nil || !strings.Contains(err.Error(), "not defined for this value of a") {
		t.Errorf("the logarithm of a negative number: %v", err)
	}
}

// TestRangesIgnoreHeldOutRows puts the only large number into a held-out row.
func TestRangesIgnoreHeldOutRows(t *testing.T) {
	t.Parallel()
	model := file(t, 2, node("Identity", "", []string{"X"}, []string{"in"}), summing(1, 0, 0, 1))
	table := pairs(t, func(i int) string { return fmt.Sprint(i+400*btoi(i == 2), ",", i%17) })
	for outside, want := range map[string]int{"": 0, spec.OutsideRefuse: 1} {
		if r := trial(t, model, table, outside).Report; r.Refused != want {
			t.Errorf("--outside %q: %s", outside, r.Text())
		}
	}
}

// TestOddCells checks that the report points out a bad number, a line of totals and an empty
// column.
func TestOddCells(t *testing.T) {
	t.Parallel()
	const dir = "testdata/steps/categories/"
	lines := strings.Split(strings.TrimSpace(string(read(t, dir+"rows.csv"))), "\n")
	lines = append(slices.Insert(lines, 1, "#DIV/0!,1,1,York,web,small,c1,yes"), "9,1,1,Total,,small,c1,no")
	for i := 1; i < len(lines); i++ {
		cells := strings.Split(lines[i], ",")
		cells[6] = ""
		lines[i] = strings.Join(cells, ",")
	}
	text := trial(t, dir+"model.onnx", tableFile(t, strings.Join(lines, "\n")), "").Text()
	for _, want := range []string{"line 2", `in 1 row, such as "Total"`, `"id" has no known value`} {
		if !strings.Contains(text, want) {
			t.Errorf("the report lacks %s:\n%s", want, text)
		}
	}
}

// TestTruthColumn has a feature of True and False before the right answers, whose labels are not
// plain names.
func TestTruthColumn(t *testing.T) {
	t.Parallel()
	content := "a,b,side\n"
	for i := range 60 {
		content += fmt.Sprintf("%d,%s,%d\n", i, []string{"False", "True"}[i%2], 2*(i%2)-1)
	}
	model := file(t, 2, node("LinearClassifier", "ai.onnx.ml", []string{"X"}, []string{"label", "p"},
		floats("coefficients", 0, -4, 0, 4), floats("intercepts", 2, -2),
		texts("classlabels_strings", "-1", "1"), risk().GetAttribute()[3]))
	answer, err := trial(t, model, tableFile(t, content), "").Ask(`{"features": {"a": 3, "b": 0}}`)
	if p, _ := answer.Get("-1"); err != nil || answer.Label != "-1" || p < 0.8 {
		t.Errorf("got %+v, %v", answer, err)
	}
}

// TestFlatPicture checks that pixels share their range, although the rows leave a corner empty.
func TestFlatPicture(t *testing.T) {
	t.Parallel()
	const pixels = 32
	var names, request []string
	for i := range pixels {
		names, request = append(names, fmt.Sprint("p", i)), append(request, fmt.Sprintf(`"p%d": 9`, i))
	}
	content := strings.Join(names, ",") + "\n"
	for row := range 30 {
		content += "0"
		for i := 1; i < pixels; i++ {
			content += fmt.Sprint(",", (row+i)%17)
		}
		content += "\n"
	}
	model := file(t, pixels, node("Identity", "", []string{"X"}, []string{"in"}),
		summing(slices.Repeat([]float32{1}, 2*pixels)...))
	brain := trial(t, model, tableFile(t, content), spec.OutsideRefuse)
	if _, err := brain.Ask(`{"features": {` + strings.Join(request, ",") + "}}"); err != nil {
		t.Error(err)
	}
}

// FuzzFront traces changed pipelines. The result must be lines of a recipe, or an error.
func FuzzFront(f *testing.F) {
	var tables [][]byte
	for i, name := range []string{"numbers", "categories", "trees"} {
		model, err := os.ReadFile(filepath.Join("testdata", "steps", name, "model.onnx"))
		table, other := os.ReadFile(filepath.Join("testdata", "steps", name, "rows.csv"))
		if err != nil || other != nil {
			f.Fatal(err, other)
		}
		tables = append(tables, table)
		f.Add(model, uint8(i))
	}
	f.Fuzz(func(t *testing.T, model []byte, table uint8) {
		m, err := onnx.Read(model)
		if err != nil {
			return
		}
		rows := tables[int(table)%len(tables)]
		if err := importer.WriteFront(m, rows); err != nil && err.Error() == "" {
			t.Error("the error has no text")
		}
	})
}

// TestColumnNames changes the header of a table whose names the exporter has rewritten.
func TestColumnNames(t *testing.T) {
	t.Parallel()
	const dir = "testdata/steps/numbers/"
	lines := strings.Split(strings.TrimSpace(string(read(t, dir+"rows.csv"))), "\n")
	var twice, fewer string
	for i, line := range lines {
		twice += []string{"age [years],", "1,"}[min(i, 1)] + line + "\n"
		fewer += strings.Join(slices.Delete(strings.Split(line, ","), 5, 6), ",") + "\n"
	}
	_, err := importer.Convert(t.Context(), options(t, dir+"model.onnx", tableFile(t, twice)))
	if want := `"age [years]" and "age (years)" both match`; !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %s", err, want)
	}
	if r := trial(t, dir+"model.onnx", tableFile(t, fewer), "").Report; r.Columns != 4 {
		t.Errorf("without the column id: %s", r.Text())
	}
}

// TestNumberedInput checks that an input matches its column if the exporter has appended a number
// to its name, which it does only if another tensor has that name.
func TestNumberedInput(t *testing.T) {
	t.Parallel()
	const dir = "testdata/steps/numbers/"
	for column, imports := range map[string]bool{"variable": true, "years": false} {
		var m format.ModelProto
		if err := proto.Unmarshal(read(t, dir+"model.onnx"), &m); err != nil {
			t.Fatal(err)
		}
		input := m.GetGraph().GetInput()[0]
		for _, n := range m.GetGraph().GetNode() {
			if i := slices.Index(n.GetInput(), input.GetName()); i >= 0 {
				n.Input[i] = column + "99"
			}
		}
		input.Name = new(column + "99")
		raw, err := proto.Marshal(&m)
		if err != nil {
			t.Fatal(err)
		}
		rows := strings.Replace(string(read(t, dir+"rows.csv")), "age (years)", column, 1)
		_, err = importer.Convert(t.Context(), options(t, tableFile(t, string(raw)), tableFile(t, rows)))
		if (err == nil) != imports {
			t.Errorf("with the column %q: %v", column, err)
		}
	}
}
