package client_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// faultRig is a single member with the sealed list "watch" and the sealed Brain "risk".
type faultRig struct {
	*listRig

	seals []*client.Seal
}

// TestSealFaults checks that a changed envelope, a changed seal and an expired seal give no answer.
func TestSealFaults(t *testing.T) {
	r := &faultRig{listRig: &listRig{memberRig: startMembers(t, 1, 1)}}
	r.publish(t, "watch", 1, list.Name, 100)
	brain := blindtest.New(t)
	_, err := publish.New(r.author).PublishSealedBrain(t.Context(), brain.Module, brain.Model,
		publish.SealTerms{Anybody: new(uint64(100))})
	if err == nil {
		r.seals, err = r.author.Seals(t.Context())
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Run("changed seal", r.changedSeal)
	t.Run("expired seal", r.expiredSeal)
	t.Run("expires while open", r.expiresWhileOpen)
	// These replace the seals.
	t.Run("envelope of another record", r.otherEnvelope)
	t.Run("envelope changed on disk", r.changedEnvelope)
}

func (r *faultRig) sealAgain(
	t *testing.T, s *client.Seal, change func(*seal.Record),
) (*seal.Signed, []byte) {
	t.Helper()
	signed, envelope, err := sealAgain(t, r.author, s, change)
	if err != nil {
		t.Fatal(err)
	}
	return signed, envelope
}

// refusesRecords has the node send other records, and expects both seals to fail to open.
func (r *faultRig) refusesRecords(
	t *testing.T, record func(*client.Seal) []byte, reason, cause string,
) {
	t.Helper()
	for _, s := range r.seals {
		c, w := r.wired(t, client.Config{})
		text := record(s)
		w.after[cerberusv1connect.SealServiceGetSealProcedure] = changeAnswer(t,
			new(cerberusv1.GetSealResponse),
			func(m *cerberusv1.GetSealResponse) { m.GetSeal().Record = text })
		var err error
		if s.Kind == client.SealList {
			_, err = tryList(t, c, s.Name, client.ListOptions{})
		} else {
			_, err = c.Open(t.Context(), s.Name, client.OpenOptions{})
			var p client.Problem
			if !errors.Is(err, client.ErrNotAsked) || !errors.As(err, &p) ||
				p.Values["reason"] != reason {
				t.Errorf("%s: got %v with %v, want %s", s.Name, err, p.Values, reason)
			}
		}
		if err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("%s: got %v, want %q", s.Name, err, cause)
		}
	}
}

// changedSeal extends the last day by a thousand years, which only the signature reveals.
func (r *faultRig) changedSeal(t *testing.T) {
	r.refusesRecords(t, func(s *client.Seal) []byte {
		signed, _ := r.sealAgain(t, s, func(*seal.Record) {})
		return bytes.Replace(signed.Text(), []byte("last-day 2"), []byte("last-day 3"), 1)
	}, "verification_failed", "is not signed by its author")
}

func (r *faultRig) expiredSeal(t *testing.T) {
	r.refusesRecords(t, func(s *client.Seal) []byte {
		signed, _ := r.sealAgain(t, s, func(record *seal.Record) {
			record.Date, record.LastDay = time.Unix(0, 0), time.Unix(0, 0)
		})
		return signed.Text()
	}, "seal_expired", "last day was 1970-01-01")
}

// expiresWhileOpen is testListExpired for a Brain.
func (r *faultRig) expiresWhileOpen(t *testing.T) {
	var ahead atomic.Int64
	b := openRisk(t, r.userBy(client.Config{Now: func() time.Time {
		return time.Now().Add(time.Duration(ahead.Load()))
	}}))
	if _, err := b.Ask(t.Context(), []byte(`{"x": 1}`)); err != nil {
		t.Fatal(err)
	}
	ahead.Store(int64(42 * 24 * time.Hour))
	notAsked(t, b, "seal_expired")
}

func openRisk(t *testing.T, c *client.Client) *client.Brain {
	t.Helper()
	b, err := c.Open(t.Context(), "risk", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// otherEnvelope publishes records whose envelopes have the right secret but another serial.
func (r *faultRig) otherEnvelope(t *testing.T) {
	for _, s := range r.seals {
		_, envelope := r.sealAgain(t, s, func(*seal.Record) {})
		signed, _ := r.sealAgain(t, s, func(record *seal.Record) { record.Serial = 2 })
		if err := publishWithEnvelope(t, r.author, signed, envelope, func() {}); err != nil {
			t.Fatal(err)
		}
	}
	r.neitherAnswers(t, "envelope_invalid", "was not made for this seal")
}

// changedEnvelope replaces the member's copy of each envelope with another one for the same record,
// so that only its digest is wrong. Anybody can encrypt to a member.
func (r *faultRig) changedEnvelope(t *testing.T) {
	third := func(record *seal.Record) { record.Serial = 3 }
	for _, s := range r.seals {
		signed, envelope := r.sealAgain(t, s, third)
		_, other := r.sealAgain(t, s, third)
		replace := func() { replaceStoredFile(t, r.dirs[0], envelope, other) }
		if err := publishWithEnvelope(t, r.author, signed, envelope, replace); err != nil {
			t.Fatal(err)
		}
	}
	r.neitherAnswers(t, "holders_away", "envelope is missing or damaged")

	// The fix that the error names works.
	if _, err := publish.New(r.author).SetSeal(t.Context(), "watch", publish.SealTerms{}); err != nil {
		t.Fatal(err)
	}
	expectAnswers(t, screen(t, openList(t, r.user(), "watch", client.ListOptions{}), acme), acmeFound)
}

// replaceStoredFile replaces the only file below dir that has the contents old.
func replaceStoredFile(t *testing.T, dir string, old, by []byte) {
	t.Helper()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	var found []string
	// Errors are ignored because the running node removes temporary files.
	_ = fs.WalkDir(root.FS(), ".", func(name string, entry fs.DirEntry, _ error) error {
		if entry != nil && entry.Type().IsRegular() {
			if data, _ := root.ReadFile(name); bytes.Equal(data, old) {
				found = append(found, name)
			}
		}
		return nil
	})
	if len(found) != 1 {
		t.Fatalf("the files with these contents are %q", found)
	}
	if err := errors.Join(root.Remove(found[0]), root.WriteFile(found[0], by, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// neitherAnswers expects the list and the Brain to be not asked for a reason.
func (r *faultRig) neitherAnswers(t *testing.T, reason, cause string) {
	t.Helper()
	c := r.user()
	s, err := openList(t, c, "watch", client.ListOptions{}).Screen(t.Context(), keysOf(acme, "other"))
	if err == nil || !strings.Contains(s.Answers[0].Cause, cause) {
		t.Errorf("got %v, want %q", err, cause)
	}
	expectAnswers(t, s, reason, reason)
	notAsked(t, openRisk(t, c), reason)
}
