package squeeze

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/fhe"
)

// keyWorkMax bounds the search for the rotations to compose, in looks at one way to compose one.
const keyWorkMax = 1 << 26

// keyBudget bounds the rotation keys of a Plan; the zero value does not.
type keyBudget struct {
	// most is the number of keys, baby that of the baby steps of matrices.
	most, baby int
	// pendingOnly allows only those rotations to be composed that come before a rescale. Each part of
	// a composed rotation rounds, which is negligible only at the larger scale.
	pendingOnly bool
}

// planWithKeys makes the cheapest Plan that it finds with that many rotation keys. With precise
// rules, baby steps are composed only if there is no other way.
func planWithKeys(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, most int,
) (*emitter, error) {
	best, err := assemble(prog, model, passes, bounds, keyBudget{})
	if most == 0 || err != nil || len(best.plan.Galois) <= most {
		return best, err
	}
	if passes.precise {
		budget := keyBudget{most: most, pendingOnly: true}
		if best, err = composedPlan(prog, model, passes, bounds, budget); err == nil {
			return best, nil
		}
	}
	return composedPlan(prog, model, passes, bounds, keyBudget{most: most})
}

// composedPlan makes a Plan within a budget of keys. Fewer baby steps need fewer keys from the
// outset, and more of them can be composed from others: which is better depends on the Program, so
// both are tried.
func composedPlan(
	prog *fhe.Program, model fhe.Model, passes passes, bounds []int, keys keyBudget,
) (*emitter, error) {
	best, err := assemble(prog, model, passes, bounds, keys)
	if !passes.has(PassSplit) || (err != nil && !errors.Is(err, fhe.ErrLimit)) {
		return best, err
	}
	for keys.baby = babyMax; keys.baby >= 1; keys.baby /= 2 {
		if keys.pendingOnly && keys.baby > keys.most {
			continue // the baby steps alone would exceed the budget
		}
		e, tried := assemble(prog, model, passes, bounds, keys)
		if tried == nil && (err != nil || Work(e.plan) < Work(best.plan)) {
			best, err = e, nil
		}
	}
	return best, err
}

// babyMax is the largest number of baby steps that is tried as a bound.
const babyMax = 64

// hop is a rotation of a value: it turns what was turned by from until it is turned by to. All
// hops of one value make a tree, which begins at 0.
type hop struct {
	root     valueID
	from, to int
	work     int64
}

// turn is a value turned by a distance.
type turn struct {
	root valueID
	by   int
}

// composer brings the distances of a graph's rotations, each of which needs a key, down to a
// number: a rotation by a + b becomes one by a and one by b. What is on the way is often there
// already, such as the turn by 3 on that by 4.
type composer struct {
	slots int
	hops  []hop
	// at finds the hop that makes a turn. It is only looked up.
	at map[turn]int
	// used counts the hops of every distance, distances lists those that have any, ascending.
	used      []int
	distances []int
	// fixed marks the distances that keep their keys because of pendingOnly, see [keyBudget].
	fixed       []bool
	pendingOnly bool
	// work is what is left of keyWorkMax.
	work int64
}

// composeRotations rewrites a graph so that its rotations keep a budget of keys; see
// [passes.rewrite] for the values to keep.
func composeRotations(g *graph, keep []valueID, keys keyBudget) (*graph, []valueID) {
	levels := needLevels(g, keep)
	c := newComposer(g, levels, keys.pendingOnly)
	for g.err == nil && len(c.distances) > keys.most {
		if err := c.removeOne(keys.most); err != nil {
			g.fail(err)
		}
	}
	if g.err != nil {
		return g, keep
	}
	return c.rebuild(g, levels, keep)
}

func newComposer(g *graph, levels []int, pendingOnly bool) *composer {
	c := &composer{
		slots: g.params.Slots(), at: make(map[turn]int), used: make([]int, g.params.Slots()),
		fixed: make([]bool, g.params.Slots()), pendingOnly: pendingOnly, work: keyWorkMax,
	}
	for id, v := range g.values {
		if v.op != opRotate || levels[id] == notNeeded {
			continue
		}
		by := v.by % c.slots
		c.fixed[by] = c.fixed[by] || pendingOnly && v.pending == 0
		w := workAt(g.params, min(levels[id], g.params.MaxLevel())).keySwitch()
		if i, ok := c.at[turn{v.a, by}]; ok {
			c.hops[i].work = max(c.hops[i].work, w)
			continue
		}
		c.add(hop{root: v.a, to: by, work: w})
	}
	c.list()
	return c
}

func (c *composer) add(h hop) {
	c.at[turn{h.root, h.to}] = len(c.hops)
	c.hops = append(c.hops, h)
	c.used[c.distance(h)]++
}

func (c *composer) distance(h hop) int { return (h.to - h.from) & (c.slots - 1) }

func (c *composer) list() {
	c.distances = c.distances[:0]
	for by, n := range c.used {
		if n > 0 {
			c.distances = append(c.distances, by)
		}
	}
}

// removeOne takes apart all hops by the distance that costs least without a key of its own.
func (c *composer) removeOne(most int) error {
	hopsOf := make([][]int, len(c.distances))
	for i, h := range c.hops {
		at, _ := slices.BinarySearch(c.distances, c.distance(h))
		hopsOf[at] = append(hopsOf[at], i)
	}
	c.work -= int64(len(c.distances)) * int64(len(c.hops))
	if c.work < 0 {
		return fmt.Errorf("%w: the Plan's %d rotations by %d distances are too many to find the best %d "+
			"keys; allow more keys", fhe.ErrLimit, len(c.hops), len(c.distances), most)
	}
	removed, first, least := 0, 0, int64(-1)
	for i, by := range c.distances {
		for _, a := range c.distances {
			extra := c.extraHops(by, a)
			if extra == 0 {
				continue
			}
			if w := int64(extra) * c.extraWork(hopsOf[i], a); least < 0 || w < least {
				removed, first, least = i, a, w
			}
		}
	}
	if least < 0 {
		var ok bool
		if removed, first, ok = c.multiple(); !ok {
			return fmt.Errorf("%w: the Plan needs rotations by %d distances that cannot be composed from "+
				"each other, but only %d rotation keys are allowed; allow more keys",
				fhe.ErrLimit, len(c.distances), most)
		}
	}
	by := c.distances[removed]
	for _, i := range hopsOf[removed] {
		if c.distance(c.hops[i]) == by { // else an earlier one has changed it
			c.split(i, first)
		}
	}
	c.list()
	return nil
}

// extraHops returns how many hops are added if a rotation by the distance by starts with a hop by
// a, or 0 if it cannot be composed that way. When most distances are fixed, repeating a short
// hop is often cheapest.
func (c *composer) extraHops(by, a int) int {
	switch rest := (by - a) & (c.slots - 1); {
	case c.fixed[by] || a == by || rest == by:
		return 0
	case c.used[rest] > 0:
		return 1
	case c.pendingOnly && a < by && by%a == 0 && by/a <= multipleMax:
		return by/a - 1
	default:
		return 0
	}
}

// multipleMax bounds the rotations that take the place of one by a multiple of their distance.
const multipleMax = 32

// multiple finds the distance that is the smallest multiple of another one. Without the first of
// these rotations it is a smaller multiple, and so on.
func (c *composer) multiple() (at, of int, ok bool) {
	least := multipleMax + 1
	for i, by := range c.distances {
		for _, a := range c.distances[:i] {
			if !c.fixed[by] && by%a == 0 && by/a < least {
				at, of, least = i, a, by/a
			}
		}
	}
	return at, of, least <= multipleMax
}

// extraWork is that of the rotations by a which are not there already.
func (c *composer) extraWork(hops []int, a int) int64 {
	total := int64(0)
	for _, i := range hops {
		h := c.hops[i]
		between := (h.from + a) & (c.slots - 1)
		if _, ok := c.at[turn{h.root, between}]; !ok && between != 0 {
			total += h.work
		}
	}
	return total
}

// split lets a hop begin where a hop by a ends.
func (c *composer) split(i, a int) {
	h := c.hops[i]
	between := (h.from + a) & (c.slots - 1)
	c.used[c.distance(h)]--
	c.hops[i].from = between
	c.used[c.distance(c.hops[i])]++
	if between == 0 {
		return
	}
	before, ok := c.at[turn{h.root, between}]
	if !ok {
		c.add(hop{root: h.root, from: h.from, to: between, work: h.work})
		return
	}
	c.hops[before].work = max(c.hops[before].work, h.work)
	if c.leadsTo(i, before) { // it was made from what is now made from it
		c.used[c.distance(c.hops[before])]--
		c.hops[before].from = h.from
		c.used[c.distance(c.hops[before])]++
	}
}

// leadsTo reports whether hop i is on the way to the end of hop j.
func (c *composer) leadsTo(i, j int) bool {
	for start := j; ; {
		from := c.hops[j].from
		if from == 0 {
			return false
		}
		if j = c.at[turn{c.hops[j].root, from}]; j == i || j == start {
			return true
		}
	}
}

// rebuild makes the graph with the hops in place of its rotations.
func (c *composer) rebuild(g *graph, levels []int, keep []valueID) (*graph, []valueID) {
	to := g.emptyCopy()
	moved := make([]valueID, len(g.values))
	made := make(map[turn]valueID)
	for id, v := range g.values {
		if levels[id] == notNeeded || to.err != nil {
			continue
		}
		if v.op == opRotate {
			moved[id] = c.turned(to, moved[v.a], turn{v.a, v.by & (c.slots - 1)}, made)
			to.sameCurve(moved[id], g, valueID(id))
			continue
		}
		if operands := v.operands(); len(operands) > 0 {
			v.a = moved[v.a]
			if len(operands) > 1 {
				v.b = moved[v.b]
			}
		}
		moved[id] = to.add(v)
		to.sameAs(moved[id], g, valueID(id))
	}
	kept := make([]valueID, len(keep))
	for i, v := range keep {
		kept[i] = moved[v]
	}
	return to, kept
}

// turned returns a value turned as a hop does it, with the hops on the way.
func (c *composer) turned(g *graph, root valueID, t turn, made map[turn]valueID) valueID {
	var way []hop
	for by := t.by; by != 0; by = way[len(way)-1].from {
		way = append(way, c.hops[c.at[turn{t.root, by}]])
	}
	v := root
	for _, h := range slices.Backward(way) {
		key := turn{t.root, h.to}
		next, ok := made[key]
		if !ok {
			next = g.rotated(v, c.distance(h))
			made[key] = next
		}
		v = next
	}
	return v
}
