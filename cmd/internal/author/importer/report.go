package importer

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// Report says what an imported model costs, and whether its answers stay the same.
type Report struct {
	Name string `json:"name"`
	// Columns and Kind say what the model is.
	Columns int    `json:"columns"`
	Kind    string `json:"kind"`
	// Original and Imported are the accuracies on the rows of the report, or R2 of a regression; nil
	// without right answers.
	Original *float64 `json:"original"`
	Imported *float64 `json:"imported"`
	// Regression says that the answers are numbers alone.
	Regression bool `json:"regression,omitempty"`
	// Same is about the rows that the search did not look at; All about all.
	Same    agreement `json:"same"`
	All     agreement `json:"all"`
	Outside int       `json:"outside"`
	// Clamped tells that numbers outside of a column's range are taken as its nearer end.
	Clamped bool     `json:"clamped,omitempty"`
	Degrees []int    `json:"degrees,omitempty"`
	Bits    int      `json:"weight_bits"`
	Costs   Costs    `json:"costs"`
	Ignored []string `json:"ignored_columns,omitempty"`
	Unread  []string `json:"unread_rows,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	Tried   []Tried  `json:"also_tried,omitempty"`
	// Graph is set by who asks for it, see Options.Explain.
	Graph []Operator `json:"graph,omitempty"`
	// Module is what was built.
	Module     abi.Digest `json:"-"`
	ModulePath string     `json:"-"`
}

// report evaluates what the recipe says on the rows that nothing was chosen by.
func (s *search) report(t *table, f *fitted, c choice, costs Costs) *Report {
	r := &Report{
		Name: s.options.Name, Columns: len(t.client.columns), Kind: s.kind(t.client), Degrees: c.degrees,
		Bits: c.bits, Costs: costs, Ignored: t.ignored, Tried: s.tried, Regression: s.judge.labels == nil,
		Clamped: t.client.outside == OutsideClamp,
	}
	if len(t.unread) > 0 {
		r.Unread = t.unread[:min(len(t.unread), 5)]
	}
	scores, outside := f.answers(s.x)
	for _, v := range outside {
		r.Outside += btoi(v > 1)
	}
	r.All = s.judge.compare(scores, s.all())
	part := s.parts.report
	some := scores.some(part)
	r.Same = s.judge.compare(some, part)
	own := func(i int) []float64 { return s.judge.original.row(part[i]) }
	if q, ok := s.judge.quality(own, part); ok {
		r.Original = &q
	}
	if q, ok := s.judge.quality(func(i int) []float64 {
		return s.judge.ending.numbers(some.row(i))
	}, part); ok {
		r.Imported = &q
	}
	if s.judge.note != "" {
		r.Notes = append(r.Notes, s.judge.note)
	}
	r.Notes = append(r.Notes, t.client.notes()...)
	return r
}

// notes say what of the model is public beside names and ranges of columns, and what is not as in
// the file.
func (c *client) notes() (out []string) {
	if c.walk != nil {
		out = append(out, "the trees are public, as clients walk them; what the leaves add is not in the recipe")
	}
	for _, w := range c.words {
		if w.log {
			out = append(out, fmt.Sprintf("a word of %q that is there n times counts 1 + ln(n), as in scikit-learn; "+
				"skl2onnx writes ln(1 + n) into the file", c.columns[w.column].name))
		}
		if w.weights != nil && !w.hidden {
			out = append(out, fmt.Sprintf("how much each word of %q counts is public (idf), as clients multiply "+
				"with it", c.columns[w.column].name))
		}
	}
	return out
}

// kind says in a few words what the model is.
func (s *search) kind(c *client) string {
	if s.network == nil {
		return "trees"
	}
	if len(c.words) == len(c.columns) && len(s.network.layers) == 1 {
		return "counted words"
	}
	if len(c.words) > 0 {
		return s.layers() + ", with counted words"
	}
	return s.layers()
}

// layers says what the network is like.
func (s *search) layers() string {
	curves, products := 0, 0
	for _, l := range s.network.layers {
		curves += btoi(l.kind == stepCurve)
		products += btoi(l.kind == stepProduct)
	}
	switch {
	case curves+products == 0:
		return "linear"
	case products > 0:
		return fmt.Sprintf("%d layers with curves, %d with products", curves, products)
	case curves == 1:
		return "one layer with curves"
	}
	return fmt.Sprintf("%d layers with curves", curves)
}

// Text is the report for people.
func (r *Report) Text() string {
	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "  %-11s %s\n", label, fmt.Sprintf(format, args...))
	}
	fmt.Fprintf(&b, "%s: %s, %s. Nodes and all who may ask can read the weights.\n", r.Name,
		some(r.Columns, "column"), r.Kind)
	if r.Original != nil {
		what := "right"
		if r.Regression {
			what = "of the variance explained (R2)"
		}
		line("original", "%.3f %s on %d rows", *r.Original, what, r.Same.Rows)
		line("imported", "%.3f", *r.Imported)
	}
	line("same answer", "%s", r.Same.text())
	if r.Outside > 0 {
		line("refused", "%d of %d rows: a client refuses numbers that the polynomials were not made for",
			r.Outside, r.All.Rows)
	}
	if r.Clamped {
		line("clamped", "a number outside of its column's range counts as the nearer end: nobody learns that "+
			"a unit is wrong")
	}
	k := r.Costs
	line("costs", "%s, %s; keys %s once, %s for each question, %s back; a node needs %s",
		k.Params, some(k.Levels, "level"), size(k.KeyBytes), size(k.UploadBytes),
		size(k.DownloadBytes), size(k.NodeBytes))
	if k.RunUS > 0 {
		line("time", "about %.2g s of one core of this machine; a proof about %.2g s",
			float64(k.RunUS)/1e6, float64(k.ProveUS)/1e6)
	}
	line("precision", "2^-%d of the largest score is proven, 2^-%d usual", k.ProvenBits, k.HonestBits)
	if len(r.Degrees) > 0 {
		line("curves", "polynomials of degree %s", strings.Trim(fmt.Sprint(r.Degrees), "[]"))
	}
	if len(r.Ignored) > 0 {
		line("ignored", "the columns %s", list(r.Ignored))
	}
	if len(r.Unread) > 0 {
		line("unread", "%s", strings.Join(r.Unread, "; "))
	}
	for _, n := range r.Notes {
		line("note", "%s", n)
	}
	for _, t := range r.Tried {
		line("also tried", "%s", t.text())
	}
	return b.String()
}

func (t Tried) text() string {
	if t.Why != "" {
		return t.Params + ": " + t.Why
	}
	return fmt.Sprintf("degree %s: %.1f %%", strings.Trim(fmt.Sprint(t.Degrees), "[]"), 100*t.Share)
}

// text says what the rows can show: with none of n that differ, the true share is above 0.05^(1/n)
// in 19 of 20 cases.
func (a agreement) text() string {
	if a.Differ == 0 && a.Rows > 0 && a.Share == 1 {
		return fmt.Sprintf("all of %d rows that nothing was chosen by: so more than %.1f %% of others", a.Rows,
			100*math.Pow(0.05, 1/float64(a.Rows)))
	}
	return fmt.Sprintf("%.1f %% on %d rows that nothing was chosen by", 100*a.Share, a.Rows)
}

// some counts things.
func some(n int, thing string) string {
	if n != 1 {
		thing += "s"
	}
	return fmt.Sprint(n, " ", thing)
}

func size(n int64) string {
	if n < 1e6 {
		return fmt.Sprintf("%d KB", (n+999)/1000)
	}
	return fmt.Sprintf("%.3g MB", float64(n)/1e6)
}

// plausible refuses a model that answers no better than by chance: then columns or labels are in
// another order than it was trained with.
func (j *judge) plausible() error {
	rows := make([]int, j.original.rows)
	for i := range rows {
		rows[i] = i
	}
	q, ok := j.quality(func(i int) []float64 { return j.original.row(i) }, rows)
	if !ok {
		return nil
	}
	order := "check that the columns have the same order and units as in training, and name them " +
		"with --columns"
	if j.labels == nil {
		if q < 0 {
			return Problem{
				"the original model is less accurate than predicting the mean of the targets",
				order,
			}
		}
		return nil
	}
	count := make([]int, len(j.labels))
	right := make([]int, len(j.labels))
	for i, t := range j.truth {
		if t >= 0 {
			count[t]++
			right[t] += btoi(j.label[i] == t)
		}
	}
	recall, seen := 0.0, 0
	for i, n := range count {
		if n > 0 {
			recall += float64(right[i]) / float64(n)
			seen++
		}
	}
	top := slices.Index(count, slices.Max(count))
	usual := float64(count[top]) / float64(len(j.truth))
	const chance = 1.1 // times what guessing gives
	if q <= usual && recall/float64(max(1, seen)) < chance/float64(max(1, seen)) {
		order += "; list the classes in the model's order with --labels"
		if names, share := j.likely(); share > (1+usual)/2 {
			order = fmt.Sprintf("with --labels %q its accuracy is %.1f %%: check whether that is the "+
				"class order used in training", strings.Join(names, ","), 100*share)
		}
		return Problem{
			fmt.Sprintf("the original model has an accuracy of %.1f %% on the rows, no better than always "+
				"predicting %s (%.1f %%)", 100*q, j.labels[top], 100*usual), order,
		}
	}
	return nil
}

// likely returns the labels in the order in which the model would be right most often, and how
// often that is.
func (j *judge) likely() (names []string, share float64) {
	for at := range j.labels {
		count := make([]int, len(j.labels))
		for i, t := range j.truth {
			if t >= 0 && j.label[i] == at {
				count[t]++
			}
		}
		best := slices.Max(count)
		name := j.labels[slices.Index(count, best)]
		if slices.Contains(names, name) {
			return nil, 0
		}
		names, share = append(names, name), share+float64(best)/float64(len(j.truth))
	}
	return names, share
}
