package vocabulary

import (
	"strconv"
	"strings"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

// checkDecoder refuses the decoders whose texts [description.text] would not reproduce.
func checkDecoder(kind string, data []byte) error {
	switch kind {
	case "ByteLevel", "WordPiece", "Metaspace", "ByteFallback", "Fuse", "Strip":
		return nil
	case "Replace":
		var d description
		if err := d.readReplace(data); err != nil {
			return err
		}
		if s := d.normalisers[0]; s.a != tokens.SpaceMark || s.b != " " {
			return unsupported("Replace of %.40q by %.40q", s.a, s.b)
		}
		return nil
	}
	return unsupported("the type %.40q", kind)
}

// text returns the bytes that a token of the model adds to an answer.
func (d *description) text(content string) string {
	if d.byteLevel() {
		text, _ := d.key(content)
		return text
	}
	if b, ok := fallbackByte(content); ok && d.byteFallback {
		return string([]byte{b})
	}
	if d.model != tokens.ModelWordPiece {
		return strings.ReplaceAll(content, tokens.SpaceMark, " ")
	}
	if rest, ok := strings.CutPrefix(content, d.prefix); ok {
		return rest
	}
	return " " + content
}

// key returns the bytes of a word that a token of the model matches. If it can match none, key
// returns the content and false.
func (d *description) key(content string) (string, bool) {
	if !d.byteLevel() {
		return content, content != ""
	}
	// ByteLevel writes a visible character of Latin-1 as itself, and numbers the other bytes from
	// U+0100 on.
	var key []byte
	for _, r := range content {
		switch {
		case '!' <= r && r <= '~', 0xa1 <= r && r <= 0xff && r != 0xad:
			key = append(key, byte(r))
		case 0x100 <= r && r <= 0x120:
			key = append(key, byte(r-0x100))
		case 0x121 <= r && r <= 0x142:
			key = append(key, byte(r-0x121+0x7f))
		case r == 0x143:
			key = append(key, 0xad)
		default:
			return content, false
		}
	}
	return string(key), len(key) > 0
}

// fallbackByte parses the content of a token for byte fallback, such as <0x0A>.
func fallbackByte(content string) (byte, bool) {
	if len(content) != len("<0x00>") || content[:3] != "<0x" || content[5] != '>' {
		return 0, false
	}
	b, err := strconv.ParseUint(content[3:5], 16, 8)
	return byte(b), err == nil && content[3:5] == strings.ToUpper(content[3:5])
}
