package member

import (
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// resign returns a record that differs from s in one piece of text, and has the same envelope.
func resign(t *testing.T, s *seal.Signed, key *identity.Key, from, to string) *seal.Signed {
	t.Helper()
	body, _, _ := strings.Cut(string(s.Text()), "signature ")
	body = strings.Replace(body, from, to, 1)
	signature := key.Sign(sha256.Sum256([]byte(body)))
	forged, err := seal.Parse(fmt.Appendf(nil, "%ssignature %x\n", body, signature[:]))
	if err != nil || forged.Digest() == s.Digest() {
		t.Fatalf("replace %q: %v", from, err)
	}
	return forged
}

func TestCopiedEnvelopesAreRefused(t *testing.T) {
	t.Parallel()
	thief := newKey(t)
	w := newWorld(t, 1, thief.Address())
	m := w.members[0]
	hex := func(a abi.Address) string { return fmt.Sprintf("0x%x", a[:]) }
	for _, c := range []struct {
		key      *identity.Key
		from, to string
	}{
		{thief, hex(w.author.Address()), hex(thief.Address())},
		{w.author, "name watch", "name other"},
		{w.author, "subject 01", "subject 02"},
		{w.author, "last-day 2030", "last-day 2031"},
	} {
		forged := w.list(resign(t, w.publish("watch", allow(9)), c.key, c.from, c.to))
		reads := w.reads.Load()
		w.ask(m, forged, forged.Author, 1, api.EnvelopeInvalid)
		w.ask(m, forged, alice(), 1, api.EnvelopeInvalid)
		if n := w.reads.Load() - reads; n != 1 {
			t.Errorf("%s: the envelope was read %d times", c.to, n)
		}
	}
	s := w.publish("watch", allow(9))
	w.envelopes[s.Envelope][200] ^= 1
	w.ask(m, s, alice(), 1, api.EnvelopeInvalid)
	w.expectLeft(m, w.publish("watch", allow(9)), alice(), 9)
}

func TestUnnamedAuthorsAreRefused(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 2)
	m := w.members[0]
	resp, err := m.GetRecipient(w.as(t.Context(), w.author.Address()), nil)
	recipient := seal.Recipient{
		Member: m.cfg.Key.Address(), Text: resp.GetRecipient(), Signature: resp.GetSignature(),
	}
	if err != nil || recipient.Verify(w.ID()) != nil {
		t.Errorf("the recipient is %v, %v", resp, err)
	}
	w.ask(m, w.publish("watch", allow(9), func(r *seal.Record, _ *seal.Contents) {
		r.Members = r.Members[1:]
	}), alice(), 1, api.NotAMember)

	cfg := m.cfg
	cfg.Dir, cfg.Authors = filepath.Join(t.TempDir(), "seals"), nil
	w.author = newKey(t)
	s := w.publish("watch", allow(9))
	for _, m := range []*Member{m, w.open(cfg)} {
		w.ask(m, s, alice(), 1, api.NotAMember)
		if _, err := m.GetRecipient(w.as(t.Context(), s.Author), nil); reasonOf(err) != api.NotAMember {
			t.Errorf("an unnamed author gets a recipient: %v", err)
		}
	}
	if _, err := os.Stat(cfg.Dir); err == nil || w.reads.Load() != 0 {
		t.Errorf("a node without authors has a seal key, or %d envelopes were read", w.reads.Load())
	}
}

// TestTheLogIsNotTrusted lists old, forged, misplaced and expired seals.
func TestTheLogIsNotTrusted(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, old := w.members[0], w.publish("watch", allow(9))
	twin := w.publish("watch", allow(8))
	w.serial--
	s := w.publish("watch", allow(1))
	w.ask(m, old, alice(), 1, api.SealReplaced)
	m = w.kill(m)
	w.expectLeft(m, s, alice(), 1)
	m = w.kill(m)
	w.ask(m, w.list(old), alice(), 1, api.SealReplaced)
	w.ask(m, w.list(twin), alice(), 1, api.SealReplaced)

	forged := bytes.Replace(s.Text(), []byte("serial 2"), []byte("serial 9"), 1)
	w.listings["watch"] = Listing{Record: forged}
	w.ask(m, s, alice(), 1, api.SealInvalid)
	w.ask(m, w.list(resign(t, s, w.author, "cluster c1", "cluster c2")), alice(), 1, api.SealInvalid)
	w.listings["other"] = Listing{Record: s.Text()}
	req := w.request(m, s, 1)
	req.Call.Name = "other"
	w.expect(m, w.caller(alice()), req, api.SealInvalid)

	w.wait(41*24*time.Hour - time.Second)
	w.expectLeft(m, w.list(s), alice(), 1)
	w.wait(time.Second)
	w.ask(m, s, alice(), 1, api.SealExpired)
}

// TestModelsAreNoListKeys asks for the OPRF under a model that would parse as a key.
func TestModelsAreNoListKeys(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	s := w.publish("risk", allow(9), func(r *seal.Record, _ *seal.Contents) { r.Kind = seal.Brain })
	w.ask(w.members[0], s, alice(), 1, api.InvalidArgument)
}

func TestStrangersLoadNothing(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m := w.members[0]
	m.cfg.MemoryBytes = 1
	a, b := w.publish("a", allow(9)), w.publish("b", allow(9))
	for range 3 {
		w.ask(m, a, abi.Address{1}, 1, api.QuotaUsedUp)
		w.ask(m, b, abi.Address{1}, 1, api.QuotaUsedUp)
	}
	if w.reads.Load() != 2 || m.Stats().Loaded != 1 {
		t.Errorf("%d envelopes were read, and %d are loaded", w.reads.Load(), m.Stats().Loaded)
	}
	w.ask(m, a, alice(), 1, "")
	if !m.Shrink() || m.Shrink() {
		t.Error("Shrink did not evict exactly one secret")
	}
}

type closeCounter struct{ closes int }

func (c *closeCounter) Close() error {
	c.closes++
	return nil
}

func TestRemovedSealsLeaveMemory(t *testing.T) {
	t.Parallel()
	w := newWorld(t, 1)
	m, s := w.members[0], w.publish("watch", allow(9))
	var attached []*closeCounter
	var calls []*admission
	for range 2 {
		a, err := m.admit(t.Context(),
			question{caller: w.caller(alice()), call: callOf(m, s), kind: seal.List, count: 1})
		if err == nil {
			_, err = a.seal.attach(t.Context(), func(context.Context) (io.Closer, error) {
				attached = append(attached, new(closeCounter))
				return attached[0], nil
			})
		}
		if err != nil {
			t.Fatal(err)
		}
		calls = append(calls, a)
		m.Wake()
	}
	calls[0].release()
	clear(w.listings)
	if m.Wake(); len(attached) != 1 || attached[0].closes != 0 || m.Stats().Loaded != 0 {
		t.Fatalf("with a call in progress: %v, %+v", attached, m.Stats())
	}
	if calls[1].release(); attached[0].closes != 1 || len(m.entries) != 0 {
		t.Errorf("closed %d times, and %d entries remain", attached[0].closes, len(m.entries))
	}
}

func TestRefusalsRevealNoSecret(t *testing.T) {
	t.Parallel()
	const planted = 987_654_321
	w := newWorld(t, 1)
	m, quotas := w.members[0], allow(planted)
	quotas.Anybody = planted
	s := w.publish("watch", quotas)
	var said bytes.Buffer
	for _, account := range []abi.Address{alice(), {1}} {
		_, err := m.admit(t.Context(),
			question{caller: w.caller(account), call: callOf(m, s), kind: seal.List, count: planted + 1})
		fmt.Fprintf(&said, "%#v\n", err)
	}
	forged := w.list(resign(t, s, w.author, "name watch", "name other"))
	_, err := m.Evaluate(w.as(t.Context(), alice()), w.request(m, forged, 1))
	fmt.Fprintf(&said, "%#v\n%s", err, &w.log)
	file, err := os.ReadFile(m.store.db.Path())
	if err != nil || bytes.Contains(file, w.key.Bytes()) {
		t.Errorf("the list's key is on the member's disk, or: %v", err)
	}
	if text := said.String(); strings.Contains(text, strconv.Itoa(planted)) ||
		strings.Count(text, string(api.QuotaUsedUp)) != 2 || !strings.Contains(text, "level=WARN") {
		t.Errorf("the member says:\n%s", text)
	}
}
