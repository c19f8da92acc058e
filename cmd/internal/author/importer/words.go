package importer

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// words are the terms that a model counts in a column of texts.
type words struct {
	node   *onnx.Node
	column int
	terms  []string
	tokens recipe.Tokens
	// made is the tensor that the client makes, which stands for the text in the model: the counts,
	// or if norm is not "" the counts times the weights, divided by that norm together.
	made    string
	norm    string
	weights []float64
	// log tells that 1 + ln(n) stands for a count n before that.
	log bool
	// hidden tells that the node has the weights: then the client divides the plain counts by their
	// norm, and sends the squares, too.
	hidden bool
}

// findWords finds the nodes that count the terms of texts, and how they cut them.
func (c *client) findWords(m *onnx.Model) error {
	for _, n := range m.Nodes {
		if n.Op != "TfIdfVectorizer" {
			continue
		}
		w := &words{node: n, tokens: recipe.Tokens{Case: recipe.Exact}}
		for _, earlier := range needed(m, n.Inputs[0]) {
			if err := w.cut(earlier); err != nil {
				return err
			}
		}
		if w.tokens.Characters == "" {
			return Problem{
				fmt.Sprintf("%s has no tokenizer", n.Name), "export the vectorizer with its tokenizer",
			}
		}
		if err := w.findColumn(m, c); err != nil {
			return err
		}
		if err := w.list(); err != nil {
			return err
		}
		c.words = append(c.words, w)
	}
	return nil
}

// findColumn finds out which text is counted: each column has its own number in place of one.
func (w *words) findColumn(m *onnx.Model, c *client) error {
	var cutter *onnx.Node
	for _, n := range needed(m, w.node.Inputs[0]) {
		if n.Op == "Tokenizer" {
			cutter = n
		}
	}
	given := c.given([][]cell{c.marks()})
	read := given[cutter.Inputs[0]]
	if read == nil {
		values, err := m.Run(given, cutter.Inputs[0])
		if err != nil {
			return fmt.Errorf("evaluate %s: %w", cutter.Inputs[0], err)
		}
		read = values[cutter.Inputs[0]]
	}
	at := -1
	if len(read.Texts) == 1 {
		at = c.marked(read.Texts[0])
	}
	if at < 0 {
		return Problem{
			fmt.Sprintf("%s counts the words of several columns together", w.node.Name),
			"use one vectorizer per column, in a ColumnTransformer",
		}
	}
	col := &c.columns[at]
	if col.text {
		return Problem{
			fmt.Sprintf("%s is a second vectorizer for column %q", w.node.Name, col.name),
			"use one vectorizer per column",
		}
	}
	col.values, col.text, w.column = nil, true, at
	return nil
}

var (
	runPattern  = regexp.MustCompile(`^(?:\\b)?(?:\(\?u\))?(?:\\b)?\[([^\[\]\\]+)\]\+(?:\\b)?$`)
	wordPattern = regexp.MustCompile(`^(?:\(\?u\))?(?:\\b)?((?:\\w)+)\+(?:\\b)?$`)
)

// cut takes over how a node prepares a text.
func (w *words) cut(n *onnx.Node) error {
	switch n.Op {
	case "StringNormalizer":
		if n.Text("case_change_action", "NONE") == "LOWER" {
			w.tokens.Case = recipe.Lower
		}
		if len(n.Texts("stopwords")) > 0 {
			return Problem{
				fmt.Sprintf("%s removes stop words from the text", n.Name),
				"remove them from the vocabulary instead, as TfidfVectorizer(stop_words=...) does",
			}
		}
	case "Tokenizer":
		w.tokens.Least = n.Int("mincharnum", 1)
		pattern := n.Text("tokenexp", "")
		if run := runPattern.FindStringSubmatch(pattern); run != nil {
			w.tokens.Characters = run[1]
			return nil
		}
		if run := wordPattern.FindStringSubmatch(pattern); run != nil {
			w.tokens.Characters = "a-zA-Z0-9_"
			w.tokens.Least = max(w.tokens.Least, len(run[1])/len(`\w`))
			return nil
		}
		separators := n.Texts("separators")
		if pattern == "" && len(separators) == 1 && separators[0] == "" {
			w.tokens.Characters, w.tokens.Most = "^", 1 // each character by itself
			return nil
		}
		if pattern == "" && !slices.ContainsFunc(separators, func(s string) bool { return len(s) != 1 }) {
			w.tokens.Characters = "^" + strings.Join(separators, "")
			return nil
		}
		return Problem{
			fmt.Sprintf("%s tokenizes with the unsupported pattern %q", n.Name, pattern),
			"use a token_pattern such as [a-zA-Z0-9_]+",
		}
	}
	return nil
}

// list writes the terms in the order of their counts.
func (w *words) list() error {
	n := w.node
	between := " "
	if w.tokens.Most == 1 {
		between = ""
	}
	pool, starts, places := n.Texts("pool_strings"), n.Ints("ngram_counts"), n.Ints("ngram_indexes")
	if n.Text("mode", "TF") != "TF" || n.Int("max_skip_count", 0) != 0 || len(pool) == 0 {
		return Problem{
			fmt.Sprintf("%s uses an unsupported counting mode", n.Name), "count words one by one",
		}
	}
	w.terms = make([]string, len(places))
	next := 0
	for i, start := range starts {
		end := len(pool)
		if i+1 < len(starts) {
			end = starts[i+1]
		}
		for at := start; at+i < end; at += i + 1 {
			if next >= len(places) || places[next] < 0 || places[next] >= len(w.terms) {
				return Problem{What: fmt.Sprintf("%s has terms without a valid output index", n.Name)}
			}
			w.terms[places[next]] = strings.Join(pool[at:at+i+1], between)
			next++
		}
	}
	return nil
}

// countShift is that of counts that are not divided by their norm: none may be above 1.
const countShift = 8

// shift is that of what the client makes of the counts.
func (w *words) shift() int {
	if w.norm != "" {
		return 0
	}
	return countShift
}

// slots are those of the terms, and of their squares if the node needs them.
func (w *words) slots() []slot {
	var out []slot
	for i, term := range w.terms {
		out = append(out, slot{
			kind: slotTerm, column: w.column, value: term, shift: w.shift(), of: i,
		})
	}
	for i := 0; w.hidden && i < len(w.terms); i++ {
		out = append(out, slot{kind: slotSquare, column: w.column, of: i})
	}
	return out
}

// lines say how the client counts, from a slot on.
func (w *words) lines(field string, first int) []recipe.Line {
	n := len(w.terms)
	w.tokens.Field = field
	to := recipe.Place{Vector: inputVector, Slot: first}
	out := []recipe.Line{
		&w.tokens, &recipe.Terms{To: to, Shift: w.shift(), Field: field, Terms: w.terms},
	}
	if w.log {
		out = append(out, &recipe.Each{At: to, Count: n, Function: recipe.Log})
	}
	if w.weights != nil && !w.hidden {
		out = append(out, &recipe.TimesElements{At: to, Count: n, Numbers: w.weights})
	}
	if w.norm != "" {
		out = append(out, &recipe.Norm{At: to, Count: n, Norm: w.norm})
	}
	if w.hidden {
		out = append(out, &recipe.Squares{
			To: recipe.Place{Vector: inputVector, Slot: first + n}, Count: n, From: to,
		})
	}
	return out
}

// plain returns the counts divided by their norm, of what they are with the weights.
func (w *words) plain(counts []float64) []float64 {
	out, sum := make([]float64, len(counts)), 0.0
	for i, v := range counts {
		out[i] = v / w.weights[i]
		sum += out[i] * out[i]
	}
	for i := range out {
		out[i] /= max(math.Sqrt(sum), 0x1p-100)
	}
	return out
}

// over is what the client divides the scores by: the root of the sum of the weights times its
// vector, which has squares. offset is added after that.
type over struct {
	weights, offset []float64
	// gain is what the client multiplies the sum with, least the smallest that there can be.
	gain, least float64
}

// hides reports whether the weights of words can stay on the node: the model is linear in the words
// of one text alone.
func (s *search) hides(c *client) bool {
	return len(c.columns) == 1 && len(c.words) == 1 && c.words[0].weights != nil &&
		c.words[0].norm == recipe.NormL2 && len(s.network.layers) == 1
}

// hideWeights makes the network of the plain counts and their squares.
func (s *search) hideWeights(t *table) *fitted {
	w := t.client.words[0]
	w.hidden = true
	after := s.network.layers[0].arguments[0]
	t.client.slots = w.slots()
	p := after.parts[0]
	last := p.widened(len(t.client.slots))
	for i := range last.weights {
		if at := i % last.cols; at < p.cols {
			last.weights[i] *= w.weights[at]
		}
	}
	f := &fitted{gain: 1, limit: math.Inf(1)}
	f.over = &over{offset: after.offset, weights: make([]float64, last.cols)}
	for i, v := range w.weights {
		f.over.weights[p.cols+i] = v * v
	}
	score := affineMap{parts: []matrix{last}, offset: make([]float64, len(after.offset))}
	f.layers = []fittedLayer{{kind: stepScores, arguments: []affineMap{score}}}
	s.x = t.client.vectors(t.rows)
	f.fitScores(s.x)
	return f
}
