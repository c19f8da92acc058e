// Package answer turns the tokens that a chat Brain generates into text.
package answer

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
)

// ErrTexts is returned for a malformed tensor of token texts.
var ErrTexts = errors.New("invalid token texts")

// Texts holds the text of every token.
type Texts struct{ list [][]byte }

// ParseTexts reads the tensor of [abi.Chat.Texts] for a vocabulary of count tokens. It keeps data.
func ParseTexts(data []byte, count int) (*Texts, error) {
	if count > len(data) {
		return nil, fmt.Errorf("%w: %d bytes for %d tokens", ErrTexts, len(data), count)
	}
	t := &Texts{list: make([][]byte, count)}
	for i := range t.list {
		size, n := binary.Uvarint(data)
		if n <= 0 || size > abi.TokenTextBytesMax || size > uint64(len(data)-n) {
			return nil, fmt.Errorf("%w: the text of token %d is truncated or too long", ErrTexts, i)
		}
		t.list[i], data = data[n:n+int(size)], data[n+int(size):]
	}
	if len(data) > 0 {
		return nil, fmt.Errorf("%w: trailing data", ErrTexts)
	}
	return t, nil
}

// Builder assembles an answer. Its output is valid UTF-8, and ends before the first stop string.
type Builder struct {
	texts *Texts
	stops []string

	raw []byte
	// starts has the offset in raw of each token, and shown is the length that was returned so far.
	starts  []int
	shown   int
	stopped bool
}

// NewBuilder returns a Builder for non-empty stop strings. held is the result of [Builder.Held] for
// an answer that this one continues.
func NewBuilder(texts *Texts, stops []string, held []byte) *Builder {
	return &Builder{texts: texts, stops: stops, raw: slices.Clone(held)}
}

// Add appends a token and returns the text that has become final. It holds back an incomplete
// character and the possible beginning of a stop string.
func (b *Builder) Add(token int32) string {
	if b.stopped {
		return ""
	}
	b.starts = append(b.starts, len(b.raw))
	b.raw = append(b.raw, b.texts.list[token]...)
	open := b.raw[b.shown:]
	end := len(open)
	for _, stop := range b.stops {
		if i := bytes.Index(open, []byte(stop)); i >= 0 {
			end, b.stopped = min(end, i), true
		}
	}
	if b.stopped {
		b.raw = b.raw[:b.shown+end]
		return b.show(end)
	}
	for _, stop := range b.stops {
		for i := max(0, len(open)-len(stop)+1); i < end; i++ {
			if strings.HasPrefix(stop, string(open[i:])) {
				end = i
			}
		}
	}
	return b.show(complete(open[:end]))
}

// Flush returns the text that was held back, except for an incomplete character.
func (b *Builder) Flush() string { return b.show(complete(b.raw[b.shown:])) }

// Held returns the bytes of the incomplete character that [Builder.Flush] left.
func (b *Builder) Held() []byte { return b.raw[b.shown:] }

// Stopped reports whether the text has reached a stop string.
func (b *Builder) Stopped() bool { return b.stopped }

// Tokens returns the number of tokens of the answer, without those that begin within or behind a
// stop string.
func (b *Builder) Tokens() int {
	if !b.stopped {
		return len(b.starts)
	}
	n, _ := slices.BinarySearch(b.starts, len(b.raw))
	return n
}

func (b *Builder) show(n int) string {
	text := string(b.raw[b.shown:][:n])
	b.shown += n
	return string([]rune(text)) // each invalid byte becomes U+FFFD, however the text is split
}

// complete returns the length of text without an incomplete character at its end.
func complete(text []byte) int {
	for i := len(text) - 1; i >= 0 && i > len(text)-utf8.UTFMax; i-- {
		if utf8.RuneStart(text[i]) {
			if !utf8.FullRune(text[i:]) {
				return i
			}
			break
		}
	}
	return len(text)
}
