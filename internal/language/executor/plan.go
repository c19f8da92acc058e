package executor

import (
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// block is the number of slots that pass through the layers together, and of those in one page of
// the cache.
const block = mask.Batch

// span locates a value in an arena of n rows: it has n*width numbers, starting at n*offset.
type span struct{ offset, width int }

// step evaluates one node.
type step struct {
	*graph.Node
	id graph.ID
	// cache is the offset of the step's data in a page, in numbers per slot. Attention keeps its keys
	// and values there, and a pool its operand.
	cache int
	// angles holds the cosines, the sines and the negated sines of a rotary step. The first step with
	// a constant of frequencies computes them, and has fresh set.
	angles span
	fresh  bool
	// sums is the offset of a pool's running sums.
	sums int
}

// program is a sequence of steps that share an arena.
type program struct {
	steps []step
	// width is that of the arena. cols and rows are the largest of any matrix.
	width, cols, rows int
	// free lists the offsets of the unused spans by width while the program is laid out.
	free map[int][]int
}

func (p *program) take(width int) span {
	if free := p.free[width]; len(free) > 0 {
		p.free[width] = free[:len(free)-1]
		return span{free[len(free)-1], width}
	}
	p.width += width
	return span{p.width - width, width}
}

func (p *program) release(s span) { p.free[s.width] = append(p.free[s.width], s.offset) }

// plan is the order of work and the memory layout for a graph.
type plan struct {
	// slots runs for each block, and pooled for each output. A pool is a step of both: the first
	// stores its operand, and the second reduces it.
	slots, pooled program
	// values has the span of each computed node, and that of the angles for a constant.
	values []span
	// cacheWidth is the count of numbers that a page has for each slot, and sumsWidth that of the
	// running sums of all pools.
	cacheWidth, sumsWidth int
	// attention is the latest space for keys and values in a page.
	attention span
}

func newPlan(g *graph.Graph) *plan {
	p := &plan{values: make([]span, len(g.Nodes))}
	p.slots.free, p.pooled.free = map[int][]int{}, map[int][]int{}
	lastUse := make([]int, len(g.Nodes))
	for i, n := range g.Nodes {
		for _, arg := range n.Args {
			lastUse[arg] = i
		}
	}
	for i := range g.Nodes {
		n := &g.Nodes[i]
		if n.Kind != graph.KindSlots && n.Kind != graph.KindPooled {
			continue
		}
		// A result that replaces its operand finds its memory in the CPU's cache.
		switch n.Op {
		case graph.OpAdd, graph.OpMul, graph.OpNorm, graph.OpActivation:
			p.releaseOperands(g, i, lastUse)
		default:
		}
		p.add(g, step{Node: n, id: graph.ID(i)})
		p.releaseOperands(g, i, lastUse)
	}
	return p
}

// releaseOperands frees, once, the spans that a node is the last to use.
func (p *plan) releaseOperands(g *graph.Graph, node int, lastUse []int) {
	for _, arg := range g.Nodes[node].Args {
		if lastUse[arg] == node && p.values[arg].width > 0 {
			p.program(g.Nodes[arg].Kind).release(p.values[arg])
			lastUse[arg] = 0
		}
	}
}

func (p *plan) program(kind graph.Kind) *program {
	if kind == graph.KindPooled {
		return &p.pooled
	}
	return &p.slots
}

// add allocates the memory of a step and appends it to its program.
func (p *plan) add(g *graph.Graph, st step) {
	to := p.program(st.Kind)
	p.values[st.id] = to.take(st.Width)
	switch st.Op {
	case graph.OpMatVec:
		to.cols = max(to.cols, g.Matrices[st.Matrix].Cols)
		to.rows = max(to.rows, st.Width)
	case graph.OpRotary:
		frequencies := st.Args[1]
		if st.fresh = p.values[frequencies].width == 0; st.fresh {
			p.values[frequencies] = to.take(3 * g.Nodes[frequencies].Width)
		}
		st.angles = p.values[frequencies]
	case graph.OpAttention:
		// Without appended slots, keys and values are not needed after their step.
		if width := 2 * g.Nodes[st.Args[1]].Width; g.Causal || width > p.attention.width {
			p.attention = span{p.cacheWidth, width}
			p.cacheWidth += width
		}
		st.cache = p.attention.offset
	case graph.OpPool:
		st.cache, st.sums = p.cacheWidth, p.sumsWidth
		p.cacheWidth += st.Width
		p.sumsWidth += st.Width
		p.slots.steps = append(p.slots.steps, st)
	default:
	}
	to.steps = append(to.steps, st)
}

// pages returns the number of pages that hold a number of slots.
func pages(slots int) int { return (slots + block - 1) / block }

// StateBytes returns the size of the buffers of a [State] for g that runs on the pool and holds a
// number of slots. The [Model] also keeps four bytes for each constant and each row of a matrix.
func StateBytes(pool *cores.Pool, g *graph.Graph, slots int) int64 {
	p := newPlan(g)
	held := int64(pages(slots) * block)
	rows := int64(block)
	if !g.Causal {
		rows = held
	}
	numbers := held*int64(p.cacheWidth) + rows*int64(p.slots.width+2) +
		int64(p.pooled.width+p.sumsWidth) +
		max(block*int64(p.slots.cols), int64(p.pooled.cols)) +
		max(block*int64(p.slots.rows), int64(p.pooled.rows)) +
		int64(Capacity(g))*int64(2+queryRows*pool.Cores())
	return 4 * numbers
}
