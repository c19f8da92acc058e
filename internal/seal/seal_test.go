package seal

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

const cluster = "test"

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func account(n byte) *identity.Key {
	return must(identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{n}, 64))))
}

// fixture is a seal of the account 1 for the nodes 2 and 3.
type fixture struct {
	record     Record
	contents   Contents
	keys       []*Key
	recipients []Recipient
	signed     *Signed
	envelope   []byte
}

func newFixture(tb testing.TB) *fixture {
	tb.Helper()
	date := time.Date(2027, time.January, 12, 0, 0, 0, 0, time.UTC)
	f := &fixture{
		record: Record{
			Cluster: cluster, Name: "watch", Kind: List, Author: account(1).Address(), Serial: 7,
			Date: date, LastDay: date.AddDate(0, 0, 40), Subject: abi.SumDigest([]byte("header")),
		},
		contents: Contents{
			Secret: []byte("the planted secret of this list."),
			Quotas: Quotas{Accounts: map[abi.Address]uint64{{1}: 10_000, {2}: 0}, Anybody: 5},
		},
	}
	for _, node := range []*identity.Key{account(2), account(3)} {
		key := must(GenerateKey())
		f.keys, f.recipients = append(f.keys, key), append(f.recipients, key.Recipient(cluster, node))
		f.record.Members = append(f.record.Members, node.Address())
	}
	var err error
	if f.signed, f.envelope, err = Seal(f.record, f.contents, f.recipients, account(1)); err != nil {
		tb.Fatal(err)
	}
	return f
}

// sign signs any record, valid or not.
func sign(r Record, key *identity.Key) []byte {
	return newSigned(&r, key.Sign(sha256.Sum256(r.body()))).Text()
}

func TestOnlyMembersOpenTheEnvelope(t *testing.T) {
	f := newFixture(t)
	s := must(Parse(f.signed.Text()))
	if !reflect.DeepEqual(s, f.signed) {
		t.Errorf("parsed %+v, signed %+v", s, f.signed)
	}
	for _, key := range f.keys {
		c, err := s.Open(f.envelope, must(ParseKey(key.Marshal())))
		if err != nil || !reflect.DeepEqual(*c, f.contents) {
			t.Errorf("a member opened %+v, %v", c, err)
		}
	}
	if _, err := s.Open(f.envelope, must(GenerateKey())); !errors.Is(err, ErrEnvelope) {
		t.Errorf("another node: %v", err)
	}
	if bytes.Contains(f.envelope, f.contents.Secret) {
		t.Error("the envelope shows the secret")
	}
}

func TestChangedRecordIsRefused(t *testing.T) {
	text := newFixture(t).signed.Text()
	for i := range text {
		changed := bytes.Clone(text)
		changed[i] ^= 1
		if _, err := Parse(changed); !errors.Is(err, ErrInvalid) {
			t.Fatalf("byte %d changed: %v", i, err)
		}
	}
}

// Members and clients identify a record by its digest, so it must have a single text.
func TestRecordHasOneText(t *testing.T) {
	text := string(newFixture(t).signed.Text())
	for _, changed := range []string{
		text + "\n", text + "note x\n", strings.TrimSuffix(text, "\n"),
		strings.Replace(text, "serial 7", "serial 07", 1),
		strings.Replace(text, "serial 7", "serial 8\nserial 7", 1),
		strings.Replace(text, "author 0x", "author ", 1),
	} {
		if _, err := Parse([]byte(changed)); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", changed, err)
		}
	}
}

func TestInvalidRecordIsRefusedDespiteItsSignature(t *testing.T) {
	f := newFixture(t)
	for name, change := range map[string]func(*Record){
		"cluster":      func(r *Record) { r.Cluster = "" },
		"name":         func(r *Record) { r.Name = "a\x1b[2J" },
		"kind":         func(r *Record) { r.Kind = "library" },
		"serial 0":     func(r *Record) { r.Serial = 0 },
		"large serial": func(r *Record) { r.Serial = SerialMax + 1 },
		"last day":     func(r *Record) { r.LastDay = r.Date.AddDate(0, 0, -1) },
		"no member":    func(r *Record) { r.Members = nil },
		"member twice": func(r *Record) { r.Members = []abi.Address{{1}, {1}} },
		"unsorted":     func(r *Record) { r.Members = []abi.Address{{2}, {1}} },
		"8 members":    func(r *Record) { r.Members = []abi.Address{{1}, {2}, {3}, {4}, {5}, {6}, {7}, {8}} },
		"no subject":   func(r *Record) { r.Subject = abi.Digest{} },
		"other author": func(r *Record) { r.Author = account(9).Address() },
	} {
		r := f.signed.Record
		change(&r)
		if _, err := Parse(sign(r, account(1))); !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestLargestRecordFits(t *testing.T) {
	r := newFixture(t).signed.Record
	r.Cluster, r.Name = strings.Repeat("c", abi.NameBytesMax), strings.Repeat("n", abi.NameBytesMax)
	r.Kind, r.Serial, r.Members = Brain, SerialMax, []abi.Address{{1}, {2}, {3}, {4}, {5}, {6}, {7}}
	if _, err := Parse(sign(r, account(1))); err != nil {
		t.Error(err)
	}
}

func TestCheck(t *testing.T) {
	r := newFixture(t).signed
	end := r.LastDay.AddDate(0, 0, 1)
	for _, c := range []struct {
		cluster, name string
		now           time.Time
		want          error
	}{
		{cluster, "watch", end.Add(-time.Second), nil},
		{cluster, "watch", end.Add(-time.Second).In(time.FixedZone("east", 9*3600)), nil},
		{cluster, "watch", end, ErrExpired},
		{cluster, "other", r.Date, ErrInvalid},
		{"other", "watch", r.Date, ErrInvalid},
	} {
		if err := r.Check(c.cluster, c.name, c.now); !errors.Is(err, c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

// Envelopes are not secret, so any author can sign a record that names one.
func TestEnvelopeIsBoundToEveryField(t *testing.T) {
	f := newFixture(t)
	changes := map[string]func(*Record){
		"Cluster": func(r *Record) { r.Cluster = "best" },
		"Name":    func(r *Record) { r.Name = "match" },
		"Kind":    func(r *Record) { r.Kind = Brain },
		"Author":  func(r *Record) { r.Author = account(9).Address() },
		"Serial":  func(r *Record) { r.Serial++ },
		"Date":    func(r *Record) { r.Date = r.Date.AddDate(0, 0, 1) },
		"LastDay": func(r *Record) { r.LastDay = r.LastDay.AddDate(0, 0, 1) },
		"Members": func(r *Record) { r.Members = []abi.Address{{0, 1}, r.Members[1]} },
		"Subject": func(r *Record) { r.Subject[0]++ },
		// The author did not sign this envelope.
		"Envelope": func(r *Record) { r.Envelope[0]++ },
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[Record]()) {
		r, key := f.signed.Record, account(1)
		if changes[field.Name](&r); r.Author != key.Address() {
			key = account(9)
		}
		if _, err := must(Parse(sign(r, key))).Open(f.envelope, f.keys[0]); !errors.Is(err, ErrEnvelope) {
			t.Errorf("another %s: %v", field.Name, err)
		}
	}
}

func TestForgedRecipientIsRefused(t *testing.T) {
	f := newFixture(t)
	honest, thief := f.recipients[0], must(GenerateKey())
	classic := Recipient{
		//nolint:staticcheck // The test needs a key that is not post-quantum.
		Member: honest.Member, Text: must(age.GenerateX25519Identity()).Recipient().String(),
	}
	signature := account(2).Sign(classic.digest(cluster))
	classic.Signature = signature[:]
	stolen := thief.Recipient(cluster, account(9))
	for name, r := range map[string]Recipient{
		"signed by another node": {honest.Member, stolen.Text, stolen.Signature},
		"another key":            {honest.Member, stolen.Text, honest.Signature},
		"no signature":           {honest.Member, stolen.Text, nil},
		"another cluster":        thief.Recipient("other", account(2)),
		"not hybrid":             classic,
		"another member":         stolen,
	} {
		_, _, err := Seal(f.record, f.contents, []Recipient{r, f.recipients[1]}, account(1))
		if !errors.Is(err, ErrRecipient) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestConfirmationNamesRecordAndMember(t *testing.T) {
	s, other := newFixture(t).signed, newFixture(t).signed
	signature, member := s.Confirm(account(2)), account(2).Address()
	if !s.Confirmed(member, signature) || other.Confirmed(member, signature) ||
		s.Confirmed(account(3).Address(), signature) || s.Confirmed(member, signature[1:]) {
		t.Error("a confirmation does not hold for exactly its record and its member")
	}
}

func TestSharesAddUpToTheQuota(t *testing.T) {
	named, stranger := abi.Address{0xc}, abi.Address{0xd}
	r := Record{Author: abi.Address{0xa}}
	for n := range byte(MembersMax) {
		r.Members = append(r.Members, abi.Address{n + 1})
		for _, quota := range []uint64{0, 1, 6, 7, 200, QuotaMax} {
			q := Quotas{Accounts: map[abi.Address]uint64{named: quota}, Anybody: 9}
			var own, pool uint64
			for _, member := range r.Members {
				a, b := r.Allowance(q, member, named), r.Allowance(q, member, stranger)
				if a.Account != named || a.Whole != quota || !b.Account.IsZero() || b.Whole != 9 {
					t.Fatalf("quota %d: %+v and %+v", quota, a, b)
				}
				own, pool = own+a.Share, pool+b.Share
			}
			if own != quota || pool != 9 {
				t.Errorf("%d members allow %d of %d, and %d of 9", len(r.Members), own, quota, pool)
			}
		}
	}
	q := Quotas{Anybody: 70}
	if a := r.Allowance(q, r.Members[0], r.Author); a.Share != Unlimited || a.Account != r.Author {
		t.Errorf("the author: %+v", a)
	}
	atStranger := r.Allowance(q, stranger, r.Author)
	if a, b := atStranger, r.Allowance(q, r.Members[0], abi.Address{}); a.Share+b.Share != 0 {
		t.Errorf("no member: %+v; no caller: %+v", a, b)
	}
}

func TestSecretIDDependsOnAuthorAndSecretOnly(t *testing.T) {
	a, secret := Record{Author: abi.Address{1}, Name: "a", Serial: 1}, []byte("k")
	renamed, foreign := Record{Author: a.Author, Name: "b", Serial: 2}, Record{Author: abi.Address{2}}
	if id := a.SecretID(secret); id != renamed.SecretID(secret) || id == foreign.SecretID(secret) ||
		id == a.SecretID([]byte("l")) {
		t.Error("counts would be renewed, or shared with another author or secret")
	}
}

func TestRebuildingAModelRenewsNoQuota(t *testing.T) {
	model := func(weight, random byte) []byte {
		return append([]byte{weight}, bytes.Repeat([]byte{random}, abi.SealedRandomBytes)...)
	}
	r := Record{Kind: Brain}
	if id := r.SecretID(model(1, 1)); id != r.SecretID(model(1, 2)) || id == r.SecretID(model(2, 1)) {
		t.Error("the counts do not follow the weights alone")
	}
}

func TestQuotasAreBounded(t *testing.T) {
	f := newFixture(t)
	many := map[abi.Address]uint64{}
	for i := range AccountsMax + 1 {
		many[abi.Address{1, byte(i), byte(i >> 8)}] = 1
	}
	for name, q := range map[string]Quotas{
		"accounts": {Accounts: many},
		"pool":     {Anybody: math.MaxUint64},
		"quota":    {Accounts: map[abi.Address]uint64{{1}: QuotaMax + 1}},
		"zero":     {Accounts: map[abi.Address]uint64{{}: 1}},
	} {
		_, _, err := Seal(f.record, Contents{f.contents.Secret, q}, f.recipients, account(1))
		if _, ok := parseContents(append(appendQuotas(nil, q), 1)); ok || !errors.Is(err, ErrInvalid) {
			t.Errorf("%s: parsed %t, sealed with %v", name, ok, err)
		}
	}
}

// The samples were written once, and every later version has to read them.
func TestStoredFormats(t *testing.T) {
	f := newFixture(t)
	samples := map[string][]byte{
		"record.txt": f.signed.Text(), "envelope.age": f.envelope, "identity.txt": f.keys[0].Marshal(),
	}
	for name, fresh := range samples {
		path := "testdata/v1/" + name
		if goldentest.Missing(path) {
			goldentest.Equal(t, path, string(fresh), "")
		}
		samples[name] = must(os.ReadFile(path))
	}
	s, key := must(Parse(samples["record.txt"])), must(ParseKey(samples["identity.txt"]))
	want := f.signed.Record
	if want.Envelope = abi.SumDigest(samples["envelope.age"]); !reflect.DeepEqual(s.Record, want) {
		t.Errorf("the record is %+v, want %+v", s.Record, want)
	}
	if c, err := s.Open(samples["envelope.age"], key); err != nil ||
		!reflect.DeepEqual(*c, f.contents) {
		t.Errorf("the envelope has %+v, %v", c, err)
	}
	// Key file and envelope are age's own formats.
	identities := must(age.ParseIdentities(bytes.NewReader(samples["identity.txt"])))
	envelopeFile := bytes.NewReader(samples["envelope.age"])
	plain := must(io.ReadAll(must(age.Decrypt(envelopeFile, identities...))))
	goldentest.Equal(t, "testdata/v1/derived.txt", fmt.Sprintf(
		"plaintext %q\nid %s\nsecret id %s\nrecipient signature %x\nconfirmation %x\n", plain, s.ID(),
		s.SecretID(f.contents.Secret), key.Recipient(cluster, account(2)).Signature,
		s.Confirm(account(2))),
		"Stored counts, vouchers and other releases depend on these values.")
}

func FuzzParse(f *testing.F) {
	f.Add(newFixture(f).signed.Text())
	f.Add([]byte(recordLabel))
	f.Fuzz(func(t *testing.T, text []byte) {
		if s, err := Parse(text); err == nil && !bytes.Equal(s.Text(), text) {
			t.Errorf("%q is parsed as %q", text, s.Text())
		}
	})
}

// FuzzOpen gives a member any plaintext after the binding, and any bytes as an envelope.
func FuzzOpen(f *testing.F) {
	x := newFixture(f)
	f.Add(append(appendQuotas(nil, x.contents.Quotas), x.contents.Secret...))
	f.Add(x.envelope)
	f.Fuzz(func(t *testing.T, b []byte) {
		if c, ok := parseContents(b); ok &&
			!bytes.Equal(slices.Concat(appendQuotas(nil, c.Quotas), c.Secret), b) {
			t.Errorf("%x is parsed as %+v", b, c)
		}
		s := *x.signed
		s.Envelope = abi.SumDigest(b)
		if _, err := s.Open(b, x.keys[0]); (err == nil) != bytes.Equal(b, x.envelope) {
			t.Errorf("Open: %v", err)
		}
	})
}

func FuzzParseKey(f *testing.F) {
	f.Add(must(GenerateKey()).Marshal())
	f.Fuzz(func(t *testing.T, text []byte) {
		key, err := ParseKey(text)
		if err != nil {
			return
		}
		if err := key.Recipient(cluster, account(2)).Verify(cluster); err != nil {
			t.Error(err)
		}
	})
}
