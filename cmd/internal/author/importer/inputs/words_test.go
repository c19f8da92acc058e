package inputs

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
	format "github.com/cerberus-host/cerberus/proto/gen/onnx"
)

// vectorizer returns a model as skl2onnx writes a CountVectorizer. Terms are separated by commas
// and ordered by length, and the tokens of a term by "+". The nodes in after lead from counts to y.
func vectorizer(t testing.TB, pattern, terms, after string) *onnx.Model {
	t.Helper()
	var pool, starts, columns []string
	for i, term := range strings.Split(terms, ",") {
		tokens := strings.Split(term, "+")
		for len(starts) < len(tokens) {
			starts = append(starts, fmt.Sprint(len(pool)))
		}
		for _, token := range tokens {
			pool = append(pool, fmt.Sprintf("%q", token))
		}
		columns = append(columns, fmt.Sprint(i))
	}
	text := fmt.Sprintf(`opset_import {version: 17} graph {
input {name: "x" type {tensor_type {elem_type: 8 shape {dim {} dim {dim_value: 1}}}}}
output {name: "y"}
initializer {name: "one" data_type: 1 float_data: 1}
node {op_type: "StringNormalizer" input: "x" output: "lower"
  attribute {name: "case_change_action" type: STRING s: "LOWER"}}
node {op_type: "Tokenizer" domain: "com.microsoft" input: "lower" output: "tokens"
  attribute {name: "tokenexp" type: STRING s: %q}}
node {op_type: "TfIdfVectorizer" input: "tokens" output: "counts"
  attribute {name: "max_gram_length" type: INT i: %d}
  attribute {name: "pool_strings" type: STRINGS strings: [%s]}
  attribute {name: "ngram_counts" type: INTS ints: [%s]}
  attribute {name: "ngram_indexes" type: INTS ints: [%s]}}
%s}`, pattern, len(starts), strings.Join(pool, ","), strings.Join(starts, ","),
		strings.Join(columns, ","), cmp.Or(after, `node {op_type: "Identity" input: "counts" output: "y"}`))
	var p format.ModelProto
	if err := prototext.Unmarshal([]byte(text), &p); err != nil {
		t.Fatal(err)
	}
	file, _ := proto.Marshal(&p)
	m, err := onnx.Read(file)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// countedIn returns the client of a model and its repaired output for a text.
func countedIn(m *onnx.Model, text string) (*Client, []float64, error) {
	c := &Client{Inputs: m.Inputs}
	c.Columns = c.places()
	if err := c.findWords(m); err != nil {
		return nil, nil, err
	}
	if _, err := c.CountWords(m, slices.Repeat([][]Cell{{{Text: text}}}, 6)); err != nil {
		return nil, nil, err
	}
	out, err := m.Run(map[string]*onnx.Tensor{"x": {Shape: []int{1, 1}, Texts: []string{text}}}, "y")
	if err != nil {
		return nil, nil, err
	}
	return c, out["y"].Values, nil
}

// TestCounts checks the repaired model against the counts that scikit-learn gives.
func TestCounts(t *testing.T) {
	const (
		binary = `node {op_type: "Cast" input: "counts" output: "y" attribute {name: "to" type: INT i: 9}}`
		log    = `node {op_type: "Add" input: ["counts", "one"] output: "sum"}
			node {op_type: "Log" input: "sum" output: "y"}`
	)
	for _, c := range []struct {
		pattern, terms, after, text string
		want                        []float64
		line, note                  string
	}{
		{
			exportedPattern, "schon,schön,übel", "", "SCHÖN, schön: Übel",
			[]float64{0, 2, 1},
			"words f lower-full 2", `cannot produce the term "schön"`,
		},
		{exportedPattern, "не,счёт,οδος", "", "Счёт НЕ ΟΔΟΣ", []float64{1, 1, 1}, "words", "any script"},
		{exportedPattern, "na,is+film", "", "naïve is a film", []float64{0, 1}, "words", "substitute"},
		{exportedPattern, "a,na", "", "a naïve", []float64{1, 1}, `tokens f lower-full "a-zA-Z0-9_" 1 0`, ""},
		{exportedPattern, "film,the film", "", "the film", []float64{1, 1}, "words", "substitute"},
		{`[\pL\pN_]{3,}`, "été,été+chaud", "", "Été si chaud", []float64{1, 1}, "words f lower-full 3", ""},
		{`(?u)\b\w+\b`, "à,la", "", "À la", []float64{1, 1}, "words f lower-full 1", ""},
		{`\b[a-z]{2,}\b`, "ab,caf", "", "ab ab1 café", []float64{1, 0}, `words f lower-full 2 "a-z"`, ""},
		{`\S+`, "c!,οδος", "", "C!\u00a0ΟΔΟΣ", []float64{1, 1}, "tokens", ""},
		{".", "\n,a+ , +ö", "", "A \t Ö\n", []float64{1, 1, 1}, "characters f lower-full", ""},
		{exportedPattern, "film,best+film", "", "best of the film", []float64{1, 1}, "skip f", "English stop"},
		{exportedPattern, "der,gut+film", "", "gut und film", []float64{0, 0}, "words", `"und" is frequent`},
		{exportedPattern, "ja,no", binary, "ja, ja", []float64{1, 0}, "each x 0 2 once", "substitute"},
		{exportedPattern, "ja,no", log, "ja, ja", []float64{1 + math.Ln2, 0}, "log\ntimes x 0 2 0.0625", "1 + ln"},
	} {
		client, got, err := countedIn(vectorizer(t, c.pattern, c.terms, c.after), c.text)
		if err != nil {
			t.Errorf("%s with %s: %v", c.terms, c.pattern, err)
			continue
		}
		if !slices.EqualFunc(got, c.want, func(a, b float64) bool { return math.Abs(a-b) < 1e-9 }) {
			t.Errorf("%s in %q: got %v, want %v", c.terms, c.text, got, c.want)
		}
		var lines []byte
		for _, l := range client.Words[0].lines("f", 0) {
			lines = append(recipe.AppendLine(lines, l), '\n')
		}
		notes := strings.Join(client.wordNotes(), "\n")
		if !strings.Contains(string(lines), c.line) || !strings.Contains(notes, c.note) ||
			c.note == "" && notes != "" {
			t.Errorf("%s: got the lines\n%.200s\nand the notes %q, want %q and %q",
				c.terms, lines, notes, c.line, c.note)
		}
	}
}

func TestUnreachableTerms(t *testing.T) {
	for _, c := range []struct{ pattern, terms, want string }{
		{exportedPattern, "schön,e-mail", `the term "e-mail"`},
		{exportedPattern, "Film", `the term "Film"`},
		{`\S+`, "cafe\u0301", `"cafe\u0301", which cannot occur`},
		{`\w+(?:'\w+)?`, "it's", "unsupported pattern"},
		{`\b[a-z']+\b`, "it's", "unsupported pattern"},
	} {
		_, _, err := countedIn(vectorizer(t, c.pattern, c.terms, ""), "")
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %s: got %v, want %s", c.terms, c.pattern, err, c.want)
		}
	}
}

// FuzzPattern checks that every accepted pattern yields a splitter that can be used.
func FuzzPattern(f *testing.F) {
	for _, seed := range []string{
		exportedPattern, `(?u)\b\w\w+\b`, `\b[a-z]{3,}\b`, `\S+`, `[^ -]+`, `\]`, "-",
	} {
		f.Add(seed, "Ab-c ΟΔΟΣ]")
	}
	f.Fuzz(func(t *testing.T, pattern, text string) {
		words, separated := splitter{least: 1}, splitter{least: 1}
		for s, ok := range map[*splitter]bool{
			&words: words.readPattern(pattern), &separated: separated.readSeparators([]string{pattern, " "}),
		} {
			if !ok || s.least > leastMax {
				continue
			}
			for _, token := range s.function()(text) {
				if token == "" || !strings.Contains(text, token) {
					t.Errorf("%q finds %q in %q", pattern, token, text)
				}
			}
		}
	})
}
