package squeeze

import (
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// babyStepsMax bounds the baby steps of a [linearMap], which are all in memory at once.
const babyStepsMax = 32

// bootstrapKeys returns the distances of the only rotation keys of a set for bootstrapping. A key
// is so large that all Brains share them. The first six serve the bootstrap's matrices, and the
// others rows of twice the radix.
func bootstrapKeys(p *fhe.Params) []int {
	r := radix(p)
	b := 1 << (ceilLog2(r)/2 + 1)
	return []int{1, b, r, b * r, r * r, b * r * r, 2 * r, 4 * r, p.Slots() - 2*r}
}

// SharedKeys returns the keys that a client should make for a Plan. For a Plan with a bootstrap,
// these are the keys of all such Plans, so that one upload serves them all.
func SharedKeys(plan *fhe.Plan) fhe.KeyNeed {
	need := plan.KeyNeed()
	if !slices.Contains(need.Galois, fhe.LiftUpElement) {
		return need
	}
	for _, by := range bootstrapKeys(plan.Params) {
		need.Galois = append(need.Galois, plan.Params.GaloisElement(by))
	}
	slices.Sort(need.Galois)
	need.Galois = slices.Compact(need.Galois)
	return need
}

// router composes the rotations of vectors with one period from [bootstrapKeys].
type router struct {
	keys []int
	mask int
	// hops is the least number of rotations for each distance, and first the key of one of them.
	hops, first []int
}

func (l *lowerer) router(period int) *router {
	if r := l.routers[period]; r != nil {
		return r
	}
	r := &router{
		keys: bootstrapKeys(l.prog.Params), mask: period - 1, hops: make([]int, period),
		first: make([]int, period),
	}
	for queue := []int{0}; len(queue) > 0; queue = queue[1:] {
		for _, key := range r.keys {
			if to := (queue[0] + key) & r.mask; to != 0 && r.hops[to] == 0 {
				r.hops[to], r.first[to] = r.hops[queue[0]]+1, key
				queue = append(queue, to)
			}
		}
	}
	l.routers[period] = r
	return r
}

// rotated rotates x, which has that period, to the left.
func (l *lowerer) rotated(x valueID, by, period int) valueID {
	if !l.prog.Params.Bootstraps() {
		return l.graph.rotated(x, by)
	}
	r := l.router(period)
	for by &= r.mask; by != 0; by = (by - r.first[by]) & r.mask {
		x = l.graph.rotated(x, r.first[by])
	}
	return x
}

// babyStep rotates an earlier baby step, which has the distance from, by a key.
type babyStep struct{ from, key int }

// tree returns the steps that lead from 0 to all targets. It prefers sources from which several
// keys reach a target, because their rotations share a decomposition.
func (r *router) tree(targets []int) []babyStep {
	var hops []babyStep
	have := []int{0}
	missing := slices.DeleteFunc(slices.Clone(targets), func(d int) bool { return d == 0 })
	for len(missing) > 0 {
		var best []babyStep
		for _, from := range have {
			var fan []babyStep
			for _, to := range missing {
				if by := (to - from) & r.mask; r.hops[by] == 1 {
					fan = append(fan, babyStep{from, r.first[by]})
				}
			}
			if len(fan) > len(best) {
				best = fan
			}
		}
		if best == nil {
			best = []babyStep{r.towards(have, missing)}
		}
		for _, h := range best {
			to := (h.from + h.key) & r.mask
			hops, have = append(hops, h), append(have, to)
			missing = slices.DeleteFunc(missing, func(d int) bool { return d == to })
		}
	}
	return hops
}

// towards returns the first step of a shortest path from a source to a target.
func (r *router) towards(sources, targets []int) (h babyStep) {
	least := len(r.hops)
	for _, from := range sources {
		for _, to := range targets {
			if by := (to - from) & r.mask; r.hops[by] < least {
				least, h = r.hops[by], babyStep{from, r.first[by]}
			}
		}
	}
	return h
}

// route splits every offset into a baby step below size and a giant step.
type route struct {
	// Giant steps are congruent to shift modulo size.
	size, shift int
	babies      []babyStep
	// giants are in the order of Horner's rule, the outermost first.
	giants []int
}

func (t route) baby(offset int) int { return (offset - t.shift) & (t.size - 1) }

// cheapest returns the route with the least work for a set of offsets. The prices are those of one
// level, so that maps of the same vector share their baby steps.
func (r *router) cheapest(offsets []int, w work) (best route) {
	least := int64(-1)
	for size := 1; size <= r.mask+1; size *= 2 {
		residues := distinct(offsets, route{size: size}.baby)
		if len(residues) > babyStepsMax {
			break
		}
		for _, shift := range slices.Compact([]int{0, afterWidestGap(residues, size)}) {
			t := route{size: size, shift: shift}
			t.babies = r.tree(distinct(offsets, t.baby))
			giants, rotations := r.horner(distinct(offsets, func(d int) int {
				return (d - t.baby(d)) & r.mask
			}))
			sources := len(distinct(t.babies, func(h babyStep) int { return h.from }))
			cost := int64(sources)*(w.decompose()+w.modDown()/2) +
				int64(len(t.babies))*(w.innerProduct()+w.modDown()/2) + int64(rotations)*w.keySwitch()
			if t.giants = giants; least < 0 || cost < least {
				best, least = t, cost
			}
		}
	}
	return best
}

// horner returns the cyclic order of ascending giant steps that takes the fewest rotations, and
// their number.
func (r *router) horner(giants []int) (order []int, rotations int) {
	start, extra := 0, 0
	for i, by := range giants {
		gap := r.hops[(by-giants[(i+len(giants)-1)%len(giants)])&r.mask]
		if rotations += gap; i == 0 || r.hops[by]-gap < extra {
			start, extra = i, r.hops[by]-gap
		}
	}
	return slices.Concat(giants[start:], giants[:start]), rotations + extra
}

// afterWidestGap returns the first of ascending residues that follows a widest cyclic gap.
func afterWidestGap(residues []int, size int) int {
	best, widest := residues[0], residues[0]+size-residues[len(residues)-1]
	for i, d := range residues[1:] {
		if gap := d - residues[i]; gap > widest {
			best, widest = d, gap
		}
	}
	return best
}

// distinct returns the values that f takes on a list, ascending.
func distinct[T any](list []T, f func(T) int) []int {
	seen := make(map[int]bool)
	for _, v := range list {
		seen[f(v)] = true
	}
	return slices.Sorted(maps.Keys(seen))
}
