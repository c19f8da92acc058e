package vocabulary

import (
	"cmp"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// The patterns that package tokens can match.
const (
	patternGPT2   = `'s|'t|'re|'ve|'m|'ll|'d| ?\p{L}+| ?\p{N}+| ?[^\s\p{L}\p{N}]+|\s+(?!\S)|\s+`
	patternWords  = `(?i:'s|'t|'re|'ve|'m|'ll|'d)|[^\r\n\p{L}\p{N}]?\p{L}+|`
	patternOthers = `| ?[^\s\p{L}\p{N}]+[\r\n]*|\s*[\r\n]+|\s+(?!\S)|\s+`
	patternQwen2  = patternWords + `\p{N}` + patternOthers
	patternLlama3 = patternWords + `\p{N}{1,3}` + patternOthers
)

// split adds a splitter if wanted is set.
func (d *description) split(kind byte, wanted bool) {
	if wanted {
		d.splitters = append(d.splitters, step{kind: kind})
	}
}

func (d *description) byteLevel() bool { return d.flags&tokens.FlagByteLevel != 0 }

func (d *description) readSplitter(kind string, data []byte) error {
	if d.byteLevel() {
		return unsupported("%.40q after ByteLevel", kind)
	}
	switch kind {
	case "WhitespaceSplit", "BertPreTokenizer":
		d.split(tokens.SplitWhitespace, true)
		d.split(tokens.SplitPunctuation, kind == "BertPreTokenizer")
		return decode(data, new(typed))
	case "Digits":
		var settings struct {
			typed
			Individual bool `json:"individual_digits"`
		}
		err := decode(data, &settings)
		d.split(tokens.SplitDigits, settings.Individual)
		d.split(tokens.SplitDigitRuns, !settings.Individual)
		return err
	case "ByteLevel":
		settings := struct {
			typed
			Prefix  bool `json:"add_prefix_space"`
			Regex   bool `json:"use_regex"`
			Offsets bool `json:"trim_offsets"` // does not affect the tokens
		}{Regex: true}
		err := decode(data, &settings)
		d.split(tokens.SplitPrefixSpace, settings.Prefix)
		d.split(tokens.SplitGPT2, settings.Regex)
		d.flags |= tokens.FlagByteLevel
		return err
	case "Split":
		return d.readSplit(data)
	case "Metaspace":
		return d.readMetaspace(data)
	}
	return unsupported("the type %.40q", kind)
}

func (d *description) readSplit(data []byte) error {
	var settings struct {
		typed
		Pattern  pattern `json:"pattern"`
		Behavior string  `json:"behavior"`
		Invert   bool    `json:"invert"`
	}
	if err := decode(data, &settings); err != nil {
		return err
	}
	kind, known := map[pattern]byte{
		{Regex: patternGPT2}:   tokens.SplitGPT2,
		{Regex: patternQwen2}:  tokens.SplitQwen2,
		{Regex: patternLlama3}: tokens.SplitLlama3,
	}[settings.Pattern]
	switch {
	case !known:
		text := cmp.Or(settings.Pattern.Regex, settings.Pattern.String)
		return unsupported("Split with the pattern %#.400q", text)
	case settings.Behavior != "Isolated":
		return unsupported("Split with the behavior %.40q", settings.Behavior)
	case settings.Invert:
		return unsupported("Split with invert")
	}
	d.split(kind, true)
	return nil
}

func (d *description) readMetaspace(data []byte) error {
	settings := struct {
		typed
		Replacement string `json:"replacement"`
		Scheme      string `json:"prepend_scheme"`
		Split       bool   `json:"split"`
		// Older files have these two.
		Prefix bool   `json:"add_prefix_space"`
		Copy   string `json:"str_rep"`
	}{Scheme: "always", Split: true, Prefix: true}
	if err := decode(data, &settings); err != nil {
		return err
	}
	if !settings.Prefix {
		settings.Scheme = "never"
	}
	switch scheme := settings.Scheme; {
	case settings.Replacement != tokens.SpaceMark:
		return unsupported("Metaspace with the replacement %.40q", settings.Replacement)
	case scheme != "always" && scheme != "first" && scheme != "never":
		return unsupported("Metaspace with the prepend_scheme %.40q", scheme)
	case scheme == "first" && len(d.normalisers)+len(d.splitters) > 0:
		// The library decides by offsets into the original text, which package tokens does not keep.
		return unsupported(`Metaspace with the prepend_scheme "first" after another step`)
	}
	d.split(tokens.SplitMarkSpaces, true)
	d.split(tokens.SplitPrefixMark, settings.Scheme == "always")
	d.split(tokens.SplitPrefixFirst, settings.Scheme == "first")
	d.split(tokens.SplitMarks, settings.Split)
	return nil
}
