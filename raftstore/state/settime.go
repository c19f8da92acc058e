package state

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/typed"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// AheadMaxMS is how far log time may be ahead of the true time before it counts as wrong.
	AheadMaxMS = 60 * 1000
	// CallLifeMaxMS bounds how far ahead of the true time a client's call expires.
	CallLifeMaxMS = callPauseMS
	// rewindsMax bounds how often log time can be set back.
	rewindsMax = 1024
	// snapshotRewinds is the first snapshot version that records when log time was set back.
	snapshotRewinds = snapshotClustered + level.TimeRepair
)

// Rewind records that an admin set log time back.
type Rewind struct {
	// ToMS is the new log time.
	ToMS int64
	// ForgottenMS is the latest expiry of a client's call that the request table had dropped.
	ForgottenMS int64
	// Receipts is how many receipts there were.
	Receipts uint64
}

// Rewinds lists the corrections of log time, the oldest first.
type Rewinds []Rewind

// Rewinds returns the corrections of log time. The caller must not change them.
func (v *View) Rewinds() Rewinds { return slices.Clip(v.s.network.rewinds) }

// Date returns the corrected form of a time in the receipt with the given number. A receipt cannot
// change, but it is no later than a correction that followed it.
func (list Rewinds) Date(receipt uint64, ms int64) int64 {
	for _, r := range list {
		if receipt < r.Receipts {
			ms = min(ms, r.ToMS)
		}
	}
	return ms
}

// setsTime reports whether a command is a SetTime, which log time does not expire.
func (s *State) setsTime(cmd *command) bool {
	return cmd.kind == raftlogv1.CommandType_COMMAND_TYPE_SET_TIME && s.level >= level.TimeRepair
}

// setTime moves log time back, and with it every time in the state that the wrong one produced.
func (c *call) setTime(m *raftlogv1.SetTime) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.checkTimeSigned(m); err != nil {
		return err
	}
	to, from, done := m.GetTimeMs(), m.GetFromMs(), len(c.network.rewinds)
	switch {
	case to <= 0 || to > timeMaxMS:
		return refuse(CodeInvalidArgument, "time_ms", "%d is not a valid time", to)
	case c.nowMS <= to+AheadMaxMS:
		c.resp.Existing = true
		return nil
	case int(m.GetCorrections()) != done || from > c.nowMS || from < c.nowMS-CallLifeMaxMS:
		return refuse(CodeRequestExpired, "from_ms", "log time has changed since the request was made")
	case m.GetForgottenMs() < 0 || m.GetForgottenMs() > to+RequestTTLMaxMS:
		return refuse(CodeInvalidArgument, "forgotten_ms", "%d is not within %d ms after time_ms",
			m.GetForgottenMs(), RequestTTLMaxMS)
	case done >= rewindsMax:
		return refuse(CodeInvalidArgument, "corrections", "log time was set back %d times", done)
	}
	from = c.nowMS
	c.rewind(to)
	c.network.rewinds = append(slices.Clip(c.network.rewinds), Rewind{
		ToMS: to, ForgottenMS: m.GetForgottenMs(), Receipts: c.network.journal.size,
	})
	// The leader reports forgotten_ms, and is not trusted with other people's units.
	c.network.restoredMS = to
	c.note("set_time", "from_ms", from, "to_ms", to)
	return nil
}

// checkTimeSigned is needSigned for a SetTime. It does not depend on log time.
func (c *call) checkTimeSigned(m *raftlogv1.SetTime) *Error {
	if c.network.terms.Free() {
		return nil
	}
	body, err := proto.MarshalOptions{Deterministic: true}.Marshal(&raftlogv1.SetTime{
		TimeMs: m.GetTimeMs(), FromMs: m.GetFromMs(), Corrections: m.GetCorrections(),
	})
	if err != nil {
		return refuse(CodeUndecodable, "", "the SetTime is malformed")
	}
	return verifySigned(c.clusterID, c.cmd, &typed.Administer{
		Command: uint64(c.cmd.kind), Body: abi.SumDigest(body),
	}, c.cmd.signature, NonceBytesMin)
}

// forgottenRequest reports whether a request may have been applied and dropped from the table
// before log time was set back. The commands of members are exempt: only they and the leader can
// propose those, and both could make new ones.
func (s *State) forgottenRequest(cmd *command) bool {
	if len(s.network.rewinds) == 0 || s.nodes[cmd.key.signer] != nil {
		return false
	}
	// A correction to a time that was still wrong is superseded by the next one.
	return cmd.expiryMS <= s.network.rewinds[len(s.network.rewinds)-1].ForgottenMS
}

// keepRewinds adds to a restored state the corrections since its backup, so that neither they nor
// the calls that they keep out can be replayed.
func (s *State) keepRewinds(from *Frozen) {
	n := &s.network
	for _, r := range from.network.rewinds[min(len(n.rewinds), len(from.network.rewinds)):] {
		r.Receipts = min(r.Receipts, n.journal.size)
		n.rewinds = append(slices.Clip(n.rewinds), r)
	}
}

// CallExpiries finds, in the entries of a log, the value for SetTime.forgotten_ms. The zero value
// with NowMS set is ready for the log's first entry.
type CallExpiries struct {
	// NowMS is the true time.
	NowMS int64

	firstMS, logMS int64
	// latest holds, by signer, the latest expiry of a call that is still valid at NowMS.
	latest map[abi.Address]int64
}

// Add reads the next entry.
func (x *CallExpiries) Add(entry []byte) {
	for _, raw := range SplitCommands(entry) {
		cmd, refused := decodeCommand(raw, Level)
		if refused != nil {
			continue
		}
		if x.logMS = max(x.logMS, cmd.logTimeMS); x.firstMS == 0 {
			x.firstMS, x.latest = cmd.logTimeMS, map[abi.Address]int64{}
		}
		switch cmd.kind {
		case raftlogv1.CommandType_COMMAND_TYPE_SET_TIME:
			x.logMS = 0 // it may have set log time back
		case raftlogv1.CommandType_COMMAND_TYPE_ACT: // refused as after a restore
		case raftlogv1.CommandType_COMMAND_TYPE_RAISE_LEVEL: // has no effect a second time
		default:
			if cmd.expiryMS >= max(x.logMS, x.NowMS) && cmd.expiryMS <= x.NowMS+CallLifeMaxMS+AheadMaxMS {
				x.latest[cmd.key.signer] = max(x.latest[cmd.key.signer], cmd.expiryMS)
			}
		}
	}
}

// Latest returns the latest expiry of a client's call that may have been applied and is still
// valid, or 0. whole says that the log had lost no entries to a snapshot. If it had, and the rest
// is too recent to tell, Latest returns the latest expiry that a call can have.
func (x *CallExpiries) Latest(v *View, whole bool) int64 {
	if !whole && (x.firstMS == 0 || x.firstMS > x.NowMS-CallLifeMaxMS-AheadMaxMS) {
		return x.NowMS + CallLifeMaxMS
	}
	var latest int64
	for who, expiry := range x.latest {
		if v.s.nodes[who] == nil {
			latest = max(latest, expiry)
		}
	}
	return latest
}

// rewindsFollow is set in the encoded time of the last restore if a list of rewinds follows it.
// States of the same version that were written before there were rewinds stay valid that way.
const rewindsFollow = 1 << 63

// codeRewinds codes the time of the last restore, and the rewinds if there are any.
func (n *network) codeRewinds(c *coder) {
	word := uint64(n.restoredMS)
	if len(n.rewinds) > 0 && c.version >= snapshotRewinds {
		word |= rewindsFollow
	}
	c.u64(&word)
	follow := word&rewindsFollow != 0 && c.version >= snapshotRewinds
	if follow {
		word &^= rewindsFollow
	}
	if word > timeMaxMS {
		c.failf("%d is not a valid time", word)
		return
	}
	if c.reading {
		n.restoredMS = int64(word)
	}
	if !follow {
		return
	}
	list(c, (*[]Rewind)(&n.rewinds), rewindsMax, func(c *coder, r *Rewind) {
		c.time(&r.ToMS)
		c.time(&r.ForgottenMS)
		c.u64(&r.Receipts)
	})
	if c.err == nil && len(n.rewinds) == 0 {
		c.failf("the list of corrections of log time is empty")
	}
}
