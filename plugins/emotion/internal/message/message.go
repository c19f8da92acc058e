// Package message prepares a chat message for package features, and names the emotions. Both the
// Brain and its trainer use it.
//
// It is compiled into the guest, so it avoids fmt, regexp and unicode.
package message

import (
	"errors"
	"strconv"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/plugins/sentiment/features"
)

// Length is the length of the encrypted vector. Two messages fit into one ciphertext.
const Length = 4096

// ErrUnknown is the error for a message that the model cannot read.
var ErrUnknown = errors.New("the message has no known word: the model knows only common English ones")

// Labels returns the names of the emotions. The model's scores are log-odds against the first.
func Labels() []string {
	return []string{"neutral", "anger", "disgust", "fear", "joy", "sadness", "surprise"}
}

// Prepare turns each emoji into a word of its own, such as "u1f602". Package features would drop
// some emoji, and take the others for letters of the adjacent word.
func Prepare(text string) string {
	out := make([]byte, 0, len(text))
	for _, r := range text {
		switch {
		case isModifier(r):
		case isEmoji(r):
			out = append(out, " u"...)
			out = strconv.AppendInt(out, int64(r), 16)
			out = append(out, ' ')
		default:
			out = utf8.AppendRune(out, r)
		}
	}
	return string(out)
}

func isEmoji(r rune) bool { return r >= 0x2600 && r < 0x27c0 || r >= 0x1f000 && r < 0x1fb00 }

// isModifier reports whether r is a skin tone or a variation selector.
func isModifier(r rune) bool { return r >= 0x1f3fb && r <= 0x1f3ff || r == 0xfe0e || r == 0xfe0f }

// Check returns [ErrUnknown] unless a prepared message has a known word or emoji. Punctuation and
// pieces of words do not count, because a text in any language has some.
func Check(d *features.Dictionary, text string) error {
	for _, token := range features.Tokens(text) {
		if token[0] < 'a' || token[0] > 'z' {
			continue
		}
		if _, known := d.Find(token); known {
			return nil
		}
	}
	return ErrUnknown
}
