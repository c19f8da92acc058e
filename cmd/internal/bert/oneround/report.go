package oneround

import (
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
)

// Report describes an imported Brain.
type Report struct {
	Name       string     `json:"name"`
	Module     abi.Digest `json:"module"`
	ModulePath string     `json:"module_path"`
	ModelPath  string     `json:"model_path"`
	Labels     []string   `json:"labels"`
	TokensMax  int        `json:"tokens_max"`
	// Texts counts the texts in Column, TooLong those beyond TokensMax, and Calibration those that
	// chose the ranges.
	Column      string     `json:"column"`
	Texts       int        `json:"texts"`
	TooLong     int        `json:"too_long"`
	Calibration int        `json:"calibration"`
	HeldOut     Comparison `json:"held_out"`

	Series   []Series         `json:"series"`
	Params   string           `json:"params"`
	Costs    squeeze.Counters `json:"costs"`
	Sealed   *Sealed          `json:"sealed,omitempty"`
	Warnings []string         `json:"warnings,omitempty"`
}

func newReport(d *draft, texts *data, a *approximation, plan *fhe.Plan) *Report {
	r := &Report{
		Name: d.manifest.Name, Module: abi.SumDigest(d.module), Labels: d.classifier.Labels,
		TokensMax: d.classifier.TokensMax, Column: texts.column, Texts: texts.texts,
		TooLong: texts.tooLong, Calibration: len(texts.calibration), Series: a.all,
		Params: d.manifest.Params, Costs: squeeze.Count(plan), Warnings: texts.warnings,
	}
	if r.TooLong*20 > r.Texts {
		r.Warnings = append(r.Warnings, fmt.Sprintf("the Brain refuses %d of the %d texts for their "+
			"length; the comparison leaves them out", r.TooLong, r.Texts))
	}
	for _, s := range a.all {
		if s.Error > seriesErrorWarn {
			r.Warnings = append(r.Warnings, s.describe()+"; other texts can be less precise than the "+
				"held-out ones")
		}
	}
	return r
}

// Brief returns the report that an import prints by default.
func (r *Report) Brief() []display.Line {
	h, c := r.HeldOut, r.Costs
	readers, short := "Nodes and all who may ask can read the weights.", "Not sealed."
	public, checker := "the whole model, with the ranges that your texts gave it", "a client"
	resources := fmt.Sprintf("keys %.0f MB once", float64(c.KeyBytes)/1e6)
	if s := r.Sealed; s != nil {
		readers, short = "Only the seal's members can read the weights.", "Sealed."
		public, checker = s.publicText(), "a second member"
		resources += fmt.Sprintf("; a member needs --memory-bytes %dMB", s.MemberBytes/1e6)
		c.OutputBytes = int64(s.AnswerBytes)
	}

	facts := fmt.Sprintf("BERT with %d labels, for texts of up to %d tokens", len(r.Labels), r.TokensMax)
	lines := []display.Line{display.Title(r.Name, facts, readers, short)}
	line := func(label, format string, args ...any) {
		lines = append(lines, display.Line{Label: label, Text: fmt.Sprintf(format, args...)})
	}

	line("verdict", "%d of %d held-out texts keep their label, and %d are refused",
		h.Texts-h.Refused-h.Changed, h.Texts, h.Refused)
	line("answers", "approximate; largest error of a probability, without encryption: %.2g", h.ErrorMax)
	line("texts", "%d in the column %q, %d too long", r.Texts, display.Shortened(r.Column, 30),
		r.TooLong)
	line("public", "%s", public)
	if r.Sealed != nil {
		line("imitation", "a copy of BERT-tiny had the same label for 89 %% of texts after 1,000 answers")
	}
	line("costs", "%.1f MB and %.2f million FHE steps for a question; %s repeats them",
		float64(c.InputBytes+c.OutputBytes)/1e6, c.Steps()/1e6, checker)
	line("resources", "%s", resources)

	lines = append(lines, display.Details(r.Sealed != nil))
	for _, w := range r.Warnings {
		line("warning", "%s", w)
	}
	return lines
}

// Text returns the whole report, as --verbose prints it.
func (r *Report) Text() string {
	var s strings.Builder
	line := func(title, format string, args ...any) {
		fmt.Fprintf(&s, "  %-11s %s\n", title, fmt.Sprintf(format, args...))
	}
	h, c := r.HeldOut, r.Costs
	readers, checker := "Nodes and all who may ask", "a client"
	if r.Sealed != nil {
		readers, checker = "Only the seal's members", "a second member"
		c.OutputBytes = int64(r.Sealed.AnswerBytes)
	}
	fmt.Fprintf(&s, "%s: BERT with %d labels, for texts of up to %d tokens. %s can read the weights.\n",
		r.Name, len(r.Labels), r.TokensMax, readers)
	line("texts", "%d in the column %.40q, %d too long; %d chose the ranges, %d others were held out",
		r.Texts, r.Column, r.TooLong, r.Calibration, h.Texts)
	if h.Labelled > 0 {
		line("right", "the model in %d and the Brain in %d of %d texts, which the model may have been "+
			"trained on", h.ModelRight, h.BrainRight, h.Labelled)
	}
	line("refused", "%d of %d held-out texts", h.Refused, h.Texts)
	line("same label", "as the model in %d of the other %d, computed without encryption",
		h.Texts-h.Refused-h.Changed, h.Texts-h.Refused)
	line("error", "of a probability: within %.2g in 95 %% of them, at most %.2g; of a logit: at most "+
		"%.2g", h.Error95, h.ErrorMax, h.LogitErrorMax)
	line("costs", "%s, %d bootstraps, %.2f million FHE steps; %s repeats them to check an answer",
		r.Params, c.Bootstraps, c.Steps()/1e6, checker)
	line("traffic", "keys %.0f MB once, %.1f MB for each question, %.1f MB back",
		float64(c.KeyBytes)/1e6, float64(c.InputBytes)/1e6, float64(c.OutputBytes)/1e6)
	if r.Sealed != nil {
		r.Sealed.text(line)
	}
	line("files", "%s, %s", r.ModulePath, r.ModelPath)
	for _, w := range r.Warnings {
		fmt.Fprintf(&s, "warning: %s\n", w)
	}
	return s.String()
}
