package client_test

import (
	"bytes"
	"errors"
	"io/fs"
	"net/http"
	"regexp"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// These tests of renewed keys are parts of TestStream. Its Brain has four scores and 4,096
// coefficients, so a key covers keyRows rows.
const keyRows = 256

// checkKeySets checks that no key has answered too many rows, and how many of their key sets the
// cluster still has.
func (u *buyer) checkKeySets(t *testing.T, want int) {
	t.Helper()
	left := 0
	for set, questions := range u.keySets {
		rows := 0
		for _, n := range questions {
			rows += n
		}
		if left += count(u.HasBlob(t.Context(), set)); rows > keyRows {
			t.Errorf("a key has answered %d rows", rows)
		}
	}
	if left != want {
		t.Errorf("the cluster has %d of %d key sets, want %d", left, len(u.keySets), want)
	}
}

// readOnlyStore refuses to create files.
type readOnlyStore struct{ client.Store }

func (readOnlyStore) Create(string, []byte) error { return fs.ErrPermission }

// rewrite replaces a pattern in all files of a store's directory.
func rewrite(t *testing.T, store client.Store, dir, pattern, text string) {
	t.Helper()
	files, err := store.List(dir)
	for _, file := range files {
		old, _ := store.Read(file)
		changed := regexp.MustCompile(pattern).ReplaceAll(old, []byte(text))
		if err = errors.Join(err, store.Write(file, changed)); len(old) > 0 && bytes.Equal(old, changed) {
			t.Errorf("%s has no %s: %s", file, pattern, old)
		}
	}
	if err != nil || len(files) == 0 {
		t.Fatalf("%s has %v; %v", dir, files, err)
	}
}

// renewsKeys asks tables from successive processes of one home.
func (r *streamRig) renewsKeys(t *testing.T) {
	u := r.sell(t, 1, "0.01", 1e6)
	home, err := client.NewDirStore(t.TempDir())
	if key, _ := u.store.Read("identity.key"); err != nil || home.Write("identity.key", key) != nil {
		t.Fatal(err)
	}
	process := func(store client.Store, rows, keys, left int) {
		t.Helper()
		c, b := r.reopen(t, u, store, u.terms.Name)
		if err := b.AskStream(t.Context(), new(tally).stream(t, rows, blockX)); err != nil {
			t.Fatal(err)
		}
		if c.Close(); len(u.keySets) != keys {
			t.Errorf("%d keys were used, want %d", len(u.keySets), keys)
		}
		u.checkKeySets(t, left)
	}
	process(home, keyRows-32, 1, 1)
	process(home, 32, 1, 1)
	process(home, 16, 2, 1)
	process(readOnlyStore{home}, 16, 3, 1)
	process(home, keyRows+16, 5, 1)
	rewrite(t, home, "keycounts", `"host":"`, `"host":"other-`)
	process(home, 16, 6, 1)
	process(home, 1, 7, 2)
	process(home, 1, 7, 2)
	if cached, _ := home.List("keysets"); len(cached) != 2 {
		t.Errorf("the home caches %v", cached)
	}
}

// resumesOldJournal continues an entry of a release that did not renew keys.
func (r *streamRig) resumesOldJournal(t *testing.T) {
	u, y := r.sell(t, 1, "0.01", 16), new(tally)
	table := y.stream(t, 16, blockX)
	table.Journal = "run"
	u.KeepKeys(true)
	interrupt(t, u.brain, table)
	rewrite(t, u.store, "tables", `"(question|time|answer|booked)":[^,]*,`, "")
	u.KeepKeys(false)
	table.JournalDir = t.TempDir()
	if err := u.brain.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.16")
}

func (r *streamRig) refusesSecondAnswer(t *testing.T) {
	u, h := r.sell(t, 1, "0.01", 99), new(heard)
	table := new(tally).stream(t, 16, blockX)
	table.Journal = "run"
	interrupt(t, u.brain, table)
	rewrite(t, u.store, "tables", `"answer":"[^"]*`, `"answer":"`+abi.Digest{1}.String())
	err := u.brain.AskStream(client.WithEvents(t.Context(), h.tell), table)
	if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), "differently") ||
		h.has("decrypt") {
		t.Errorf("got %v", err)
	}
}

// outlastsRevocation has another process revoke the key set between its upload and the call.
func (r *streamRig) outlastsRevocation(t *testing.T) {
	u, y, calls := r.sell(t, 1, "0.01", 16), new(tally), 0
	u.around = func(req *cerberusv1.RunRequest, send sendFunc) (*http.Response, error) {
		if calls++; calls == 1 {
			u.RevokeKeySet(t.Context(), abi.Digest(req.GetKeySet()))
		}
		return send()
	}
	if err := u.brain.AskStream(t.Context(), y.stream(t, 16, blockX)); err != nil {
		t.Fatal(err)
	}
	r.checkBooks(t, u, y.cost, "0.16")
}
