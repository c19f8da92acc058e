package journal

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// storedEntry is a journal entry of the format's first version.
var storedEntry = strings.NewReplacer("NONCE", "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=",
	"MEMBER", "0x58070775e7a7abf3e58e608c22c2cb258d384928").Replace(`{"nonce":"NONCE","size":143,
"member":"MEMBER","rows":143,"price":"0.01",
"sessions":[{"member":"MEMBER","use":1,"id":"NONCE","expires":1798632000}]}`)

// storedEntry2 is one of the second version.
var storedEntry2 = strings.ReplaceAll(`{"key":"SUM","question":"SUM","answer":"SUM","time":1798632000,
"controls":5,"first_control":9,"booked":715000,"lost":2,"lost_price":20000,"store":"S",`,
	"SUM", "sha256:"+strings.Repeat("ab", 32)) + storedEntry[1:]

func testIdentity(t *testing.T) *identity.Key {
	t.Helper()
	key, err := identity.GenerateKey(strings.NewReader(strings.Repeat("not random", 10)))
	if err != nil {
		t.Fatal(err)
	}
	return key
}

func openEntry(t *testing.T, entry string) (*Journal, error) {
	t.Helper()
	env := &base.Env{Identity: testIdentity(t), Store: new(base.MemStore)}
	if err := env.Store.Write("tables/run/286", []byte(entry)); err != nil {
		t.Fatal(err)
	}
	return Open(env, "run", "unused", 286)
}

func TestStoredJournal(t *testing.T) {
	j, err := openEntry(t, storedEntry)
	if err != nil {
		t.Fatal(err)
	}
	e, sessions := j.entries[286], j.TakeSessions()
	if e.Nonce[15] != 15 || e.Size != 143 || e.Rows != 143 || e.Price != "0.01" ||
		e.Member[0] != 0x58 || len(sessions) != 1 || sessions[0].Use != members.Signature ||
		sessions[0].Expires != 1798632000 {
		t.Errorf("the journal has %+v and %+v", e, sessions)
	}
	if j, err = openEntry(t, storedEntry2); err != nil {
		t.Fatal(err)
	}
	if e = j.entries[286]; e.Key[31] != 0xab || e.Question != e.Key || e.Answer != e.Key ||
		e.Time != 1798632000 || e.Controls != 5 || e.FirstControl != 9 || e.Amount() != 715000 ||
		e.Lost != 2 || e.LostPrice != 20000 || e.Store != hideStoreID("S") {
		t.Errorf("the journal has %+v", e)
	}
}

func TestSharedJournalNamesItsQuestions(t *testing.T) {
	env, dir := &base.Env{Store: new(base.MemStore)}, t.TempDir()
	for _, entry := range []string{storedEntry, storedEntry2} {
		if err := sharedDir(dir).Write("run/0", []byte(entry)); err != nil {
			t.Fatal(err)
		}
		_, err := Open(env, "run", dir, 0)
		if errors.Is(err, base.ErrStore) != (entry == storedEntry) {
			t.Errorf("%s: %v", entry, err)
		}
	}
}

func FuzzJournal(f *testing.F) {
	f.Add(storedEntry)
	f.Add(storedEntry2)
	f.Add(storedEntry3)
	f.Add(strings.Replace(storedEntry, `"use":1`, `"use":2`, 1))
	f.Add(strings.Replace(storedEntry, `"id":"AAEC`, `"id":"`, 1))
	f.Fuzz(func(t *testing.T, entry string) {
		j, err := openEntry(t, entry)
		if err != nil {
			return
		}
		for _, s := range j.TakeSessions() {
			if len(s.ID) != typed.NonceBytes || s.Use < 0 || s.Use >= members.Uses {
				t.Errorf("the session %+v was accepted", s)
			}
		}
	})
}
