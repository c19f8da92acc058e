package client_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// testListChangedResponses changes each thing that a node sends, and asks about a listed key.
func testListChangedResponses(t *testing.T, r *listRig) {
	file := r.publish(t, "changed", 1, list.Name, 100)
	h := file.Header
	blob := func(d abi.Digest) func(*wire) {
		return func(w *wire) {
			i := slices.IndexFunc(h.Blobs(), func(b list.Blob) bool { return b.Digest == d })
			data, _ := file.Blob(i)
			w.blobs[d] = append([]byte{data[0] + 1}, data[1:]...)
		}
	}
	salted := *h
	salted.Salt[0]++
	for name, c := range map[string]struct {
		fetch  bool
		change func(*wire)
	}{
		"table":   {false, blob(h.Table[0])},
		"digests": {true, blob(h.Digests)},
		"hint":    {true, blob(h.Hint)},
		"header":  {false, func(w *wire) { w.blobs[h.Digest()] = []byte(salted.Text()) }},
		"seal": {false, func(w *wire) {
			other := salted.Digest()
			w.blobs[other] = []byte(salted.Text())
			w.after[cerberusv1connect.SealServiceGetSealProcedure] = func(body []byte) []byte {
				return bytes.Replace(body, hexOf(h.Digest()), hexOf(other), 1)
			}
		}},
		"evaluation": {false, func(w *wire) {
			w.after[cerberusv1connect.MemberServiceEvaluateProcedure] = changeAnswer(t,
				new(cerberusv1.EvaluateResponse), func(m *cerberusv1.EvaluateResponse) {
					m.Elements = h.PublicKey[:]
				})
		}},
		"signature of the hint": {true, func(w *wire) {
			w.after[cerberusv1connect.LibraryServiceGetLibraryProcedure] = changeAnswer(t,
				new(cerberusv1.GetLibraryResponse), func(m *cerberusv1.GetLibraryResponse) {
					m.Signature[0]++
				})
		}},
	} {
		user, w := r.wired(t, client.Config{})
		c.change(w)
		l, err := tryList(t, user, "changed", client.ListOptions{NoDownload: c.fetch})
		if err == nil {
			var s *client.Screening
			s, err = l.Screen(t.Context(), keysOf(acme))
			if a := s.Answers[0]; a.Status != client.NotAsked || a.Cause == "" {
				t.Errorf("%s: %+v", name, a)
			}
			if name != "evaluation" && s.Questions > 0 {
				t.Errorf("%s: the quota was spent in vain", name)
			}
		}
		if !errors.Is(err, client.ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func hexOf(d abi.Digest) []byte { return []byte(strings.TrimPrefix(d.String(), "sha256:")) }

// testListChangedRow changes the second of three equal rows, and withholds the third.
func testListChangedRow(t *testing.T, r *listRig) {
	r.publish(t, "row", 1, list.Name, 100)
	c, w := r.wired(t, client.Config{})
	w.after[cerberusv1connect.LibraryServiceScanProcedure] = changeAnswer(t,
		new(cerberusv1.ScanResponse), func(m *cerberusv1.ScanResponse) {
			answers := m.GetAnswers()
			_, _ = rand.Read(answers[1][:len(answers[1])-1])
			m.Answers = answers[:2]
		})
	l := openList(t, c, "row", client.ListOptions{NoDownload: true})
	s, err := l.Screen(t.Context(), keysOf(acme, acme, acme))
	if !errors.Is(err, client.ErrVerification) {
		t.Errorf("%v", err)
	}
	expectAnswers(t, s, acmeFound, client.ReasonRowChanged, client.ReasonRowChanged)
}

// testListForgedDigests has an author and a node agree on a wrong digest for one row. A download
// must fail for every key, or a complaint would reveal that a key falls into that row.
func testListForgedDigests(t *testing.T, r *listRig) {
	file, record := r.publish(t, "forged", 1, list.Name, 100), client.NewMemStore()
	c, w := r.wired(t, client.Config{})
	names := []string{acme, "a", "b", "c", "d", "e", "f", "g"}
	screen(t, openList(t, c, "forged", client.ListOptions{Record: record}), names...)

	h := *file.Header
	digests, err := file.Blob(len(h.Table))
	if err != nil || h.Rows < 2 {
		t.Fatalf("%d rows, %v", h.Rows, err)
	}
	digests[len(digests)-1]++
	h.Digests = abi.SumDigest(digests)
	w.blobs[h.Digests], w.blobs[h.Digest()] = digests, []byte(h.Text())
	w.after[cerberusv1connect.SealServiceGetSealProcedure] = changeAnswer(t,
		new(cerberusv1.GetSealResponse), func(m *cerberusv1.GetSealResponse) {
			m.Seal.Record = resign(t, m.GetSeal().GetRecord(), h.Digest())
		})
	l := openList(t, c, "forged", client.ListOptions{Record: record})
	if s, err := l.Screen(t.Context(), keysOf(names...)); !errors.Is(err, client.ErrVerification) ||
		!strings.Contains(err.Error(), "by its author") || s.Count(client.NotAsked) != len(names) {
		t.Errorf("%d keys were not asked: %v", s.Count(client.NotAsked), err)
	}
}

// resign returns a record for another subject, signed by a new author who is also its member.
func resign(t *testing.T, text []byte, subject abi.Digest) []byte {
	t.Helper()
	old, errParse := seal.Parse(text)
	author, errAuthor := identity.GenerateKey(rand.Reader)
	key, errKey := seal.GenerateKey()
	if err := errors.Join(errParse, errAuthor, errKey); err != nil {
		t.Fatal(err)
	}
	record := old.Record
	record.Author, record.Members = author.Address(), []abi.Address{author.Address()}
	record.Subject = subject
	signed, _, err := seal.Seal(record, seal.Contents{Secret: []byte("secret")},
		[]seal.Recipient{key.Recipient(record.Cluster, author)}, author)
	if err != nil {
		t.Fatal(err)
	}
	return signed.Text()
}

// testListExpired lets the seal of an open list expire. With a record and a downloaded table no
// node is called, so only the client can notice.
func testListExpired(t *testing.T, r *listRig) {
	r.publish(t, "expired", 1, list.Name, 100)
	var ahead atomic.Int64
	c := r.userBy(client.Config{Now: func() time.Time {
		return time.Now().Add(time.Duration(ahead.Load()))
	}})
	l := openList(t, c, "expired", client.ListOptions{Record: client.NewMemStore()})
	expectAnswers(t, screen(t, l, "other"), notListed)
	ahead.Store(int64(42 * 24 * time.Hour))
	s, err := l.Screen(t.Context(), keysOf("other"))
	if !errors.Is(err, client.ErrRefused) {
		t.Errorf("%v", err)
	}
	expectAnswers(t, s, "seal_expired")
}

// recordChange changes or removes the file of a record whose path matches a pattern.
type recordChange struct {
	pattern string
	change  func([]byte) []byte
	// reused reports that a later screening reads the file.
	reused bool
}

func recordChanges(h *list.Header) map[string]recordChange {
	replace := func(old, by string) func([]byte) []byte {
		return func(data []byte) []byte { return bytes.Replace(data, []byte(old), []byte(by), 1) }
	}
	flip := func(data []byte) []byte { return append(data[:len(data)-1], data[len(data)-1]+1) }
	remove := func([]byte) []byte { return nil }
	renamed := *h
	renamed.Edition++
	const answers, entries = "screenings/*", `,"entries":[{"status":"listed","values":` +
		`{"reason":"fraud, 2024"}}]`
	return map[string]recordChange{
		"status": {answers, replace(`"status":"not listed"`, `"status":"listed"`), false},
		"hit":    {answers, replace(`"status":"listed"`+entries, `"status":"not listed"`), false},
		"value":  {answers, replace("fraud", "error"), false},
		"key":    {answers, replace("other", "another"), false},
		"seal":   {answers, replace("serial 1", "serial 2"), false},
		"time":   {answers, replace(`"time":"2`, `"time":"3`), false},
		"early":  {answers, replace(`"time":"2`, `"time":"1`), false},
		"values": {
			answers, replace(`"answers":[`, `"x":[`+strings.Repeat("0,", 4<<20)+`0],"answers":[`), false,
		},
		"header":  {"editions/*/header", replace(h.Text(), renamed.Text()), false},
		"digests": {"editions/*/digests", flip, false},
		"row":     {"editions/*/rows/*", flip, true},
		"cut row": {"editions/*/rows/*", func(data []byte) []byte { return data[:2] }, true},
		"no rows": {"editions/*/rows/*", remove, false},
		// The keys are in base64, and begin with a zero and the length of the rule's name.
		"proof":    {"proofs/*/*", replace(`"keys":["AAAE`, `"keys":["AAAF`), true},
		"no proof": {"proofs/*/*", remove, false},
	}
}

func testListChangedRecord(t *testing.T, r *listRig) {
	file, c, original := r.publish(t, "audited", 1, list.Name, 100), r.user(), t.TempDir()
	screen(t, openList(t, c, "audited", client.ListOptions{Record: recordIn(t, original)}), acme,
		"other")
	for name, change := range recordChanges(file.Header) {
		paths, err := fs.Glob(os.DirFS(original), change.pattern)
		if err != nil || len(paths) != 1 {
			t.Fatalf("%s: %v, %v", name, paths, err)
		}
		path := filepath.Join(original, paths[0])
		before, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		if data := change.change(slices.Clone(before)); data == nil {
			err = os.Remove(path)
		} else {
			err = os.WriteFile(path, data, 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
		_, err = client.VerifyScreenings(t.Context(), os.DirFS(original))
		if !errors.Is(err, client.ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
		if change.reused {
			l := openList(t, c, "audited", client.ListOptions{Record: recordIn(t, original)})
			s, err := l.Screen(t.Context(), keysOf(acme))
			if !errors.Is(err, client.ErrVerification) || s.Answers[0].Status != client.NotAsked {
				t.Errorf("%s: %+v, %v", name, s.Answers, err)
			}
		}
		if err := os.WriteFile(path, before, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := client.VerifyScreenings(t.Context(), os.DirFS(original)); err != nil {
		t.Errorf("the restored record: %v", err)
	}
}
