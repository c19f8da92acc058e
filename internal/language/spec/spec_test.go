package spec_test

import (
	"bytes"
	"errors"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/spec"
)

func example() *spec.Spec {
	return &spec.Spec{
		Family: spec.BERT, Layers: 1, Width: 2, Inner: 3, Heads: 4, KeyHeads: 5, HeadSize: 6,
		Vocabulary: 250037, Positions: 8, Activation: 9, Epsilon: 1e-12,
		QKVBias: true, FeedForwardBias: true,
		Rope: spec.Rope{Theta: 1e5, Factor: 8, Context: 64, Low: 1, High: 4},
		Encoder: spec.Encoder{
			TokenTypes: true, Pooling: 2, Normalise: true, Labels: []string{"no", "sí"}, Activation: 4,
		},
		Template: spec.Template{
			FirstUser: &spec.Part{Before: []int32{0, 300}, After: []int32{2}, Lead: "a", Trail: "b"},
			Close:     &spec.Part{Trim: true},
		},
	}
}

func TestPack(t *testing.T) {
	data := spec.Pack(example(), []byte("table"))
	got, table, err := spec.Unpack(append(data, 0, 0))
	if err != nil || !reflect.DeepEqual(got, example()) || string(table) != "table" {
		t.Errorf("got %+v, %q, error %v", got, table, err)
	}
	for n := range data {
		if _, _, err := spec.Unpack(data[:n]); !errors.Is(err, spec.ErrDamaged) {
			t.Errorf("the first %d bytes: error %v", n, err)
		}
	}
	if _, _, err := spec.Unpack(make([]byte, 100)); !errors.Is(err, spec.ErrDamaged) {
		t.Errorf("an empty buffer: error %v", err)
	}
}

func decoder() *spec.Spec {
	return &spec.Spec{Width: 1, HeadNorm: true, Template: spec.Template{
		SpacedAnswer: true, Reasoning: spec.DropReasoning, SystemIn: spec.SystemInLast,
	}}
}

func TestPackDecoder(t *testing.T) {
	data := spec.Pack(decoder(), []byte("table"))
	if got, _, err := spec.Unpack(data); err != nil || !reflect.DeepEqual(got, decoder()) {
		t.Errorf("got %+v, error %v", got, err)
	}
	released := bytes.SplitAfter(data, []byte("table"))[0]
	if got, _, err := spec.Unpack(released); err != nil || got.HeadNorm {
		t.Errorf("without the fields after the table: got %+v, error %v", got, err)
	}
}

func FuzzUnpack(f *testing.F) {
	f.Add(spec.Pack(decoder(), nil))
	f.Add(spec.Pack(example(), []byte("table")))
	f.Fuzz(func(t *testing.T, data []byte) {
		s, table, err := spec.Unpack(data)
		if err != nil {
			return
		}
		data = spec.Pack(s, table)
		if s, table, err = spec.Unpack(data); err != nil || !bytes.Equal(spec.Pack(s, table), data) {
			t.Errorf("%x does not survive a round trip: error %v", data, err)
		}
	})
}

// letters has one token for each character.
type letters struct{}

func (letters) Encode(dst []int32, text string) []int32 { return append(dst, []rune(text)...) }

func TestTokens(t *testing.T) {
	p := spec.Part{Before: []int32{'<'}, Lead: "(", Trail: ")", After: []int32{'>'}, Trim: true}
	for limit, want := range []string{"", ")", ")>", "<)>", "<()>", "<(a)>", "<(ab)>", "<(ab)>"} {
		got, truncated := p.Tokens(letters{}, " ab\n", limit)
		if !slices.Equal(got, []rune(want)) || truncated != (limit < 6) {
			t.Errorf("limit %d: got %q, truncated %t, want %q", limit, string(got), truncated, want)
		}
	}
}
