package ingest_test

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/cerberus-host/cerberus/internal/ingest"
)

func encoded(t testing.TB, name, text string) []byte {
	t.Helper()
	e, err := htmlindex.Get(name)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := e.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatalf("%s: %q: %v", name, text, err)
	}
	return raw
}

func TestLegacyEncodingsAreDetected(t *testing.T) {
	long := strings.Repeat("plain text\n", 10_000)
	for name, texts := range map[string][]string{
		"Windows-1252": {
			"the café scene – a joy\n", "it’s dull", "don’t, won’t, can’t", "café", "Größe;Maß\nMüller;3",
			"“quoted” text…", "5 € at 20 °C", "ÄRZTE", "informações, ação", "¿Qué año?", "naïve\n",
			"« déjà été créé »", "Ærø, Åland", "wait—what", long + "résumé", "12 m²", "£5",
			strings.Repeat("é ", 50_000),
		},
		"Shift_JIS": {
			"exam,age,患者\nheart,67,患者Ｂ\n", "sex\n男\n", "sex\n男\n女\n", "name\n田中\n", "size\n大\n",
			"出張の申請は、2週間前までに行います。", "氏名,ｶﾅ\n髙橋,ﾀｶﾊｼ\n", "①東京", "PCの設定", long + "表",
			"x" + strings.Repeat("あいう漢字", 10_000),
		},
		"EUC-JP":      {"出張の申請は、2週間前までに行います。"},
		"ISO-2022-JP": {"出張の申請"},
		"UTF-16LE":    {"text\na joy\n", "exam\t年齢\nheart\t67\n"},
		"UTF-16BE":    {"text\ncafé\n"},
	} {
		for _, want := range texts {
			got, legacy, err := ingest.Decode(encoded(t, name, want), "")
			if got != want || legacy != name || err != nil {
				t.Errorf("%s, %.40q: %.40q in %s, %v", name, want, got, legacy, err)
			}
		}
	}
}

func TestOtherEncodingsMustBeNamed(t *testing.T) {
	for name, want := range map[string]string{
		"windows-1251": "Привет, это хороший фильм", "gbk": "这是一部很好的电影", "euc-kr": "좋은 영화입니다",
		"big5": "這是一部很好的電影", "windows-1253": "μια καλή ταινία", "macintosh": "café, résumé",
		"windows-1250": "Łódź, książka, mały",
	} {
		raw := encoded(t, name, want)
		got, legacy, err := ingest.Decode(raw, "")
		if e, ok := errors.AsType[*ingest.InputError](err); !ok || e.Code != ingest.CodeEncoding {
			t.Errorf("%s was read as %q in %s: %v", name, got, legacy, err)
		}
		if got, legacy, err = ingest.Decode(raw, name); got != want || legacy != name || err != nil {
			t.Errorf("%s: %q in %s, %v", name, got, legacy, err)
		}
	}
}

func TestDecodeRejects(t *testing.T) {
	for _, c := range []struct{ raw, name, want string }{
		{"café naïve \xe9", "", "line 1, column 12: a character is not UTF-8"},
		{"\ufeffcaf\xe9", "", "not UTF-8"},
		{"one\ncaf\xe9 ", "cp932", "line 2, column 4: a character is not valid in cp932"},
		{"caf\xe9", "utf-8", "not valid in utf-8"},
		{"a", "klingon", "unknown encoding"},
		{"a", "iso-2022-kr", "unknown encoding"},
		{"one\ntwo\x00", "", "NUL"},
		{"\x01\x02\xe9\x03", "", "cannot be detected"},
		{"%PDF-1.4\xe9", "latin1", "PDF"},
	} {
		if got, _, err := ingest.Decode([]byte(c.raw), c.name); err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: %q, %v; want %s", c.raw, got, err, c.want)
		}
	}
}

func TestUnicodeIgnoresTheNamedEncoding(t *testing.T) {
	const text = "Clichéd\n"
	for form, raw := range saved(text) {
		if got, legacy, err := ingest.Decode(raw, "shift_jis"); got != text || legacy != "" {
			t.Errorf("%s: %q in %s, %v", form, got, legacy, err)
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, name := range []string{"shift_jis", "euc-jp", "iso-2022-jp", "utf-16le"} {
		f.Add(encoded(f, name, "a,患者の名前\n"), "")
	}
	f.Add([]byte("caf\xe9"), "cp850")
	f.Fuzz(func(t *testing.T, raw []byte, name string) {
		text, legacy, err := ingest.Decode(raw, name)
		if err != nil {
			if _, ok := errors.AsType[*ingest.InputError](err); !ok {
				t.Errorf("error %v", err)
			}
			return
		}
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\r\x00") || len(text) > 9*len(raw) ||
			legacy != "" && strings.Contains(text, "\ufffd") {
			t.Errorf("%q was read as %q", raw, text)
		}
	})
}
