package examine

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/internal/recipe"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
	"github.com/cerberus-host/cerberus/internal/rows"
)

// examination asks a finished Brain every row of a table, and compares its answers with the
// reference.
type examination struct {
	*judge.Judge
	twin  *draft.Twin
	costs spec.Costs
	// noise has, for each number, the largest change that the usual error of encryption causes.
	noise []float64
	// round, if not nil, adds the error of a sealed answer to the node's results.
	round func(map[string][]float64) map[string][]float64
	// simulated is set if that error includes the noise of encryption.
	simulated bool
}

// Run completes the draft's report from the answers of its recipe. It refuses a Brain that
// misses the limits.
func Run(ctx context.Context, d *draft.Draft) error {
	j := d.Job.Judge
	r := d.Report
	t := d.Job.Table
	o := d.Job.Options
	reportInputs(d)

	w, err := draft.NewTwin(d)
	if err != nil {
		return fmt.Errorf("%w: %w", spec.ErrModel, err)
	}
	list, err := t.Reread(w.Manifest, w.Texts)
	if err != nil {
		return fmt.Errorf("%w: the Brain cannot read the table: %w", spec.ErrModel, err)
	}
	e := &examination{Judge: j, twin: w, costs: r.Costs, noise: make([]float64, len(j.Answered()))}
	e.round = d.Rounder()
	e.simulated = d.Noise > 0
	heldOut := inputs.HoldOut(len(t.Rows)).HeldOut
	var all, held []judge.Reply
	var scores []map[string][]float64
	settled := 0
	proven := j.Labels != nil && !w.Manifest.NeedsRerun()
	for i, place := range t.Places {
		if err := ctx.Err(); err != nil {
			return err
		}
		if i%progressRows == 0 || w.Manifest.Bootstraps() {
			o.Progress(fmt.Sprintf("asking the Brain row %d of %d", i+1, len(t.Places)))
		}

		answer, results := e.ask(list.Rows[place], i)
		all, scores = append(all, answer), append(scores, results)
		if _, ok := slices.BinarySearch(heldOut, i); ok {
			held = append(held, answer)
			settled += num.Bit(answer.Refused == nil && proven && e.settles(d.Recipe.Decode, results))
		}
	}
	r.All, r.Same = j.Measure(all, num.Sequence(len(all))), j.Measure(held, heldOut)
	r.HeldOut, r.Refused, r.Outside = len(held), len(held)-r.Same.Rows, len(all)-r.All.Rows
	if 2*r.Refused > r.HeldOut {
		first := held[slices.IndexFunc(held, func(a judge.Reply) bool { return a.Refused != nil })]
		return spec.Problem{
			What: fmt.Sprintf("clients would refuse %d of %d held-out rows, the first because: %v",
				r.Refused, r.HeldOut, first.Refused),
			Try: "provide more rows, so that the Brain's ranges cover the data",
		}
	}
	r.Original = j.Quality(j.Replies(j.Reference, heldOut), heldOut)
	r.Imported = j.Quality(held, heldOut)
	if e.roundingHarms(d.Proof, scores, heldOut) {
		d.PreferRerun()
	} else if proven {
		r.Settled = new(float64(settled) / float64(r.Same.Rows))
	}
	r.Reference, r.NumbersReference, r.Bounds = report.ReferenceFile, report.ReferenceFile, e.bounds(r)
	if len(t.Originals) > 0 {
		r.Reference = report.ReferenceOriginal
	}
	if j.Trained {
		r.NumbersReference = report.ReferenceOriginal
	}
	r.Probabilities = j.Labels != nil && !j.Ending.Alone && judge.Probabilities(j.Original)
	r.Notes = slices.Concat(j.Notes, r.Notes, d.Notes, d.ProofNotes())
	r.Warnings = slices.Concat(t.Omissions, j.Warnings, d.Warnings)
	if r.Sealed != nil {
		if err := d.SummariseSeal(scores, o.Speed); err != nil {
			return err
		}
	}
	return verdict(r)
}

// progressRows is the number of rows between two reports of progress.
const progressRows = 100

// ask returns the answer to a row, which is row at of the reference, and the node's results. The
// answer is the worst that the usual error of encryption makes of those results.
func (e *examination) ask(row rows.Row, at int) (judge.Reply, map[string][]float64) {
	if row.Err != nil {
		return judge.Reply{Refused: row.Err}, nil
	}

	results, err := e.twin.Results(row.Request)
	if err != nil {
		return judge.Reply{Refused: err}, nil
	}

	plain := e.decode(results)
	if plain.Refused != nil {
		return plain, nil
	}

	worst := plain
	want := e.Shown(e.Original.Row(at))
	if e.round != nil {
		results = e.round(results)
		worst = e.decode(results)
		if worst.Refused != nil {
			return worst, nil
		}
	}

	worst.Numbers = slices.Clone(worst.Numbers)
	for _, variant := range e.twin.Disturbed(results, e.costs.HonestBits, plain.Label) {
		noisy := e.decode(variant)
		if noisy.Refused != nil {
			return noisy, nil
		}
		if e.Label != nil && noisy.Label != e.Label[at] {
			worst.Label = noisy.Label
		}

		for c, v := range noisy.Numbers {
			e.noise[c] = max(e.noise[c], num.Distance(v, plain.Numbers[c]))
			if !e.simulated && num.Distance(v, want[c]) > num.Distance(worst.Numbers[c], want[c]) {
				worst.Numbers[c] = v
			}
		}
	}

	return worst, results
}

// decode returns the client's answer to the node's results.
func (e *examination) decode(results map[string][]float64) judge.Reply {
	answer, err := e.twin.Decode(results)
	if err != nil {
		return judge.Reply{Refused: err}
	}

	r := judge.Reply{Label: max(0, slices.Index(e.Labels, answer.Label))}
	for _, name := range e.Answered() {
		v, ok := answer.Get(name)
		if !ok {
			v = math.NaN()
		}
		r.Numbers = append(r.Numbers, v)
	}

	return r
}

// settles reports whether the label is the same for all results that a proof admits.
func (e *examination) settles(lines []recipe.Line, results map[string][]float64) bool {
	bounds := make(map[string]float64)
	for _, o := range e.twin.Manifest.Outputs {
		bounds[o.Name] = math.Ldexp(float64(o.Bound), -e.costs.ProvenBits)
	}
	return enclosure.DecodeStrict(lines, results, bounds).Label != ""
}

// reportInputs adds the published names to the report, and the comparison with the production
// system. The columns that this comparison has read do not count as ignored.
func reportInputs(d *draft.Draft) {
	r, o := d.Report, d.Job.Options
	r.Scores = d.Job.Judge.Production
	r.Ignored = without(r.Ignored, o.CheckedColumns())
	r.Leftover = without(r.Ignored, o.Ignore)

	names, warnings := d.Job.Table.Client.PublishedNames(d.Recipe.Encode)
	r.Names = names
	d.Warnings = append(d.Warnings, warnings...)
}

// without returns the columns that have none of the names.
func without(columns, names []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(column string) bool {
		return slices.ContainsFunc(names, func(n string) bool { return inputs.SamePlain(n, column) })
	})
}
