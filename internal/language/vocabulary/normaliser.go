package vocabulary

import (
	"encoding/binary"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// argumentBytesMax bounds the strings of Prepend and Replace.
const argumentBytesMax = 16

// A pattern is the argument of Replace or Split. One of its fields is set.
type pattern struct {
	String string `json:"String"`
	Regex  string `json:"Regex"`
}

type bertNormaliser struct {
	typed
	Clean      bool  `json:"clean_text"`
	Ideographs bool  `json:"handle_chinese_chars"`
	Accents    *bool `json:"strip_accents"` // follows Lowercase if nil
	Lowercase  bool  `json:"lowercase"`
}

// normalise adds a normaliser without arguments if wanted is set.
func (d *description) normalise(kind byte, wanted bool) {
	if wanted {
		d.normalisers = append(d.normalisers, step{kind: kind})
	}
}

func (d *description) readNormaliser(kind string, data []byte) error {
	switch kind {
	case "NFC", "NFD", "Lowercase":
		d.normalise(tokens.NormaliseNFC, kind == "NFC")
		d.normalise(tokens.NormaliseNFD, kind == "NFD")
		d.normalise(tokens.NormaliseLowercase, kind == "Lowercase")
		return decode(data, new(typed))
	case "BertNormalizer":
		var settings bertNormaliser
		err := decode(data, &settings)
		d.addBERTNormaliser(settings)
		return err
	case "Strip":
		var settings struct {
			typed
			Left  bool `json:"strip_left"`
			Right bool `json:"strip_right"`
		}
		err := decode(data, &settings)
		d.normalise(tokens.NormaliseStripLeft, settings.Left)
		d.normalise(tokens.NormaliseStripRight, settings.Right)
		return err
	case "Prepend":
		return d.readPrepend(data)
	case "Replace":
		return d.readReplace(data)
	case "Precompiled":
		return d.readCharacterMap(data)
	}
	return unsupported("the type %.40q", kind)
}

func (d *description) addBERTNormaliser(settings bertNormaliser) {
	accents := settings.Lowercase
	if settings.Accents != nil {
		accents = *settings.Accents
	}
	d.normalise(tokens.NormaliseClean, settings.Clean)
	d.normalise(tokens.NormaliseIdeographs, settings.Ideographs)
	d.normalise(tokens.NormaliseNFD, accents)
	d.normalise(tokens.NormaliseAccents, accents)
	d.normalise(tokens.NormaliseLowercase, settings.Lowercase)
}

func (d *description) readPrepend(data []byte) error {
	var settings struct {
		typed
		Prepend string `json:"prepend"`
	}
	if err := decode(data, &settings); err != nil {
		return err
	}
	if len(settings.Prepend) > argumentBytesMax {
		return unsupported("Prepend with %.40q", settings.Prepend)
	}
	d.normalisers = append(d.normalisers, step{kind: tokens.NormalisePrepend, a: settings.Prepend})
	return nil
}

func (d *description) readReplace(data []byte) error {
	var settings struct {
		typed
		Pattern pattern `json:"pattern"`
		Content string  `json:"content"`
	}
	if err := decode(data, &settings); err != nil {
		return err
	}
	s := step{kind: tokens.NormaliseReplace, a: settings.Pattern.String, b: settings.Content}
	switch {
	case max(len(s.a), len(s.b)) > argumentBytesMax:
		return unsupported("Replace of %.40q by %.40q", s.a, s.b)
	case settings.Pattern == pattern{Regex: " {2,}"}:
		s.kind = tokens.NormaliseSpaceRuns
	case s.a == "":
		return unsupported("Replace with the pattern %.200q", settings.Pattern.Regex)
	}
	d.normalisers = append(d.normalisers, s)
	return nil
}

// readCharacterMap reads SentencePiece's normalisation rules: the size of a double array, that
// array, and the replacements.
func (d *description) readCharacterMap(data []byte) error {
	var settings struct {
		typed
		Map []byte `json:"precompiled_charsmap"`
	}
	if err := decode(data, &settings); err != nil {
		return err
	}
	m := settings.Map
	if len(m) < 4 || uint64(binary.LittleEndian.Uint32(m)) > uint64(len(m)-4) {
		return damaged("precompiled_charsmap is cut short")
	}
	end := 4 + binary.LittleEndian.Uint32(m)
	d.normalisers = append(d.normalisers,
		step{kind: tokens.NormaliseCharacterMap, a: string(m[4:end]), b: string(m[end:])})
	return nil
}
