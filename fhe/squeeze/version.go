package squeeze

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/forest"
	"github.com/cerberus-host/cerberus/internal/level"
)

// Version identifies a version of the compiler. The same Program and version yield the same Plan in
// every release, because that Plan identifies a registered Brain.
type Version string

// Version4 is the compiler of the first release.
const Version4 Version = "cerberus-squeeze/4"

// Version5 adds the node [fhe.NodeCurves] and parameter sets with mixed primes, and compiles
// Programs that use either for a smaller proven error. For all other Programs it is [Version4].
const Version5 Version = "cerberus-squeeze/5"

// Version6 adds the parameter sets for bootstrapping, with the nodes [fhe.NodeBound] and
// [fhe.NodeDiagonals]. For all other sets it is [Version5].
const Version6 Version = "cerberus-squeeze/6"

var (
	// ErrVersion is returned for a version of the compiler that this program does not have.
	ErrVersion = errors.New("unknown compiler version")
	// ErrTooOld is returned if a Program needs a newer version of the compiler than the one named.
	ErrTooOld = errors.New("compiler version too old")
)

// ParamsLevel returns the lowest cluster level at which a Brain may use the parameter set.
func ParamsLevel(p *fhe.Params) int {
	if p.Bootstraps() {
		return level.Bootstrapping
	}
	if p.Forests() {
		return level.Forests
	}
	if p.MixedPrimes() {
		return level.MixedPrimes
	}
	return 0
}

// ProgramLevel returns the lowest cluster level at which a version of the compiler accepts the
// Program's nodes and parameter set.
func ProgramLevel(prog *fhe.Program) int {
	if needsDiagonals(prog) {
		return level.Diagonals
	}
	return generalLevel(prog)
}

// generalLevel is [ProgramLevel] without [VersionDiagonals].
func generalLevel(prog *fhe.Program) int {
	if slices.ContainsFunc(prog.Nodes, func(n fhe.Node) bool { return n.Op == fhe.NodeCurves }) {
		return max(level.Curves, ParamsLevel(prog.Params))
	}
	return ParamsLevel(prog.Params)
}

// For returns the version whose rules v applies to a Program: an older one in place of [Version5]
// or [Version6] if that accepts the Program. Both make the same Plan, so one compilation is enough.
// For a Program with a forest, the empty version stands for [VersionForest]. A Program may also
// select [VersionDiagonals].
func (v Version) For(prog *fhe.Program) Version {
	if v == "" && hasForest(prog) {
		return VersionForest
	}
	one, many := cmp.Or(v, newest).one()
	if one == VersionDiagonals {
		one = Version6
	}
	if (one.isGeneral() || one == VersionCalc || one == VersionBackward) && needsDiagonals(prog) {
		one = VersionDiagonals
	}
	if one == Version6 && ProgramLevel(prog) < level.Bootstrapping {
		one = Version5
	}
	if one == Version5 && ProgramLevel(prog) < level.Curves {
		one = Version4
	}
	if many {
		return one + manySuffix
	}
	return one
}

// isGeneral reports whether v is one of [Versions], or stands for the newest.
func (v Version) isGeneral() bool { return v == "" || slices.Contains(Versions(), v) }

// rules are the decisions in which versions differ. A released version keeps its own for ever, and
// whatever else decides a Plan is the same in all versions.
type rules struct {
	version Version
	// level is the lowest one of a cluster at which Brains are registered with the version.
	level int
	// passes and lossy are those that the version has, in the order in which they run.
	passes, lossy []Pass
	// constantPrice and keyPrice say how many times as long as another product one with a constant
	// or a key takes, where a Plan with fewer products could take longer: such an operand comes from
	// memory, and a transform has its own in the cache.
	constantPrice, keyPrice int64
	// keyWeight is how often the product with a key counts where [PassDouble] leaves little else of
	// a rotation. A key has to be sent, read from memory in every run and evaluated by provers, which
	// the count of products says nothing of; without the weight, a few steps less would take twice as
	// many keys.
	keyWeight int64
	// noiseShare is the part of an allowance that noise may take: with small scales, it counts.
	noiseShare uint64
	// sets names the parameter sets that [PassScale] may take for a registered Brain.
	sets []string
	// many tells that Plans are for many questions at once, see [Version.Many].
	many bool
	// block is set for [VersionBlock].
	block bool
	// kept is 0 except for a long block, which keeps that many comparisons in memory, and has digits
	// of digitWidth.
	kept       int
	digitWidth forest.DigitWidth
	// precise selects the choices that keep the proven error small. See [Version.rulesFor].
	precise bool
	// frugal selects the further rules of [VersionCalc].
	frugal bool
	// diagonals is set for the Programs that select [VersionDiagonals].
	diagonals bool
	// sharesSums lets maps that are added share their rotations, see [lowerer.joinSums].
	sharesSums bool
}

// all returns the rules of every version, newest first.
func all() []*rules { return append(unreleased(), rules6(), rules5(), rules4()) }

func rules6() *rules {
	r := rules5()
	r.version, r.level = Version6, level.Bootstrapping
	return r
}

func rules5() *rules {
	r := rules4()
	r.version, r.level = Version5, level.Curves
	return r
}

func rules4() *rules {
	return &rules{
		version: Version4,
		passes: []Pass{
			PassFold, PassSplit, PassKeys, PassRescale, PassRelinearise, PassHoist, PassDouble,
		},
		lossy:         []Pass{PassDegree, PassPrune, PassScale},
		constantPrice: 3, keyPrice: 5, keyWeight: 3, noiseShare: 4,
		sets: []string{"ckks-14s26"},
	}
}

// Versions returns the versions that this binary supports, newest first.
func Versions() []Version { return versionsAt(func(int) bool { return true }) }

// VersionsAt returns the versions with which Brains are registered in a cluster of that level,
// newest first. All members of such a cluster have them.
func VersionsAt(cluster int) []Version {
	return versionsAt(func(needed int) bool { return needed <= cluster })
}

func versionsAt(allowed func(needed int) bool) []Version {
	var out []Version
	for _, r := range all() {
		if allowed(r.level) {
			out = append(out, r.version)
		}
	}
	return out
}

// rules returns those of a version; the empty one is the newest.
func (v Version) rules() (*rules, error) {
	if v == "" {
		v = newest
	}
	if v == VersionBlock {
		return blockRules(), nil
	}
	if v.forForests() {
		return forestRules(), nil
	}
	one, many := v.one()
	list := append(all(), calcRules(), backwardRules(), diagonalsRules())
	i := slices.IndexFunc(list, func(r *rules) bool { return r.version == one })
	if i < 0 {
		return nil, fmt.Errorf("%w: %.80q; this binary supports %v", ErrVersion, v, Versions())
	}
	if many {
		return list[i].forMany(), nil
	}
	return list[i], nil
}

// rulesFor returns the rules by which a version compiles a Program. They are precise only for
// Programs that [Version4] refuses, so that all others keep their Plans and bounds.
func (v Version) rulesFor(prog *fhe.Program) (*rules, error) {
	if prog.Params.Forests() || v.forForests() {
		return v.forestRulesFor(prog)
	}
	r, err := v.rules()
	if err != nil {
		return nil, err
	}
	need := generalLevel(prog)
	r.diagonals = needsDiagonals(prog)
	if r.diagonals {
		r.level, r.lossy = level.Diagonals, nil
	}
	if need > r.level {
		feature := "the node curves"
		if ParamsLevel(prog.Params) > r.level {
			feature = "the parameter set " + prog.Params.Name()
		}
		return nil, fmt.Errorf("%w: %s needs %s and a cluster of level %d, but the compiler is %s",
			ErrTooOld, feature, Version6.For(prog), need, r.version)
	}
	if r.precise = need == level.Curves; prog.Params.Bootstraps() {
		r.lossy = nil
	}
	r.frugal = r.frugal && need == 0 && isShort(prog)
	r.sharesSums = r.frugal || r.diagonals && !r.block && isShort(prog)
	return r, nil
}

// firstMaker returns the oldest version that makes the same Plan as the options' one did, of which
// the constants are not encoded yet. So everybody gives a Plan the same name, whichever versions
// they have and try, and a new version changes it only for the Plans that it changes.
func firstMaker(made *fhe.Plan, prog *fhe.Program, model fhe.Model, opts Options) Version {
	maker := opts.Version.For(prog)
	one, many := maker.one()
	if maker == VersionBlock || maker.forForests() || one == VersionCalc || one == VersionDiagonals {
		return maker
	}
	text := made.Text()
	for _, older := range slices.Backward(all()) {
		if older.version == one {
			break
		}
		if many {
			older = older.forMany()
		}
		if e, err := plan(prog, model, opts.with(older)); err == nil &&
			bytes.Equal(e.plan.Text(), text) {
			return older.version
		}
	}
	return maker
}

// with returns the same options for another version.
func (o Options) with(r *rules) Options {
	own, err := o.Version.rules()
	o.Version = r.version
	if err == nil && o.Loss != nil && slices.Equal(setNames(o.Loss.Sets), own.sets) {
		loss := *o.Loss
		loss.Sets = r.smallSets()
		o.Loss = &loss
	}
	return o
}

func setNames(sets []*fhe.Params) []string {
	out := make([]string, len(sets))
	for i, p := range sets {
		out[i] = p.Name()
	}
	return out
}

// smallSets returns the parameter sets that [PassScale] may take for a registered Brain.
func (r *rules) smallSets() []*fhe.Params {
	var out []*fhe.Params
	for _, name := range r.sets {
		if p, err := fhe.ParamsByName(name); err == nil { // sets are never removed
			out = append(out, p)
		}
	}
	return out
}

// passesWithout returns all lossless passes but some, or [fhe.ErrName] for one that there is not.
func (r *rules) passesWithout(without []Pass) (passes, error) {
	known := slices.Concat(Passes(), LossyPasses())
	for _, p := range without {
		if !slices.Contains(known, p) {
			return passes{}, fmt.Errorf("%w: unknown pass %.40q; the passes are %v", fhe.ErrName, p, known)
		}
	}
	return passes{rules: r, run: less(r.passes, without)}, nil
}

// lossyWithout returns all lossy passes but some.
func (r *rules) lossyWithout(without []Pass) []Pass { return less(r.lossy, without) }

func less(all, without []Pass) []Pass {
	return slices.DeleteFunc(slices.Clone(all), func(p Pass) bool {
		return slices.Contains(without, p)
	})
}
