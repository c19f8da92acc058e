package toolchain

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/internal/forest"
)

// rerunText describes the answers of a Brain whose manifest has "check": "rerun".
const rerunText = "rerun: no precision is proven, so the client repeats the encrypted work"

// Text renders the report for a terminal.
func (r *CheckReport) Text() string {
	var b strings.Builder
	line := func(label, format string, args ...any) {
		fmt.Fprintf(&b, "%-10s %s\n", label, fmt.Sprintf(format, args...))
	}
	line("module", "%s", r.Module)
	line("file", "%s, %s", r.File, quantity(r.Bytes))
	if r.Name != "" {
		line("Brain", "%s %s, %s", r.Name, r.Version, r.Params)
	}
	if r.manifest != nil {
		for _, text := range r.About.lines(r.manifest) {
			line("about", "%s", text)
		}
	}
	use := "a registration"
	if r.manifest != nil && r.manifest.IsSealed() {
		use = "a seal"
	} else if r.CheckedBy == abi.CheckRerun {
		line("check", rerunText)
	}
	if r.Recipe != nil {
		line("recipe", "%s", r.Recipe.line())
	}
	for _, text := range r.Garbled.Lines() {
		line("garbling", "%s", text)
	}
	if r.Functions > 0 {
		line("code", "%d functions; calls %s", r.Functions, strings.Join(r.HostCalls, ", "))
	}
	if r.Refused {
		line("verdict", "REFUSED: %s of this file would be refused with %s", use, r.Reasons[0].Reason)
		r.writeReasons(&b)
	} else {
		line("verdict", "%s of this file would pass", use)
	}
	if r.Language != nil {
		b.WriteString("\n" + CostText(r.Language.Summary))
		line("sample", "%s", r.Language.Sample.text(r.manifest))
	}
	if len(r.Plans) > 0 {
		r.writePlans(&b)
	}
	if r.Table != nil {
		r.Table.write(&b)
	}
	writeLines(&b, "warning", strings.Join(r.Warnings, "\n"))
	return b.String()
}

// writeLines writes each line of a text after a label.
func writeLines(b *strings.Builder, label, text string) {
	for line := range strings.Lines(text) {
		fmt.Fprintf(b, "%-10s %s\n", label, abi.Printable(strings.TrimSpace(line), len(line)))
	}
}

func (r *CheckReport) writeReasons(b *strings.Builder) {
	for i, x := range r.Reasons {
		where := ""
		if x.Args != "" {
			where += "for " + x.Args + ": "
		}
		if x.Section != "" {
			where += x.Section + " section, "
		}
		if x.Offset != nowhere {
			where += fmt.Sprintf("byte %d: ", x.Offset)
		}
		fmt.Fprintf(b, "\n%3d. %s\n     %s%s\n", i+1, x.Reason, where, x.Problem)
		if x.Limit != 0 {
			fmt.Fprintf(b, "     it has %d, at most %d are allowed\n", x.Value, x.Limit)
		}
		fmt.Fprintf(b, "     fix: %s\n", x.Fix)
		if x.Log != "" {
			fmt.Fprintf(b, "     log: %s\n", strings.ReplaceAll(strings.TrimSpace(x.Log), "\n",
				"\n          "))
		}
	}
}

func (r *CheckReport) writePlans(b *strings.Builder) {
	t := &columns{out: b}
	t.head("PLAN", "digest", "nodes", "steps", "levels", "keys", "key set", "sent", "received")
	for _, p := range r.Plans {
		t.row(p.arguments(), p.Plan.Short(), p.Nodes, p.Steps, p.Levels, p.Keys,
			quantity(p.Keys.Bytes), quantity(p.UploadBytes), quantity(p.DownloadBytes))
	}
	if r.manifest != nil && r.manifest.Bootstraps() {
		t.head("BOOTSTRAPS", "count", "error that clients accept")
		for _, p := range r.Plans {
			t.row(p.arguments(), p.Bootstraps, bitsOf(cmp.Or(r.Tolerance, abi.BootstrapToleranceBits)))
		}
	}
	t.head("MEMORY", "of the client", "of the node")
	for _, p := range r.Plans {
		t.row(p.arguments(), quantity(p.ClientMemoryBytes), quantity(p.NodeMemoryBytes))
	}
	t.head("GAS", "encode", "infer", "steps", "decode", "of a task", "products of a run")
	for _, p := range r.Plans {
		t.row(p.arguments(), p.Gas.Encode, p.Gas.Infer, p.Gas.Steps, p.Gas.Decode,
			p.Gas.Infer+p.Gas.Steps, p.Work)
	}
	if r.CheckedBy != abi.CheckRerun {
		r.writeProofs(t)
	}
	r.writeErrors(t)
	samples := r.Plans
	if r.Plans[0].Kind != "" {
		t.head("MEMBER", "rows of a call", "rough CPU time of the Plan", "--memory-bytes")
		for _, p := range r.Plans {
			t.row(p.arguments(), p.Rows, micros(p.MemberUS), quantity(p.NodeMemoryBytes))
		}
		samples = samples[:1]
	}
	given := slices.IndexFunc(samples, func(p CheckedPlan) bool { return !p.Sample.MadeUp })
	if r.Table == nil || given >= 0 {
		t.head("SAMPLE", "answer")
		for _, p := range samples {
			t.row(p.arguments(), p.Sample.text(r.manifest))
		}
	}
	if t.flush(); given >= 0 && samples[given].Sample.Inputs != nil {
		s := samples[given].Sample
		b.WriteByte('\n')
		writeVectors(b, "input", s.Inputs, r.Params == abi.ParamsForest)
		writeVectors(b, "output", s.Outputs, false)
		writeLines(b, "log", s.Log)
	}
}

// writeVectors writes the first elements of each vector, or the keys that they hold.
func writeVectors(b *strings.Builder, label string, vectors map[string][]float64, keys bool) {
	const shown = 16
	for _, name := range slices.Sorted(maps.Keys(vectors)) {
		fmt.Fprintf(b, "%-10s %s =", label, name)
		for i, v := range vectors[name] {
			if i == shown {
				fmt.Fprintf(b, " and %d more (see --json)", len(vectors[name])-shown)
				break
			} else if keys {
				v *= 1 << forest.ElementBits
			}
			fmt.Fprintf(b, " %.10g", v)
		}
		b.WriteByte('\n')
	}
}

// writeProofs writes the precision that a proof guarantees, and the cost of checking one.
func (r *CheckReport) writeProofs(t *columns) {
	t.head("PRECISION", "output", "bound", "asked", "proven", "honest node")
	for _, p := range r.Plans {
		for _, x := range p.Precision {
			t.row(p.arguments(), x.Output, x.Bound, bitsOf(r.Tolerance), bitsOf(x.ProvenBits),
				bitsOf(x.HonestBits))
		}
	}
	if slices.ContainsFunc(r.Plans, func(p CheckedPlan) bool { return p.Intervals }) {
		t.flush()
		t.out.WriteString(intervalsNote)
	}
	for _, p := range r.Plans {
		if p.FactorMax != 0 {
			t.flush()
			fmt.Fprintf(t.out, factorsNote, p.arguments(), p.FactorMax)
		}
	}
	if r.Plans[0].Attested != nil {
		t.head("CHECKING", "advice", "verify", "with committed keys", "run again")
		for _, p := range r.Plans {
			if a := p.Attested; a != nil {
				t.row(p.arguments(), a.Advice, micros(a.VerifyUS), micros(a.VerifyCommittedUS),
					micros(a.RerunUS))
			}
		}
	}
}

// writeErrors writes the whole error of each output, if the Brain declares an error of its own.
func (r *CheckReport) writeErrors(t *columns) {
	if !slices.ContainsFunc(r.Plans, func(p CheckedPlan) bool { return len(p.Errors) > 0 }) {
		return
	}

	t.head("ERROR", "output", "the Brain's own", "with encryption")
	for _, p := range r.Plans {
		for _, e := range p.Errors {
			t.row(p.arguments(), e.Output, display.Bound(e.Own), display.Bound(e.Whole))
		}
	}

	if r.manifest.Answer.Errors != "" {
		t.flush()
		t.out.WriteString("Outputs are scaled, so these are not in the answer's unit; the build prints " +
			"those.\n")
	}
	if r.manifest.Answer.Errors == abi.ErrorsSampled {
		t.out.WriteString("These errors are no guarantee: the Brain has a function whose bound is only " +
			"sampled.\n")
	}
}

// columns writes tables under one another.
type columns struct {
	out *strings.Builder
	// table is the text of the present one, cells separated by tabs.
	table strings.Builder
}

func (c *columns) head(cells ...string) {
	c.flush()
	c.out.WriteByte('\n')
	c.table.WriteString(strings.Join(cells, "\t") + "\n")
}

func (c *columns) row(cells ...any) {
	for i, cell := range cells {
		if i > 0 {
			c.table.WriteByte('\t')
		}
		fmt.Fprint(&c.table, cell)
	}
	c.table.WriteByte('\n')
}

// flush writes the current table. Writing to memory cannot fail.
func (c *columns) flush() {
	w := tabwriter.NewWriter(c.out, 0, 0, 2, ' ', 0)
	_, _ = w.Write([]byte(c.table.String()))
	_ = w.Flush()
	c.table.Reset()
}

func (p *CheckedPlan) arguments() string { return argumentsText(cmp.Or(string(p.Kind), p.Args)) }

func argumentsText(args string) string {
	if args == "" {
		return "(no arguments)"
	}
	return args
}

// String describes the keys in the set.
func (k KeyCost) String() string {
	switch {
	case k.Rotations == 0 && !k.Relinearisation:
		return "none"
	case !k.Relinearisation:
		return fmt.Sprintf("%d rotations", k.Rotations)
	default:
		return fmt.Sprintf("relinearisation, %d rotations", k.Rotations)
	}
}

// text describes the outcome of the sample.
func (s Sample) text(m *abi.Manifest) string {
	var text strings.Builder
	if s.MadeUp {
		text.WriteString("(to a request that was made up) ")
	}
	if s.Answer == nil {
		return text.String() + "none: " + s.Problem
	}
	text.WriteString(AnswerText(m, about.Words{}, *s.Answer, s.Errors, ""))
	if s.LabelOpen {
		text.WriteString("  (" + labelDoubt(m) + " could change the label)")
	}
	return text.String()
}

func bitsOf(n int) string { return fmt.Sprintf("2^%d of the bound", -n) }

func micros(us int64) string { return fmt.Sprintf("%.1f ms", float64(us)/1000) }

// quantity formats a number of bytes.
func quantity(n int64) string {
	switch {
	case n == 0:
		return "nothing"
	case n < 1_000_000:
		return fmt.Sprintf("%.1f KB", float64(n)/1_000)
	case n < 1_000_000_000:
		return fmt.Sprintf("%.1f MB", float64(n)/1_000_000)
	default:
		return fmt.Sprintf("%.1f GB", float64(n)/1_000_000_000)
	}
}
