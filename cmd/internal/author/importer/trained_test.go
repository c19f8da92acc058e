package importer_test

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/internal/learn"
	"github.com/cerberus-host/cerberus/internal/recipe/follow"
	"github.com/cerberus-host/cerberus/internal/rows"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
	"github.com/cerberus-host/cerberus/sdk-wasm/braintest"
)

// TestTrained imports models that scikit-learn and XGBoost trained and exported. testdata/trained
// has a directory for each, with the library's own answer to every row.
func TestTrained(t *testing.T) {
	slowtest.Heavy(t)
	t.Parallel()
	for name, kind := range map[string]string{
		"wine": "linear", "tumour": "one layer with curves", "iris": "trees", "petal": "linear",
		"letters": "counted words", "complaint": "linear, with counted words", "shop": "trees",
		"shop walk": "trees", "iris data": "trees",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			folder, edges, _ := strings.Cut(name, " ")
			dir := filepath.Join("testdata", "trained", folder)
			answers, err := os.ReadFile(filepath.Join(dir, "answers.txt"))
			if err != nil {
				t.Fatal(err)
			}
			r := keepsAnswers(t, filepath.Join(dir, "model.onnx"), filepath.Join(dir, "rows.csv"),
				strings.Fields(string(answers)), edges)
			if r.Kind != kind {
				t.Errorf("it is %q, want %q", r.Kind, kind)
			}
		})
	}
}

// TestTrainedAfresh trains a network with a layer of squares, and imports it.
func TestTrainedAfresh(t *testing.T) {
	t.Parallel()
	random := learn.NewRandom(11)
	points := make([][]float64, 420)
	for i := range points {
		points[i] = []float64{4*random.Float64() - 2, 4*random.Float64() - 2}
	}
	const held = 120
	where := []string{"inside", "outside"}
	side := func(p []float64) int { return btoi(math.Hypot(p[0], p[1]) > 1.5) }
	task := learn.ClassTask{
		Example: func(_, i int) ([]float64, int, error) {
			p := points[held+i]
			return p, side(p), nil
		},
		Count: len(points) - held, Dim: 2, Units: 4, Classes: 2,
		Rate: 0.05, Epochs: 60, Seed: 11, Workers: 1,
	}
	net, err := task.Fit()
	if err != nil {
		t.Fatal(err)
	}
	var table strings.Builder
	table.WriteString("east,north,where\n")
	var answers []string
	for _, p := range points[:held] {
		fmt.Fprintf(&table, "%v,%v,%s\n", p[0], p[1], where[side(p)])
		scores := make([]float64, 2)
		net.Scores(p, scores)
		answers = append(answers, where[btoi(scores[1] > scores[0])])
	}
	data := filepath.Join(t.TempDir(), "rows.csv")
	if err := os.WriteFile(data, []byte(table.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	r := keepsAnswers(t, exported(t, net), data, answers, "")
	if r.Original == nil || *r.Original < 0.9 {
		t.Errorf("the network learned nothing: %s", r.Text())
	}
}

// exported writes a network as an ONNX file.
func exported(t *testing.T, net *learn.ClassNet) string {
	t.Helper()
	constant := func(name string, values []float64, shape ...int64) *format.NodeProto {
		tensor := &format.TensorProto{
			Dims: shape, DataType: proto.Int32(int32(format.TensorProto_FLOAT)),
		}
		for _, v := range values {
			tensor.FloatData = append(tensor.FloatData, float32(v))
		}
		return node("Constant", "", nil, []string{name}, &format.AttributeProto{
			Name: new("value"), Type: format.AttributeProto_TENSOR.Enum(), T: tensor,
		})
	}
	units, classes := int64(net.Units), int64(net.Classes)
	return file(t, int64(net.Dim),
		constant("in", net.In, int64(net.Dim), units), constant("offset", net.Offset, units),
		constant("out", net.Out, units, classes), constant("bias", net.Bias, classes),
		node("Gemm", "", []string{"X", "in", "offset"}, []string{"t"}),
		node("Mul", "", []string{"t", "t"}, []string{"h"}),
		node("Gemm", "", []string{"h", "out", "bias"}, []string{"scores"}),
		node("Softmax", "", []string{"scores"}, []string{"p"}),
	)
}

// keepsAnswers imports a model, and asks the Brain every row. The report has to keep the promise of
// --agree, and to say truly how many answers differ from those of the original.
func keepsAnswers(
	t *testing.T, model, data string, answers []string, edges string,
) *report.Report {
	t.Helper()
	o := options(t, model, data)
	o.Edges = edges
	o.Name = "imported"
	r, err := importer.Import(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if r.All.Share < o.Agree || r.Same.Share < o.Agree || r.All.Rows+r.Outside != len(answers) {
		t.Errorf("%d answers: %s", len(answers), r.Text())
	}
	folder := filepath.Join(o.Out, o.Name)
	text, err := os.ReadFile(filepath.Join(folder, "recipe.txt"))
	if err != nil {
		t.Fatal(err)
	}
	brain := follow.New(func() string { return string(text) })
	bench := braintest.New(t, brain, filepath.Join(folder, "manifest.json"))
	differ, refused := 0, 0
	for i, request := range requests(t, bench, data) {
		trace, err := bench.Trace([]byte(request))
		if err != nil {
			refused++
			continue
		}
		a := trace.Answer
		if a.Label != "" {
			differ += btoi(a.Label != answers[i])
			continue
		}
		want, err := strconv.ParseFloat(answers[i], 64)
		if err != nil || len(a.Numbers) != 1 || math.Abs(a.Numbers[0].Value-want) > 1e-3*math.Abs(want) {
			t.Errorf("row %d: %+v, want %s, %v", i+1, a, answers[i], err)
		}
	}
	if refused != r.Outside {
		t.Errorf("%d rows are refused, and the report has %d", refused, r.Outside)
	}
	if differ != r.All.Differ {
		t.Errorf("%d answers differ from the original's, and the report has %d", differ, r.All.Differ)
	}
	return r
}

// requests returns the rows of a table without their last column, which has the right answers.
func requests(t *testing.T, bench *braintest.Bench, data string) []string {
	t.Helper()
	raw, err := os.ReadFile(data)
	if err != nil {
		t.Fatal(err)
	}
	header, _, _ := strings.Cut(string(raw), "\n")
	truth := header[strings.LastIndex(header, ",")+1:]
	list, err := rows.Read(raw, bench.Manifest(), nil, rows.Options{Label: truth})
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, r := range list.Rows {
		if r.Err != nil {
			t.Fatal(r.Err)
		}
		out = append(out, string(r.Request))
	}
	return out
}

func btoi(b bool) int {
	if b {
		return 1
	}
	return 0
}
