package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// A licence can get notice after IdleMS without use, and be reclaimed NoticeMS later.
const (
	IdleMS   = 180 * ledger.DayMS
	NoticeMS = 30 * ledger.DayMS
)

// usage has the time of a licence's last use, and the end of its notice or 0.
type usage struct{ usedMS, noticeEndsMS int64 }

// NoticeEndsMS returns the time from which a licence can be reclaimed, or 0 if it has no notice.
func (v *View) NoticeEndsMS(id abi.BrainID) int64 { return v.s.standing.usage[id].noticeEndsMS }

// useLicence records a use of a slot, which cancels a notice.
func (s *State) useLicence(id abi.BrainID) {
	if _, ok := s.network.licences[id]; ok && s.level >= level.IdleLicences {
		s.standing.usage[id] = usage{usedMS: s.nowMS}
	}
}

// useAllLicences is called when the times of earlier uses are unknown.
func (s *State) useAllLicences() {
	for id := range s.network.licences {
		s.useLicence(id)
	}
}

// reclaimBrain gives notice to an idle licence, or ends it. Both periods end by the voters' clocks.
// Any signer may do it, since the outcome does not depend on the signer.
func (c *call) reclaimBrain(m *raftlogv1.ReclaimBrain) (effect, *Error) {
	id := abi.BrainID(min(m.GetBrain(), abi.BrainsMax+1))
	l, u := c.network.licences[id], c.standing.usage[id]
	atMS, unsigned := c.checkpointTime(m.GetCheckpoint(), m.GetSignatures())
	switch idleMS := max(l.SinceMS, u.usedMS) + IdleMS; {
	case !c.network.terms.Licences:
		return nil, refuse(CodeNoUnits, "", "slots do not require a licence in this cluster")
	case !id.Valid():
		return nil, refuse(CodeInvalidArgument, "brain", "%d is not a Brain's number", m.GetBrain())
	case c.freeNumber() != 0:
		return nil, refuse(CodeLicenceLocked, "brain", causeNumberFree+": %d", c.freeNumber())
	case unsigned != nil:
		return nil, refuse(CodeLicenceLocked, "checkpoint", "invalid checkpoint: %s", unsigned)
	case l.Released || atMS < u.noticeEndsMS:
		return nil, nil
	case atMS < idleMS:
		const dayMS = 24 * 60 * 60 * 1000
		return nil, refuse(CodeLicenceLocked, "brain", causeLicenceUsed+": %d can get notice in %d days",
			id, (idleMS-atMS+dayMS-1)/dayMS)
	case u.noticeEndsMS == 0:
		return func() {
			c.note("give_notice", "brain", id, "owner", l.Owner)
			// An old checkpoint must not shorten the notice.
			c.standing.usage[id] = usage{u.usedMS, min(max(atMS, c.nowMS), timeMaxMS-NoticeMS) + NoticeMS}
			c.emit(Event{Kind: EventBrain, Brain: id})
		}, nil
	}
	return func() {
		c.note("reclaim_brain", "brain", id, "owner", l.Owner)
		if x, sealed := c.sealAt(id); sealed {
			c.dropSeal(x)
		}
		c.surrender(id, l)
	}, nil
}
