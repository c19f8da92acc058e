package report

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// Text formats the whole report for people, as --verbose prints it.
func (r *Report) Text() string {
	var b strings.Builder
	lines := r.Lines()
	b.WriteString(lines[0].Text + "\n")
	for _, l := range lines[1:] {
		fmt.Fprintf(&b, "  %-11s %s\n", l.Label, l.Text)
	}
	return b.String()
}

// Lines returns the parts of [Report.Text].
func (r *Report) Lines() (lines []display.Line) {
	line := func(label, format string, args ...any) {
		lines = append(lines, display.Line{Label: label, Text: fmt.Sprintf(format, args...)})
	}

	line("", "%s: %s. %s", r.Name, r.factsText(), r.readersText())
	if r.Additive != nil {
		r.Additive.text(line)
	}

	line("compared", "%s", r.comparedText())
	if r.Sealed != nil {
		r.decisionText(line)
	}
	if r.Additive == nil || !r.Additive.Generated { // Generated rows say nothing about real ones.
		r.answersText(line)
	}
	if r.Sealed != nil {
		r.Sealed.text(line)
	}

	for _, n := range r.Names {
		line("names", "%s", namesText(n))
	}

	if r.Clamped {
		line("clamped", "%s", clampedText)
	}
	if r.Sealed == nil {
		publicCostsText(r.Costs, line)
		line("precision", "%s", r.precisionText())
	}

	if len(r.Degrees) > 0 {
		line("curves", "polynomials of degree %s", strings.Trim(fmt.Sprint(r.Degrees), "[]"))
	}
	if len(r.Ignored) > 0 {
		line("ignored", "the columns %s", show.List(r.Ignored))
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

	for _, w := range r.Warnings {
		line("warning", "%s", w)
	}

	return lines
}

const clampedText = "a number outside its column's range counts as the nearer end, so a wrong " +
	"unit goes unnoticed"

func (r *Report) factsText() string { return show.Count(r.Columns, "column") + ", " + r.Kind }

func (r *Report) readersText() string {
	if r.Sealed != nil {
		return "Sealed (experimental): only the seal's members get the weights."
	}
	return "Nodes and all who may ask can read the weights."
}

// referenceText names the answers with which the Brain was compared.
func (r *Report) referenceText() string {
	switch {
	case r.NumbersReference == ReferenceOriginal:
		return "the trained model's predictions"
	case r.Reference == ReferenceOriginal:
		return "the trained model's labels"
	case r.Additive != nil:
		return "the file's results"
	}
	return "the ONNX file's outputs"
}

// comparedText names the reference, and reports whether production scores confirm it.
func (r *Report) comparedText() string {
	reference := r.referenceText()
	if r.Additive != nil && r.Additive.Generated {
		reference += " for generated rows at the ends of its bands"
	}

	if r.Scores == nil {
		return "only with " + reference + "; pass --scores to check those against your production system"
	}

	covered := fmt.Sprintf("all %d rows", r.Scores.Rows)
	rest := ""
	if n := r.Coverage.Uncompared; n > 0 {
		covered = fmt.Sprintf("%d of %d scored rows", r.Scores.Rows, r.Scores.Rows+n)
		rest = "; the others were not compared"
	}
	return fmt.Sprintf("with %s, which match your production scores for %s in %s, to within %s%s",
		reference, show.Commas(r.Scores.Outputs), covered, show.Brief(r.Scores.Largest), rest)
}

// publicCostsText writes the costs of a public Brain.
func publicCostsText(c spec.Costs, line func(label, format string, args ...any)) {
	if c.Steps > 0 {
		line("costs", "%s, %s", c.Params, BootstrapText(c))
		line("traffic", "%s for each question, %s back", show.Bytes(c.UploadBytes),
			show.Bytes(c.DownloadBytes))
		return
	}

	line("costs", "%s, %s; %s of keys, %s for each question, %s back; a node needs %s",
		c.Params, show.Count(c.Levels, "level"), show.Bytes(c.KeyBytes), show.Bytes(c.UploadBytes),
		show.Bytes(c.DownloadBytes), show.Bytes(c.NodeBytes))
	if c.RunUS > 0 {
		line("time", "about %s of one core of this machine; a proof about %s; a client encrypts for %s, "+
			"and pads a single question to about 0.1 s", show.Duration(c.RunUS), show.Duration(c.ProveUS),
			show.Duration(c.EncryptUS))
	}

	if c.Rows > 0 {
		line("a table", "%d rows share one task, its proof and its price", c.Rows)
	}
}

// BootstrapText describes the costs of a Plan in a set for bootstrapping.
func BootstrapText(c spec.Costs) string {
	took := fmt.Sprintf("%.2f million FHE steps", float64(c.Steps)/1e6)
	if c.RunUS > 0 {
		took += fmt.Sprintf(" (about %s of one core)", show.Duration(c.RunUS))
	}
	return fmt.Sprintf("%s and %s for each answer, %s of keys once, and %s of a node's memory; "+
		"there is no proof, so a client repeats that work to check an answer",
		show.Count(c.Bootstraps, "bootstrap"), took, show.Bytes(c.KeyBytes), show.Bytes(c.NodeBytes))
}

// textConfidence is the confidence of the text's conclusions about other rows.
const textConfidence = 0.95

// answersText writes the lines about the held-out rows.
func (r *Report) answersText(line func(label, format string, args ...any)) {
	reference := "the file"
	same := r.Same
	if r.Reference == ReferenceOriginal {
		reference = "original"
	}

	if r.Original != nil {
		what := "right"
		if r.Regression {
			what = "of the variance explained (R2)"
		}
		line(reference, "%.3f %s on %d held-out rows", *r.Original, what, r.HeldOut)
		line("imported", "%.3f", *r.Imported)
	}

	if !r.Regression {
		share := "all"
		if same.Differ > 0 {
			share = show.Percent(same.Share)
		}
		line("same label", "as the %s in %s of %d held-out rows: so in more than %s of others",
			r.Reference, share, same.Rows,
			show.Percent(1-num.UpperShare(same.Differ, same.Rows, textConfidence)))
	}

	for _, n := range r.numberErrors(same) {
		line("error", "of %s: typically %s, within %s in 95 %% of the rows, at most %s", n.Name,
			show.Brief(n.Typical), show.Brief(n.P95), show.Brief(n.Largest))
	}

	refused := "none"
	if r.Refused > 0 {
		refused = fmt.Sprintf("%d (%s)", r.Refused, show.Percent(float64(r.Refused)/float64(r.HeldOut)))
	}

	if c := r.Coverage; c.Unanswered > 0 {
		line("refused", "%d (%s) of all %d rows, which the model cannot answer; of the others, %s of %d "+
			"held-out rows", c.Unanswered, show.Percent(float64(c.Unanswered)/float64(c.Rows)), c.Rows,
			refused,
			r.HeldOut)
		return
	}

	line("refused", "%s of %d held-out rows: so fewer than %s of others", refused, r.HeldOut,
		show.Percent(num.UpperShare(r.Refused, r.HeldOut, textConfidence)))
}

// numberErrors returns the errors of a regression's numbers, or the worst of a classifier's as one.
func (r *Report) numberErrors(a judge.Agreement) []judge.NumberError {
	if r.Regression || len(a.Numbers) == 0 {
		return a.Numbers
	}

	all := judge.NumberError{Name: "a score"}
	if r.Probabilities {
		all.Name = "a probability"
	}
	if r.NumbersReference != r.Reference {
		all.Name += ", against the file"
	}

	for _, n := range a.Numbers {
		all.Typical, all.P95 = max(all.Typical, n.Typical), max(all.P95, n.P95)
		all.Largest = max(all.Largest, n.Largest)
	}
	return []judge.NumberError{all}
}

// precisionText describes the error that encryption adds to the errors of the conversion.
func (r *Report) precisionText() string {
	text := fmt.Sprintf("of encryption alone: usually 2^%d of the largest score", -r.Costs.HonestBits)
	if r.Costs.ProvenBits < 1 {
		return text + "; no bound is proven"
	}
	text += fmt.Sprintf(", 2^%d proven", -r.Costs.ProvenBits)
	if r.Settled != nil {
		text += fmt.Sprintf("; a proof settles the label in %s of the rows", show.Percent(*r.Settled))
	}
	return text
}

func (t Tried) text() string {
	if t.Why != "" {
		return t.Params + ": " + t.Why
	}
	text := fmt.Sprintf("degree %s: %s", strings.Trim(fmt.Sprint(t.Degrees), "[]"),
		show.Percent(t.Share))
	if t.Largest > 0 {
		text += ", largest error " + show.Brief(t.Largest)
	}
	return text
}

// namesText describes the first few names.
func namesText(n inputs.Names) string {
	count := show.Count(len(n.Names), "public name")
	return fmt.Sprintf("%s of %q: %s", count, n.Column, show.Quoted(n.Names))
}

// GraphText formats a graph as a table with a line for each operator.
func GraphText(operators []spec.Operator) string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "operator\tname\tnumbers\tbecomes")
	for _, o := range operators {
		width := ""
		if o.Width > 0 {
			width = fmt.Sprint(o.Width)
		}
		becomes := strings.Join(o.Becomes, ", ")
		if o.Why != "" {
			becomes += ": " + o.Why
		}
		_, _ = fmt.Fprintf(w, "%.40s\t%.60s\t%s\t%s\n", o.Operator, o.Name, width, becomes)
	}

	_ = w.Flush()
	return b.String()
}
