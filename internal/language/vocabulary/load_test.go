package vocabulary_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/cerberus-host/cerberus/internal/language/vocabulary"
)

const (
	bpe     = `"model":{"type":"BPE","vocab":{"a":0,"b":1,"ab":2},"merges":["a b"]}`
	special = `"added_tokens":[{"id":2,"content":"ab","special":true}],`
	bertTxt = "[UNK]\n[CLS]\r\n[SEP]\nx\nX\n"
)

// files returns a directory from pairs of a name and a content.
func files(pairs ...string) fstest.MapFS {
	fsys := fstest.MapFS{}
	for pair := range slices.Chunk(pairs, 2) {
		fsys[pair[0]] = &fstest.MapFile{Data: []byte(pair[1])}
	}
	return fsys
}

func tokenizer(fields string) fstest.MapFS {
	return files("tokenizer.json", `{"version":"1.0",`+fields+`}`)
}

func with(part, component string) fstest.MapFS {
	return tokenizer(fmt.Sprintf("%q:%s,%s", part, component, bpe))
}

func bert(config string) fstest.MapFS {
	return files("vocab.txt", bertTxt, "tokenizer_config.json", config)
}

func sequence(list string, components ...string) string {
	return fmt.Sprintf(`{"type":"Sequence",%q:[%s]}`, list, strings.Join(components, ","))
}

func TestSmallTokenisers(t *testing.T) {
	for name, test := range map[string]struct {
		files      fstest.MapFS
		text, want string
	}{
		"a merge":                         {tokenizer(bpe), "ab", "[2]"},
		"an unknown character is dropped": {tokenizer(bpe), "a?b", "[2]"},
		"no merge yields a special token": {tokenizer(special + bpe), "ab", "[0 1]"},
		"no whole word is a special token": {
			tokenizer(special + `"model":{"vocab":{"a":0,"b":1,"ab":2},"merges":[],"ignore_merges":true}`),
			"ab", "[0 1]",
		},
		"no piece of Unigram is a special token": {
			tokenizer(special + `"model":{"unk_id":3,"vocab":[["a",-1],["b",-1e0],["ab",0],["?",0]]}`),
			"ab", "[0 1]",
		},
		"no piece of WordPiece is a special token": {
			tokenizer(special + `"model":{"vocab":{"a":0,"##b":1,"ab":2,"?":3},"unk_token":"?",` +
				`"continuing_subword_prefix":"##","max_input_chars_per_word":9}`),
			"ab", "[0 1]",
		},
		"unknown characters fuse": {
			tokenizer(`"model":{"vocab":{"a":0,"?":1},"merges":[],"unk_token":"?","fuse_unk":true}`),
			"xyaz", "[1 0 1]",
		},
		"vocab.txt is uncased by default": {files("vocab.txt", bertTxt), "X", "[3]"},
		"vocab.txt can be cased":          {bert(`{"do_lower_case":false}`), "X", "[4]"},
		"vocab.txt can have added tokens": {
			bert(`{"unk_token":{"content":"[UNK]"},"added_tokens_decoder":{"5":{"content":"<y>"}}}`),
			"x<y>z", "[3 5 0]",
		},
	} {
		v, err := vocabulary.Load(test.files)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if got := fmt.Sprint(v.Encode(test.text)); got != test.want {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}

func TestUnsupportedSettingsAreNamed(t *testing.T) {
	const byteLevel, nfc = `{"type":"ByteLevel"}`, `{"type":"NFC"}`
	const metaspace = `{"type":"Metaspace","replacement":"▁","prepend_scheme":"first"}`
	long := strings.Repeat("a", 1025)
	for want, fsys := range map[string]fstest.MapFS{
		`version "2.0"`:               files("tokenizer.json", `{"version":"2.0"}`),
		`setting "novelty"`:           with("novelty", "1"),
		`normalizer: the type "NFKC"`: with("normalizer", `{"type":"NFKC"}`),
		`setting "strict"`:            with("normalizer", `{"type":"NFC","strict":true}`),
		`pattern "a+"`:                with("normalizer", `{"type":"Replace","pattern":{"Regex":"a+"}}`),
		`Prepend with "aaa`:           with("normalizer", `{"type":"Prepend","prepend":"`+long+`"}`),
		"more than 8 steps":           with("normalizer", sequence("normalizers", slices.Repeat([]string{nfc}, 9)...)),
		`type "Whitespace"`:           with("pre_tokenizer", `{"type":"Whitespace"}`),
		"pattern `\\d+`":              with("pre_tokenizer", `{"type":"Split","pattern":{"Regex":"\\d+"}}`),
		`replacement "_"`:             with("pre_tokenizer", `{"type":"Metaspace","replacement":"_"}`),
		`"Metaspace" after ByteLevel`: with("pre_tokenizer", sequence("pretokenizers", byteLevel, metaspace)),
		`"first" after`:               tokenizer(`"normalizer":` + nfc + `,"pre_tokenizer":` + metaspace),
		`behavior "Removed"`:          mutate(t, "qwen2", `"Isolated"`, `"Removed"`),
		"invert":                      mutate(t, "qwen2", `"invert":false`, `"invert":true`),
		"type_id":                     mutate(t, "llama2", `"type_id":0`, `"type_id":1`),
		`type "CTC"`:                  with("decoder", `{"type":"CTC"}`),
		`type "WordLevel"`:            tokenizer(`"model":{"type":"WordLevel"}`),
		"dropout":                     tokenizer(`"model":{"type":"BPE","dropout":0.1}`),
		"end_of_word_suffix":          tokenizer(`"model":{"type":"BPE","end_of_word_suffix":"</w>"}`),
		"continuing_subword_prefix":   tokenizer(`"model":{"type":"BPE","continuing_subword_prefix":"#"}`),
		"Unigram with byte_fallback":  tokenizer(`"model":{"type":"Unigram","byte_fallback":true}`),
		"unk_id":                      tokenizer(`"model":{"type":"Unigram","unk_id":1,"vocab":[["a",0]]}`),
		"ID 1048576":                  tokenizer(`"model":{"type":"BPE","vocab":{"a":1048576}}`),
		"ID -1":                       with("added_tokens", `[{"id":-1,"content":"c"}]`),
		"1025 bytes":                  tokenizer(`"model":{"type":"BPE","vocab":{"` + long + `":0}}`),
		`class "MPNetTokenizer"`:      bert(`{"tokenizer_class":"MPNetTokenizer"}`),
		"never_split":                 bert(`{"never_split":["x"]}`),
		"do_basic_tokenize":           bert(`{"do_basic_tokenize":false}`),
		"added_tokens.json":           files("vocab.txt", bertTxt, "added_tokens.json", `{"y":5}`),
	} {
		_, err := vocabulary.Load(fsys)
		if !errors.Is(err, vocabulary.ErrUnsupported) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %s", err, want)
		}
	}
}

// mutate returns a tiny tokeniser with a change to its file.
func mutate(t *testing.T, kind, from, to string) fstest.MapFS {
	data := read(t, "testdata/tiny", kind, "tokenizer.json")
	return files("tokenizer.json", strings.Replace(data, from, to, 1))
}

func TestInvalidFiles(t *testing.T) {
	for want, fsys := range map[string]fstest.MapFS{
		"neither tokenizer.json nor": files(),
		"unexpected EOF":             files("tokenizer.json", `{"version":`),
		"share the ID 0":             tokenizer(`"model":{"type":"BPE","vocab":{"a":0,"b":0}}`),
		"has the IDs 0 and 3":        with("added_tokens", `[{"id":3,"content":"a"}]`),
		"needs an unknown token":     tokenizer(`"model":{"vocab":{"a":0},"merges":[["a","a"]]}`),
		`unk_token "?"`:              tokenizer(`"model":{"type":"BPE","unk_token":"?"}`),
		`score "1e39"`:               tokenizer(`"model":{"unk_id":0,"vocab":[["a",1e39]]}`),
		"cut short":                  with("normalizer", `{"type":"Precompiled","precompiled_charsmap":"CAAAAA=="}`),
		"unknown token 3":            with("post_processor", `{"type":"BertProcessing","cls":["c",3],"sep":["a",0]}`),
		"has no sequence":            with("post_processor", `{"type":"TemplateProcessing"}`),
		`"[SEP]" is not in`:          files("vocab.txt", "[UNK]\n[CLS]\n"),
		"not UTF-8":                  files("vocab.txt", "\xff"),
	} {
		if _, err := vocabulary.Load(fsys); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %s", err, want)
		}
	}
}

func TestReplacementsCannotGrowExponentially(t *testing.T) {
	const grow = `{"type":"Replace","pattern":{"String":"a"},"content":"aaaa"}`
	steps := sequence("normalizers", slices.Repeat([]string{grow}, 8)...)
	v, err := vocabulary.Load(with("normalizer", steps))
	if err != nil {
		t.Fatal(err)
	}
	if n := len(v.Encode("a")); n > 100 {
		t.Errorf("one byte became %d tokens", n)
	}
}

func FuzzLoad(f *testing.F) {
	for _, kind := range []string{"llama2", "qwen2", "unigram", "wordpiece"} {
		f.Add(read(f, "testdata/tiny", kind, "tokenizer.json"))
	}
	f.Add(`{"version":"1.0",` + special + bpe + `}`)
	text := strings.Join(sentences(f), "")
	f.Fuzz(func(t *testing.T, data string) {
		v, err := vocabulary.Load(files("tokenizer.json", data))
		if err != nil {
			return
		}
		for _, token := range v.Encode(text) {
			if token < 0 || int(token) >= v.Size() {
				t.Fatalf("the token %d is outside a vocabulary of %d", token, v.Size())
			}
		}
	})
}
