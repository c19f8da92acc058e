package convert

import (
	"cmp"
	"io/fs"
	"strconv"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

const tokeniserConfigFile = "tokenizer_config.json" //nolint:gosec // not a credential

func (m *model) readVocabulary(fsys fs.FS) (*vocabulary.Vocabulary, error) {
	v, err := vocabulary.Load(fsys)
	if err != nil {
		return nil, refusef("%w", err)
	}
	if v.Size() > m.Vocabulary {
		return nil, refusef("the tokeniser has %d tokens, but vocab_size in %s is %d", v.Size(),
			ConfigFile, m.Vocabulary)
	}
	c := readSettings(fsys, tokeniserConfigFile)
	c.forbid("auto_map", "custom tokeniser code")
	require(c, "split_special_tokens", false, "splitting special tokens")
	if m.task != abi.TaskChat {
		require(c, "truncation_side", "right", "dropping the start of a text")
	}
	c.refuseRest(ignoredTokeniser)
	return v, cmp.Or(c.err(), checkOverrides(fsys, c, v))
}

// checkOverrides refuses the settings of c with which transformers would override tokenizer.json.
func checkOverrides(fsys fs.FS, c settings, v *vocabulary.Vocabulary) error {
	const conflict = "tokenizer.json disagrees; write both files again with " +
		"AutoTokenizer.from_pretrained(DIR).save_pretrained(DIR)"
	added, known := c.object("added_tokens_decoder"), v.Added()
	for _, key := range added.keys() {
		if id, _ := strconv.Atoi(key); tokenText(added, key) != known[id] {
			added.refusef(key, conflict)
		}
	}
	file := readSettings(fsys, "tokenizer.json")
	agree := func(key string, want bool) {
		if get(c, key, want) != want {
			c.refusef(key, conflict)
		}
	}
	if n := file.object("normalizer"); get(n, "type", "") == "BertNormalizer" {
		lower := get(n, "lowercase", true)
		agree("do_lower_case", lower)
		agree("strip_accents", get(n, "strip_accents", lower))
		agree("tokenize_chinese_chars", get(n, "handle_chinese_chars", true))
	}
	switch p := file.object("pre_tokenizer"); get(p, "type", "") {
	case "ByteLevel":
		agree("add_prefix_space", get(p, "add_prefix_space", false))
	case "Metaspace":
		agree("add_prefix_space",
			get(p, "add_prefix_space", true) && get(p, "prepend_scheme", "") != "never")
	}
	return cmp.Or(c.err(), file.err())
}
