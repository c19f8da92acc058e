package convert

import (
	"io/fs"
	"maps"
	"math"
	"path"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// readSentenceModules reads how the sentence-transformers library turns the hidden states into one
// vector. Like that library, it takes their mean if the model has no modules.json.
func (m *model) readSentenceModules(fsys fs.FS) error {
	m.Encoder.Pooling = int(abi.PoolMean)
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
		if i >= len(supported) || class != supported[i] {
			return refusef("modules.json: the module %.80q is not supported: the modules must be "+
				"Transformer, Pooling and optionally Normalize", module.Type)
		}
	}
	if len(modules) < 2 || path.Clean(modules[0].Path) != "." || !fs.ValidPath(modules[1].Path) {
		return refusef("modules.json must list a Transformer in the model's directory, and a Pooling " +
			"in a subdirectory")
	}
	m.Encoder.Normalise = len(modules) == len(supported)
	if err := m.readPooling(fsys, path.Join(modules[1].Path, ConfigFile)); err != nil {
		return err
	}
	c := readSettings(fsys, "sentence_bert_config.json")
	m.context = min(m.context, c.count("max_seq_length", m.context, math.MaxInt32))
	require(c, "do_lower_case", false, "lower-casing outside the tokeniser")
	if c.err() != nil {
		return c.err()
	}
	c = readSettings(fsys, "config_sentence_transformers.json")
	c.forbid("default_prompt_name", "a default prompt")
	return c.err()
}

func (m *model) readPooling(fsys fs.FS, name string) error {
	c := readSettings(fsys, name)
	if c.err() == nil && c.members == nil {
		return refusef("modules.json lists a Pooling, but %.80q is missing", name)
	}
	// Older versions of the library write a flag for each mode.
	var modes []string
	for _, key := range slices.Sorted(maps.Keys(c.members)) {
		if mode, ok := strings.CutPrefix(key, "pooling_mode_"); ok && get(c, key, false) {
			modes = append(modes, mode)
		}
	}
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
