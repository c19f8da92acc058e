package onnx

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

// toText writes numbers as onnxruntime does: eight digits for floating point.
func (r *runner) toText(t *Tensor, whole bool) (*Tensor, error) {
	if t.Texts != nil {
		return t, nil
	}
	to, err := r.texts(t.Shape...)
	if err != nil {
		return nil, err
	}
	for i, x := range t.Values {
		switch {
		case whole:
			to.Texts[i] = strconv.FormatInt(int64(x), 10)
		case math.IsNaN(x):
			to.Texts[i] = "NaN"
		case math.IsInf(x, 0):
			to.Texts[i] = strings.TrimPrefix(strings.ToUpper(fmt.Sprintf("%f", x)), "+")
		default:
			to.Texts[i] = strconv.FormatFloat(x, 'g', 8, 64)
		}
	}
	return to, nil
}

func (r *runner) toNumbers(t *Tensor) (*Tensor, error) {
	to, err := r.tensor(t.Shape...)
	if err != nil {
		return nil, err
	}
	for i, text := range t.Texts {
		if to.Values[i], err = strconv.ParseFloat(strings.TrimSpace(text), 64); err != nil {
			return nil, fmt.Errorf("string %.40q is not a number", text)
		}
	}
	return to, nil
}

// stringNormalizer is StringNormalizer: another case, and words left out.
func stringNormalizer(_ *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	change := func(s string) string { return s }
	switch n.Text("case_change_action", "NONE") {
	case "LOWER":
		change = strings.ToLower
	case "UPPER":
		change = strings.ToUpper
	}
	stop := map[string]bool{}
	exact := n.Int("is_case_sensitive", 0) == 1
	for _, word := range n.Texts("stopwords") {
		if !exact {
			word = strings.ToLower(word)
		}
		stop[word] = true
	}
	list := make([]string, 0, len(in[0].Texts))
	for _, text := range in[0].Texts {
		word := text
		if !exact {
			word = strings.ToLower(word)
		}
		if !stop[word] {
			list = append(list, change(text))
		}
	}
	if len(stop) == 0 {
		return []*Tensor{{Shape: in[0].Shape, Texts: list}}, nil
	}
	if len(list) == 0 {
		list = []string{""}
	}
	shape := []int{len(list)}
	if len(in[0].Shape) == 2 {
		shape = []int{1, len(list)}
	}
	return []*Tensor{{Shape: shape, Texts: list}}, nil
}

// tokenizer is the Tokenizer of onnxruntime: the words of each text, filled up to equal numbers.
func tokenizer(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	cut, err := cutter(n)
	if err != nil {
		return nil, err
	}
	marks := n.Int("mark", 0) == 1
	all, most := make([][]string, len(in[0].Texts)), 0
	for i, text := range in[0].Texts {
		if err := cmp.Or(r.stopped(), r.spend(len(text), 64)); err != nil {
			return nil, err
		}
		all[i] = cut(text)
		if marks {
			all[i] = append(append([]string{"\x02"}, all[i]...), "\x03")
		}
		most = max(most, len(all[i]))
	}
	to, err := r.texts(append(slices.Clone(in[0].Shape), most)...)
	if err != nil {
		return nil, err
	}
	fill(to.Texts, n.Text("pad_value", ""))
	for i, words := range all {
		copy(to.Texts[i*most:], words)
	}
	return []*Tensor{to}, nil
}

// cutter returns the function that splits a text into the tokens of a Tokenizer.
func cutter(n *Node) (func(string) []string, error) {
	if split, ok := n.attributes["split"].(func(string) []string); ok {
		return split, nil
	}
	split, err := splitter(n)
	least := max(1, n.Int("mincharnum", 1))
	short := func(token string) bool { return utf8.RuneCountInString(token) < least }
	return func(s string) []string { return slices.DeleteFunc(split(s), short) }, err
}

// splitter compiles the pattern of a Tokenizer: either one for tokens, or one for separators.
func splitter(n *Node) (func(string) []string, error) {
	if pattern := n.Text("tokenexp", ""); pattern != "" {
		words, err := regexp.Compile(pattern)
		if err != nil {
			return nil, fmt.Errorf("invalid token pattern: %w", err)
		}
		words.Longest() // as in onnxruntime
		return func(s string) []string { return words.FindAllString(s, -1) }, nil
	}
	separators := n.Texts("separators")
	if len(separators) == 0 {
		return nil, errors.New("it has neither a token pattern nor separators")
	}
	if len(separators) == 1 && separators[0] == "" {
		return func(s string) []string { return strings.Split(s, "") }, nil
	}
	pattern, err := regexp.Compile(strings.Join(separators, "|"))
	if err != nil {
		return nil, fmt.Errorf("invalid separators: %w", err)
	}
	return func(s string) []string { return pattern.Split(s, -1) }, nil
}

// grams are the known runs of words of a TfIdfVectorizer, and the column that counts each.
type grams struct {
	columns  map[string]int
	width    int
	min, max int
	skip     int
}

func gramsOf(n *Node) (*grams, error) {
	g := &grams{
		columns: map[string]int{}, min: n.Int("min_gram_length", 1), max: n.Int("max_gram_length", 1),
		skip: n.Int("max_skip_count", 0),
	}
	pool := n.Texts("pool_strings")
	for _, id := range n.Ints("pool_int64s") {
		pool = append(pool, strconv.Itoa(id))
	}
	starts, columns := n.Ints("ngram_counts"), n.Ints("ngram_indexes")
	if g.min < 1 || g.max < g.min || g.max > 32 || g.skip < 0 || g.skip > 32 {
		return nil, fmt.Errorf("unsupported n-gram range %d to %d with skip count %d",
			g.min, g.max, g.skip)
	}
	next := 0
	for i, start := range starts {
		end, length := len(pool), i+1
		if i+1 < len(starts) {
			end = starts[i+1]
		}
		if start < 0 || end > len(pool) || end < start || (end-start)%length != 0 {
			return nil, errors.New("the vocabulary has the wrong length")
		}
		for at := start; at < end; at += length {
			if next >= len(columns) || columns[next] < 0 || columns[next] >= 1<<26 {
				return nil, errors.New("a vocabulary entry has no output index")
			}
			g.columns[strings.Join(pool[at:at+length], "\x00")] = columns[next]
			g.width = max(g.width, columns[next]+1)
			next++
		}
	}
	if next != len(columns) {
		return nil, fmt.Errorf("%d output indexes for %d vocabulary entries", len(columns), next)
	}
	return g, nil
}

// count adds up how often each known run is in a list of words.
func (g *grams) count(words []string, to []float64) {
	for length := g.min; length <= g.max; length++ {
		gaps := g.skip + 1
		if length == 1 {
			gaps = 1
		}
		for gap := 1; gap <= gaps; gap++ {
			run := make([]string, length)
			for first := 0; first+(length-1)*gap < len(words); first++ {
				for i := range run {
					run[i] = words[first+i*gap]
				}
				if column, ok := g.columns[strings.Join(run, "\x00")]; ok {
					to[column]++
				}
			}
		}
	}
}

// tfIdf is TfIdfVectorizer.
func tfIdf(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	g, err := gramsOf(n)
	if err != nil {
		return nil, err
	}
	x, err := r.toText(in[0], true)
	if err != nil {
		return nil, err
	}
	rows, length, shape := 1, count(x.Shape), []int{g.width}
	if len(x.Shape) > 1 {
		rows, length = x.Shape[0], count(x.Shape[1:])
		shape = []int{rows, g.width}
	}
	weights, mode := n.Floats("weights"), n.Text("mode", "TF")
	if len(weights) > 0 && len(weights) != len(n.Ints("ngram_indexes")) {
		return nil, errors.New("the list of weights has the wrong length")
	}
	to, err := r.tensor(shape...)
	if err != nil || len(to.Values) == 0 {
		return one(to, err)
	}
	weight := slices.Repeat([]float64{1}, g.width)
	for i, w := range weights {
		weight[n.Ints("ngram_indexes")[i]] = w
	}
	for i := range rows {
		if err := cmp.Or(r.stopped(), r.spend(length, g.max, g.max, g.skip+1)); err != nil {
			return nil, err
		}
		line := to.Values[i*g.width : (i+1)*g.width]
		g.count(x.Texts[i*length:(i+1)*length], line)
		for k, times := range line {
			if mode == "IDF" {
				times = math.Min(times, 1)
			}
			if mode != "TF" {
				times *= weight[k]
			}
			line[k] = times
		}
	}
	return []*Tensor{to}, nil
}

// key makes texts and numbers comparable. NaN is nil, as it does not equal itself.
func (t *Tensor) key(i int) any {
	if t.Texts != nil {
		return t.Texts[i]
	}
	if math.IsNaN(t.Values[i]) {
		return nil
	}
	return t.Values[i]
}

// labelEncoder is LabelEncoder. The reader normalises its attributes to the tensors "keys",
// "values" and "default".
func labelEncoder(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	keys, values, otherwise := n.Tensor("keys"), n.Tensor("values"), n.Tensor("default")
	if (keys.Texts != nil) != (in[0].Texts != nil) {
		return nil, errors.New("the input and the keys differ in type: one is strings, the other numbers")
	}
	index := make(map[any]int, count(keys.Shape))
	for i := count(keys.Shape) - 1; i >= 0; i-- { // the first of equal keys counts
		index[keys.key(i)] = i
	}
	to, err := r.like(values, in[0].Shape...)
	if err != nil {
		return nil, err
	}
	for i := range count(in[0].Shape) {
		if k, ok := index[in[0].key(i)]; ok {
			paste(to, i, values, k, 1)
		} else {
			paste(to, i, otherwise, 0, 1)
		}
	}
	return []*Tensor{to}, nil
}

// oneHotEncoder is OneHotEncoder, with its categories as the tensor "keys".
func oneHotEncoder(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	keys := n.Tensor("keys")
	if (keys.Texts != nil) != (in[0].Texts != nil) {
		return nil, errors.New("the input and the categories differ in type: one is strings, the other " +
			"numbers")
	}
	width := count(keys.Shape)
	index := make(map[any]int, width)
	for i := range width {
		index[keys.key(i)] = i
	}
	to, err := r.tensor(append(slices.Clone(in[0].Shape), width)...)
	if err != nil {
		return nil, err
	}
	for i := range count(in[0].Shape) {
		key := in[0].key(i)
		if x, ok := key.(float64); ok {
			key = math.Trunc(x) // the categories are integers
		}
		if k, ok := index[key]; ok {
			to.Values[i*width+k] = 1
		} else if n.Int("zeros", 1) == 0 {
			return nil, fmt.Errorf("unknown category %.40q", fmt.Sprint(in[0].key(i)))
		}
	}
	return []*Tensor{to}, nil
}

// imputer is Imputer. Its attribute "values" has one replacement, or one for each column.
func imputer(r *runner, n *Node, in []*Tensor) ([]*Tensor, error) {
	x, values, gone := in[0], n.Floats("values"), n.Float("missing", math.NaN())
	if len(x.Shape) == 0 || len(values) == 0 ||
		(len(values) > 1 && len(values) != x.Shape[len(x.Shape)-1]) {
		return nil, fmt.Errorf("%d imputed values for shape %v", len(values), x.Shape)
	}
	to, err := r.tensor(x.Shape...)
	if err != nil {
		return nil, err
	}
	single := n.Int("single", 0) == 1
	for i, v := range x.Values {
		if single {
			v = float64(float32(v))
		}
		to.Values[i] = x.Values[i]
		if v == gone || (math.IsNaN(v) && math.IsNaN(gone)) {
			to.Values[i] = values[i%len(values)]
		}
	}
	return []*Tensor{to}, nil
}
