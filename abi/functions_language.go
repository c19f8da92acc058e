package abi

// Activation is the kind of the host function "activation". The values are part of the ABI.
type Activation int32

// The activations.
const (
	// ActivationSiLU is x * sigmoid(x).
	ActivationSiLU Activation = iota
	// ActivationGELU is x times the normal distribution function of x.
	ActivationGELU
	// ActivationGELUTanh approximates GELU with tanh, as GPT-2 does.
	ActivationGELUTanh
	// ActivationReLU is max(x, 0).
	ActivationReLU
	// ActivationTanh is the hyperbolic tangent.
	ActivationTanh
)

// Pooling is the kind of the host function "pool". The values are part of the ABI.
type Pooling int32

// The poolings, each over the live slots.
const (
	PoolFirst Pooling = iota
	PoolLast
	PoolMean
)

// languageFunctions returns the functions that only a language Brain can use.
func languageFunctions() []Function {
	node := func(name string, params []Param, doc string) Function {
		return Function{
			Name: name, Params: params, Result: I64, Phases: PhaseInfer, Cost: CostNode,
			Doc: doc + " For language Brains. Errors: handle, type, range, limit.",
		}
	}
	return []Function{
		node("embed", handles("table", "ids"),
			"Looks up a row of table, a whole rows8 tensor, for each slot of ids, which is the input "+
				"tokens or positions. A graph has at most four lookups."),
		node("norm", with(handles("a"), Param{"group", I32}, Param{"centred", I32},
			Param{"epsilon", F64}),
			"Divides each run of group numbers of a by sqrt(mean square + epsilon), which is RMSNorm "+
				"without weights. If centred is 1, it subtracts the run's mean first, which is LayerNorm."),
		node("rotary", handles("a", "positions", "frequencies"),
			"Rotary position embedding. With n frequencies, a constant in radians per position, a "+
				"consists of heads of 2n numbers; numbers i and i + n of each head are rotated by the "+
				"slot's position times frequency i."),
		node("attention", with(handles("q", "k", "v"), Param{"head_size", I32}, Param{"causal", I32}),
			"Scaled dot-product attention over the live slots; if causal is 1, only over those up to "+
				"the query's. k and v may have fewer heads than q; each then serves a run of query "+
				"heads. The host keeps the cache of keys and values."),
		node("activation", with(handles("a"), Param{"kind", I32}),
			"Applies a function to every number of a: 0 SiLU, 1 GELU, 2 GELU approximated with tanh, "+
				"3 ReLU, 4 tanh."),
		node("slice", with(handles("a"), Param{"from", I32}, Param{"count", I32}),
			"Returns count numbers of each row of a, starting at the offset from."),
		node("pool", with(handles("a"), Param{"kind", I32}),
			"Reduces the rows of the live slots to one row: 0 the first, 1 the last, 2 their mean. The "+
				"output must be computed from pooled values."),
	}
}
