package offer

import (
	"bytes"
	"crypto/rand"
	"errors"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

func check(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

func newKey(tb testing.TB) *identity.Key {
	tb.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	check(tb, err)
	return key
}

func sample(tb testing.TB) []byte {
	tb.Helper()
	text, err := os.ReadFile("testdata/1.offer")
	check(tb, err)
	return text
}

// signed returns the text of an offer, which need not be valid, with key as its author.
func signed(o Offer, key *identity.Key) []byte {
	o.Author = key.Address()
	return o.text(key.Sign(o.digest()))
}

func TestStoredSample(t *testing.T) {
	got, err := Parse(sample(t))
	check(t, err)

	want := &Offer{
		Cluster: "71278b21e24e2ec848b02f5cd5b8841d08368d2a0b27710bd3190b72a56a9b41",
		Nodes: []string{
			"https://127.0.0.1:28411", "https://127.0.0.1:28412", "https://127.0.0.1:28413",
		},
		Name: "motor", Price: typed.Unit / 100, Questions: 1000,
		LastDay: time.Date(2028, 1, 5, 0, 0, 0, 0, time.UTC),
	}
	want.Author, _ = abi.ParseAddress("0x50cd55a35b070301cae53470f9f9b33a8108c50f")
	want.Buyer, _ = abi.ParseAddress("0xcdc3386f19df7aa41b7277323bd133de58000cec")
	want.Module, _ = abi.ParseDigest(
		"sha256:cc9a101645c4770322c76cb89609913b29e8580e0acfb2eb50440024575a7c05")
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}

	mailed := append(bytes.ReplaceAll(sample(t), []byte("\n"), []byte("\r\n")), "\r\n"...)
	if got, err := Parse(mailed); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("with carriage returns: got %+v, %v", got, err)
	}
}

func TestChangedOfferIsRefused(t *testing.T) {
	text := string(sample(t))
	for _, change := range [][2]string{
		{"cluster 7", "cluster 8"},
		{"28412", "28414"},
		{"node https://127.0.0.1:28413\n", ""},
		{"author 0x5", "author 0x6"},
		{"name motor", "name rotor"},
		{"sha256:c", "sha256:d"},
		{"price 0.01", "price 0.02"},
		{"buyer 0xc", "buyer 0xd"},
		{"questions 1000", "questions 9000"},
		{"2028", "2029"},
		{"signature 3", "signature 4"},
		// The signature still fits the fields of these.
		{"price 0.01\n", "price 0.01\nbudget 100\n"},
		{"name motor\n", "name rotor\nname motor\n"},
		{"questions 1000", "questions 01000"},
		{"name motor", "name mot\xf6r"},
		{"name motor", "name mot\x00r"},
	} {
		changed := strings.Replace(text, change[0], change[1], 1)
		if _, err := Parse([]byte(changed)); !errors.Is(err, ErrChanged) {
			t.Errorf("%q to %q: got %v", change[0], change[1], err)
		}
	}
}

func TestOfferSurvivesMailAndEditors(t *testing.T) {
	text := string(sample(t))
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	check(t, err)

	for _, saved := range []string{
		"\ufeff" + text, wide, "\n" + text, strings.ReplaceAll(text, "\n", " \r\n  "),
		wide[2:], strings.ReplaceAll(text, "\n", "\r"),
	} {
		if _, err := Parse([]byte(saved)); err != nil {
			t.Errorf("%.30q: %v", saved, err)
		}
	}
}

func TestSignatureHasItsOwnDomain(t *testing.T) {
	o, err := Parse(sample(t))
	check(t, err)

	key := newKey(t)
	o.Author = key.Address()
	if _, err := Parse(o.text(key.Sign(abi.SumDigest(o.body())))); !errors.Is(err, ErrChanged) {
		t.Errorf("with a signature of the bare lines: got %v", err)
	}
}

func TestOtherFilesAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"":              "not an offer",
		"age,area\n1,2": "not an offer",
		string(sample(t)) + strings.Repeat(" ", BytesMax): "not an offer",
		"cerberus offer 2\n":                              "upgrade",
		"cerberus offer \x1b[2J\n":                        `"\x1b[2J"`,
	} {
		if _, err := Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %q", text, err, want)
		}
	}
}

// TestHostileFieldsAreRefused uses valid signatures, because anybody can be an offer's author.
func TestHostileFieldsAreRefused(t *testing.T) {
	valid, err := Parse(sample(t))
	check(t, err)

	node := func(urls ...string) func(*Offer) { return func(o *Offer) { o.Nodes = urls } }
	for name, change := range map[string]func(*Offer){
		"escape in name":    func(o *Offer) { o.Name = "a\x1b[2J" },
		"command in name":   func(o *Offer) { o.Name = "$(id)" },
		"digest in name":    func(o *Offer) { o.Name = "a@" + o.Module.String() },
		"number as name":    func(o *Offer) { o.Name = "1" },
		"escape in cluster": func(o *Offer) { o.Cluster = "\x1b[2J" },
		"cost overflows":    func(o *Offer) { o.Questions = 1 << 63 },
		"no node":           node(),
		"plain HTTP":        node("http://host:7411"),
		"second node":       node("https://host,http://host"),
		"command in node":   node("https://host;id"),
		"escape in node":    node("https://host\x1b[2J"),
		"password":          node("https://user:secret@host"),
		"port":              node("https://host:65536"),
		"IPv6":              node("https://[:::]:1"),
		"node twice":        node("https://host", "https://host"),
	} {
		o := *valid
		change(&o)

		_, err := Parse(signed(o, newKey(t)))
		if err == nil || errors.Is(err, ErrChanged) || strings.Contains(err.Error(), "\x1b") {
			t.Errorf("%s: got %q", name, err)
		}
	}
}

func TestNoNameIsAPath(t *testing.T) {
	for arg, want := range map[string]bool{
		"motor": false, "motor.offer": false, "motor@sha256:00": false, "./motor.wasm": false,
		"./motor.offer": true, "/run/secrets/offer": true,
	} {
		if got := IsPath(arg); got != want {
			t.Errorf("IsPath(%q) = %v", arg, got)
		}
	}
}

// FuzzParse also signs the lines of its input, to reach the checks behind the signature.
func FuzzParse(f *testing.F) {
	key := newKey(f)
	f.Add(sample(f))
	f.Fuzz(func(t *testing.T, text []byte) {
		var fields Offer
		for line := range strings.SplitSeq(string(text), "\n") {
			name, value, _ := strings.Cut(line, " ")
			fields.set(name, value)
		}

		for _, text := range [][]byte{text, signed(fields, key)} {
			o, err := Parse(text)
			if err != nil {
				continue
			}

			body := o.body()
			if !strings.HasPrefix(normalise(text), string(body)) {
				t.Fatalf("%q was read as %q", text, body)
			}
			if bytes.ContainsFunc(body, func(r rune) bool { return r > '~' || r < ' ' && r != '\n' }) {
				t.Fatalf("%q is not printable", body)
			}
		}
	})
}
