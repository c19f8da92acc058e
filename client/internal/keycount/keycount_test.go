package keycount_test

import (
	"bytes"
	"crypto/rand"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/internal/keycount"
)

const limit = 10

func counter(store keycount.Store) *keycount.Counter {
	return &keycount.Counter{Store: store, Dir: "counts", Host: "a", Limit: limit, Rand: rand.Reader}
}

func claim(t *testing.T, c *keycount.Counter, scores int) string {
	t.Helper()
	nonce, _, err := c.Claim(scores)
	if err != nil {
		t.Error(err)
	}
	return string(nonce)
}

func TestClaim(t *testing.T) {
	c, last := counter(client.NewMemStore()), []byte(nil)
	for i, step := range []struct {
		host   string
		scores int
		same   bool
	}{
		{"a", 4, false},
		{"a", 6, true},
		{"a", 1, false},
		{"a", 11, false},
		{"a", 1, false},
		{"b", 1, false},
		{"b", 1, true},
	} {
		c.Host = step.host
		nonce, replaced, err := c.Claim(step.scores)
		if err != nil || bytes.Equal(nonce, last) != step.same ||
			(len(replaced) == 1 && bytes.Equal(replaced[0].Nonce, last)) != (i > 0 && !step.same) {
			t.Errorf("step %d: got %x after %x, replacing %v; %v", i, nonce, last, replaced, err)
		}
		last = nonce
	}
	if files, _ := c.Store.List(c.Dir); len(files) != 1 {
		t.Errorf("the store has %v", files)
	}
}

func TestConcurrentClaims(t *testing.T) {
	store, err := client.NewDirStore(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var wg sync.WaitGroup
	used := map[string]int{}
	for scores := 1; scores <= 4; scores++ {
		wg.Go(func() {
			for range 10 {
				nonce := claim(t, counter(store), scores)
				mu.Lock()
				used[nonce] += scores
				mu.Unlock()
			}
		})
	}
	wg.Wait()
	for _, scores := range used {
		if scores > limit {
			t.Errorf("a key has %d scores", scores)
		}
	}
}

// stallingStore calls stall before each Create.
type stallingStore struct {
	client.Store

	stall func()
}

func (s stallingStore) Create(name string, data []byte) error {
	s.stall()
	return s.Store.Create(name, data)
}

// TestStalledClaim has other processes use up the key, and remove the record that a stalled one is
// about to create.
func TestStalledClaim(t *testing.T) {
	store := client.NewMemStore()
	first := claim(t, counter(store), 1)
	stalled := counter(stallingStore{store, sync.OnceFunc(func() {
		claim(t, counter(store), 4)
		claim(t, counter(store), 5)
	})})
	if claim(t, stalled, 1) == first {
		t.Error("a key was used beyond its limit")
	}
}

// storedRecord is a record of the format's first version.
const storedRecord = `{"nonce":"AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=","host":"a","scores":9}`

func FuzzRecord(f *testing.F) {
	f.Add(storedRecord)
	f.Add(storedRecord[:len(storedRecord)-2] + "-99}")
	f.Add(storedRecord[:len(storedRecord)-2] + "9223372036854775807}")
	f.Add(`{"nonce":"AA==","host":"a","scores":1}`)
	f.Fuzz(func(t *testing.T, record string) {
		store := client.NewMemStore()
		if err := store.Write("counts/0000000000000000007", []byte(record)); err != nil {
			t.Fatal(err)
		}
		nonce := claim(t, counter(store), 1)
		if len(nonce) != 32 || record == storedRecord && nonce[:3] != "\x00\x01\x02" ||
			claim(t, counter(store), limit) == nonce {
			t.Errorf("the nonce is %x", nonce)
		}
	})
}
