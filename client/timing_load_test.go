package client_test

import (
	"encoding/json"
	"errors"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// spinning starts a node with the Brain "spin", whose encode loops so many times for texts of five
// letters. A loop takes five units of gas.
func spinning(t *testing.T, loops int) *hosttest.Node {
	t.Helper()
	node := startNode(t)
	square := w.Cat(inputX(), inputX(), w.Call(callMul))
	node.Install(1, guestWith(t, hosttest.SquareManifest("spin"), ifFive(slow(loops)), square, nil))
	return node
}

// openAt opens "spin" and has its budgets measured at a slowdown.
func openAt(t *testing.T, u *user, slowdown int64, opts client.OpenOptions) *client.Brain {
	t.Helper()
	brain, err := u.Open(t.Context(), "spin", opts)
	if err != nil {
		t.Fatal(err)
	}
	u.ticks.slowdown.Store(slowdown)
	if _, err := brain.Places(t.Context(), []byte("four")); err != nil {
		t.Fatal(err)
	}
	return brain
}

// cpuTime returns the CPU time that a question takes by the user's clock.
func cpuTime(t *testing.T, u *user, brain *client.Brain, text string) time.Duration {
	t.Helper()
	began := u.ticks.reach(0)
	if _, err := brain.Ask(t.Context(), []byte(text)); err != nil {
		t.Fatal(err)
	}
	return u.ticks.reach(0) - began
}

// TestRefusalIgnoresLoad: the same requests are answered and refused, alone and in a shared task,
// however slow the machine is during calibration and afterwards.
func TestRefusalIgnoresLoad(t *testing.T) {
	for name, c := range map[string]struct {
		loops int
		alone bool
		many  []bool
	}{
		"within the limit":        {300_000, true, []bool{true, true, true, true}},
		"beyond the shared limit": {3_600_000, true, []bool{true, true, false, true}},
		"beyond the limit":        {30_000_000, false, []bool{true, false, false, true}},
	} {
		t.Run(name, func(t *testing.T) {
			node := spinning(t, c.loops)
			for _, load := range [][2]int64{{1, 1}, {1, 1000}, {100_000, 1}} {
				u := newUser(t, node.URL)
				brain := openAt(t, u, load[0], client.OpenOptions{})
				u.ticks.slowdown.Store(load[1])
				_, err := brain.Ask(t.Context(), []byte("fives"))
				if (err == nil) != c.alone || err != nil && !errors.Is(err, client.ErrRefused) {
					t.Errorf("slowdowns %v: %v", load, err)
				}
				replies, err := brain.AskMany(t.Context(),
					[][]byte{[]byte("four"), []byte("fives"), []byte("fives"), []byte("four")})
				if err != nil {
					t.Fatal(err)
				}
				var answered []bool
				for _, reply := range replies.List {
					answered = append(answered, reply.Err == nil)
				}
				if !slices.Equal(answered, c.many) {
					t.Errorf("slowdowns %v: answered %v, want %v", load, answered, c.many)
				}
			}
		})
	}
}

// TestOverrunIsPadded: a run that overruns its time budget shows only a power of two. Later
// questions take as long, also in another process, until the padding has decayed step by step.
func TestOverrunIsPadded(t *testing.T) {
	const decay = 32
	node := spinning(t, 2_700_000) // 3.4 ms
	opts := client.OpenOptions{GuestTime: 10 * time.Millisecond}
	var u *user
	var usual, budget time.Duration
	for _, slowdown := range []int64{7, 10} {
		u = newUser(t, node.URL)
		brain := openAt(t, u, 1, opts)
		began := u.ticks.reach(0)
		u.wire.before = func(procedure string) {
			if path.Base(procedure) == "SubmitTask" {
				budget = u.ticks.reach(0) - began
			}
		}
		usual = cpuTime(t, u, brain, "four")
		u.wire.before = nil

		u.ticks.slowdown.Store(slowdown)
		if got := cpuTime(t, u, brain, "fives"); (got - usual - 3*budget).Abs() > time.Microsecond {
			t.Fatalf("slowdown %d: a question takes %v, and usually %v", slowdown, got, usual)
		}
	}
	u = newUserOf(t, node.URL, u.store)
	brain := openAt(t, u, 1, opts)
	var multiples, want []int
	for i := range 2*decay + 1 {
		// A slow run that fits into the raised padding does not show, and does not delay the decay.
		text := "four"
		if u.ticks.slowdown.Store(1); i%2 == 1 && i < 2*decay {
			text = "fives"
			u.ticks.slowdown.Store(4)
		}
		extra := cpuTime(t, u, brain, text) - usual
		multiples, want = append(multiples, 1+int((extra+budget/2)/budget)), append(want, 4>>(i/decay))
	}
	if !slices.Equal(multiples, want) {
		t.Errorf("encode takes these multiples of its budget:\n%v, want\n%v", multiples, want)
	}
}

// TestPlainLeavesNoTrace: an overrun in Plain, which sends nothing, does not show in the next
// question to a node.
func TestPlainLeavesNoTrace(t *testing.T) {
	u := newUser(t, spinning(t, 2_000_000).URL)
	brain := openAt(t, u, 1, client.OpenOptions{})
	usual := cpuTime(t, u, brain, "four")
	u.ticks.slowdown.Store(100)
	if _, err := brain.Plain(t.Context(), []byte("fives")); err != nil {
		t.Fatal(err)
	}
	u.ticks.slowdown.Store(1)
	if got := cpuTime(t, u, brain, "four"); got != usual {
		t.Errorf("a question takes %v, and took %v before", got, usual)
	}
}

// TestGuestTimeSetsTheGasLimit: GuestTime allows four units of gas per nanosecond at any load.
func TestGuestTimeSetsTheGasLimit(t *testing.T) {
	node := spinning(t, 5_000_000)
	for guestTime, answered := range map[time.Duration]bool{
		0: false, 5 * time.Millisecond: false, 20 * time.Millisecond: true,
	} {
		u := newUser(t, node.URL)
		brain := openAt(t, u, 1, client.OpenOptions{GuestTime: guestTime})
		u.ticks.slowdown.Store(100)
		_, err := brain.Ask(t.Context(), []byte("fives"))
		if (err == nil) != answered || err != nil && !strings.Contains(err.Error(), "--guest-time") {
			t.Errorf("%v: %v", guestTime, err)
		}
	}
}

// TestBudgetsOfEarlierReleases: cached budgets without gas limits are measured again.
func TestBudgetsOfEarlierReleases(t *testing.T) {
	node := spinning(t, 300_000)
	u := newUser(t, node.URL)
	ask(t, u, "spin", "four")
	names, err := u.store.List("cache/plans")
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(names, func(name string) bool { return strings.HasSuffix(name, ".pace") })
	raw, err := u.store.Read(names[at])
	if err != nil {
		t.Fatal(err)
	}
	var cached map[string]any
	if err := json.Unmarshal(raw[abi.DigestBytes:], &cached); err != nil {
		t.Fatal(err)
	}
	tiny := map[string]int{"guest": 1, "around": 1, "again": 1}
	text, err := json.Marshal(map[string]any{"day": cached["day"], "encode": tiny, "decode": tiny})
	if err != nil {
		t.Fatal(err)
	}
	digest := abi.SumDigest(text)
	if err := u.store.Write(names[at], append(digest[:], text...)); err != nil {
		t.Fatal(err)
	}
	ask(t, newUserOf(t, node.URL, u.store), "spin", "fives")
}
