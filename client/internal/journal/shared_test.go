package journal

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

// storedEntry3 is an entry of the third version.
var storedEntry3 = strings.Replace(storedEntry2, `"nonce":`, `"day":20817,"salt":`, 1)

// A sharedRig is a client with a shared directory, on the day of storedEntry3.
type sharedRig struct {
	t   *testing.T
	env *base.Env
	dir sharedDir
	now time.Time
}

func newSharedRig(t *testing.T) *sharedRig {
	t.Helper()
	r := &sharedRig{t: t, dir: sharedDir(t.TempDir()), now: time.Unix(1798632000, 0)}
	r.env = &base.Env{
		Identity: testIdentity(t), Store: new(base.MemStore), Rand: rand.Reader,
		Now: func() time.Time { return r.now },
	}
	return r
}

func (r *sharedRig) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// load puts an entry at a row of a journal, and opens that.
func (r *sharedRig) load(name string, row int, entry string) (*Journal, *Entry) {
	r.t.Helper()
	r.check(r.dir.Write(fmt.Sprintf("%s/%d", name, row), []byte(entry)))

	j, err := Open(r.env, name, string(r.dir), 0)
	r.check(err)
	return j, new(j.entries[row])
}

func (r *sharedRig) claim(j *Journal, e *Entry, answer byte) bool {
	r.t.Helper()
	ok, err := j.ClaimAnswer(e, abi.Digest{answer})
	r.check(err)
	return ok
}

// TestStoredSalt pins the derivations on which stored journals and digests depend.
func TestStoredSalt(t *testing.T) {
	r := newSharedRig(t)
	j, e := r.load("run", 286, storedEntry3)
	r.claim(j, e, 1)
	files, err := r.env.Store.List(answersFolder)
	r.check(err)

	got := fmt.Sprintf("%x\n%s\n%s", e.Nonce, files, hideStoreID("S"))
	const want = `e5df67764eaa5b4f62efe157ce1ecfff7693aee48c77392e5dde136e2b309ef7
[answers/20817/fef4eb4c89080be7a927fbf1ab9ef34c8baef72b3988c52a1cb4c27e14041fbc]
sha256:8331c7d67aab81c8f5cbe265d57899ee5025663c74ec9710efc5532384543005`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}

	_, old := r.load("old", 286, storedEntry2)
	if !bytes.Equal(old.Nonce, e.Salt) {
		t.Errorf("an entry of version 2 has the nonce %x", old.Nonce)
	}
}

func TestNonceIsBoundToItsPlace(t *testing.T) {
	r := newSharedRig(t)
	j, _ := r.load("run", 0, storedEntry2)
	e := Entry{Size: 1}
	r.check(errors.Join(j.SetNonce(7, &e), j.Write(7, e)))
	file, err := r.dir.Read("run/7")
	r.check(err)

	// Without that field, earlier releases also report the entry instead of misreading it.
	text := string(file)
	if strings.Contains(text, "nonce") ||
		strings.Contains(text, base64.StdEncoding.EncodeToString(e.Nonce)) {
		t.Errorf("the nonce is stored: %s", text)
	}

	repeats := func(name string, row int, entry string) bool {
		_, loaded := r.load(name, row, entry)
		return bytes.Equal(loaded.Nonce, e.Nonce)
	}
	if !repeats("run", 7, text) {
		t.Error("the entry has lost its nonce")
	}
	for change, repeated := range map[string]bool{
		"journal": repeats("other", 7, text),
		"row":     repeats("run", 8, text),
		"day":     repeats("run", 7, strings.Replace(text, `"day":2`, `"day":3`, 1)),
		"version": repeats("run", 7, strings.Replace(text, `"salt"`, `"nonce"`, 1)),
	} {
		if repeated {
			t.Errorf("the entry has the same nonce with another %s", change)
		}
	}

	both := strings.Replace(storedEntry2, "{", `{"salt":"",`, 1)
	if _, err := openEntry(t, both); !errors.Is(err, base.ErrStore) {
		t.Errorf("an entry with a nonce and a salt: %v", err)
	}
}

// TestTaskCannotBeDowngraded invents an entry with a chosen nonce. A task has no question that
// would expose it.
func TestTaskCannotBeDowngraded(t *testing.T) {
	r := newSharedRig(t)
	withStore := func(id string) string {
		return strings.Replace(storedEntry2, `"store":"S"`, `"store":"`+id+`"`, 1)
	}

	j, _ := r.load("run", 0, storedEntry2)
	disclosed := j.StoreID()
	if _, e := r.load("run", 0, withStore(disclosed)); e.Store == disclosed {
		t.Error("an entry of version 2 is accepted with the ID from one of version 3")
	}

	id, err := r.env.Store.Read(storeIDFile)
	r.check(err)
	if _, e := r.load("run", 0, withStore(string(id))); e.Store != disclosed {
		t.Error("an earlier release's entry does not belong to its store")
	}
}

func TestDigestOutlastsItsEntry(t *testing.T) {
	for _, entry := range []string{storedEntry2, storedEntry3} {
		r := newSharedRig(t)
		expiry := 0
		j, e := r.load("run", 0, entry)
		r.claim(j, e, 1)

		for day := range 40 {
			// Another table ends on each day, and removes the expired digests.
			other, fresh := r.load("other", 0, storedEntry2)
			r.check(other.SetNonce(0, fresh))
			r.claim(other, fresh, 1)
			other.Close()

			j, e := r.load("run", 0, entry)
			if !j.HasExpired(e) {
				expiry = day + 1
				if r.claim(j, e, 2) || !r.claim(j, e, 1) {
					t.Fatalf("after %d days, the entry does not open just its first answer", day)
				}
			}
			r.now = r.now.AddDate(0, 0, 1)
		}

		// Each of 16 days has a digest and a mark.
		wantExpiry, wantFiles := 15, 32
		if e.Salt == nil {
			wantExpiry, wantFiles = 40, 33
		}
		files, err := r.env.Store.List(answersFolder)
		r.check(err)
		if expiry != wantExpiry || len(files) != wantFiles {
			t.Errorf("the entry lasts %d days, and the store has %d files", expiry, len(files))
		}
	}
}

// A readOnlyStore refuses new files.
type readOnlyStore struct{ base.Store }

func (readOnlyStore) Create(string, []byte) error { return fs.ErrPermission }

func TestReadOnlyStoreKeepsItsDigests(t *testing.T) {
	r := newSharedRig(t)
	j, e := r.load("run", 0, storedEntry3)
	r.claim(j, e, 1)

	r.env.Store = readOnlyStore{r.env.Store}
	if r.claim(j, e, 2) {
		t.Error("a second answer was claimed")
	}
	if j, e := r.load("run", 1, storedEntry3); !r.claim(j, e, 1) {
		t.Error("a first answer was refused")
	}
}
