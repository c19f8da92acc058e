package tokens

import (
	"encoding/binary"
	"unicode/utf8"
)

// A characterMap is SentencePiece's precompiled normalisation: a double-array trie in the format of
// Darts-clone, whose values are the offsets of NUL-terminated replacements.
type characterMap struct{ units, texts []byte }

const (
	// wholeBytesMax is the size of the largest grapheme cluster that is looked up as a whole.
	wholeBytesMax = 5
	// replacementBytesMax bounds a replacement.
	replacementBytesMax = 64
)

// appendGrapheme appends the normal form of a grapheme cluster. It follows the tokenizers library,
// which differs from SentencePiece: the shortest key that begins a short cluster replaces all of
// that cluster.
func (m characterMap) appendGrapheme(out []byte, cluster string) []byte {
	if len(cluster) <= wholeBytesMax {
		if text, ok := m.shortest(cluster); ok {
			return append(out, text...)
		}
	}
	for _, r := range cluster {
		if text, ok := m.shortest(string(r)); ok {
			out = append(out, text...)
		} else {
			out = utf8.AppendRune(out, r)
		}
	}
	return out
}

// shortest returns the replacement for the shortest key that is a prefix of s.
func (m characterMap) shortest(s string) ([]byte, bool) {
	const valueBit, leafBit, wideBit = 1 << 31, 1 << 8, 1 << 9
	at, unit := uint32(0), m.unit(0)
	for i := 0; ; i++ {
		at ^= unit >> 10 << (unit & wideBit >> 6)
		if i > 0 && unit&leafBit != 0 {
			return m.text(m.unit(at) &^ valueBit), true
		}
		if i == len(s) || s[i] == 0 {
			return nil, false
		}
		at ^= uint32(s[i])
		if unit = m.unit(at); unit&(valueBit|0xff) != uint32(s[i]) {
			return nil, false
		}
	}
}

func (m characterMap) unit(i uint32) uint32 {
	if i >= uint32(len(m.units)/4) {
		return 0
	}
	return binary.LittleEndian.Uint32(m.units[4*i:])
}

func (m characterMap) text(offset uint32) []byte {
	text := m.texts[min(offset, uint32(len(m.texts))):]
	for i, b := range text {
		if b == 0 || i == replacementBytesMax {
			return text[:i]
		}
	}
	return text
}
