package inputs

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/graph"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/onnx"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// Words are the terms that a model counts in a column of texts.
type Words struct {
	// node counts the terms among the tokens that tokenizer makes.
	node, tokenizer *onnx.Node
	normalizers     []*onnx.Node
	Column          int
	field           string
	Terms           []string
	splitter        splitter
	stop            []string
	// made is the tensor that the client computes, which stands for the text in the model. It holds
	// the counts, or a function of each. If Norm is not "", they are then multiplied by the weights
	// and divided by that norm.
	made     string
	function string // "", [recipe.Once] or [recipe.Log]
	Norm     string
	Weights  []float64
	// Hidden reports that the weights stay on the node. The client then divides the plain counts by
	// their norm, and sends the squares too.
	Hidden bool
	// notes say where the Brain follows scikit-learn instead of the file.
	notes []string
}

// findWords finds the nodes that count the terms of texts. Where the file only approximates how
// scikit-learn splits a text, it repairs the model.
func (c *Client) findWords(m *onnx.Model) error {
	for _, n := range m.Nodes {
		if n.Op != "TfIdfVectorizer" {
			continue
		}

		w := &Words{node: n}
		if err := w.findTokenizer(m); err != nil {
			return err
		}
		if err := w.findColumn(m, c); err != nil {
			return err
		}
		if err := w.list(); err != nil {
			return err
		}

		if err := w.matchVocabulary(); err != nil {
			return err
		}

		w.repair()
		c.Words = append(c.Words, w)
	}
	return nil
}

// findTokenizer reads the nodes that prepare a text for counting.
func (w *Words) findTokenizer(m *onnx.Model) (err error) {
	lower := false
	for _, n := range graph.Needed(m, w.node.Inputs[0]) {
		switch action := n.Text("case_change_action", "NONE"); {
		case n.Op == "Tokenizer" && w.tokenizer == nil:
			w.tokenizer = n
			w.splitter, err = splitterOf(n)
			if err != nil {
				return err
			}
		case n.Op == "StringNormalizer" && w.tokenizer == nil && action != "UPPER":
			// Before the tokenizer its stop words could only remove whole rows, which scikit-learn
			// never does. The repaired tokenizer changes the case.
			lower = lower || action == "LOWER"
			w.normalizers = append(w.normalizers, n)
		case n.Op == "Tokenizer" || n.Op == "StringNormalizer":
			return spec.Problem{
				What: fmt.Sprintf("%s prepares text in an unsupported way", n.Name),
				Try:  "use a TfidfVectorizer or a CountVectorizer",
			}
		}
	}

	if w.tokenizer == nil {
		return spec.Problem{
			What: fmt.Sprintf("%s has no tokenizer", w.node.Name),
			Try:  "export the vectorizer with its tokenizer",
		}
	}

	w.splitter.lower = lower
	return nil
}

// findColumn finds the column whose words are counted.
func (w *Words) findColumn(m *onnx.Model, c *Client) error {
	columns, err := c.textColumns(m, w.tokenizer.Inputs[0])
	if err != nil {
		return err
	}

	if len(columns) != 1 || columns[0] < 0 {
		return spec.Problem{
			What: fmt.Sprintf("%s counts the words of several columns together", w.node.Name),
			Try:  "use one vectorizer per column, in a ColumnTransformer",
		}
	}

	col := &c.Columns[columns[0]]
	if col.Text {
		return spec.Problem{
			What: fmt.Sprintf("%s is a second vectorizer for column %q", w.node.Name, col.Name),
			Try:  "use one vectorizer per column",
		}
	}

	col.Values, col.Text, w.Column, w.field = nil, true, columns[0], col.Name
	return nil
}

// list sets the terms, in the order of their counts.
func (w *Words) list() error {
	n := w.node
	pool := n.Texts("pool_strings")
	starts := n.Ints("ngram_counts")
	places := n.Ints("ngram_indexes")
	if n.Text("mode", "TF") != "TF" || n.Int("max_skip_count", 0) != 0 || len(pool) == 0 {
		return spec.Problem{
			What: fmt.Sprintf("%s uses an unsupported counting mode", n.Name), Try: "count words one by one",
		}
	}

	w.Terms = make([]string, len(places))
	shortest := n.Int("min_gram_length", 1)
	longest := n.Int("max_gram_length", 1)
	next := 0
	for i, start := range starts {
		end := len(pool)
		if i+1 < len(starts) {
			end = starts[i+1]
		}
		if start < 0 || end > len(pool) || start < end && (i+1 < shortest || i+1 > longest) {
			return spec.Problem{What: fmt.Sprintf("%s has terms of an invalid length", n.Name)}
		}

		for at := start; at+i < end; at += i + 1 {
			if next >= len(places) || places[next] < 0 || places[next] >= len(w.Terms) {
				return spec.Problem{What: fmt.Sprintf("%s has terms without a valid output index", n.Name)}
			}
			w.Terms[places[next]] = strings.Join(pool[at:at+i+1], w.splitter.separator())
			next++
		}
	}

	return nil
}

// SmallerVocabulary is the advice for a model that counts too many terms.
const SmallerVocabulary = "use a smaller vocabulary, such as TfidfVectorizer(max_features=5000)"

// matchVocabulary makes sure that the splitter can produce every term. If the file's pattern is a
// substitute for scikit-learn's default, it takes that default.
func (w *Words) matchVocabulary() error {
	if size := len(strings.Join(w.Terms, `" "`)); size > recipe.BytesMax {
		return spec.Problem{
			What: fmt.Sprintf("the vocabulary of %q takes %d KB; the limit is %d KB",
				w.field, size>>10, recipe.BytesMax>>10),
			Try: SmallerVocabulary,
		}
	}

	if slices.ContainsFunc(w.Terms, func(term string) bool { return strings.Count(term, " ") >= 16 }) {
		return spec.Problem{
			What: fmt.Sprintf("the vocabulary of %q has terms of more than 16 words", w.field),
			Try:  "use a smaller ngram_range",
		}
	}

	term, unreachable := w.splitter.unreachable(w.Terms)
	standard := splitter{kind: splitWords, lower: w.splitter.lower, least: 2}
	other, unexplained := standard.unreachable(w.Terms)
	pattern := w.tokenizer.Text("tokenexp", "")
	const train = "train the vectorizer with its default tokenizer, on text in Unicode's form NFC"
	switch {
	case !unexplained && !w.splitter.characters() && (unreachable || pattern == exportedPattern):
		why := "the file's pattern " + pattern + " is the exporter's substitute for that"
		if unreachable {
			why = fmt.Sprintf("the file's own tokenizer cannot produce the term %.80q", term)
		}
		w.splitter = standard
		w.notes = append(w.notes, fmt.Sprintf("%q is split as scikit-learn does, into words of two or "+
			"more letters or digits of any script: %s", w.field, why))
	case unreachable:
		if _, both := w.splitter.unreachable([]string{other}); both && unexplained {
			term = other
		}
		return spec.Problem{
			What: fmt.Sprintf("the vocabulary of %q has the term %.80q, which the file's tokenizer cannot "+
				"produce, and scikit-learn's default one does not explain the vocabulary either", w.field,
				term),
			Try: train,
		}
	}

	for _, term := range w.Terms {
		if !w.splitter.characters() && !norm.NFC.IsNormalString(term) {
			return spec.Problem{
				What: fmt.Sprintf(
					"the vocabulary of %q has the term %+.80q, which cannot occur, since clients "+
						"normalise text", w.field, term),
				Try: train,
			}
		}
	}

	return nil
}

// repair makes the model use the splitter and the terms. The terms are set too, because skl2onnx
// stores an n-gram as one token if one of its words is not a term.
func (w *Words) repair() {
	for _, n := range w.normalizers {
		n.Bypass()
	}

	w.tokenizer.SetSplit(w.splitter.function())
	if w.splitter.kind != splitWords {
		return
	}

	terms := make([][]string, len(w.Terms))
	for i, term := range w.Terms {
		terms[i] = strings.Split(term, " ")
	}

	w.node.SetTerms(terms)
}

// wordNotes returns the report's notes on counted words.
func (c *Client) wordNotes() (notes []string) {
	for _, w := range c.Words {
		notes = append(notes, w.notes...)
		if w.Weights != nil && !w.Hidden {
			notes = append(notes, fmt.Sprintf("the weight of each term of %q (idf) is public, because "+
				"clients multiply by it", w.field))
		}
	}
	return notes
}

// shift returns the power of two that brings the client's numbers for the terms into [-1, 1].
func (w *Words) shift() int {
	switch {
	case w.Norm != "" || w.function == recipe.Once:
		return 0
	case w.function == recipe.Log:
		return 4 // no text has e^15 words
	default:
		return 8
	}
}

// Slots returns the slots of the terms, and of their squares if the node needs them.
func (w *Words) Slots() []Slot {
	var out []Slot
	for i, term := range w.Terms {
		out = append(out, Slot{
			Kind: SlotTerm, Column: w.Column, Value: term, Shift: w.shift(), Of: i,
		})
	}

	for i := 0; w.Hidden && i < len(w.Terms); i++ {
		out = append(out, Slot{Kind: SlotSquare, Column: w.Column, Of: i})
	}

	return out
}

// lines returns the recipe's lines that count the terms, from the slot first on.
func (w *Words) lines(field string, first int) []recipe.Line {
	n := len(w.Terms)
	to := recipe.Place{Vector: VectorName, Slot: first}
	out := []recipe.Line{w.splitter.line(field)}
	if w.stop != nil {
		out = append(out, &recipe.Skip{Field: field, Words: w.stop})
	}

	terms := &recipe.Terms{To: to, Field: field, Terms: w.Terms}
	out = append(out, terms)
	if w.function == "" {
		terms.Shift = w.shift()
	} else {
		out = append(out, &recipe.Each{At: to, Count: n, Function: w.function})
	}

	if shift := w.shift() - terms.Shift; shift != 0 {
		out = append(out, &recipe.TimesElements{
			At: to, Count: n, Numbers: []float64{math.Ldexp(1, -shift)},
		})
	}
	if w.Weights != nil && !w.Hidden {
		out = append(out, &recipe.TimesElements{At: to, Count: n, Numbers: w.Weights})
	}

	if w.Norm != "" {
		out = append(out, &recipe.Norm{At: to, Count: n, Norm: w.Norm})
	}

	if w.Hidden {
		out = append(out, &recipe.Squares{
			To: recipe.Place{Vector: VectorName, Slot: first + n}, Count: n, From: to,
		})
	}
	return out
}

// plain removes the weights from weighted counts, and normalises the result.
func (w *Words) plain(counts []float64) []float64 {
	out := make([]float64, len(counts))
	sum := 0.0
	for i, v := range counts {
		out[i] = v / w.Weights[i]
		sum += out[i] * out[i]
	}

	for i := range out {
		out[i] /= max(math.Sqrt(sum), 0x1p-100)
	}

	return out
}
