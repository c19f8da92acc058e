package list

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/goldentest"
)

const samplePath = "testdata/watch.list"

var sampleDate = time.Date(2027, 1, 12, 0, 0, 0, 0, time.UTC)

// sample returns the stored sample of format 1, whose key is that of the RFC's vectors.
func sample(t testing.TB) *testList {
	if goldentest.Missing(samplePath) {
		o := options(Alike, "reason", "source")
		o.Key, o.Edition, o.PadTo = must(ParseSecretKey(unhex(rfcSecretKey))), 7, 100
		o.Keys = append(o.Keys, Column{"born", Digits})
		l := build(t, o, append(numbered("Li Wei|1990=%d|", 17), "Acme Trading|2001=fraud, 2024|court",
			"Maria Luisa García|1970=|press", "山田 太郎|1985=税|")...)
		stored := &StoredKey{Key: o.Key, Created: sampleDate, Edition: o.Edition}
		must(0, stored.Save("testdata", o.Name))
		must(0, os.WriteFile(samplePath, l.data, 0o644))
	}
	data := must(os.ReadFile(samplePath))
	f := must(openBytes(data))
	return &testList{File: f, key: must(LoadKey("testdata", f.Header)), data: data}
}

func TestSampleOfFormat1(t *testing.T) {
	l := sample(t)
	checkAnswers(t, l, map[string]string{
		"Trading, ACME|2001": "listed: Acme Trading; fraud, 2024; court",
		"Mariya Garcia|1970": "alike: Maria Luisa García; press",
		"山田太郎|１９８５":          "listed: 山田 太郎; 税",
		"Acme Trading|2002":  "not listed",
	})
	if a := l.ask(t, "Wei Li|1990"); len(a.Matches) != EntriesPerKeyMax || !a.More {
		t.Errorf("got %q, more %v", answerText(a), a.More)
	}
	if _, err := NewTable(l.Header, l.Open); err != nil {
		t.Error(err)
	}
	stored := must(ReadKey("testdata", "watch"))
	if l.Header.Edition != 7 || l.Header.Rows < 2 || stored.Edition != 7 ||
		!stored.Created.Equal(sampleDate) {
		t.Errorf("the key is %+v, and the header\n%s", stored, l.Header.Text())
	}
}

func TestInvalidHeaders(t *testing.T) {
	h := sample(t).Header
	for name, change := range map[string]func(*Header){
		"name":                 func(h *Header) { h.Name = "../watch" },
		"edition 0":            func(h *Header) { h.Edition = 0 },
		"neutral public key":   func(h *Header) { h.PublicKey = PublicKey{} },
		"no key column":        func(h *Header) { h.Keys = nil },
		"unknown rule":         func(h *Header) { h.Keys = []Column{{"a", "soundex"}} },
		"two alike columns":    func(h *Header) { h.Keys = []Column{{"a", Alike}, {"b", Alike}} },
		"repeated column":      func(h *Header) { h.Values = []string{"a", "a"} },
		"control character":    func(h *Header) { h.Values = []string{"\x1b[2J"} },
		"no entries":           func(h *Header) { h.Entries = 0 },
		"negative value bytes": func(h *Header) { h.ValueBytes = -tagBytes },
		"three rows":           func(h *Header) { h.Rows = 3 },
		"partial slot":         func(h *Header) { h.RowBytes++ },
		"empty rows":           func(h *Header) { h.RowBytes = 0 },
		"long rows":            func(h *Header) { h.RowBytes = h.slotBytes() << 14 },
		"shape":                func(h *Header) { h.Together = 3 },
		"no table":             func(h *Header) { h.Table = nil },
	} {
		changed := *h
		change(&changed)
		if _, err := ParseHeader(changed.Text()); !errors.Is(err, ErrFormat) {
			t.Errorf("%s: %v", name, err)
		}
	}
	for _, c := range [][3]string{
		{"edition 7", "edition 07", "canonical"},
		{"\nsalt ", "\nsalt 00", "canonical"},
		{"edition 7\n", "edition 7\nedition 7\n", "canonical"},
		{"edition", "serial", "unknown line"},
		{"list 1", "list 3", "newer release"},
		{"list 1", "library 1", "does not begin"},
	} {
		_, err := ParseHeader(strings.Replace(h.Text(), c[0], c[1], 1))
		if !errors.Is(err, ErrFormat) || !strings.Contains(err.Error(), c[2]) {
			t.Errorf("%q: got %v, want %q", c[1], err, c[2])
		}
	}
}

func TestCorruptFiles(t *testing.T) {
	l := sample(t)
	for _, data := range [][]byte{nil, l.data[:100], l.data[:len(l.data)-1], append(l.data, 0)} {
		if _, err := openBytes(data); !errors.Is(err, ErrFormat) {
			t.Errorf("a file of %d bytes: %v", len(data), err)
		}
	}
	end := l.Header.blobsOffset()
	for i, b := range l.Header.Blobs() {
		data := slices.Clone(l.data)
		end += b.Bytes
		data[end-1]++
		if _, err := must(openBytes(data)).Blob(i); !errors.Is(err, ErrFormat) {
			t.Errorf("a changed %s: %v", b.What, err)
		}
	}
	if _, err := l.Lookup(NewSecretKey(), "Acme Trading", "2001"); !errors.Is(err, ErrNoKey) {
		t.Errorf("a lookup with another key: %v", err)
	}
}

func TestKeyStore(t *testing.T) {
	home, h := t.TempDir(), sample(t).Header
	if _, err := LoadKey(home, h); !errors.Is(err, ErrNoKey) {
		t.Errorf("an empty store: %v", err)
	}
	must(0, (&StoredKey{Key: NewSecretKey(), Created: sampleDate, Edition: 1}).Save(home, h.Name))
	if _, err := LoadKey(home, h); !errors.Is(err, ErrNoKey) {
		t.Errorf("a store with a newer key: %v", err)
	}
	path := keyPath(home, h.Name)
	for _, p := range []string{path, filepath.Dir(path)} {
		if mode := must(os.Stat(p)).Mode(); mode&0o077 != 0 && runtime.GOOS != "windows" {
			t.Errorf("%s has the mode %v", p, mode)
		}
	}
	for text, want := range map[string]string{"{": "corrupt", `{"format":2}`: "newer release"} {
		must(0, os.WriteFile(path, []byte(text), 0o600))
		if _, err := ReadKey(home, h.Name); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func FuzzOpenFile(f *testing.F) {
	f.Add(sample(f).data)
	key := sample(f).key
	f.Fuzz(func(t *testing.T, data []byte) {
		file, err := openBytes(data)
		if err != nil {
			return
		}
		if !bytes.HasPrefix(data, []byte(file.Header.Text())) {
			t.Error("a header that is not canonical was accepted")
		}
		_, _ = file.Lookup(key, "Acme Trading", "2001")
	})
}

func FuzzParseHeader(f *testing.F) {
	f.Add(sample(f).Header.Text())
	f.Fuzz(func(t *testing.T, text string) {
		h, err := ParseHeader(text)
		if err != nil {
			return
		}
		var table int64
		for _, b := range h.TableBlobs() {
			table += b.Bytes
		}
		if h.Text() != text || table != h.TableBytes() || table > TableBytesMax {
			t.Errorf("accepted %q", text)
		}
	})
}

// The author chooses the values, so a client must decode any bytes.
func FuzzValue(f *testing.F) {
	f.Add("Acme Trading\xfffraud\xff\xff")
	f.Add("\xfe\x00")
	q := must(sample(f).Header.Question("Acme Trading", "2001"))
	f.Fuzz(func(t *testing.T, value string) {
		var a Answer
		q.match(&a, value[:min(len(value), ValueBytesMax)])
		m := a.Matches[0]
		if len(m.Values) != 2 || m.Similarity < 0 || (m.Similarity == 100) != (m.Verdict == Listed) {
			t.Errorf("got %+v", m)
		}
	})
}

func FuzzRules(f *testing.F) {
	for _, text := range []string{"Trading, ACME S.A.", "ｶﾞ 山田 太郎", "ẞ\u0345\u0301 ٤٢", "a b c d,e"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, rule := range []Rule{Exact, Text, Digits, Name, Alike} {
			h := &Header{Keys: []Column{{"name", rule}}}
			if q, err := h.Question(text); err == nil && len(q.Keys) != h.KeysPerQuestion() {
				t.Errorf("%s: %d keys", rule, len(q.Keys))
			}
			form, err := rule.Normal(text)
			if err != nil || rule == Name || rule == Alike { // sorting can join Han words
				continue
			}
			if again, err := rule.Normal(form); again != form {
				t.Errorf("%s: %+q becomes %+q, %v", rule, form, again, err)
			}
		}
	})
}

func FuzzJSONFiles(f *testing.F) {
	key := sample(f).key
	_, transcript := evaluate(f, key, [][]byte{{1}})
	f.Add(must(json.Marshal(transcript)))
	f.Add(must(os.ReadFile(keyPath("testdata", "watch"))))
	f.Fuzz(func(t *testing.T, data []byte) {
		if stored, err := parseStoredKey(data); err == nil && stored.Key.Public() == (PublicKey{}) {
			t.Error("the zero key was accepted")
		}
		var transcript Transcript
		if json.Unmarshal(data, &transcript) != nil {
			return
		}
		outputs, _ := transcript.Verify(key.Public())
		for i, y := range outputs {
			if y != must(key.output(transcript.Keys[i])) {
				t.Error("a wrong output was verified")
			}
		}
	})
}

func FuzzElements(f *testing.F) {
	f.Add(unhex(rfcVectors[2].blinded))
	f.Fuzz(func(t *testing.T, data []byte) {
		elements, err := parseElements(data)
		if err == nil && !bytes.Equal(encodeElements(elements), data) {
			t.Error("an element that is not canonical was accepted")
		}
	})
}
