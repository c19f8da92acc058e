package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
)

// Brief returns the report that an import prints by default. Without its warnings, it leaves one of
// the [display.ReportLines] for the next command.
func (r *Report) Brief() []display.Line {
	short := "Not sealed."
	if r.Sealed != nil {
		short = "Sealed (experimental)."
	}

	head := []display.Line{
		display.Title(r.Name, r.factsText(), r.readersText(), short),
		{Label: "verdict", Text: r.briefVerdict()},
		{Label: "answers", Text: r.briefAnswers()},
		{Label: "compared", Text: r.briefCompared()},
	}
	tail := append(slices.Concat(r.briefCopy(), r.briefCosts()), display.Details(r.Sealed != nil))

	room := display.ReportLines - 1 - strings.Count(display.Report(slices.Concat(head, tail)), "\n")
	lists, overflow := r.briefLists(room)

	lines := slices.Concat(head, lists, tail)
	for _, text := range slices.Concat(overflow, r.cautions(), r.Warnings) {
		lines = append(lines, display.Line{Label: "warning", Text: text})
	}
	return lines
}

// briefVerdict counts the held-out rows that keep their label, and those that are refused.
func (r *Report) briefVerdict() string {
	if r.Additive != nil && r.Additive.Generated {
		return "tested only on generated rows at the ends of its bands; --data tests real ones"
	}

	refused := "none"
	if r.Refused > 0 {
		refused = fmt.Sprint(r.Refused)
	}

	text := fmt.Sprintf("clients refuse %s of %d held-out rows", refused, r.HeldOut)
	if !r.Regression {
		share := "all"
		if r.Same.Differ > 0 {
			share = show.Percent(r.Same.Share) + " of"
		}
		if r.Refused > 0 {
			refused += " more"
		}
		text = fmt.Sprintf("%s %d held-out rows keep their label; clients refuse %s", share,
			r.Same.Rows, refused)
	}

	// Such rows have a warning, so the line may be long.
	if c := r.Coverage; c.Unanswered > 0 {
		text = fmt.Sprintf("the model cannot answer %d of the %d rows; of the others, %s", c.Unanswered,
			c.Rows, text)
	}
	return text
}

// briefAnswers states the largest error in all rows, and whether the Brain is exact.
func (r *Report) briefAnswers() string {
	const nameColumns = 20

	var parts []string
	switch s := r.Sealed; {
	case s != nil && s.Exact:
		parts = append(parts, "exact")
	case s != nil && s.Error > 0:
		parts = append(parts, "state their error")
	case s != nil || len(r.Degrees) > 0:
		parts = append(parts, "approximate")
	}

	numbers := r.numberErrors(r.All)
	if len(numbers) == 0 {
		return strings.Join(append(parts, "only the label"), "; ")
	}

	worst := slices.MaxFunc(numbers, func(a, b judge.NumberError) int {
		return cmp.Compare(a.Largest, b.Largest)
	})
	if r.Regression {
		worst.Name = display.Shortened(worst.Name, nameColumns)
	}
	return strings.Join(append(parts, fmt.Sprintf("largest error of %s: %s", worst.Name,
		show.Brief(worst.Largest))), "; ")
}

// briefCompared names the reference, and reports whether production scores confirm it.
func (r *Report) briefCompared() string {
	reference := r.referenceText()
	if r.Scores == nil {
		return "only with " + reference + "; pass --scores to check against production"
	}

	rows := fmt.Sprintf("all %d", r.Scores.Rows)
	if n := r.Coverage.Uncompared; n > 0 { // These have a warning too.
		rows = fmt.Sprintf("%d of %d scored", r.Scores.Rows, r.Scores.Rows+n)
	}
	return fmt.Sprintf("with %s, which match production in %s rows", reference, rows)
}

// briefCopy describes what the answers of a sealed Brain reveal.
func (r *Report) briefCopy() []display.Line {
	s := r.Sealed
	if s == nil {
		return nil
	}

	line := display.Line{
		Label: "imitation",
		Text:  fmt.Sprintf("roughly %d answers, or fewer, train a similar model", s.CopyAnswers),
	}
	if s.Linear {
		line = display.Line{
			Label: "a copy",
			Text:  fmt.Sprintf("takes about %d answers, even with a seal", s.CopyAnswers),
		}
	}

	switch {
	case !s.Exact: // A note has the risks, and becomes a warning.
	case r.Kind != "additive":
		line.Text += "; repeated questions can find a threshold, which may be a value of the training data"
	case !s.Linear:
		line.Text += "; repeated questions can find the edges of the bands"
	}
	return []display.Line{line}
}

// briefCosts returns the costs of rows, and those that arise once.
func (r *Report) briefCosts() []display.Line {
	if r.Sealed == nil {
		return briefPublicCosts(r.Costs)
	}

	row, table := r.Sealed.Estimates[0], r.Sealed.Estimates[len(r.Sealed.Estimates)-1]
	costs := fmt.Sprintf("%s of a member's core and %s for a row; %s and %s for a million",
		show.Duration(row.RunUS), show.Bytes(row.UploadBytes+row.DownloadBytes),
		show.Duration(table.RunUS), show.Bytes(table.UploadBytes+table.DownloadBytes))

	keys, memory, long := r.memberNeeds()
	resources := fmt.Sprintf("%s; a member needs %s", keysText(keys), memory)
	if long != "" {
		resources += " " + long
	}
	return []display.Line{{Label: "costs", Text: costs}, {Label: "resources", Text: resources}}
}

func briefPublicCosts(c spec.Costs) []display.Line {
	costs := show.Bytes(c.UploadBytes+c.DownloadBytes) + " for a question"
	if c.RunUS > 0 {
		costs = show.Duration(c.RunUS) + " of a node's core and " + costs
	}

	switch {
	case c.Steps > 0:
		costs += "; a client repeats that work to check an answer, because there is no proof"
	case c.ProveUS > 0:
		costs += "; " + show.Duration(c.ProveUS) + " for its proof"
	}

	resources := fmt.Sprintf("%s; a node needs %s of memory", keysText(c.KeyBytes),
		show.Bytes(c.NodeBytes))
	return []display.Line{{Label: "costs", Text: costs}, {Label: "resources", Text: resources}}
}

func keysText(bytes int64) string {
	if bytes == 0 {
		return "no keys"
	}
	return show.Bytes(bytes) + " of keys"
}

// briefLists returns the lines whose length depends on the model: its public parts, and the numbers
// that it accepts. Neither may be cut, so what exceeds room rows becomes a warning.
func (r *Report) briefLists(room int) (lines []display.Line, overflow []string) {
	parts := r.publicParts()
	public := display.Line{Label: "public", Text: strings.Join(parts, "; ")}
	if len(public.Rows()) > room {
		public.Text = parts[0] + ", and more: see the first warning"
		overflow = append(overflow, "also public: "+strings.Join(parts[1:], "; "))
	}

	lines = append(lines, public)
	if r.Additive == nil || r.Additive.Accepted == nil {
		return lines, overflow
	}

	accepts := display.Line{Label: "accepts", Text: "only " + strings.Join(r.Additive.Accepted, "; ")}
	if len(public.Rows())+len(accepts.Rows()) > room {
		return lines, append(overflow, "clients accept "+accepts.Text)
	}
	return append(lines, accepts), overflow
}
