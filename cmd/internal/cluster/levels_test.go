package cluster

import (
	"strings"
	"testing"

	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestWhoHoldsTheLevelBack: what an operator reads depends on what the leader has heard.
func TestWhoHoldsTheLevelBack(t *testing.T) {
	node := func(known uint32, version string) *cerberusv1.Node {
		return &cerberusv1.Node{
			Address: make([]byte, 20), Endpoint: version + ":1", Alive: true, LevelKnown: known,
			Version: version,
		}
	}
	leads := func(n *cerberusv1.Node) *cerberusv1.Node {
		n.Leader = true
		return n
	}
	silent := node(2, "c")
	silent.Alive = false
	for name, c := range map[string]struct {
		level, known uint32
		nodes        []*cerberusv1.Node
		want         string
	}{
		"the newest": {2, 2, []*cerberusv1.Node{leads(node(2, "a")), node(2, "b")}, "2"},
		"all ready": {
			0, 2,
			[]*cerberusv1.Node{leads(node(2, "a")), node(2, "b")},
			"0; all nodes are ready for 2: `cerberus cluster upgrade`",
		},
		"all ready for the next": {
			0, 2,
			[]*cerberusv1.Node{leads(node(2, "a")), node(1, "b")},
			"0; all nodes are ready for 1: `cerberus cluster upgrade`",
		},
		"one behind": {
			1, 2,
			[]*cerberusv1.Node{leads(node(2, "a")), node(1, "b")},
			"1; not ready for 2: 0x" + strings.Repeat("0", 40) + " (b:1) has program b, which knows level 1",
		},
		"one silent": {
			1, 2,
			[]*cerberusv1.Node{leads(node(2, "a")), silent},
			"1; not ready for 2: 0x" + strings.Repeat("0", 40) + " (c:1) is silent",
		},
	} {
		l := NewLevels(&cerberusv1.GetStatusResponse{Level: c.level, LevelKnown: c.known}, c.nodes)
		if got := l.String(); got != c.want {
			t.Errorf("%s: %s", name, got)
		}
		if blocked := l.Blocked() != nil; blocked != strings.Contains(c.want, "not ready") {
			t.Errorf("%s: blocked: %t", name, blocked)
		}
	}
}
