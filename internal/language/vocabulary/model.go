package vocabulary

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

func (d *description) readModel(data []byte) error {
	var model struct {
		typed
		Vocab  json.RawMessage `json:"vocab"`
		Merges json.RawMessage `json:"merges"`
	}
	if err := json.Unmarshal(data, &model); err != nil {
		return damaged("%w", err)
	}
	switch kind := model.Type; {
	case kind == "BPE", kind == "" && model.Merges != nil: // Old files name no type.
		return d.readBPE(data)
	case d.byteLevel():
		return unsupported("the type %.40q with ByteLevel", kind)
	case kind == "Unigram", kind == "" && bytes.HasPrefix(model.Vocab, []byte("[")):
		return d.readUnigram(data)
	case kind == "WordPiece", kind == "":
		return d.readWordPiece(data)
	}
	return unsupported("the type %.40q", model.Type)
}

// A merge is the contents of two tokens. Older files write it as one string with a space.
type merge [2]string

func (m *merge) UnmarshalJSON(data []byte) error {
	if data[0] == '[' {
		return json.Unmarshal(data, (*[2]string)(m))
	}
	var both string
	err := json.Unmarshal(data, &both)
	m[0], m[1], _ = strings.Cut(both, " ")
	return err
}

func (d *description) readBPE(data []byte) error {
	var model struct {
		typed
		Vocab        map[string]int `json:"vocab"`
		Merges       []merge        `json:"merges"`
		Unknown      *string        `json:"unk_token"`
		FuseUnknown  bool           `json:"fuse_unk"`
		ByteFallback bool           `json:"byte_fallback"`
		IgnoreMerges bool           `json:"ignore_merges"`
		Dropout      float64        `json:"dropout"`
		Prefix       string         `json:"continuing_subword_prefix"`
		Suffix       string         `json:"end_of_word_suffix"`
	}
	switch err := decode(data, &model); {
	case err != nil:
		return err
	case model.Dropout != 0:
		return unsupported("BPE with dropout")
	case model.Prefix != "":
		return unsupported("BPE with continuing_subword_prefix")
	case model.Suffix != "":
		return unsupported("BPE with end_of_word_suffix")
	case model.ByteFallback && d.byteLevel():
		return unsupported("byte_fallback with ByteLevel")
	}
	d.model, d.pieces, d.merges = tokens.ModelBPE, model.Vocab, model.Merges
	d.byteFallback = model.ByteFallback
	if model.FuseUnknown {
		d.flags |= tokens.FlagFuseUnknown
	}
	if model.IgnoreMerges {
		d.flags |= tokens.FlagIgnoreMerges
	}
	if model.Unknown == nil {
		return nil
	}
	return d.setUnknown(*model.Unknown)
}

func (d *description) readWordPiece(data []byte) error {
	var model struct {
		typed
		Vocab   map[string]int `json:"vocab"`
		Unknown string         `json:"unk_token"`
		Prefix  string         `json:"continuing_subword_prefix"`
		WordMax uint16         `json:"max_input_chars_per_word"`
	}
	if err := decode(data, &model); err != nil {
		return err
	}
	d.model, d.pieces = tokens.ModelWordPiece, model.Vocab
	d.prefix, d.wordMax = model.Prefix, int(model.WordMax)
	return d.setUnknown(model.Unknown)
}

func (d *description) setUnknown(content string) error {
	token, ok := d.pieces[content]
	if !ok {
		return damaged("the unk_token %.40q is not in the vocabulary", content)
	}
	d.unknown = token
	return nil
}

// A scoredPiece is a token of Unigram, which is written as a pair.
type scoredPiece struct {
	content string
	score   json.Number
}

func (p *scoredPiece) UnmarshalJSON(data []byte) error {
	return json.Unmarshal(data, &[2]any{&p.content, &p.score})
}

func (d *description) readUnigram(data []byte) error {
	model := struct {
		typed
		Vocab        []scoredPiece `json:"vocab"`
		Unknown      int           `json:"unk_id"`
		ByteFallback bool          `json:"byte_fallback"`
	}{Unknown: -1}
	switch err := decode(data, &model); {
	case err != nil:
		return err
	case model.ByteFallback:
		return unsupported("Unigram with byte_fallback")
	case model.Unknown < 0 || model.Unknown >= len(model.Vocab):
		return unsupported("Unigram without an unk_id in its vocabulary")
	}
	d.model, d.unknown, d.pieces = tokens.ModelUnigram, model.Unknown, map[string]int{}
	for token, piece := range model.Vocab {
		score, err := parseScore(string(piece.score))
		if err != nil || math.Abs(score) > math.MaxFloat32 {
			return damaged("the token %.40q has the score %.40q", piece.content, piece.score)
		}
		d.pieces[piece.content] = token
		d.scores = append(d.scores, score)
	}
	return nil
}

// parseScore converts a number as the tokenizers library does: it rounds the digits to a float64
// and then divides by a power of ten. That can miss the nearest float64 by one unit, which decides
// between segmentations that would otherwise tie.
func parseScore(number string) (float64, error) {
	whole, fraction, _ := strings.Cut(number, ".")
	digits, err := strconv.ParseInt(whole+fraction, 10, 64)
	if err != nil {
		return strconv.ParseFloat(number, 64)
	}
	return float64(digits) / math.Pow10(len(fraction)), nil
}
