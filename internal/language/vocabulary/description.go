package vocabulary

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// A description is a tokeniser as its files state it.
type description struct {
	normalisers, splitters []step
	added                  []addedToken
	before, after          []int

	model, flags byte
	pieces       map[string]int // the model's tokens by content
	unknown      int            // -1 if there is none
	byteFallback bool           // BPE
	merges       []merge        // BPE, by rank
	prefix       string         // WordPiece: marks the pieces that continue a word
	wordMax      int            // WordPiece
	scores       []float64      // Unigram, by token
}

// A step is a normaliser or a splitter of package tokens.
type step struct {
	kind byte
	a, b string
}

type addedToken struct {
	ID         int    `json:"id"`
	Content    string `json:"content"`
	Special    bool   `json:"special"`
	Normalized bool   `json:"normalized"`
	SingleWord bool   `json:"single_word"`
	StripLeft  bool   `json:"lstrip"`
	StripRight bool   `json:"rstrip"`
}

// readTokenizer reads tokenizer.json.
func readTokenizer(fsys fs.FS) (*description, error) {
	data, err := readFile(fsys, "tokenizer.json")
	if err != nil {
		return nil, err
	}
	var file struct {
		Version       string          `json:"version"`
		Added         []addedToken    `json:"added_tokens"`
		Normalizer    json.RawMessage `json:"normalizer"`
		PreTokenizer  json.RawMessage `json:"pre_tokenizer"`
		Model         json.RawMessage `json:"model"`
		PostProcessor json.RawMessage `json:"post_processor"`
		Decoder       json.RawMessage `json:"decoder"`
		// The caller of the tokeniser truncates and pads.
		Truncation json.RawMessage `json:"truncation"`
		Padding    json.RawMessage `json:"padding"`
	}
	if err := decode(data, &file); err != nil {
		return nil, err
	}
	if file.Version != "1.0" {
		return nil, unsupported("the version %.40q", file.Version)
	}
	d := &description{added: file.Added, unknown: -1}
	for _, part := range []struct {
		name, list string
		data       json.RawMessage
		read       reader
	}{
		{"normalizer", "normalizers", file.Normalizer, d.readNormaliser},
		{"pre_tokenizer", "pretokenizers", file.PreTokenizer, d.readSplitter},
		{"post_processor", "processors", file.PostProcessor, d.readProcessor},
		{"decoder", "decoders", file.Decoder, checkDecoder},
	} {
		if err := each(part.data, part.list, part.read, 0); err != nil {
			return nil, fmt.Errorf("%s: %w", part.name, err)
		}
	}
	if err := d.readModel(file.Model); err != nil {
		return nil, fmt.Errorf("model: %w", err)
	}
	return d, nil
}

// A reader takes a component of tokenizer.json with its type.
type reader func(kind string, data []byte) error

// each calls read for the component in data, if any. A Sequence stands for the components in its
// field with the name list.
func each(data json.RawMessage, list string, read reader, depth int) error {
	if len(data) == 0 || string(data) == "null" {
		return nil
	}
	var fields map[string]json.RawMessage
	var kind string
	if json.Unmarshal(data, &fields) != nil || json.Unmarshal(fields["type"], &kind) != nil {
		return unsupported("a component without a type")
	}
	if kind != "Sequence" {
		return read(kind, data)
	}
	if depth == tokens.StepsMax {
		return unsupported("a Sequence that is nested %d deep", depth)
	}
	var components []json.RawMessage
	if err := decode(fields[list], &components); err != nil {
		return err
	}
	for _, component := range components {
		if err := each(component, list, read, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// typed is embedded in the settings of each component.
type typed struct {
	Type string `json:"type"`
}

// decode parses JSON into v, and refuses the settings for which v has no field.
func decode(data []byte, v any) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(v)
	if err == nil {
		return nil
	}
	if name, ok := strings.CutPrefix(err.Error(), "json: unknown field "); ok {
		return unsupported("the setting %.80s", name)
	}
	return damaged("%w", err)
}

// damaged returns the error for a file that is not a valid tokeniser.
func damaged(format string, args ...any) error {
	return fmt.Errorf("the file is invalid (%w); get a new copy of it", fmt.Errorf(format, args...))
}
