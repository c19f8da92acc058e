package client

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/seals"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// A memberHistory updates the [seenModule] of an open Brain. It is safe for concurrent use.
//
// The author can move a module to any name, so the history belongs to the name that the user gave.
// It is not shared with other names or modules: an old version or a trial may always have had one
// member.
type memberHistory struct {
	client *Client
	name   string

	mu sync.Mutex
	// latest has the members of the last record that was noted.
	latest []abi.Address
	// several repeats the stored mark, which a read-only store would lose.
	several bool
}

// note remembers the members of a record that the Brain has reached, and warns if they have
// changed.
func (h *memberHistory) note(ctx context.Context, record *seal.Signed) {
	earlier := h.update(record)
	if earlier == nil || slices.Equal(earlier, record.Members) || record.Author == h.client.Address() {
		return
	}

	h.client.event(ctx, Event{Phase: phases.MembersChanged, Detail: fmt.Sprintf("the author has "+
		"changed the members of %s from %s to %s; only a member that you require with --signer protects "+
		"you against the author", h.name, members.Join(earlier), members.Join(record.Members))})
}

// update stores the members of a record, and returns the earlier ones if there are any.
func (h *memberHistory) update(record *seal.Signed) (earlier []abi.Address) {
	h.mu.Lock()
	defer h.mu.Unlock()

	earlier = h.latest
	if slices.Equal(earlier, record.Members) {
		return earlier
	}
	h.latest = record.Members
	h.several = h.several || len(record.Members) > 1

	// A store that has pinned the record may be read-only by now, which must not stop a question.
	_ = connection.UpdateTable(h.client.conn, connection.SealsFile,
		func(pins map[string]seals.Pin) (bool, error) {
			key := record.Cluster + "/" + h.name
			pin := pins[key]
			seen, known := pin.Modules[record.Subject]

			stored := seen.Members
			if !known {
				stored = pin.Modules[pin.LatestModule].Members
				pin.LatestModule = record.Subject
			}
			if earlier == nil {
				earlier = stored
			}
			if known && slices.Equal(stored, record.Members) {
				return false, nil
			}

			if pin.Modules == nil {
				pin.Modules = make(map[abi.Digest]seals.SeenModule)
			}
			seen.Members = record.Members
			seen.Several = seen.Several || len(record.Members) > 1
			pin.Modules[record.Subject] = seen
			pins[key] = pin
			return true, nil
		})
	return earlier
}

// hadSeveral reports whether this client has seen more than one member for a record's name, or for
// its module under the name that the user gave.
func (h *memberHistory) hadSeveral(record *seal.Signed) (bool, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.client.conn.PinsMu.Lock()
	defer h.client.conn.PinsMu.Unlock()

	pins, err := connection.ReadTable[seals.Pin](h.client.conn.Store, connection.SealsFile)
	if err != nil {
		return false, err
	}

	byName := pins[record.Cluster+"/"+record.Name].Several
	byModule := h.several || pins[record.Cluster+"/"+h.name].Modules[record.Subject].Several
	return byName || byModule, nil
}

// checkAlone returns an error unless the user accepts the word of a seal's only member. A user who
// has seen several members has not agreed to that.
func (b *Brain) checkAlone(s *seal.Signed) error {
	cause := "has only one member, so no second one checks its answers"
	if !b.sealed.twoSigners {
		several, err := b.sealed.history.hadSeveral(s)
		if !several {
			return err
		}
		cause = "had several members and now has one"
	}

	return base.Explain(fmt.Errorf("%w: %s %s; to trust that member alone, retry with --one-node",
		ErrRefused, s.Name, cause), ProblemOneNode, "seal", s.Name)
}
