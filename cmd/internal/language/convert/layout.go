package convert

// A layout has the names under which an architecture stores its modules in safetensors. The tensors
// of a module are its name followed by ".weight" and ".bias".
type layout struct {
	// base is the prefix of all modules but the head. A model that was saved without a head lacks it.
	base string

	tokens, positions, tokenType, norm string
	// tokenTypes is the number of rows of tokenType.
	tokenTypes int
	// pooler and head are the last two matrices of a classifier. A decoder has only head.
	pooler, head string

	// layers is followed by a layer's number, a dot and one of the names below.
	layers                         string
	attentionNorm, feedForwardNorm string
	projection, down               string
	// qkv and up list the matrices that are stacked.
	qkv, up []string
	// transposed reports whether the layers store each matrix with one row per input.
	transposed bool

	// unused lists patterns for the names, without base, of tensors that transformers ignores too:
	// buffers that it computes itself, and the heads of other tasks.
	unused string
}

func llamaLayout() layout {
	return layout{
		base: "model.", tokens: "embed_tokens", norm: "norm", head: "lm_head",
		layers: "layers.", attentionNorm: "input_layernorm", feedForwardNorm: "post_attention_layernorm",
		qkv:        []string{"self_attn.q_proj", "self_attn.k_proj", "self_attn.v_proj"},
		projection: "self_attn.o_proj",
		up:         []string{"mlp.gate_proj", "mlp.up_proj"}, down: "mlp.down_proj",
		unused: "rotary_emb.inv_freq layers.*.self_attn.rotary_emb.inv_freq",
	}
}

func gpt2Layout() layout {
	return layout{
		base: "transformer.", tokens: "wte", positions: "wpe", norm: "ln_f", head: "lm_head",
		layers: "h.", attentionNorm: "ln_1", feedForwardNorm: "ln_2",
		qkv: []string{"attn.c_attn"}, projection: "attn.c_proj",
		up: []string{"mlp.c_fc"}, down: "mlp.c_proj", transposed: true,
		unused: "h.*.attn.bias h.*.attn.masked_bias",
	}
}

func bertLayout() layout {
	return layout{
		base: "bert.", tokens: "embeddings.word_embeddings", positions: "embeddings.position_embeddings",
		tokenType: "embeddings.token_type_embeddings", norm: "embeddings.LayerNorm",
		pooler: "pooler.dense", head: "classifier",
		layers:        "encoder.layer.",
		attentionNorm: "attention.output.LayerNorm", feedForwardNorm: "output.LayerNorm",
		qkv:        []string{"attention.self.query", "attention.self.key", "attention.self.value"},
		projection: "attention.output.dense",
		up:         []string{"intermediate.dense"}, down: "output.dense",
		unused: "embeddings.position_ids embeddings.token_type_ids pooler.dense.* cls.predictions.* " +
			"cls.seq_relationship.*",
	}
}

func distilBERTLayout() layout {
	return layout{
		base: "distilbert.", tokens: "embeddings.word_embeddings",
		positions: "embeddings.position_embeddings", norm: "embeddings.LayerNorm",
		pooler: "pre_classifier", head: "classifier",
		layers:        "transformer.layer.",
		attentionNorm: "sa_layer_norm", feedForwardNorm: "output_layer_norm",
		qkv:        []string{"attention.q_lin", "attention.k_lin", "attention.v_lin"},
		projection: "attention.out_lin",
		up:         []string{"ffn.lin1"}, down: "ffn.lin2",
		unused: "embeddings.position_ids vocab_transform.* vocab_layer_norm.* vocab_projector.*",
	}
}
