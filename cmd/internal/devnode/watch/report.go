package watch

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/planning"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// rowsShown bounds the failed and the changed rows in a report's text.
const rowsShown = 5

// A Brain identifies a built version.
type Brain struct {
	Name    string     `json:"name,omitempty"`
	Version string     `json:"version,omitempty"`
	Module  abi.Digest `json:"module,omitzero"`
	Sealed  bool       `json:"sealed,omitempty"`
}

// A Change is an answer that differs from that of the previous version.
type Change struct {
	Row    string `json:"row"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// A Report describes one attempt to install the directory. Its fields are set as far as the attempt
// got, and `cerberus dev DIR --json` prints them.
type Report struct {
	Brain

	// Live reports that the node now runs this version. Otherwise Problem says why it does not.
	Live    bool   `json:"live"`
	Problem string `json:"problem,omitempty"`
	// Previous is the last version that was live before this one, or nil.
	Previous *Brain `json:"previous,omitempty"`

	Plans []toolchain.Summary `json:"plans,omitempty"`
	// Accuracy is empty unless the Brain is written with package calc.
	Accuracy []planning.Accuracy `json:"accuracy,omitempty"`
	// Tables say how many rows share a task, if that Brain is public.
	Tables []planning.Table `json:"tables,omitempty"`
	// Table is nil unless the directory has rows.
	Table *toolchain.CheckedTable `json:"table,omitempty"`
	// Compared counts the requests that the previous version was also checked on.
	Compared int      `json:"compared"`
	Changed  []Change `json:"changed,omitempty"`

	Warnings []string `json:"warnings,omitempty"`
	Notes    []string `json:"notes,omitempty"`
	// Milliseconds is the time from the start of the build to this report.
	Milliseconds int64 `json:"ms"`
	// Request is a row or an example that this version answers, or is empty.
	Request string `json:"-"`
}

func (r *Report) warn(text string) {
	if !slices.Contains(r.Warnings, text) {
		r.Warnings = append(r.Warnings, text)
	}
}

// text collects the lines of a report.
type text struct{ strings.Builder }

// addf writes a value, which can have several lines, after a label.
func (t *text) addf(label, format string, args ...any) {
	for line := range strings.Lines(fmt.Sprintf(format, args...)) {
		line = strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")
		fmt.Fprintf(t, "  %-8s %s\n", label, display.Plain(line))
		label = ""
	}
}

// Text renders the report for a terminal.
func (r *Report) Text() string {
	var t text
	switch {
	case r.Live:
		fmt.Fprintf(&t, "%s is live after %.1f s\n", r.describe(), float64(r.Milliseconds)/1000)
		r.writePlans(&t)
		r.writeRows(&t)
		r.writeChanges(&t)
	case r.Previous != nil:
		fmt.Fprintf(&t, "this edit failed; %s keeps running\n", r.Previous.describe())
		r.writeProblem(&t)
	default:
		t.WriteString("this version failed; the node waits for the next save\n")
		r.writeProblem(&t)
	}

	for _, warning := range r.Warnings {
		t.addf("warning", "%s", warning)
	}
	for _, note := range r.Notes {
		t.addf("note", "%s", note)
	}
	if r.Live && r.Previous != nil && r.Previous.Name != r.Name {
		t.addf("note", "%s keeps running under its old name", r.Previous.describe())
	}
	return t.String()
}

func (b Brain) describe() string {
	return display.Plain(fmt.Sprintf("%s %s (%s)", b.Name, b.Version, b.Module.Short()))
}

func (r *Report) writeProblem(t *text) {
	t.addf("cause", "%s", r.Problem)
	if r.Table == nil {
		return
	}

	for _, f := range r.Table.Failures[:min(len(r.Table.Failures), rowsShown)] {
		t.addf("", "%s:%d: %s", rowsFile, f.Line, f.Problem)
		t.addf("", "%s", strings.TrimSpace(f.Log))
	}
}

func (r *Report) writePlans(t *text) {
	for _, p := range r.Plans {
		args := ""
		if p.Args != "" {
			args = p.Args + ": "
		}

		if p.Baseline > 0 {
			t.addf("steps", "%s%.1f before squeezing, %.1f after", args, p.Baseline, p.Steps)
		} else {
			t.addf("steps", "%s%.1f after squeezing", args, p.Steps)
		}

		// The author of a calc Brain knows neither its outputs nor their units.
		if r.Accuracy == nil {
			t.addf("error", "%s%s", args, errorText(p))
		}
	}

	for _, accuracy := range r.Accuracy {
		t.addf("error", "%s", accuracy)
	}
	for _, table := range r.Tables {
		t.addf("tables", "%s", table)
	}
}

func errorText(p toolchain.Summary) string {
	if len(p.Errors) == 0 {
		return "no bound is known"
	}

	var outputs []string
	for _, name := range slices.Sorted(maps.Keys(p.Errors)) {
		outputs = append(outputs, fmt.Sprintf("%s ± %.2g", name, roundUp(p.Errors[name])))
	}

	trust := "if the node is honest"
	if p.Proven {
		trust = "proven"
	}
	if p.Sampled {
		trust = "no guarantee: a function's bound is only sampled"
	}

	source := "encryption"
	if p.Own {
		source = "the Brain's approximations and encryption"
	}
	return strings.Join(outputs, ", ") + " from " + source + ", before decode (" + trust + ")"
}

// roundUp rounds a bound to two digits without understating it.
func roundUp(bound float64) float64 {
	if bound <= 0 {
		return bound
	}
	unit := math.Pow(10, math.Floor(math.Log10(bound))-1)
	return math.Ceil(bound/unit) * unit
}

func (r *Report) writeRows(t *text) {
	table := r.Table
	if table == nil {
		t.addf("rows", "none were checked, because there is no %s", rowsFile)
		return
	}

	line := fmt.Sprintf("%d of %d pass", table.Rows-table.Failed, table.Rows)
	if table.Column == "" {
		line = fmt.Sprintf(`%d have an answer, but no column expects one: name it "label", or like a `+
			"number of the answer", table.Rows)
	} else if table.LargestError != nil {
		line += fmt.Sprintf("; the largest difference from %s is %.2g", table.Column, *table.LargestError)
	}
	if table.Open > 0 {
		line += fmt.Sprintf("; the error could change the label in %d", table.Open)
	}
	if len(table.Unassigned) > 0 {
		line += "; no column for " + strings.Join(table.Unassigned, ", ")
	}
	t.addf("rows", "%s", line)
}

func (r *Report) writeChanges(t *text) {
	if r.Compared == 0 {
		return
	}

	t.addf("changed", "%d of %s", len(r.Changed), display.Counted(r.Compared, "answer"))
	for _, c := range r.Changed[:min(len(r.Changed), rowsShown)] {
		t.addf("", "%s: %s -> %s", c.Row, c.Before, c.After)
	}
}
