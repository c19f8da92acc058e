package vocabulary

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// bertConfig holds the settings of tokenizer_config.json that affect BERT's tokens.
type bertConfig struct {
	Class      string             `json:"tokenizer_class"`
	Lowercase  bool               `json:"do_lower_case"`
	Accents    *bool              `json:"strip_accents"`
	Ideographs bool               `json:"tokenize_chinese_chars"`
	Basic      bool               `json:"do_basic_tokenize"`
	NeverSplit []string           `json:"never_split"`
	Added      map[int]addedToken `json:"added_tokens_decoder"`

	Unknown    tokenContent   `json:"unk_token"`
	First      tokenContent   `json:"cls_token"`
	Last       tokenContent   `json:"sep_token"`
	Pad        tokenContent   `json:"pad_token"`
	Mask       tokenContent   `json:"mask_token"`
	Additional []tokenContent `json:"additional_special_tokens"`
}

// A tokenContent is written as a string, or as an object like an added token.
type tokenContent string

func (c *tokenContent) UnmarshalJSON(data []byte) error {
	if data[0] != '{' {
		return json.Unmarshal(data, (*string)(c))
	}
	var token addedToken
	err := json.Unmarshal(data, &token)
	*c = tokenContent(token.Content)
	return err
}

// readBERT reads vocab.txt, which has one WordPiece token a line, with its configuration.
func readBERT(fsys fs.FS) (*description, error) {
	data, err := readFile(fsys, "vocab.txt")
	if err != nil {
		return nil, err
	}
	if !utf8.Valid(data) {
		return nil, damaged("it is not UTF-8")
	}
	config, err := readBERTConfig(fsys)
	if err != nil {
		return nil, fmt.Errorf("tokenizer_config.json: %w", err)
	}
	d := &description{model: tokens.ModelWordPiece, prefix: "##", wordMax: 100}
	d.pieces = map[string]int{}
	count := 0
	// Editors leave blank lines at the end, which are not tokens.
	for line := range strings.Lines(strings.TrimRight(string(data), " \t\r\n")) {
		if count == tokensMax {
			return nil, unsupported("a vocabulary of more than %d tokens", tokensMax)
		}
		d.pieces[strings.TrimRightFunc(line, unicode.IsSpace)] = count
		count++
	}
	d.addBERTNormaliser(bertNormaliser{
		Clean: true, Ideographs: config.Ideographs, Accents: config.Accents, Lowercase: config.Lowercase,
	})
	d.split(tokens.SplitWhitespace, true)
	d.split(tokens.SplitPunctuation, true)
	if err := d.addBERTTokens(config); err != nil {
		return nil, err
	}
	if _, err := fs.Stat(fsys, "added_tokens.json"); err == nil && len(config.Added) == 0 {
		return nil, unsupported("added_tokens.json without tokenizer.json")
	}
	return d, d.setUnknown(string(config.Unknown))
}

func readBERTConfig(fsys fs.FS) (*bertConfig, error) {
	config := &bertConfig{
		Class: "BertTokenizer", Lowercase: true, Ideographs: true, Basic: true,
		Unknown: "[UNK]", First: "[CLS]", Last: "[SEP]", Pad: "[PAD]", Mask: "[MASK]",
	}
	data, err := readFile(fsys, "tokenizer_config.json")
	if errors.Is(err, fs.ErrNotExist) {
		return config, nil
	} else if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, config); err != nil {
		return nil, damaged("%w", err)
	}
	switch class := strings.TrimSuffix(config.Class, "Fast"); {
	case class != "BertTokenizer" && class != "DistilBertTokenizer":
		return nil, unsupported("the tokenizer_class %.40q without tokenizer.json", config.Class)
	case !config.Basic:
		return nil, unsupported("turning off do_basic_tokenize")
	case len(config.NeverSplit) > 0:
		return nil, unsupported("never_split")
	}
	return config, nil
}

// addBERTTokens records the added tokens of a configuration, and those around a sequence.
func (d *description) addBERTTokens(config *bertConfig) error {
	known := maps.Clone(d.pieces)
	for _, id := range slices.Sorted(maps.Keys(config.Added)) {
		token := config.Added[id]
		token.ID, known[token.Content] = id, id
		d.added = append(d.added, token)
	}
	required := []tokenContent{config.First, config.Last, config.Unknown}
	for i, content := range append(append(required, config.Pad, config.Mask), config.Additional...) {
		if id, ok := known[string(content)]; ok {
			d.added = append(d.added, addedToken{ID: id, Content: string(content), Special: true})
		} else if i < len(required) {
			return damaged("the token %.40q is not in the vocabulary", content)
		}
	}
	return d.surround([]int{known[string(config.First)]}, []int{known[string(config.Last)]})
}
