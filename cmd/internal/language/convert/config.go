package convert

import (
	"io/fs"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/graph"
	"github.com/cerberus-host/cerberus/internal/language/spec"
)

// ConfigFile is the file that marks a directory as a model.
const ConfigFile = "config.json"

// layersMax follows from the four matrix products of each layer, and those of the head.
const layersMax = (graph.ProductsMax - 2) / 4

// A model is the result of reading the configuration files.
type model struct {
	spec.Spec

	architecture string
	task         string
	// context is the number of positions that the Brain uses.
	context int
	// tied reports whether the head is the table of tokens.
	tied bool
	// templated reports whether the model has a chat template.
	templated bool
	// end lists the tokens that end an answer.
	end    []int
	layout layout
	// repeat is the Repeat of weights.Options.
	repeat map[string]int
	// notices describe the settings that are left to the user.
	notices []string
}

// An architecture is a model class of the transformers library.
type architecture struct {
	class, modelType, task string
	read                   func(*model, settings)
}

func architectures() []architecture {
	return []architecture{
		{"LlamaForCausalLM", "llama", abi.TaskChat, (*model).readLlama},
		{"Qwen2ForCausalLM", "qwen2", abi.TaskChat, (*model).readQwen2},
		{"Qwen3ForCausalLM", "qwen3", abi.TaskChat, (*model).readQwen3},
		{"MistralForCausalLM", "mistral", abi.TaskChat, (*model).readMistral},
		{"GPT2LMHeadModel", "gpt2", abi.TaskChat, (*model).readGPT2},
		{"BertModel", "bert", abi.TaskEmbed, (*model).readBERT},
		{"BertForSequenceClassification", "bert", abi.TaskClassify, (*model).readBERT},
		{"DistilBertModel", "distilbert", abi.TaskEmbed, (*model).readDistilBERT},
		{"DistilBertForSequenceClassification", "distilbert", abi.TaskClassify, (*model).readDistilBERT},
	}
}

// readModel reads config.json and the files that complete it for the model's task.
func readModel(fsys fs.FS) (*model, error) {
	c := readSettings(fsys, ConfigFile)
	if c.err() == nil && c.members == nil {
		return nil, refusef("the directory has no %s", ConfigFile)
	}
	if _, err := fs.Stat(fsys, "adapter_config.json"); err == nil {
		return nil, refusef("adapter_config.json describes an adapter: merge it into the model with " +
			"merge_and_unload, and save the result in a new directory")
	}
	for _, key := range []string{"num_local_experts", "num_experts", "n_routed_experts"} {
		if get(c, key, 0) > 1 {
			c.refusef(key, "a mixture of experts is not supported, because the choice of experts "+
				"would reveal the prompt")
		}
	}
	a, ok := findArchitecture(c)
	if !ok {
		return nil, c.err()
	}
	c.forbid("auto_map", "custom model code")
	c.forbid("quantization_config", "a model that is already quantised")
	require(c, "add_cross_attention", false, "cross-attention")
	require(c, "is_encoder_decoder", false, "an encoder with a decoder")
	if len(c.object("pruned_heads").members) > 0 {
		c.refusef("pruned_heads", "pruning is not supported")
	}
	m := &model{architecture: a.class, task: a.task, context: abi.ContextMax}
	m.Vocabulary = c.count("vocab_size", 0, abi.VectorLengthMax)
	a.read(m, c)
	m.context = min(m.context, m.Positions)
	var err error
	switch m.task {
	case abi.TaskChat:
		err = m.readGeneration(c, readSettings(fsys, "generation_config.json"))
	case abi.TaskClassify:
		m.readLabels(c)
	default:
		err = m.readSentenceModules(fsys)
	}
	if c.refuseRest(ignoredConfig); c.err() != nil {
		return nil, c.err()
	}
	return m, err
}

// readGeneration reads the settings of generate, which older models keep in config.json.
func (m *model) readGeneration(c, generation settings) error {
	var defaults []string
	for _, s := range []settings{c, generation} {
		m.end = append(m.end, s.tokenIDs("eos_token_id", m.Vocabulary)...)
		for _, key := range s.keys() {
			if matches(sampling, key) && s.has(key) {
				defaults = append(defaults, key+"="+string(s.members[key]))
			}
		}
	}
	if len(defaults) > 0 {
		m.notices = append(m.notices, "The options of chat replace the model's sampling defaults: "+
			abi.Printable(strings.Join(defaults, ", "), 400)+".")
	}
	generation.refuseRest(ignoredGeneration)
	return generation.err()
}

func findArchitecture(c settings) (architecture, bool) {
	classes, known := get[[]string](c, "architectures", nil), []string(nil)
	for _, a := range architectures() {
		if slices.Equal(classes, []string{a.class}) {
			if get(c, "model_type", a.modelType) != a.modelType {
				c.refusef("model_type", "the architecture %s needs %q", a.class, a.modelType)
			}
			return a, true
		}
		known = append(known, a.class)
	}
	c.refusef("architectures", "the supported architectures are %s", strings.Join(known, ", "))
	return architecture{}, false
}

// readSizes reads the sizes that every architecture has, under its own keys.
func (m *model) readSizes(c settings, layers, width, heads, positions string) {
	m.Layers = c.count(layers, 0, layersMax)
	m.Width = c.count(width, 0, graph.ColumnsMax)
	m.Heads = c.count(heads, 0, m.Width)
	m.Positions = c.count(positions, 0, math.MaxInt32)
	m.KeyHeads, m.HeadSize = m.Heads, m.Width/m.Heads
	if m.HeadNorm || m.Family == spec.Llama && c.has("head_dim") {
		const qwen3Default = 128
		m.HeadSize = c.count("head_dim", qwen3Default, graph.HeadSizeMax)
	} else if m.Width%m.Heads != 0 || m.HeadSize > graph.HeadSizeMax {
		c.refusef(heads, "it must divide %s into heads of at most %d numbers", width, graph.HeadSizeMax)
	}
}

func readActivation(c settings, key, fallback string) int {
	switch get(c, key, fallback) {
	case "silu", "swish":
		return int(abi.ActivationSiLU)
	case "gelu", "gelu_python":
		return int(abi.ActivationGELU)
	case "gelu_new", "gelu_fast", "gelu_pytorch_tanh":
		return int(abi.ActivationGELUTanh)
	case "relu":
		return int(abi.ActivationReLU)
	default:
		c.refusef(key, "the supported activations are silu, gelu, gelu_new and relu")
		return 0
	}
}

// readLlamaFamily reads the settings that Llama, Mistral and Qwen share.
func (m *model) readLlamaFamily(c settings) {
	m.Family, m.layout = spec.Llama, llamaLayout()
	m.readSizes(c, "num_hidden_layers", "hidden_size", "num_attention_heads",
		"max_position_embeddings")
	m.Inner = c.count("intermediate_size", 0, graph.ColumnsMax)
	if m.KeyHeads = c.count("num_key_value_heads", m.Heads, m.Heads); m.Heads%m.KeyHeads != 0 {
		c.refusef("num_key_value_heads", "it must divide num_attention_heads")
	}
	if m.HeadSize%2 != 0 {
		c.refusef("num_attention_heads", "rotary positions need heads of an even size, not %d",
			m.HeadSize)
	}
	m.Activation = readActivation(c, "hidden_act", "silu")
	m.Epsilon = c.number("rms_norm_eps", 1e-6, 0, 1)
	m.QKVBias, m.FeedForwardBias = get(c, "attention_bias", false), get(c, "mlp_bias", false)
	m.ProjectionBias = m.QKVBias
	m.tied = get(c, "tie_word_embeddings", false)
	m.Rope = readRope(c)
	if get(c, "use_sliding_window", false) {
		c.refusef("use_sliding_window", "sliding-window attention is not supported")
	}
	for _, kind := range get[[]string](c, "layer_types", nil) {
		if kind != "full_attention" {
			c.refusef("layer_types", "only full_attention is supported, not %.40q", kind)
		}
	}
}

// readLlama ends the context at a sliding window, within which attention is complete.
func (m *model) readLlama(c settings) {
	m.readLlamaFamily(c)
	m.context = min(m.context, c.count("sliding_window", m.context, math.MaxInt32))
}

func (m *model) readMistral(c settings) {
	const defaultWindow = 4096 // null means no window
	if _, ok := c.members["sliding_window"]; !ok {
		m.context = defaultWindow
	}
	m.readLlama(c)
	m.QKVBias, m.ProjectionBias, m.FeedForwardBias = false, false, false
}

func (m *model) readQwen(c settings) {
	m.readLlamaFamily(c)
	m.FeedForwardBias = false
	require(c, "use_mrope", false, "a multimodal rotary embedding")
	// These apply only with use_sliding_window.
	c.read["sliding_window"], c.read["max_window_layers"] = true, true
}

func (m *model) readQwen2(c settings) {
	m.readQwen(c)
	m.QKVBias, m.ProjectionBias = true, false
}

func (m *model) readQwen3(c settings) {
	m.HeadNorm = true
	m.readQwen(c)
}

// readRope reads the rotary embedding. Version 5 of transformers moved rope_theta and the members
// of rope_scaling into rope_parameters.
func readRope(c settings) spec.Rope {
	const thetaMax, factorMax = 1e12, 1 << 16
	p := c.object("rope_parameters")
	if c.has("rope_scaling") {
		p = c.object("rope_scaling")
	}
	require(c, "rope_interleaved", false, "an interleaved rotary embedding")
	require(c, "partial_rotary_factor", 1.0, "a partial rotary embedding")
	require(p, "partial_rotary_factor", 1.0, "a partial rotary embedding")
	theta := c.number("rope_theta", 10000, 1, thetaMax)
	r := spec.Rope{Theta: p.number("rope_theta", theta, 1, thetaMax), Factor: 1}
	key := "rope_type"
	if !p.has(key) {
		key = "type"
	}
	switch get(p, key, "default") {
	case "default":
	case "linear":
		r.Factor = p.number("factor", 0, 1, factorMax)
	case "llama3":
		r.Factor = p.number("factor", 0, 1, factorMax)
		r.Context = float64(p.count("original_max_position_embeddings", 0, math.MaxInt32))
		r.Low = p.number("low_freq_factor", -1, 0, factorMax)
		if r.High = p.number("high_freq_factor", -1, 0, factorMax); r.High <= r.Low {
			p.refusef("high_freq_factor", "it must be greater than low_freq_factor")
		}
	default:
		p.refusef(key, "the supported types are default, linear and llama3")
	}
	p.refuseRest("type original_max_position_embeddings")
	return r
}

func (m *model) readGPT2(c settings) {
	m.Family, m.layout = spec.GPT2, gpt2Layout()
	m.readSizes(c, "n_layer", "n_embd", "n_head", "n_positions")
	m.Inner = c.count("n_inner", 4*m.Width, graph.ColumnsMax)
	m.Activation = readActivation(c, "activation_function", "gelu_new")
	m.Epsilon = c.number("layer_norm_epsilon", 1e-5, 0, 1)
	m.QKVBias, m.ProjectionBias, m.FeedForwardBias = true, true, true
	m.tied = get(c, "tie_word_embeddings", true)
	require(c, "scale_attn_weights", true, "unscaled attention")
	require(c, "scale_attn_by_inverse_layer_idx", false, "scaling attention by layer")
}

func (m *model) readBERT(c settings) {
	m.Family, m.layout = spec.BERT, bertLayout()
	m.readSizes(c, "num_hidden_layers", "hidden_size", "num_attention_heads",
		"max_position_embeddings")
	m.Inner = c.count("intermediate_size", 0, graph.ColumnsMax)
	m.Activation = readActivation(c, "hidden_act", "gelu")
	m.Epsilon = c.number("layer_norm_eps", 1e-12, 0, 1)
	m.QKVBias, m.ProjectionBias, m.FeedForwardBias = true, true, true
	m.layout.tokenTypes = c.count("type_vocab_size", 2, abi.LabelsMax)
	m.Encoder = spec.Encoder{TokenTypes: true, Activation: int(abi.ActivationTanh)}
	require(c, "position_embedding_type", "absolute", "a relative position embedding")
	require(c, "is_decoder", false, "BERT as a decoder")
}

func (m *model) readDistilBERT(c settings) {
	m.Family, m.layout = spec.BERT, distilBERTLayout()
	m.readSizes(c, "n_layers", "dim", "n_heads", "max_position_embeddings")
	m.Inner = c.count("hidden_dim", 0, graph.ColumnsMax)
	m.Activation = readActivation(c, "activation", "gelu")
	m.Epsilon = 1e-12
	m.QKVBias, m.ProjectionBias, m.FeedForwardBias = true, true, true
	m.Encoder = spec.Encoder{Activation: int(abi.ActivationReLU)}
}

// readLabels reads the classes of a classifier.
func (m *model) readLabels(c settings) {
	require(c, "problem_type", "single_label_classification", "anything but one label for each text")
	names := get(c, "id2label", map[string]string{"0": "LABEL_0", "1": "LABEL_1"})
	if len(names) < 2 || len(names) > abi.LabelsMax {
		c.refusef("id2label", "a classifier needs 2 to %d labels", abi.LabelsMax)
		return
	}
	e := &m.Encoder
	e.Pooling = int(abi.PoolFirst)
	for i := range len(names) {
		label := names[strconv.Itoa(i)]
		if !abi.ValidLabel(label) || slices.Contains(e.Labels, label) {
			c.refusef("id2label", "class %d needs a printable label of its own", i)
		}
		e.Labels = append(e.Labels, label)
	}
}
