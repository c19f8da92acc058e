package importer

import (
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/parity"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

// Report describes an imported model: its costs, and how its answers differ from the reference.
type Report struct {
	Name string `json:"name"`
	// Columns is the number of the model's columns, and Kind its type, such as "linear".
	Columns int    `json:"columns"`
	Kind    string `json:"kind"`
	// Reference is [ReferenceFile] or [ReferenceOriginal]. NumbersReference is the same for the
	// errors of numbers; it is the file if the table has only the trained model's labels.
	Reference        string `json:"reference"`
	NumbersReference string `json:"numbers_reference"`
	// Scores compares the reference with the production system. It is nil if no scores were supplied.
	Scores *parity.Result `json:"scores"`
	// Original and Imported are the accuracies of the reference and the Brain on the held-out rows, or
	// R2 of a regression. They are nil if the table has no correct answers.
	Original *float64 `json:"original"`
	Imported *float64 `json:"imported"`
	// Regression reports that the answers have no label.
	Regression bool `json:"regression,omitempty"`
	// Probabilities reports that the numbers of the answers are the probabilities of the labels.
	Probabilities bool `json:"probabilities,omitempty"`
	// Same compares the answers to the held-out rows with the reference, and All those to all rows.
	// Both include the usual error of encryption.
	Same agreement `json:"same"`
	All  agreement `json:"all"`
	// Coverage counts the rows that these figures leave out.
	Coverage Coverage `json:"coverage"`
	// HeldOut is the number of held-out rows, of which clients refuse Refused. Outside is the number
	// of refused rows in the whole table.
	HeldOut int    `json:"held_out"`
	Refused int    `json:"refused"`
	Outside int    `json:"outside"`
	Bounds  Bounds `json:"bounds"`
	// Settled is the share of held-out answers whose label no node can change without failing the
	// proof. It is nil for a regression, and for a Brain that is checked by running it again.
	Settled *float64 `json:"settled,omitempty"`
	// Warnings name the limits that the held-out rows miss by no more than chance explains, and
	// other risks that do not prevent the import.
	Warnings []string `json:"warnings,omitempty"`
	// Clamped reports that numbers outside a column's range are taken as its nearer end.
	Clamped bool     `json:"clamped,omitempty"`
	Degrees []int    `json:"degrees,omitempty"`
	Bits    int      `json:"weight_bits"`
	Costs   Costs    `json:"costs"`
	Ignored []string `json:"ignored_columns,omitempty"`
	Unread  []string `json:"unread_rows,omitempty"`
	Notes   []string `json:"notes,omitempty"`
	Tried   []Tried  `json:"also_tried,omitempty"`
	// Additive is nil for an ONNX file.
	Additive *Additive `json:"additive,omitempty"`
	// Names has the categories that the module publishes.
	Names []Names `json:"names,omitempty"`
	// Sealed is nil unless the Brain is sealed. Same, All and Bounds then include the rounding.
	Sealed *Sealed `json:"sealed,omitempty"`
	// Plans names the Plans of a sealed Brain, and Costs are those of the first. Block and Long have
	// the costs of a block of rows and of a long block.
	Plans []sealing.Kind `json:"plans,omitempty"`
	Block *Costs         `json:"block,omitempty"`
	Long  *Costs         `json:"long,omitempty"`
	// Graph is set if [Options.Explain] is.
	Graph []Operator `json:"graph,omitempty"`
	// Module and ModulePath identify the built module.
	Module     abi.Digest `json:"-"`
	ModulePath string     `json:"-"`
}

// A Line is a part of a report for people. The first has no label.
type Line struct {
	Label string `json:"label"`
	Text  string `json:"text"`
}

// Text formats the report for people.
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
func (r *Report) Lines() (lines []Line) {
	line := func(label, format string, args ...any) {
		lines = append(lines, Line{label, fmt.Sprintf(format, args...)})
	}
	readers := "Nodes and all who may ask can read the weights."
	if r.Sealed != nil {
		readers = "Sealed (experimental): only the seal's members get the weights."
	}
	line("", "%s: %s, %s. %s", r.Name, some(r.Columns, "column"), r.Kind, readers)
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
		line("names", "%s", n.text())
	}
	if r.Clamped {
		line("clamped", "a number outside its column's range counts as the nearer end, so a wrong "+
			"unit goes unnoticed")
	}
	if r.Sealed == nil {
		r.Costs.publicText(line)
		line("precision", "%s", r.precisionText())
	}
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
	for _, w := range r.Warnings {
		line("warning", "%s", w)
	}
	return lines
}

// publicText writes the costs of a public Brain.
func (c Costs) publicText(line func(label, format string, args ...any)) {
	if c.Steps > 0 {
		line("costs", "%s, %s", c.Params, c.bootstrapText())
		line("traffic", "%s for each question, %s back", size(c.UploadBytes), size(c.DownloadBytes))
		return
	}
	line("costs", "%s, %s; keys %s once, %s for each question, %s back; a node needs %s",
		c.Params, some(c.Levels, "level"), size(c.KeyBytes), size(c.UploadBytes),
		size(c.DownloadBytes), size(c.NodeBytes))
	if c.RunUS > 0 {
		line("time", "about %s of one core of this machine; a proof about %s; a client encrypts for %s, "+
			"and pads a single question to about 0.1 s", seconds(c.RunUS), seconds(c.ProveUS),
			seconds(c.EncryptUS))
	}
	if c.Rows > 0 {
		line("a table", "%d rows share one task, its proof and its price", c.Rows)
	}
}

// seconds formats microseconds with about two significant digits.
func seconds(us int64) string {
	const minute, hour, day = 60e6, 3600e6, 86400e6
	switch t := float64(us); {
	case t >= 4*day:
		return fmt.Sprintf("%.0f days", t/day)
	case t >= 2*hour:
		return fmt.Sprintf("%.2g h", t/hour)
	case t >= 5*minute:
		return fmt.Sprintf("%.0f min", t/minute)
	case t >= 10e6:
		return fmt.Sprintf("%d s", us/1e6)
	}
	return fmt.Sprintf("%.2g s", float64(us)/1e6)
}

// textConfidence is the confidence of the text's conclusions about other rows.
const textConfidence = 0.95

// answersText writes the lines about the held-out rows.
func (r *Report) answersText(line func(label, format string, args ...any)) {
	reference, same := "the file", r.Same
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
			share = percent(same.Share)
		}
		line("same label", "as the %s in %s of %d held-out rows: so in more than %s of others",
			r.Reference, share, same.Rows,
			percent(1-upperShare(same.Differ, same.Rows, textConfidence)))
	}
	numbers := same.Numbers
	if !r.Regression && len(numbers) > 0 {
		all := NumberError{Name: "a score"}
		if r.Probabilities {
			all.Name = "a probability"
		}
		if r.NumbersReference != r.Reference {
			all.Name += ", against the file"
		}
		for _, n := range numbers {
			all.Typical, all.P95 = max(all.Typical, n.Typical), max(all.P95, n.P95)
			all.Largest = max(all.Largest, n.Largest)
		}
		numbers = []NumberError{all}
	}
	for _, n := range numbers {
		line("error", "of %s: typically %s, within %s in 95 %% of the rows, at most %s", n.Name,
			brief(n.Typical), brief(n.P95), brief(n.Largest))
	}
	refused := "none"
	if r.Refused > 0 {
		refused = fmt.Sprintf("%d (%s)", r.Refused, percent(float64(r.Refused)/float64(r.HeldOut)))
	}
	if c := r.Coverage; c.Unanswered > 0 {
		line("refused", "%d (%s) of all %d rows, which the model cannot answer; of the others, %s of %d "+
			"held-out rows", c.Unanswered, percent(float64(c.Unanswered)/float64(c.Rows)), c.Rows, refused,
			r.HeldOut)
		return
	}
	line("refused", "%s of %d held-out rows: so fewer than %s of others", refused, r.HeldOut,
		percent(upperShare(r.Refused, r.HeldOut, textConfidence)))
}

// precisionText describes the error that encryption adds to the errors of the conversion.
func (r *Report) precisionText() string {
	text := fmt.Sprintf("of encryption alone: usually 2^%d of the largest score", -r.Costs.HonestBits)
	if r.Costs.ProvenBits < 1 {
		return text + "; no bound is proven"
	}
	text += fmt.Sprintf(", 2^%d proven", -r.Costs.ProvenBits)
	if r.Settled != nil {
		text += fmt.Sprintf("; a proof settles the label in %s of the rows", percent(*r.Settled))
	}
	return text
}

func (t Tried) text() string {
	if t.Why != "" {
		return t.Params + ": " + t.Why
	}
	text := fmt.Sprintf("degree %s: %s", strings.Trim(fmt.Sprint(t.Degrees), "[]"), percent(t.Share))
	if t.Largest > 0 {
		text += ", largest error " + brief(t.Largest)
	}
	return text
}

// percent formats a share with one decimal. It rounds down, so that only 1 is 100.0 %.
func percent(share float64) string {
	return fmt.Sprintf("%.1f %%", math.Floor(1000*share+slack)/10)
}

// brief formats an error with two significant digits, rounded up.
func brief(v float64) string {
	if v = roundUp(v); v != 0 && (v < 1e-4 || v >= 1e12) {
		return fmt.Sprintf("%.1e", v)
	}
	return number(v)
}

// some returns a count with its noun.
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
	if n >= 999.5e9 {
		return fmt.Sprintf("%.3g TB", float64(n)/1e12)
	}
	if n >= 999.5e6 {
		return fmt.Sprintf("%.3g GB", float64(n)/1e9)
	}
	return fmt.Sprintf("%.3g MB", float64(n)/1e6)
}
