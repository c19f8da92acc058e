package convert

import (
	"cmp"
	"fmt"
	"io/fs"
	"math"
	"path"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// readSentenceModules reads how the sentence-transformers library turns the hidden states into one
// vector. Like that library, it takes their mean if the model has no modules.json.
func (m *model) readSentenceModules(fsys fs.FS) error {
	m.Encoder.Pooling = int(abi.PoolMean)
	// Tokenisers without a limit store 1e30.
	c := readSettings(fsys, tokeniserConfigFile)
	limit := c.number("model_max_length", float64(m.context), 1, math.MaxFloat64)
	if c.err() != nil {
		return c.err()
	}
	m.context = int(min(limit, float64(m.context)))
	var modules []struct {
		Type string `json:"type"`
		Path string `json:"path"`
	}
	found, err := readJSON(fsys, "modules.json", &modules)
	if !found {
		return err
	}
	supported := []string{"Transformer", "Pooling", "Normalize"}
	for i, module := range modules {
		class := module.Type[strings.LastIndexByte(module.Type, '.')+1:]
		if i >= len(supported) || class != supported[i] ||
			!strings.HasPrefix(module.Type, "sentence_transformers.") {
			return refusef("modules.json: the module %.80q is not supported: the modules must be "+
				"Transformer, Pooling and optionally Normalize", module.Type)
		}
	}
	if len(modules) < 2 || path.Clean(modules[0].Path) != "." || !fs.ValidPath(modules[1].Path) {
		return refusef("modules.json must list a Transformer in the model's directory, and a Pooling " +
			"in a subdirectory")
	}
	m.Encoder.Normalise = len(modules) == len(supported)
	return cmp.Or(m.readPooling(fsys, path.Join(modules[1].Path, ConfigFile)),
		m.readTransformerModule(readSettings(fsys, "sentence_bert_config.json")),
		m.readSentenceModel(readSettings(fsys, "config_sentence_transformers.json")))
}

func (m *model) readTransformerModule(c settings) error {
	m.context = min(c.count("max_seq_length", m.context, math.MaxInt32), m.Positions, abi.ContextMax)
	require(c, "do_lower_case", false, "lower-casing outside the tokeniser")
	require(c, "transformer_task", "feature-extraction", "another task")
	require(c, "module_output_name", "token_embeddings", "another output")
	modalities := c.object("modality_config")
	text := modalities.object("text")
	require(text, "method", "forward", "another method")
	require(text, "method_output_name", "last_hidden_state", "another output")
	text.refuseRest("")
	modalities.refuseRest("")
	c.refuseRest("unpad_inputs")
	return c.err()
}

func (m *model) readSentenceModel(c settings) error {
	c.forbid("default_prompt_name", "a default prompt")
	require(c, "model_type", "SentenceTransformer", "another kind of model")
	if get(c, "truncate_dim", m.Width) < m.Width {
		c.refusef("truncate_dim", "shortened vectors are not supported; to use all %d dimensions, "+
			"remove it in a copy of the model's directory", m.Width)
	}
	prompts := c.object("prompts")
	var named []string
	for _, name := range prompts.keys() {
		if text := get(prompts, name, ""); text != "" {
			named = append(named, fmt.Sprintf("%q for %q", text, name))
		}
	}
	if len(named) > 0 {
		m.notices = append(m.notices, fmt.Sprintf("The encoder's prompts (%.400s) are not put before "+
			"texts, so a search may find fewer passages.", strings.Join(named, ", ")))
	}
	if name := get(c, "similarity_fn_name", "cosine"); name != "cosine" && !m.Encoder.Normalise {
		m.notices = append(m.notices, fmt.Sprintf("The encoder's similarity_fn_name is %.40q, but "+
			"libraries compare vectors by their cosine.", name))
	}
	c.refuseRest(ignoredOrigin)
	return c.err()
}

func (m *model) readPooling(fsys fs.FS, name string) error {
	c := readSettings(fsys, name)
	if c.err() == nil && c.members == nil {
		return refusef("modules.json lists a Pooling, but %.80q is missing", name)
	}
	// Older versions of the library write a flag for each mode.
	var modes []string
	for _, key := range c.keys() {
		if mode, ok := strings.CutPrefix(key, "pooling_mode_"); ok && get(c, key, false) {
			modes = append(modes, mode)
		}
	}
	c.refuseRest("pooling_mode *embedding_dimension include_prompt")
	switch mode := get(c, "pooling_mode", strings.Join(modes, " and ")); {
	case c.err() != nil:
		return c.err()
	case mode == "mean" || mode == "mean_tokens":
		m.Encoder.Pooling = int(abi.PoolMean)
	case mode == "cls" || mode == "cls_token":
		m.Encoder.Pooling = int(abi.PoolFirst)
	default:
		return refusef("%s: the pooling mode %.80q is not supported, only mean and cls", name, mode)
	}
	return nil
}
