package importer

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/internal/recipe/enclosure"
)

// An Option is a way to shorten the keys of exact trees.
type Option struct {
	Name string `json:"name"`
	// Effect describes the option's accuracy and the facts that it reveals.
	Effect string `json:"effect"`
	// RunUS and UploadBytes are those of a million rows in long blocks, or 0 if these do not fit.
	RunUS       int64 `json:"run_us"`
	UploadBytes int64 `json:"upload_bytes"`
}

const (
	million = 1_000_000
	// fastLeaves is about the number of leaves that one row takes a second for.
	fastLeaves = 4000
	// shorterKeys is the advice for columns with long keys.
	shorterKeys = "bin the columns before training, or use --round-cuts 256 (approximate) or " +
		"--public-cuts (publishes the thresholds)"
)

// publication describes the thresholds that the forest's lists reveal.
func (f *exactForest) publication() string {
	return "anyone with the module can read " + some(f.published, "threshold") + ", and those of " +
		"XGBoost are training values that can identify training rows"
}

// cutOptions returns the options that would shorten the keys of f considerably. base is the forest
// from which f was made. Trees with rounded thresholds stand in for those of binned columns.
func (s *search) cutOptions(
	ctx context.Context, e *ensemble, base, f *exactForest,
) (options []Option, err error) {
	const savedBitsMin, bins = 32, 64
	for _, o := range []Options{{RoundCuts: bins}, {RoundCuts: 256}, {PublicCuts: true}} {
		if keyBits(f.columns)-keyBits(base.listed(o)) < max(savedBitsMin, keyBits(f.columns)/8) {
			continue
		}
		g := base.keyed(e, o, s.judge.labels == nil)
		g.AnswerBits, g.Record = f.AnswerBits, f.Record
		option := Option{Name: "--public-cuts", Effect: "exact, but " + g.publication()}
		if o.RoundCuts == bins {
			option.Name = "round the columns to 60 equal steps, in training and in these rows"
			option.Effect = "exact, and only the steps become public"
		} else if o.RoundCuts != 0 {
			option.Name = fmt.Sprint("--round-cuts ", o.RoundCuts)
			option.Effect = "approximate: moves " + some(g.moved, "secret threshold") + ", and shows " +
				"rough quantiles of your rows"
		}
		s.options.Progress("estimating the option " + option.Name)
		p, err := interruptible(ctx, func() (*sealing.Plan, error) { return g.Preview(sealing.Long) })
		if err == nil {
			var costs *Costs
			costs, err = s.forestCosts(p)
			calls := int64(million / p.Scheme.Rows())
			option.RunUS, option.UploadBytes = calls*costs.RunUS, calls*costs.UploadBytes
			option.RunUS += trafficUS(option.UploadBytes, calls*int64(p.Scheme.AnswerBytes()))
		}
		if err != nil && !sealing.BeyondLimits(err) {
			return nil, err
		}
		options = append(options, option)
	}
	return options, nil
}

// longKeys returns a phrase for the columns whose keys have more than 16 bits, and their share of
// the work of a long block. A comparison takes about as long as a leaf for every 8 bits of its key.
func (f *exactForest) longKeys() (phrase string, share float64) {
	var names []string
	long, all := 0, 8*sealing.Leaves(f.Trees...)
	for _, k := range f.columns {
		work := len(k.cuts) * k.lattice.Bits
		if all += work; k.lattice.Bits > 16 {
			names, long = append(names, k.col.name), long+work
		}
	}
	return "the unrounded columns " + list(names), float64(long) / float64(max(1, all))
}

// fewerLeaves returns the settings that make a forest fast.
func (f *exactForest) fewerLeaves() string {
	trees := min(len(f.Trees)-1, fastLeaves/16)
	return fmt.Sprintf("train at most %d trees with max_leaf_nodes=%d (max_leaves in XGBoost, num_leaves "+
		"in LightGBM, depth=%d in CatBoost), or raise min_samples_leaf; in a boosting machine, lower "+
		"interactions or max_interaction_bins", trees, fastLeaves/trees,
		shiftFor(float64(fastLeaves/trees+1))-1)
}

// tooLarge returns the refusal of a forest of which only so many trees fit.
func (f *exactForest) tooLarge(fitting int) inexactError {
	leaves := sealing.Leaves(f.Trees...)
	p := Problem{
		fmt.Sprintf("%s with %d leaves on %s are too large to evaluate exactly",
			some(len(f.Trees)-1, "tree"), leaves, some(len(f.columns), "column")), "train on fewer columns",
	}
	if fitting > 0 {
		p.Try = fmt.Sprintf("train at most %s of this size, or %d leaves in all (n_estimators, "+
			"max_leaf_nodes)", some(fitting, "tree"), sealing.Leaves(f.Trees[:fitting]...))
	} else if leaves > fastLeaves {
		p.Try += ", or " + f.fewerLeaves()
	}
	if columns, share := f.longKeys(); share > 0.5 {
		p = Problem{p.What + ", mostly because of " + columns, shorterKeys + ", or " + p.Try}
	}
	return inexactError{p}
}

// costWarnings names the causes of slow tables and of slow single rows.
func (f *exactForest) costWarnings(plans []*sealing.Plan, depth int) (warnings []string) {
	// A step takes about 0.1 ms. The depth is the largest at which all keys fit a long block.
	const slowInTable, slowAlone, largeRow, depthMax = 100, 100_000, 100e3, 32
	first, last := plans[0], plans[len(plans)-1]
	leaves, effect := sealing.Leaves(f.Trees...), "make tables slow"
	long, slow := last.Face.IsLong(), last.RowSteps() > slowInTable
	if !long {
		effect = "rule out long blocks, which are much faster for large tables"
	}
	large := !long || last.Cost.InputBytes > largeRow*int64(last.Scheme.Rows())
	switch columns, share := f.longKeys(); {
	case !long && depth > depthMax:
		warnings = append(warnings, fmt.Sprintf("trees of depth %d %s; train them with max_depth=16",
			depth, effect))
	case large && share > 0 || slow && share > 0.5:
		warnings = append(warnings, columns+" "+effect+"; "+shorterKeys)
	case (slow || !long) && leaves > 2*fastLeaves:
		warnings = append(warnings, fmt.Sprintf("%d leaves %s; %s", leaves, effect, f.fewerLeaves()))
	case large:
		warnings = append(warnings, fmt.Sprintf("%d columns %s; train on fewer, or bin them coarsely",
			len(f.columns), effect))
	}
	if !first.Face.IsBlock() && f.Merges() {
		warnings = append(warnings, sealing.MergedWarning)
	}
	if first.Face.Cost.Steps > slowAlone {
		warnings = append(warnings, f.slowRowCause()+" make single rows slow; train with fewer, or "+
			"send tables")
	}
	return warnings
}

// slowRowCause names the part of the model that dominates the time of a single row.
func (f *exactForest) slowRowCause() string {
	const manyColumns, manyLanes = 100, 64
	var categorical []string
	for i, c := range f.Shape.Columns {
		if c.Lanes >= manyLanes {
			categorical = append(categorical, f.columns[i].col.name)
		}
	}
	switch leaves := sealing.Leaves(f.Trees...); {
	case categorical != nil:
		return "the many categories of " + list(categorical)
	case len(f.columns) > manyColumns:
		return fmt.Sprintf("%d leaves on as many as %d columns", leaves, len(f.columns))
	default:
		return fmt.Sprintf("%d leaves", leaves)
	}
}

// stateErrors records the largest error that exact trees state for some results, and warns of a
// regression whose stated errors are large beside its predictions.
func (d *draft) stateErrors(results []map[string][]float64) {
	const largeShare = 0.1
	bounds := make(map[string]float64)
	for _, o := range d.manifest.Outputs {
		bounds[o.Name] = d.stated
	}
	errs, sizes := make(map[string][]float64), make(map[string][]float64)
	for _, values := range results {
		for name, ends := range enclosure.Decode(d.recipe.Decode, values, bounds).Numbers {
			errs[name] = append(errs[name], distance(ends[0], ends[1])/2)
			sizes[name] = append(sizes[name], math.Abs(ends[0]+ends[1])/2)
		}
	}
	r := d.report
	for _, name := range slices.Sorted(maps.Keys(errs)) {
		stated, median := summarise(name, errs[name], 0), summarise(name, sizes[name], 0).Typical
		r.Sealed.StatedError = max(r.Sealed.StatedError, stated.Largest)
		if r.Regression && stated.Typical > largeShare*median {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the stated error of %s is typically %s, but its "+
				"median is only %s; the error follows the largest leaves, so cap extreme targets or train "+
				"on their logarithm", name, brief(stated.Typical), brief(median)))
		}
	}
}
