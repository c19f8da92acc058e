package brain

// Activation selects the function of [Transformer.Activation].
type Activation int32

// The activations.
const (
	// SiLU is x * sigmoid(x).
	SiLU Activation = iota
	// GELU is x times the normal distribution function of x.
	GELU
	// GELUTanh approximates GELU with tanh, as GPT-2 does.
	GELUTanh
	// ReLU is max(x, 0).
	ReLU
	// Tanh is the hyperbolic tangent.
	Tanh
)

// Pooling selects how [Transformer.Pool] reduces the rows of the live slots.
type Pooling int32

// The poolings.
const (
	// PoolFirst takes the row of the first live slot.
	PoolFirst Pooling = iota
	// PoolLast takes the row of the last live slot.
	PoolLast
	// PoolMean takes the mean of the rows of all live slots.
	PoolMean
)

// The inputs of a language Brain, for [Graph.Input].
const (
	// InputTokens holds the token of each slot.
	InputTokens = "tokens"
	// InputPositions holds the number of live slots before each slot.
	InputPositions = "positions"
)

// Transformer records the graph of a language Brain. Its Vectors have one row of numbers for each
// slot of the context until they are pooled. Of the methods of [Graph], a language Brain can use
// Input, Constant, Fixed, Model, Add, Mul, MulPlain, MatVec and Output. docs/ABI.md has the rules.
type Transformer struct {
	*Graph

	language languageHost
}

// NewTransformer returns a Transformer that records into g. If g's host does not support language
// Brains, the run fails with [ErrnoType].
func NewTransformer(g *Graph) *Transformer {
	language, ok := languageHostOf(g.host)
	if !ok {
		g.check("input", InputTokens, -int64(ErrnoType))
	}
	return &Transformer{Graph: g, language: language}
}

// Embed returns the row of table that each slot of ids selects. The table is a whole rows8 tensor
// from [Graph.Model], and ids is one of the two inputs. A graph has at most four lookups.
func (t *Transformer) Embed(table, ids Vector) Vector {
	return t.node("embed", "", func() int64 { return t.language.Embed(table.handle, ids.handle) })
}

// Norm divides each run of group numbers of a by sqrt(mean square + epsilon), which is RMSNorm
// without weights. If centred is set, it first subtracts the run's mean, which is LayerNorm.
func (t *Transformer) Norm(a Vector, group int, centred bool, epsilon float64) Vector {
	if !t.fits("norm", "", group) {
		return Vector{}
	}
	return t.node("norm", "", func() int64 {
		return t.language.Norm(a.handle, int32(group), flag(centred), epsilon)
	})
}

// Rotary applies the rotary position embedding. With a constant of n frequencies, in radians per
// position, a consists of heads of 2n numbers. Numbers i and i+n of each head are rotated by the
// slot's position times frequency i.
func (t *Transformer) Rotary(a, positions, frequencies Vector) Vector {
	return t.node("rotary", "", func() int64 {
		return t.language.Rotary(a.handle, positions.handle, frequencies.handle)
	})
}

// Attention returns scaled dot-product attention over the live slots, with heads of headSize
// numbers. If causal is set, a slot attends only to itself and to earlier slots. If k and v have
// fewer heads than q, each of their heads serves a run of query heads.
func (t *Transformer) Attention(q, k, v Vector, headSize int, causal bool) Vector {
	if !t.fits("attention", "", headSize) {
		return Vector{}
	}
	return t.node("attention", "", func() int64 {
		return t.language.Attention(q.handle, k.handle, v.handle, int32(headSize), flag(causal))
	})
}

// Activation applies a function to every number of a.
func (t *Transformer) Activation(a Vector, kind Activation) Vector {
	return t.node("activation", "", func() int64 {
		return t.language.Activation(a.handle, int32(kind))
	})
}

// Slice returns count numbers of each row of a, starting at the offset from.
func (t *Transformer) Slice(a Vector, from, count int) Vector {
	// The runtime has the literal "slice" too. The same literal here would move it in every module,
	// and so change the digests of Brains that never call this method.
	name := "slice."[:len("slice")]
	if !t.fits(name, "", from, count) {
		return Vector{}
	}
	return t.node(name, "", func() int64 {
		return t.language.Slice(a.handle, int32(from), int32(count))
	})
}

// Pool reduces the rows of the live slots to one row. The output of a graph must be computed from
// pooled values.
func (t *Transformer) Pool(a Vector, kind Pooling) Vector {
	return t.node("pool", "", func() int64 { return t.language.Pool(a.handle, int32(kind)) })
}

func flag(set bool) int32 {
	if set {
		return 1
	}
	return 0
}
