package client

import (
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/keycount"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
)

// keyedBrain returns a Brain without a module, and a renewed key of its client.
func keyedBrain(t *testing.T) (*Brain, keyOrder, *keys) {
	t.Helper()
	o := keyOrder{name: "k", need: fhe.KeyNeed{Relin: true}, seed: abi.Digest{1}}
	key, err := identity.GenerateKey(o.random("test"))
	if err != nil {
		t.Fatal(err)
	}
	c, err := New(Config{Node: "http://127.0.0.1:1", Identity: key})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	if o.params, err = fhe.ParamsByName("insecure-10-4"); err != nil {
		t.Fatal(err)
	}
	k, err := c.keysFor(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	return &Brain{client: c, keyName: o.name}, o, k
}

// slotsOf returns the slots of a block with eight rows.
func slotsOf(t *testing.T, b *Brain, o keyOrder, k *keys, nonce int) []int {
	t.Helper()
	q := &sealedQuestion{
		Question: blind.Question{Rows: 8}, key: o, keys: k, rows: make([]*encoded, 8),
		nonce: fmt.Append(nil, nonce),
	}
	if _, err := b.arrange(q); err != nil {
		t.Fatal(err)
	}
	return q.slots
}

// TestKnownKey pins the derivations with which a stored journal is continued.
func TestKnownKey(t *testing.T) {
	b, o, k := keyedBrain(t)
	controls, _ := permute(8, 8, o.random("controls"))
	got := fmt.Sprintln(k.digest.Short(), b.wrapSeed(o.seed, []byte("n")).Short(),
		slotsOf(t, b, o, k, 0), controls)
	if want := "873ed47e3474 0b4dd4aa0259 [6 4 3 7 1 0 5 2] [5 4 1 3 2 7 6 0]\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestEveryRowReachesEverySlot includes the controls, which are a block's last rows.
func TestEveryRowReachesEverySlot(t *testing.T) {
	b, o, k := keyedBrain(t)
	var seen [64]int
	for nonce := range 8000 {
		for row, slot := range slotsOf(t, b, o, k, nonce) {
			seen[8*row+slot]++
		}
	}
	for i, n := range seen {
		if n < 880 || n > 1120 {
			t.Errorf("row %d was in slot %d in %d of 8,000 blocks", i/8, i%8, n)
		}
	}
}

func TestControlsAreDealtEvenly(t *testing.T) {
	ahead := &controlPool{list: make([]control, 200), size: 1024, total: 9999, rows: 300, dealt: 100}
	if n := ahead.due(992); n != 32 {
		t.Errorf("after short blocks, a full one has %d controls", n)
	}
	for _, size := range []int{32, 33, 143, 1024, 4096} {
		for _, total := range []int{2, 31, 1001, 1024, 4097, 100_003} {
			p := &controlPool{list: make([]control, 200), size: size, total: total}
			for p.rows < total {
				rows, controls := p.split(size, total-p.rows)
				if rows < 1 || controls < 1 || controls > 128 || rows+controls > size {
					t.Fatalf("a block of %d has %d rows and %d controls", size, rows, controls)
				}
				p.deal(journalEntry{Size: rows, Controls: controls})
			}
			if p.dealt < 32 || p.dealt > controlsFor(total, size) || total > 1000 && 25*p.dealt > total {
				t.Errorf("%d rows in blocks of %d have %d controls", total, size, p.dealt)
			}
		}
	}
}

func TestNoControlRepeatsUnderAKey(t *testing.T) {
	b, o, _ := keyedBrain(t)
	p, seen := new(controlPool), make(map[string]bool)
	for i := range 40 {
		p.list = append(p.list, control{numbers: map[string]float64{"i": float64(i)}})
	}
	r := &keyRing{
		current: keyOrder{name: o.name, params: o.params},
		counter: keycount.Counter{Store: NewMemStore(), Dir: "d", Limit: 1000, Rand: rand.Reader},
	}
	for range 20 {
		q := &streamBlock{table: &sealedStream{brain: b}, entry: journalEntry{Controls: 13}}
		key, _, err := p.claim(t.Context(), q, r, 1)
		controls, _ := p.drawn(key, q.entry)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range controls {
			seen[fmt.Sprint(key.seed, c.numbers)] = true
		}
	}
	if len(seen) != 20*13 {
		t.Errorf("%d controls have repeated", 20*13-len(seen))
	}
}

func TestControlMatches(t *testing.T) {
	reply := Reply{Precision: &Precision{Numbers: map[string]float64{"p": 0.01}}}
	reply.Answer.Numbers = []hostcall.Number{{Name: "p", Value: 0.5}}
	for earlier, want := range map[float64]bool{
		0.491: true, 0.509: true, 0.489: false, 0.511: false, math.NaN(): false, math.Inf(1): false,
	} {
		c := control{numbers: map[string]float64{"p": earlier}}
		if c.matches(reply) != want || c.matches(Reply{Err: ErrNoAnswer}) {
			t.Errorf("%v does not match %t", earlier, want)
		}
	}
	if p := new(controlPool); p.fits(journalEntry{Size: 1, Key: abi.Digest{1}}) {
		t.Error("a recorded block without controls would be written unchecked")
	}
}

func TestFailedVerificationIsNotMasked(t *testing.T) {
	s := &stream{brain: new(Brain), planned: true, rows: []*streamRow{
		{done: true, failure: ErrRefused}, {done: true, failure: ErrVerification}, {},
	}}
	s.changed.L = &s.mu
	if err := s.deliver(t.Context(), nil); !errors.Is(err, ErrVerification) {
		t.Errorf("the stream ends with %v", err)
	}
}

func TestLongBlocksLeaveNoDebtOfControls(t *testing.T) {
	p := &controlPool{list: make([]control, 200), size: 128, total: 16256 + 190}
	p.deal(journalEntry{Long: true, Size: 16256, Controls: 128})
	if rows, controls := p.split(128, 190); rows != 124 || controls != 4 {
		t.Errorf("the next block has %d rows and %d controls", rows, controls)
	}
}

func TestTooFewKnownRows(t *testing.T) {
	for _, tt := range []struct {
		known, rows int
		chance      string
	}{{32, 10000, "72 %"}, {46, 3000, "63 %"}, {32, 900, ""}, {97, 3000, ""}, {300, 1e6, ""}} {
		p := &controlPool{list: make([]control, tt.known), size: 128, total: tt.rows}
		if got := p.shortage(); (got == "") != (tt.chance == "") || !strings.Contains(got, tt.chance) {
			t.Errorf("%d known rows for %d: got %q, want the chance %q", tt.known, tt.rows, got, tt.chance)
		}
	}
}
