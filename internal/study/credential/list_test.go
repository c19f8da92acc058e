package credential

import (
	"bytes"
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func TestList(t *testing.T) {
	t.Parallel()
	l := must(ParseList(testFile()))
	m, ok := l.Find(secretOf(40).Key())
	if !ok || m.Values != [Attributes]uint32{40, 392} || l.Len() != 301 ||
		l.Issuer() != (abi.Address{7}) || !slices.Equal(l.Attributes(), []string{"age", "branch"}) {
		t.Errorf("member %v of %d, by %s with %q", m, l.Len(), l.Issuer(), l.Attributes())
	}
	r := must(l.Ranges(map[string][2]uint32{"age": {18, 299}, "branch": {392, 392}}))
	if r != adults() || l.Count(r) != 282 {
		t.Errorf("%d members fit %v", l.Count(r), r)
	}
	for _, where := range []map[string][2]uint32{{"height": {1, 2}}, {"age": {2, 1}}} {
		if _, err := l.Ranges(where); !errors.Is(err, ErrPolicy) {
			t.Errorf("%v: %v", where, err)
		}
	}
}

func TestMalformedLists(t *testing.T) {
	t.Parallel()
	file := testFile()
	last := len(file) - memberBytes
	edit := func(at int, with ...byte) []byte {
		b := slices.Clone(file)
		copy(b[at:], with)
		return b
	}
	for want, data := range map[string][]byte{
		"not a file of":   []byte("key,age\n"),
		"version 2":       edit(len(listMagic), 2),
		"truncated":       file[:len(file)-1],
		"0 members":       file[:len(file)-301*memberBytes],
		"printable":       edit(bytes.Index(file, []byte("age")), 0x1b),
		"repeated":        append(slices.Clone(file), file[last:]...),
		"field's modulus": edit(last, 0xff),
		"more values":     edit(len(file)-1, 1),
	} {
		if _, err := ParseList(data); !errors.Is(err, ErrList) || !strings.Contains(err.Error(), want) {
			t.Errorf("%v, want %q", err, want)
		}
	}
	for _, names := range [][]string{{"a", "a"}, {""}, {"a", "b", "c", "d", "e"}} {
		if _, err := NewList(abi.Address{}, names, []Member{{}}, nil); !errors.Is(err, ErrList) {
			t.Errorf("%q: %v", names, err)
		}
	}
}

func TestKeyChecksum(t *testing.T) {
	t.Parallel()
	key := secretOf(1).Key()
	text := key.String()
	if got, err := ParseKey(text); err != nil || got != key {
		t.Fatal(got, err)
	}
	for i := range len(text) {
		typo := []byte(text)
		typo[i] ^= 1
		if _, err := ParseKey(string(typo)); !errors.Is(err, ErrKey) {
			t.Errorf("%s: %v", typo, err)
		}
	}
	plusModulus(key[:])
	if _, err := ParseKey(key.String()); !errors.Is(err, ErrKey) {
		t.Errorf("a key plus the modulus: %v", err)
	}
}

// FuzzParseList varies the parts around the powers, which ParseList does not read.
func FuzzParseList(f *testing.F) {
	head := listMagic + "\x01" + strings.Repeat("i", abi.AddressBytes) + "\x01\x03age"
	f.Add([]byte(head), encodeMembers([]Member{{Key: Key{1}}, {Key: Key{2}}}))
	f.Add([]byte(listMagic), []byte{})
	f.Fuzz(func(t *testing.T, head, members []byte) {
		if _, err := ParseList(head); err == nil && len(head) < powersBytes {
			t.Fatal("a list without powers is accepted")
		}
		l, err := ParseList(slices.Concat(head, make([]byte, powersBytes), members))
		if err != nil {
			return
		}
		for i := range l.Len() {
			if m, ok := l.Find(l.member(i).Key); !ok || m != l.member(i) {
				t.Fatalf("member %d is not found", i)
			}
		}
	})
}

func FuzzParsePolicy(f *testing.F) {
	f.Add(testKeys().Policy(adults()).Bytes())
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := ParsePolicy(b); err == nil && !bytes.Equal(p.Bytes(), b) {
			t.Fatal("a policy has two spellings")
		}
	})
}

func FuzzVerify(f *testing.F) {
	c, policy := testCredential(), testKeys().Policy(adults())
	f.Add(c.Proof)
	f.Add(append(bytes.Repeat(append([]byte{0x40}, make([]byte, 31)...), 9), make([]byte, 224)...))
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, err := parseProof(b); err == nil && !bytes.Equal(encodeProof(p), b) {
			t.Fatal("a proof has two spellings")
		}
		// Fuzzing processes have different valid proofs, but all for one address.
		if policy.Verify(poll(), Credential{c.Nullifier, abi.Address{1}, b}) == nil {
			t.Fatal("a forged proof is accepted")
		}
	})
}

func FuzzParseKey(f *testing.F) {
	f.Add(secretOf(1).Key().String())
	f.Fuzz(func(t *testing.T, text string) {
		if key, err := ParseKey(text); err == nil && key.String() != text {
			t.Fatal("a key has two spellings")
		}
	})
}

func BenchmarkJoin(b *testing.B) {
	cached := b.TempDir()
	testKeys().store(cached)
	for name, dir := range map[string]string{"first": "", "second": cached} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				must(must(must(ParseList(testFile())).Keys(dir)).Prove(secretOf(18), poll(), adults()))
			}
		})
	}
}

func BenchmarkVerify(b *testing.B) {
	c, policy := testCredential(), testKeys().Policy(adults()).Bytes()
	for b.Loop() {
		must(0, must(ParsePolicy(policy)).Verify(poll(), c))
	}
}
