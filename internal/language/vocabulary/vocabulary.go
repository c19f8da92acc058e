// Package vocabulary reads a model's tokeniser from the files of the Hugging Face libraries, and
// compiles it into the table that package tokens reads.
//
// It supports BPE (over bytes, or over characters with byte fallback), WordPiece and Unigram. A
// setting that package tokens could not reproduce exactly is refused by its name.
package vocabulary

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"slices"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

const (
	// fileBytesMax bounds each file that is read.
	fileBytesMax = 64 << 20
	// tokensMax bounds the IDs of tokens.
	tokensMax = 1 << 20
)

// ErrUnsupported is wrapped by the errors for a valid tokeniser that this package cannot reproduce.
var ErrUnsupported = errors.New("not supported; choose a model with another tokeniser")

// unsupported returns the error for the setting that the arguments describe.
func unsupported(format string, args ...any) error {
	return fmt.Errorf("%s is %w", fmt.Sprintf(format, args...), ErrUnsupported)
}

// A Vocabulary is a compiled tokeniser. It is safe for concurrent use.
type Vocabulary struct {
	table         []byte
	tokenizer     *tokens.Tokenizer
	texts         []string // by token
	special       map[string]int
	before, after []int
	source        *description
}

// Load reads the tokeniser of the model in fsys: tokenizer.json, or else BERT's vocab.txt with
// tokenizer_config.json.
func Load(fsys fs.FS) (*Vocabulary, error) {
	name := "tokenizer.json"
	d, err := readTokenizer(fsys)
	if errors.Is(err, fs.ErrNotExist) {
		name = "vocab.txt"
		d, err = readBERT(fsys)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errors.New("the model has neither tokenizer.json nor vocab.txt; " +
			"write tokenizer.json with AutoTokenizer.from_pretrained(DIR).save_pretrained(DIR)")
	}
	var v *Vocabulary
	if err == nil {
		v, err = d.compile()
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return v, nil
}

func readFile(fsys fs.FS, name string) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close() //nolint:errcheck // The file is only read.
	data, err := io.ReadAll(io.LimitReader(f, fileBytesMax+1))
	if len(data) > fileBytesMax {
		return nil, unsupported("a file of more than %d MiB", fileBytesMax>>20)
	}
	return bytes.TrimPrefix(data, []byte("\ufeff")), err // Some editors write a byte order mark.
}

// Table returns the table for [tokens.Open], which the caller must not change. The same files
// always give the same table.
func (v *Vocabulary) Table() []byte { return v.table }

// Size returns the highest token plus one. Added tokens count.
func (v *Vocabulary) Size() int { return len(v.texts) }

// Texts returns the tensor that abi.Chat.Texts names, for the tokens below count. The texts of
// special and unused tokens are empty. A token that begins a word has its leading space, also where
// the tokeniser's own decoder would drop it at the start of a text.
func (v *Vocabulary) Texts(count int) []byte {
	var out []byte
	for token := range count {
		text := ""
		if token < len(v.texts) {
			text = v.texts[token]
		}
		out = append(binary.AppendUvarint(out, uint64(len(text))), text...)
	}
	return out
}

// Special returns the special tokens by their content.
func (v *Vocabulary) Special() map[string]int { return maps.Clone(v.special) }

// Added returns the contents of the added tokens, special or not, by their IDs.
func (v *Vocabulary) Added() map[int]string {
	added := make(map[int]string)
	for _, a := range v.source.added {
		added[a.ID] = a.Content
	}
	return added
}

// Around returns the tokens that the post-processor puts around a single sequence, such as [CLS]
// and [SEP].
func (v *Vocabulary) Around() (before, after []int) {
	return slices.Clone(v.before), slices.Clone(v.after)
}

// Encode returns the tokens of text, as [tokens.Tokenizer.Encode] does with the table.
func (v *Vocabulary) Encode(text string) []int32 { return v.tokenizer.Encode(nil, text) }

// ForTemplate returns two variants of v for a chat template. The first encodes a part of a text, so
// it omits a space that v adds only at the very start. The second encodes a whole text, including
// its special tokens.
func (v *Vocabulary) ForTemplate() (part, whole *Vocabulary, err error) {
	d := *v.source
	d.added = slices.Clone(d.added)
	for i := range d.added {
		d.added[i].Special = false
	}
	if whole, err = d.compile(); err != nil {
		return nil, nil, err
	}
	inner := *v.source
	inner.splitters = slices.DeleteFunc(slices.Clone(d.splitters), func(s step) bool {
		return s.kind == tokens.SplitPrefixFirst
	})
	if part = v; len(inner.splitters) < len(d.splitters) {
		part, err = inner.compile()
	}
	return part, whole, err
}
