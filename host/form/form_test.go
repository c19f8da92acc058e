package form_test

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/host/peer"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	peerv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/peer/v1"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// rest lets virtual time pass.
func rest(d time.Duration) { <-time.After(d) }

// expectOne fails the test unless there is one cluster, with that many nodes.
func (w *world) expectOne(t *testing.T, name string, members int) {
	t.Helper()
	counts := w.memberships()
	if len(counts) != 1 || !slices.Contains(slices.Collect(maps.Values(counts)), members) {
		t.Errorf("%s: nodes of each cluster: %v, want one of %d", name, counts, members)
	}
}

func TestThreeNodesInEveryOrder(t *testing.T) {
	orders := [][]int{{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}}
	for i, order := range orders {
		for _, apart := range []time.Duration{0, time.Minute} {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, uint64(i), 3, 3)
				defer w.end()
				for _, k := range order {
					if n := len(w.memberships()); n != 0 {
						t.Errorf("%v: a cluster began with too few nodes", order)
					}
					w.nodes[k].start(t)
					rest(apart)
				}
				rest(time.Minute)
				w.expectOne(t, fmt.Sprint(order), 3)
				// The same flags again do nothing.
				w.nodes[order[0]].crash()
				w.nodes[order[0]].start(t)
				rest(time.Minute)
				w.expectOne(t, fmt.Sprint(order, " again"), 3)
				if _, err := os.Stat(w.nodes[order[0]].path); !errors.Is(err, os.ErrNotExist) {
					t.Errorf("the file of promises outlives its use: %v", err)
				}
			})
		}
	}
}

func TestOneNodeNeedsNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 1, 1)
		defer w.end()
		w.nodes[0].start(t)
		rest(time.Second)
		w.expectOne(t, "alone", 1)
	})
}

// Whatever fails, and whenever, no node is ever claimed by two clusters (contact reports it),
// and once things work again there is one.
func TestNeverTwoClusters(t *testing.T) {
	slowtest.Heavy(t)
	for seed := range uint64(seeds()) {
		synctest.Test(t, func(t *testing.T) {
			count := 3 + int(seed%3) // more nodes than are expected
			w := newWorld(t, seed, count, 3)
			defer w.end()
			w.lossy = true
			for _, k := range rand.New(rand.NewPCG(seed, 2)).Perm(count) {
				w.nodes[k].start(t)
			}
			for range 20 {
				w.mu.Lock()
				victim, pause := w.nodes[w.random.IntN(count)], w.random.IntN(1500)
				w.mu.Unlock()
				victim.crash()
				rest(time.Duration(pause) * time.Millisecond)
				victim.start(t)
				rest(time.Duration(pause) * time.Millisecond)
			}
			w.mu.Lock()
			w.lossy = false
			w.mu.Unlock()
			rest(5 * time.Minute)
			w.expectOne(t, fmt.Sprintf("seed %d", seed), 3)
		})
	}
}

func TestWrongTokenKeepsNodesApart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 3, 3)
		defer w.end()
		w.nodes[1].token = w.newToken()
		for _, n := range w.nodes {
			n.start(t)
		}
		rest(time.Minute)
		if got := w.memberships(); len(got) != 0 {
			t.Errorf("%v", got)
		}
		w.nodes[1].crash()
		w.nodes[1].token = w.nodes[0].token
		w.nodes[1].start(t)
		rest(time.Minute)
		w.expectOne(t, "with the right one", 3)
	})
}

// TestLonelyNodeSaysWhy: the operator reads why nothing happens, at once and not twice a second.
func TestLonelyNodeSaysWhy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 2, 2)
		defer w.end()
		var log strings.Builder
		w.nodes[0].log = slog.New(slog.NewTextHandler(&log, nil))
		w.nodes[1].token = w.newToken()
		w.nodes[0].start(t)
		rest(time.Second)
		w.nodes[1].start(t)
		rest(2 * time.Minute)
		w.nodes[0].crash()
		synctest.Wait()
		got := strings.Count(log.String(), "endpoint=node-1:7411")
		if got < 2 || got > 5 || !strings.Contains(log.String(), "token") {
			t.Errorf("%d messages in two minutes:\n%s", got, log.String())
		}
	})
}

func TestJoiningNeedsAnAdminsToken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 4, 3)
		defer w.end()
		for _, n := range w.nodes[:3] {
			n.start(t)
		}
		rest(time.Minute)
		late := w.nodes[3]
		late.start(t)
		rest(time.Minute)
		w.expectOne(t, "with the founders' token", 3)
		late.crash()

		admins := w.newToken()
		w.mu.Lock()
		w.tokens = append(w.tokens, admins)
		w.lossy = true // the answer to Join may get lost, and the token is used up then
		w.mu.Unlock()
		late.token, late.expect = admins, 0
		for range 5 {
			late.start(t)
			rest(300 * time.Millisecond)
			late.crash()
		}
		late.start(t)
		rest(time.Minute)
		w.expectOne(t, "with an admin's", 4)
	})
}

// lone returns a node's meeting that nobody else runs, and the token that it shares.
func lone(t *testing.T) (*world, *form.Meeting) {
	t.Helper()
	w := newWorld(t, 1, 3, 3)
	m, err := form.New(form.Config{
		Path: w.nodes[1].path, Self: w.nodes[1].record, Expect: 3, Token: w.nodes[1].token,
		Peers: w.nodes[1], Cluster: simLog{w.nodes[1]}, Now: time.Now,
	})
	if err != nil {
		t.Fatal(err)
	}
	return w, m
}

// A node that overheard an announcement cannot use it.
func TestReplayedAnnouncement(t *testing.T) {
	w, m := lone(t)
	digest := w.nodes[0].token.Digest()
	a, callee, c := w.nodes[0], w.nodes[1], w.nodes[2]
	heard := &peerv1.AnnounceRequest{
		Node: a.record, Proof: form.Prove(digest, a.address(), callee.address()),
	}
	resp, err := m.Announce(t.Context(), a.address(), heard)
	if err != nil {
		t.Fatal(err)
	}
	for name, r := range map[string]struct {
		from abi.Address
		req  *peerv1.AnnounceRequest
	}{
		"by another node": {c.address(), heard},
		"in another name": {c.address(), &peerv1.AnnounceRequest{Node: c.record, Proof: heard.GetProof()}},
		"meant for another node": {a.address(), &peerv1.AnnounceRequest{
			Node: a.record, Proof: form.Prove(digest, a.address(), c.address()),
		}},
		"the answer, sent back": {a.address(), &peerv1.AnnounceRequest{
			Node: a.record, Proof: resp.GetProof(),
		}},
	} {
		if _, err := m.Announce(t.Context(), r.from, r.req); !errors.Is(err, peer.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// grantRequest is a founder's, who knows the token.
func grantRequest(w *world, nodes []*raftlogv1.NodeRecord, round uint64) *peerv1.GrantRequest {
	proof := form.Prove(w.nodes[0].token.Digest(), w.nodes[0].address(), w.nodes[1].address())
	return &peerv1.GrantRequest{Nodes: nodes, Proof: proof, Round: round}
}

func TestGrantIsChecked(t *testing.T) {
	w, m := lone(t)
	from := w.nodes[0].address()
	records := func(n ...int) (list []*raftlogv1.NodeRecord) {
		for _, i := range n {
			list = append(list, w.nodes[i].record)
		}
		return list
	}
	moved := records(0, 1, 2)
	moved[1] = &raftlogv1.NodeRecord{Address: moved[1].GetAddress(), Endpoint: "old:1", Voter: true}
	for name, nodes := range map[string][]*raftlogv1.NodeRecord{
		"none": nil, "too few": records(0, 1), "without the node": records(0, 2, 2),
		"another order": records(0, 2, 1), "not the first": records(1, 0, 2), "twice": records(0, 1, 1),
		"where it was before": moved,
	} {
		err := m.Grant(t.Context(), from, grantRequest(w, nodes, 1))
		if !errors.Is(err, peer.ErrRefused) {
			t.Errorf("%s: %v", name, err)
		}
	}
	good := grantRequest(w, records(0, 1, 2), 5)
	forged := grantRequest(w, records(0, 1, 2), 5)
	forged.Proof = make([]byte, 32)
	if err := m.Grant(t.Context(), from, forged); !errors.Is(err, peer.ErrRefused) {
		t.Errorf("without the token: %v", err)
	}
	if err := m.Grant(t.Context(), from, good); err != nil {
		t.Fatal(err)
	}
	if err := m.Grant(t.Context(), from, good); err != nil {
		t.Errorf("again: %v", err)
	}
	earlier := grantRequest(w, records(0, 1, 2), 4)
	if err := m.Grant(t.Context(), from, earlier); !errors.Is(err, peer.ErrRefused) {
		t.Errorf("an earlier round: %v", err)
	}
	if !m.Vouches(from) || !m.Vouches(w.nodes[2].address()) || m.Vouches(abi.Address{9}) {
		t.Error("other nodes than those of the promise may make contact")
	}
}

func TestConfigIsChecked(t *testing.T) {
	w := newWorld(t, 1, 1, 1)
	n := w.nodes[0]
	good := form.Config{
		Path: n.path, Self: n.record, Expect: 1, Token: n.token, Peers: n, Cluster: simLog{n},
		Now: time.Now,
	}
	if _, err := form.New(good); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*form.Config){
		"too many":    func(c *form.Config) { c.Expect = 8 },
		"no clock":    func(c *form.Config) { c.Now = nil },
		"no endpoint": func(c *form.Config) { c.Self = &raftlogv1.NodeRecord{Address: c.Self.GetAddress()} },
		"no vote": func(c *form.Config) {
			c.Self = &raftlogv1.NodeRecord{Address: c.Self.GetAddress(), Endpoint: "x:1"}
		},
		"no token": func(c *form.Config) { c.Token, c.Expect = form.Token{}, 3 },
	} {
		cfg := good
		change(&cfg)
		if _, err := form.New(cfg); !errors.Is(err, form.ErrConfig) {
			t.Errorf("%s: %v", name, err)
		}
	}
	cfg := good
	cfg.Self = &raftlogv1.NodeRecord{
		Address: n.record.GetAddress(), Endpoint: "x:1", Voter: true, Region: "north",
	}
	if _, err := form.New(cfg); !errors.Is(err, identity.ErrSignature) {
		t.Errorf("a region without a signature: %v", err)
	}
}

func TestTokenFile(t *testing.T) {
	w := newWorld(t, 1, 1, 1)
	want := w.newToken()
	path := filepath.Join(t.TempDir(), "token")
	write := func(text string, mode os.FileMode) {
		t.Helper()
		if err := errors.Join(os.WriteFile(path, []byte(text), mode), os.Chmod(path, mode)); err != nil {
			t.Fatal(err)
		}
	}
	write(want.Text()+"\n", 0o600)
	if got, err := form.LoadToken(path); err != nil || got != want {
		t.Errorf("%v", err)
	}
	write("\ufeff"+want.Text()+"\r\n", 0o600)
	if got, err := form.LoadToken(path); err != nil || got != want {
		t.Errorf("from an editor of Windows: %v", err)
	}
	for mode, accepted := range map[os.FileMode]bool{
		0o400: true, 0o440: true, 0o640: true, 0o660: false, 0o604: false, 0o644: false, 0o602: false,
	} {
		if err := os.Chmod(path, mode); err != nil {
			t.Fatal(err)
		}
		if _, err := form.LoadToken(path); (err == nil) != accepted ||
			(!accepted && !errors.Is(err, form.ErrToken)) {
			t.Errorf("mode %04o: %v", mode, err)
		}
	}
	if err := os.Chmod(path, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, text := range map[string]string{
		"empty": "", "short": want.Text()[:40], "upper case": strings.ToUpper(want.Text()),
		"two lines": want.Text() + "\n\n", "not hex": want.Text()[:80] + "zz",
		"long": strings.Repeat("x", 2000),
	} {
		write(text, 0o600)
		if _, err := form.LoadToken(path); !errors.Is(err, form.ErrToken) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
