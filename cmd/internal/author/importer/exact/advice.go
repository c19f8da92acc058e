package exact

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/cmd/internal/author/additive"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/draft"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/ensemble"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/num"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/report"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/show"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
)

const (
	// fastLeaves is about the number of leaves that one row takes a second for.
	fastLeaves = 4000
	// advisedCuts is the [spec.Options.RoundCuts] that reports suggest, and shallowDepth the depth
	// that leaves enough levels for the narrowest digits of every key.
	advisedCuts, shallowDepth = 256, 16
	// shorterKeys is the advice for columns with long keys.
	shorterKeys = "bin the columns before training, or use --round-cuts 256 (approximate) or " +
		"--public-cuts (publishes the thresholds)"
	// smallerAdditive is the advice for an additive model with too many leaves or keys.
	smallerAdditive = "merge rare categories, round the edges of bands, or use fewer lines, curves " +
		"and interactions"
)

// smaller returns the advice for an additive model that is too large.
func smaller(m *additive.Forest) string {
	if m.Trees {
		return "train fewer or shallower trees"
	}
	return smallerAdditive
}

// publication describes the thresholds that the forest's lists reveal.
func (f *keyedForest) publication() string {
	return "anyone with the module can read " + show.Count(f.published,
		"threshold") + ", and those of " +
		"XGBoost are training values that can identify training rows"
}

// advise adds the options that would make tables cheaper to the report of a forest, and the
// cheapest remedy if it has no long block. base is the forest from which f was made.
func (s *sealer) advise(
	ctx context.Context, d *draft.Draft, e *ensemble.Ensemble, base, f *keyedForest,
) error {
	if f.additive != nil { // Its author has only the file, and rounding would move the bands.
		if d.Report.Long == nil {
			d.Warnings = append(d.Warnings, "the model is too large for long blocks, which are much "+
				"faster for large tables; "+smaller(f.additive))
		}
		return nil
	}

	withCuts := func(l listing) *keyedForest {
		g := base.keyed(e, l, s.Judge.Labels == nil)
		g.AnswerBits = f.AnswerBits
		g.Record = f.Record
		return g
	}

	options, err := s.cutOptions(ctx, base, f, withCuts)
	if err != nil {
		return err
	}
	if f.shallowerSavesUpload() {
		option := report.Option{
			Name:   fmt.Sprint("train with max_depth=", shallowDepth),
			Effect: "exact, and nothing more becomes public",
		}
		if err := s.priceOption(ctx, &option, f.Pruned(shallowDepth)); err != nil {
			return err
		}
		options = append(options, option)
	}

	r := d.Report.Sealed
	r.Options = options
	if d.Report.Long != nil {
		return nil
	}

	s.Options.Progress("finding a change that allows long blocks")
	r.LongRemedy, err = draft.Interruptible(ctx, func() (*report.Remedy, error) {
		return findRemedy(f.Forest, withCuts(listing{round: advisedCuts}).Forest)
	})
	if err == nil {
		d.Warnings = append(d.Warnings, f.noLongWarning(r.LongRemedy))
	}
	return err
}

// cutOptions returns the options that would shorten the keys of f considerably. Trees with rounded
// thresholds stand in for those of binned columns.
func (s *sealer) cutOptions(
	ctx context.Context, base, f *keyedForest, withCuts func(listing) *keyedForest,
) (options []report.Option, _ error) {
	const savedBitsMin, bins = 32, 64
	for _, l := range []listing{{round: bins}, {round: advisedCuts}, {public: true}} {
		if keyBits(f.columns)-keyBits(base.listed(l)) < max(savedBitsMin, keyBits(f.columns)/8) {
			continue
		}

		g := withCuts(l)
		option := report.Option{Name: "--public-cuts", Effect: "exact, but " + g.publication()}
		if l.round == bins {
			option.Name = "round the columns to 60 equal steps, in training and in these rows"
			option.Effect = "exact, and only the steps become public"
		} else if l.round != 0 {
			option.Name = fmt.Sprint("--round-cuts ", l.round)
			option.Effect = "approximate: moves " + show.Count(g.moved,
				"secret threshold") + ", and shows " +
				"rough quantiles of your rows"
		}

		if err := s.priceOption(ctx, &option, g.Forest); err != nil {
			return nil, err
		}
		options = append(options, option)
	}
	return options, nil
}

// priceOption sets the costs of an option to those of a forest, if that has a long block.
func (s *sealer) priceOption(ctx context.Context, option *report.Option, f sealing.Forest) error {
	s.Options.Progress("estimating the option " + option.Name)
	p, err := draft.Interruptible(ctx, func() (*sealing.Plan, error) {
		return f.Preview(sealing.Long)
	})
	if sealing.BeyondLimits(err) {
		return nil
	}
	if err != nil {
		return err
	}

	costs, err := s.forestCosts(p)
	if err != nil {
		return err
	}

	calls := int64(draft.Million / p.Scheme.Rows())
	option.UploadBytes = calls * costs.UploadBytes
	option.RunUS = calls*costs.RunUS +
		draft.MemberUS(s.Options.Speed, option.UploadBytes, calls*int64(p.Scheme.AnswerBytes()))
	return nil
}

// shallowerSavesUpload reports whether trees of [shallowDepth] would leave enough levels to save a
// quarter of a long block's ciphertexts.
func (f *keyedForest) shallowerSavesUpload() bool {
	return f.Height() > shallowDepth &&
		f.LongCiphertexts(shallowDepth) < f.LongCiphertexts(f.Height())/4*3
}

// longKeys returns a phrase for the columns whose keys have more than 16 bits, and their share of
// the work of a long block. A comparison takes about as long as a leaf for every 8 bits of its key.
func (f *keyedForest) longKeys() (phrase string, share float64) {
	var unrounded, wide []string
	long := 0
	all := 8 * sealing.Leaves(f.Trees...)
	for _, k := range f.columns {
		work := len(k.cuts) * k.lattice.Bits
		all += work
		if k.lattice.Bits <= 16 {
			continue
		}

		long += work
		if k.lattice.Per == 0 && !k.isWhole() {
			unrounded = append(unrounded, k.col.Name)
		} else {
			wide = append(wide, k.col.Name)
		}
	}

	var parts []string
	if unrounded != nil {
		parts = append(parts, "the unrounded columns "+show.List(unrounded))
	}
	if wide != nil {
		parts = append(parts, "the many possible values of "+show.List(wide))
	}
	return strings.Join(parts, " and "), float64(long) / float64(max(1, all))
}

// isWhole reports whether all known values of a column are integers.
func (k *keyColumn) isWhole() bool {
	return !slices.ContainsFunc(k.values, func(v float64) bool { return v != math.Trunc(v) })
}

// fewerLeaves returns the settings that make a forest fast.
func (f *keyedForest) fewerLeaves() string {
	trees := min(len(f.Trees)-1, fastLeaves/16)
	return fmt.Sprintf(
		"train at most %d trees with max_leaf_nodes=%d (max_leaves in XGBoost, num_leaves "+
			"in LightGBM, depth=%d in CatBoost), or raise min_samples_leaf; in a boosting machine, lower "+
			"interactions or max_interaction_bins", trees, fastLeaves/trees,
		num.ShiftFor(float64(fastLeaves/trees+1))-1)
}

// tooLarge returns the refusal of a forest of which only so many trees fit.
func (f *keyedForest) tooLarge(fitting int) UnfitError {
	leaves := sealing.Leaves(f.Trees...)
	p := spec.Problem{
		What: fmt.Sprintf("%s with %d leaves on %s are too large to evaluate exactly",
			show.Count(len(f.Trees)-1, "tree"), leaves, show.Count(len(f.columns), "column")),
		Try: "train on fewer columns",
	}

	if fitting > 0 {
		p.Try = fmt.Sprintf("train at most %s of this size, or %d leaves in all (n_estimators, "+
			"max_leaf_nodes)", show.Count(fitting, "tree"), sealing.Leaves(f.Trees[:fitting]...))
	} else if leaves > fastLeaves {
		p.Try += ", or " + f.fewerLeaves()
	}

	if columns, share := f.longKeys(); share > 0.5 {
		p = spec.Problem{
			What: p.What + ", mostly because of " + columns,
			Try:  shorterKeys + ", or " + p.Try,
		}
	}
	return UnfitError{p}
}

// costWarnings names the causes of slow long blocks and of slow single rows.
func (f *keyedForest) costWarnings(plans []*sealing.Plan) (warnings []string) {
	const slowInTable, slowAlone, largeRow = 100, 100_000, 100e3 // A step takes about 0.1 ms.
	const effect = " make tables slow; "

	first, last := plans[0], plans[len(plans)-1]
	leaves := sealing.Leaves(f.Trees...)
	slow := last.RowSteps() > slowInTable
	large := last.Cost.InputBytes > largeRow*int64(last.Scheme.Rows())
	switch columns, share := f.longKeys(); {
	case !last.Face.IsLong(): // It gets the warning of [keyedForest.noLongWarning].
	case f.additive != nil && (large || slow):
		cause := fmt.Sprint(leaves, " leaves on ", keyBits(f.columns), " bits of keys")
		warnings = append(warnings, cause+effect+smaller(f.additive))
	case large && share > 0 || slow && share > 0.5:
		warnings = append(warnings, columns+effect+shorterKeys)
	case slow && leaves > 2*fastLeaves:
		warnings = append(warnings, fmt.Sprint(leaves, " leaves")+effect+f.fewerLeaves())
	case large:
		warnings = append(warnings, show.Count(len(f.columns), "column")+effect+
			"train on fewer, or bin them coarsely")
	}

	if first.Face.Cost.Steps > slowAlone {
		warnings = append(warnings, f.slowRowCause()+" make single rows slow; train with fewer, or "+
			"send tables")
	}
	return warnings
}

// slowRowCause names the part of the model that dominates the time of a single row.
func (f *keyedForest) slowRowCause() string {
	const manyColumns, manyLanes = 100, 64
	var categorical []string
	for i, c := range f.Shape.Columns {
		if c.Lanes >= manyLanes {
			categorical = append(categorical, f.columns[i].col.Name)
		}
	}

	switch leaves := sealing.Leaves(f.Trees...); {
	case categorical != nil:
		return "the many categories of " + show.List(categorical)
	case len(f.columns) > manyColumns:
		return fmt.Sprintf("%d leaves on as many as %d columns", leaves, len(f.columns))
	default:
		return fmt.Sprintf("%d leaves", leaves)
	}
}
