package tokens_test

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"go/build"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/internal/language/tokens"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// The tests of package vocabulary compare the tokens with those of the tokenizers library. Those
// here are about hostile tables and texts.

const sample = "The otter's  Crème e\u0301\u0323 수달 \u6c34 1234\r\n<left> <right> ™\u200d\xff\xe6\x97 "

// tables returns the tables of tiny tokenisers that together use every model and most steps.
func tables(t testing.TB) [][]byte {
	t.Helper()
	var list [][]byte
	for _, kind := range []string{"bert", "llama2", "qwen2", "smollm2", "unigram"} {
		v, err := vocabulary.Load(os.DirFS("../vocabulary/testdata/tiny/" + kind))
		if err != nil {
			t.Fatal(err)
		}
		list = append(list, v.Table())
	}
	return list
}

func open(t testing.TB, table []byte) *tokens.Tokenizer {
	t.Helper()
	tokenizer, err := tokens.Open(table)
	if err != nil {
		t.Fatal(err)
	}
	return tokenizer
}

// sections returns the parts of a table, which share its memory.
func sections(table []byte) (parts [][]byte) {
	for rest := table[len(tokens.Magic):]; len(rest) > 0; {
		end := 3 + (int(rest[0]) | int(rest[1])<<8 | int(rest[2])<<16)
		parts, rest = append(parts, rest[3:end]), rest[end:]
	}
	return parts
}

// A module keeps the table that it was built with, and its digest depends on it.
func TestTablesAreStable(t *testing.T) {
	var digests strings.Builder
	for _, table := range tables(t) {
		fmt.Fprintf(&digests, "%x\n", sha256.Sum256(table))
	}
	goldentest.Equal(t, "testdata/tables.txt", digests.String(),
		"Unless the test data changed, the format needs a new version in tokens.Magic.")
}

func TestEncodeAppends(t *testing.T) {
	for i, table := range tables(t) {
		tokenizer := open(t, table)
		for _, text := range []string{sample, "☃"} {
			alone := tokenizer.Encode(nil, text)
			got := tokenizer.Encode(slices.Clone(alone), text)
			if !slices.Equal(got, slices.Repeat(alone, 2)) {
				t.Errorf("table %d: got %v, want %v twice", i, got, alone)
			}
		}
	}
}

func TestOpenRefusesOtherData(t *testing.T) {
	table := tables(t)[0]
	change := func(section int) []byte {
		changed := slices.Clone(table)
		sections(changed)[section][0] = 99
		return changed
	}
	for name, data := range map[string][]byte{
		"nothing":            nil,
		"another version":    append([]byte("TOK\x02"), table[4:]...),
		"a missing byte":     table[:len(table)-1],
		"an extra byte":      append(slices.Clone(table), 0),
		"no settings":        append([]byte(tokens.Magic), make([]byte, 3*tokens.Sections)...),
		"another model":      change(tokens.SectionSettings),
		"another normaliser": change(tokens.SectionNormalisers),
		"another splitter":   change(tokens.SectionSplitters),
	} {
		if _, err := tokens.Open(data); !errors.Is(err, tokens.ErrTable) {
			t.Errorf("%s: got %v, want ErrTable", name, err)
		}
	}
}

// checkBounded encodes text with a table that may be damaged.
func checkBounded(t *testing.T, table []byte, text string) {
	t.Helper()
	if tokenizer, err := tokens.Open(table); err == nil {
		if n := len(tokenizer.Encode(nil, text)); n > 1000*len(text) {
			t.Fatalf("%d bytes became %d tokens", len(text), n)
		}
	}
	if bounded, err := tokens.OpenBounded(table); err == nil {
		if n := len(bounded.Encode(nil, text, 100)); n > 1000 {
			t.Fatalf("100 bytes became %d tokens", n)
		}
	}
}

func TestDamagedTablesAreHarmless(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for _, table := range tables(t) {
		for range slowtest.Or(500, 10000) {
			damaged := slices.Clone(table)
			part := sections(damaged)[random.IntN(tokens.Sections)]
			// Small values make plausible lengths and offsets, and so cycles.
			limit := []int{1, 4, 256}[random.IntN(3)]
			for range len(part) >> random.IntN(8) {
				part[random.IntN(len(part))] = byte(random.IntN(limit))
			}
			checkBounded(t, damaged, sample)
		}
	}
}

// Each text is one long word, run or cluster, on which a quadratic algorithm takes billions of
// steps.
func TestLongTexts(t *testing.T) {
	size := slowtest.Or(1<<16, 1<<20)
	for i, table := range tables(t) {
		tokenizer := open(t, table)
		for _, unit := range []string{"to", " ", "1", "\xff", "\u0301\u0323", "🇳", "<right> "} {
			text := "a" + strings.Repeat(unit, size/len(unit)) + "z"
			if n := len(tokenizer.Encode(nil, text)); n == 0 || n > 3*len(text) {
				t.Errorf("table %d: %d bytes of %+q became %d tokens", i, len(text), unit, n)
			}
		}
	}
}

func TestImportsStaySmall(t *testing.T) {
	pkg, err := build.ImportDir(".", 0)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"encoding/binary", "errors", "math", "unicode/utf8"}
	if !slices.Equal(pkg.Imports, want) {
		t.Errorf("the package imports %v, want %v: every guest links them", pkg.Imports, want)
	}
}

func FuzzEncode(f *testing.F) {
	for _, table := range tables(f) {
		f.Add(table, sample)
	}
	f.Fuzz(checkBounded)
}
