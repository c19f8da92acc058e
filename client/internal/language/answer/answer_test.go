package answer_test

import (
	"encoding/binary"
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/language/answer"
)

func tensor(texts ...string) (data []byte) {
	for _, text := range texts {
		data = append(binary.AppendUvarint(data, uint64(len(text))), text...)
	}
	return data
}

// build adds each piece as a token, and returns the pieces of the text.
func build(t *testing.T, stops []string, pieces ...string) (*answer.Builder, []string) {
	t.Helper()
	texts, err := answer.ParseTexts(tensor(pieces...), len(pieces))
	if err != nil {
		t.Fatal(err)
	}
	b := answer.NewBuilder(texts, stops, nil)
	var out []string
	for i := range pieces {
		out = append(out, b.Add(int32(i)))
	}
	return b, append(out, b.Flush())
}

func TestBuilder(t *testing.T) {
	for _, c := range []struct {
		pieces, stop, want, held string
		tokens                   int
	}{
		{"a|b", "", "a|b|", "", 2},
		{"\xe6\x97|\xa5x", "", "|\u65e5x|", "", 2},
		{"a\xff|\xe6", "", "a\ufffd||", "\xe6", 2},
		{"a.|\n|\nb|c", "\n\n", "a.||||", "", 1},
		{"a\n|b\n", "\n\n", "a|\nb|\n", "", 2},
		{"abEND|c", "END", "ab||", "", 1},
	} {
		b, got := build(t, strings.FieldsFunc(c.stop, func(rune) bool { return false }),
			strings.Split(c.pieces, "|")...)
		if strings.Join(got, "|") != c.want || string(b.Held()) != c.held || b.Tokens() != c.tokens {
			t.Errorf("%q: %q, %d tokens, holding %q", c.pieces, got, b.Tokens(), b.Held())
		}
	}
}

func TestInvalidTexts(t *testing.T) {
	long := strings.Repeat("a", abi.TokenTextBytesMax+1)
	for _, data := range [][]byte{nil, tensor("a"), tensor("a", "b", "c"), tensor("a", long), {0, 9}} {
		if _, err := answer.ParseTexts(data, 2); !errors.Is(err, answer.ErrTexts) {
			t.Errorf("%.20q: %v", data, err)
		}
	}
}

func FuzzTexts(f *testing.F) {
	f.Add(tensor("\xe6", "\x97\xa5", "stop"), "\x97\xa5s")
	f.Add(tensor("a", "", "aab"), "ab")
	f.Fuzz(func(t *testing.T, data []byte, stop string) {
		texts, err := answer.ParseTexts(data, 3)
		if err != nil || stop == "" {
			return
		}
		b := answer.NewBuilder(texts, []string{stop}, nil)
		for _, token := range []int32{0, 1, 2, 0} {
			if text := b.Add(token); !utf8.ValidString(text) {
				t.Errorf("invalid text %q", text)
			}
		}
	})
}
