package pulse

import (
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// IsMember reports whether a node belongs to this node's cluster, as far as this one knows.
func (p *Pulse) IsMember(a abi.Address) bool {
	member, _ := p.standing(a)
	return member
}

// IsVoter reports whether a node is to vote in this node's cluster, as far as this one knows.
// Others get the log and write none: they may be strangers' machines.
func (p *Pulse) IsVoter(a abi.Address) bool {
	_, votes := p.standing(a)
	return votes
}

// standing looks a node up. While this one has no leader its state may be older than the other's
// vote, and what other voters say counts, too. Until it is ready for the first time, so does raft's
// own list, and who votes as it was told when it joined.
func (p *Pulse) standing(a abi.Address) (member, votes bool) {
	err := p.Raft.ReadStale(func(v *state.View) error {
		var record state.Node
		record, member = v.Node(a)
		votes = record.Voter
		return nil
	})
	if err != nil || votes {
		return member, votes
	}
	if p.told.has(a) {
		return true, true
	}
	if p.Booted() {
		return member, false
	}
	if p.Vouches(a) {
		return true, true
	}
	for _, m := range p.Raft.Members().List() {
		if m.Address == a {
			return true, m.Voter
		}
	}
	return member, false
}

// hearsay is who votes in the cluster as other voters say, while this node has no leader. One that
// joined while this node was away may lead now, and this node's own state takes it for a stranger.
type hearsay struct {
	mu     sync.Mutex
	voters map[abi.Address]bool
}

func (h *hearsay) add(voters []abi.Address) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.voters == nil {
		h.voters = make(map[abi.Address]bool)
	}
	for _, v := range voters {
		h.voters[v] = true
	}
}

func (h *hearsay) forget() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.voters = nil
}

func (h *hearsay) has(a abi.Address) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.voters[a]
}
