package form_test

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// TestFoundersLevel: every founder knows what all founders know, whoever found whom.
func TestFoundersLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 3, 3)
		defer w.end()
		var all []abi.Address
		for i, n := range w.nodes {
			n.level = []uint32{4, 2, 3}[i]
			all = append(all, n.address())
			n.start(t)
		}
		rest(time.Minute)
		w.expectOne(t, "of three levels", 3)
		for i, n := range w.nodes {
			if got := n.meeting.Level(all); got != 2 {
				t.Errorf("node %d: level %d", i, got)
			}
			if got := n.meeting.Level(append(all, abi.Address{9})); got != 0 {
				t.Errorf("node %d: level %d with a node that nobody met", i, got)
			}
		}
	})
}

// TestJoiningNeedsTheLevel: a node whose program is too old is told so, and its token stays good.
func TestJoiningNeedsTheLevel(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1, 4, 3)
		defer w.end()
		for _, n := range w.nodes[:3] {
			n.start(t)
		}
		rest(time.Minute)
		late := w.nodes[3]
		var said strings.Builder
		w.mu.Lock()
		w.raised = 2
		late.token, late.expect, late.level = w.newToken(), 0, 1
		late.log = slog.New(slog.NewTextHandler(&said, nil))
		w.tokens = append(w.tokens, late.token)
		w.mu.Unlock()
		late.start(t)
		rest(time.Minute)
		w.expectOne(t, "with an old program", 3)
		late.crash()
		synctest.Wait()
		if !strings.Contains(said.String(), "the cluster has level 2 and this node's binary supports 1") {
			t.Errorf("the node does not say why: %s", said.String())
		}
		late.level = 2
		late.start(t)
		rest(time.Minute)
		w.expectOne(t, "with a new one", 4)
	})
}
