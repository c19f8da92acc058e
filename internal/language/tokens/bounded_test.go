package tokens_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/language/tokens"
)

func uint24(n int) []byte { return []byte{byte(n), byte(n >> 8), byte(n >> 16)} }

func field(b []byte) []byte { return append(uint24(len(b)), b...) }

func step(kind byte, a, b string) []byte {
	return slices.Concat([]byte{kind}, field([]byte(a)), field([]byte(b)))
}

// with returns a table in which some sections are replaced.
func with(table []byte, changes map[int][]byte) []byte {
	out := []byte(tokens.Magic)
	for i, section := range sections(table) {
		if changed, ok := changes[i]; ok {
			section = changed
		}
		out = append(out, field(section)...)
	}
	return out
}

// chain returns a trie whose keys are 1 to depth times "a", all with the same value. Each node has
// an edge for every byte, which makes it slow to search.
func chain(depth int, value []byte) []byte {
	var out []byte
	for i := range depth {
		if out = append(out, 1); i > 0 {
			out[len(out)-1] = 3
			out = append(append(out, byte(len(value))), value...)
		}
		out = append(out, 255)
		for b := range 256 {
			out = append(out, byte(b))
		}
		edges := bytes.Repeat(uint24(1<<24-1), 256)
		copy(edges[3*'a':], uint24(len(out)+len(edges)))
		out = append(out, edges...)
	}
	return append(append(out, 2, byte(len(value))), value...)
}

// leaf returns a trie with one key.
func leaf(key, value string) []byte {
	head := binary.AppendUvarint(nil, uint64(len(key))<<2|2)
	return slices.Concat(head, []byte(key), []byte{byte(len(value))}, []byte(value))
}

func openBounded(t testing.TB, table []byte) tokens.Bounded {
	t.Helper()
	bounded, err := tokens.OpenBounded(table)
	if err != nil {
		t.Fatal(err)
	}
	return bounded
}

// onePiece returns a BERT's table whose only piece is "a".
func onePiece(t *testing.T) []byte {
	t.Helper()
	table := with(tables(t)[0], map[int][]byte{
		tokens.SectionPieces: leaf("a", "\x01\x00\x00"), tokens.SectionContinuations: nil,
	})
	openBounded(t, table)
	return table
}

func TestBoundedGivesTheSameTokens(t *testing.T) {
	text := strings.NewReplacer("<left>", "", "<right>", "").Replace(sample)
	for i, table := range append(tables(t)[1:], onePiece(t)) { // the tiny BERT has a longer piece
		got := openBounded(t, table).Encode(nil, text, 3*len(text))
		if want := open(t, table).Encode(nil, text); !slices.Equal(got, want) {
			t.Errorf("table %d: got %v, want %v", i, got, want)
		}
	}
}

func TestBoundedCutsGrowth(t *testing.T) {
	grow := step(tokens.NormaliseReplace, "a", strings.Repeat("a ", 32))
	table := with(onePiece(t), map[int][]byte{tokens.SectionNormalisers: slices.Repeat(grow, 8)})
	if got := openBounded(t, table).Encode(nil, strings.Repeat("a", 30), 100); len(got) != 50 {
		t.Errorf("got %d tokens, want 50", len(got))
	}
}

func TestOpenBoundedRefusesSlowTables(t *testing.T) {
	base, long, value := onePiece(t), strings.Repeat("a", 65), make([]byte, 3)
	shared := chain(20, value)
	for at := range len(shared) - 5 {
		// The edge "b" leads to the same node as "a", so that there are 2^20 paths.
		if bytes.HasPrefix(shared[at:], []byte{254, 255}) {
			copy(shared[at+2+3*'b':][:3], shared[at+2+3*'a':])
		}
	}
	for name, change := range map[string]map[int][]byte{
		"a long replacement":  {tokens.SectionNormalisers: step(tokens.NormaliseReplace, "a", long)},
		"a long prefix":       {tokens.SectionNormalisers: step(tokens.NormalisePrepend, long, "")},
		"a long piece":        {tokens.SectionPieces: leaf(long, "abc")},
		"a deep piece":        {tokens.SectionPieces: chain(65, value)},
		"a deep continuation": {tokens.SectionContinuations: chain(65, value)},
		"a deep added token":  {tokens.SectionAddedNormal: chain(65, value)},
		"a cycle":             {tokens.SectionPieces: {1, 0, 'a', 0, 0, 0}},
		// A search takes the root's value for its edges, and they lead to a cycle.
		"a cycle in a value":  {tokens.SectionPieces: {3, 0, 0, 7, 0, 0, 255, 1, 0, 'a', 7, 0, 0}},
		"shared nodes":        {tokens.SectionPieces: shared},
		"marks for WordPiece": {tokens.SectionSplitters: step(tokens.SplitMarkSpaces, "", "")},
		"two prefixes": {tokens.SectionSplitters: slices.Concat(
			step(tokens.SplitPrefixMark, "", ""), step(tokens.SplitPrefixSpace, "", ""))},
	} {
		_, err := tokens.OpenBounded(with(base, change))
		if !errors.Is(err, tokens.ErrUnbounded) {
			t.Errorf("%s: got %v, want ErrUnbounded", name, err)
		}
	}
	openBounded(t, with(base, map[int][]byte{tokens.SectionPieces: chain(64, value)}))
}

// BenchmarkSlowestTables tokenises a question of 512 bytes with the slowest tables that we know.
func BenchmarkSlowestTables(b *testing.B) {
	all := tables(b)
	deep := chain(64, make([]byte, 3))
	for name, change := range map[string]map[int][]byte{
		"tries": {
			tokens.SectionNormalisers: slices.Repeat(step(tokens.NormaliseReplace, "a", "aa"), 8),
			tokens.SectionAddedNormal: deep, tokens.SectionPieces: deep,
		},
		"marks": {
			tokens.SectionNormalisers: slices.Concat(step(tokens.NormaliseReplace, "a", "\u0301"),
				slices.Repeat(step(tokens.NormaliseNFC, "", ""), 7)),
			tokens.SectionClasses:        sections(all[2])[tokens.SectionClasses],
			tokens.SectionCompositions:   sections(all[2])[tokens.SectionCompositions],
			tokens.SectionDecompositions: leaf("\u0301", strings.Repeat("\u0301\u0323", 60)),
		},
	} {
		bounded, text := openBounded(b, with(all[4], change)), strings.Repeat("a", 512)
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				bounded.Encode(nil, text, 768)
			}
		})
	}
}
