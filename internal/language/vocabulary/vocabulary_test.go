package vocabulary_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// kinds names the tokenisers in testdata/tiny, which testdata/generate.py writes.
var kinds = []string{
	"bert", "gpt2", "llama2", "llama3", "lowercase", "metaspace", "qwen2", "smollm2", "unigram",
	"wordpiece",
}

func read(t testing.TB, path ...string) string {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(path...))
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func load(t testing.TB, path ...string) *vocabulary.Vocabulary {
	t.Helper()
	v, err := vocabulary.Load(os.DirFS(filepath.Join(path...)))
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func sentences(t testing.TB) []string {
	t.Helper()
	var texts []string
	if err := json.Unmarshal([]byte(read(t, "testdata/texts.json")), &texts); err != nil {
		t.Fatal(err)
	}
	return texts
}

// compare holds v to the library's tokens, which recorded lists one text a line.
func compare(t *testing.T, v *vocabulary.Vocabulary, recorded string) {
	t.Helper()
	texts, lines := sentences(t), slices.Collect(strings.Lines(recorded))
	if len(lines) != len(texts) {
		t.Fatalf("%d lines of tokens for %d texts; run generate.py", len(lines), len(texts))
	}
	for i, text := range texts {
		if got, want := fmt.Sprint(v.Encode(text)), "["+strings.TrimSpace(lines[i])+"]"; got != want {
			t.Errorf("%+q:\n got %s\nwant %s", text, got, want)
		}
	}
}

// texts parses the tensor of texts for count tokens.
func texts(t testing.TB, v *vocabulary.Vocabulary, count int) []string {
	t.Helper()
	var list []string
	for data := v.Texts(count); len(data) > 0; {
		length, n := binary.Uvarint(data)
		list, data = append(list, string(data[n:][:length])), data[n+int(length):]
	}
	if len(list) != count {
		t.Fatalf("got %d texts, want %d", len(list), count)
	}
	return list
}

func decode(texts []string, ids []int32) string {
	var b strings.Builder
	for _, id := range ids {
		b.WriteString(texts[id])
	}
	return b.String()
}

func TestTokensMatchTheLibrary(t *testing.T) {
	for _, kind := range kinds {
		t.Run(kind, func(t *testing.T) {
			compare(t, load(t, "testdata/tiny", kind), read(t, "testdata/tiny", kind, "tokens.txt"))
		})
	}
}

func TestRealModels(t *testing.T) {
	slowtest.Only(t)
	root := os.Getenv("CERBERUS_LANGUAGE_MODELS")
	if root == "" {
		t.Skip("set CERBERUS_LANGUAGE_MODELS to a directory with the models named in testdata/real")
	}
	const guestBytes = 2_500_000
	// SmolLM2 has no token for some control characters, and drops them.
	smolLM2Lacks := strings.NewReplacer(
		"\x04", "", "\x06", "", "\x13", "", "\x14", "", "\x16", "", "\x1d", "")
	for _, model := range []string{
		"SmolLM2-135M-Instruct", "all-MiniLM-L6-v2", "distilbert-base-uncased-finetuned-sst-2-english",
		"distilgpt2", "paraphrase-multilingual-MiniLM-L12-v2",
	} {
		t.Run(model, func(t *testing.T) {
			v := load(t, root, model)
			compare(t, v, read(t, "testdata/real", model+".txt"))
			if size := len(v.Table()); size+guestBytes > abi.ModuleBytesMax {
				t.Errorf("a table of %d bytes does not fit into a module", size)
			}
			if model != "distilgpt2" && model != "SmolLM2-135M-Instruct" {
				return
			}
			list := texts(t, v, v.Size())
			for _, text := range append(sentences(t), everyByte()[:0x80]) {
				want := text
				if model != "distilgpt2" {
					want = smolLM2Lacks.Replace(text)
				}
				if got := decode(list, v.Encode(text)); got != want {
					t.Errorf("%+q decodes to %+q", text, got)
				}
			}
		})
	}
}

func everyByte() string {
	all := make([]byte, 256)
	for i := range all {
		all[i] = byte(i)
	}
	return string(all)
}

func TestByteLevelTextsDecodeToTheInput(t *testing.T) {
	for _, kind := range []string{"gpt2", "smollm2", "llama3"} {
		v := load(t, "testdata/tiny", kind)
		list := texts(t, v, v.Size())
		for _, text := range append(sentences(t), everyByte(), "cut \xe6\x97") {
			if got := decode(list, v.Encode(text)); got != text {
				t.Errorf("%s: %+q decodes to %+q", kind, text, got)
			}
		}
	}
}

func TestDescription(t *testing.T) {
	bert := map[string]int{"[PAD]": 0, "[UNK]": 1, "[CLS]": 2, "[SEP]": 3, "[MASK]": 4}
	for _, test := range []struct {
		kind, around, text, decoded string
		special                     map[string]int
	}{
		{"qwen2", "[] []", "e\u0301<tool>", "\u00e9<tool>", map[string]int{"<s>": 0, "</s>": 1}},
		{"llama2", "[1] []", "an ☃\n", " an ☃\n", map[string]int{"<unk>": 0, "<s>": 1, "</s>": 2}},
		{"unigram", "[0] [1]", "the  raft", " the raft", map[string]int{"<s>": 0, "</s>": 1, "<unk>": 2}},
		{"wordpiece", "[2] [3]", "rates,too", " rates , too", bert},
		{"bert", "[2] [3]", "Rátes", " rates", bert},
	} {
		v := load(t, "testdata/tiny", test.kind)
		if got := fmt.Sprint(v.Around()); got != test.around {
			t.Errorf("%s: Around is %s, want %s", test.kind, got, test.around)
		}
		if !maps.Equal(v.Special(), test.special) {
			t.Errorf("%s: Special is %v, want %v", test.kind, v.Special(), test.special)
		}
		list := texts(t, v, v.Size()+2)
		if got := decode(list, v.Encode(test.text)); got != test.decoded {
			t.Errorf("%s: %+q decodes to %+q, want %+q", test.kind, test.text, got, test.decoded)
		}
		for token, text := range list {
			empty := token < len(test.special) || token >= v.Size()
			if (text == "") != empty {
				t.Errorf("%s: token %d of %d has the text %q", test.kind, token, v.Size(), text)
			}
		}
		if again := load(t, "testdata/tiny", test.kind); !bytes.Equal(again.Table(), v.Table()) {
			t.Errorf("%s: two loads give different tables", test.kind)
		}
	}
}
