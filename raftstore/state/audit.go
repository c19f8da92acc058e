package state

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

const (
	// snapshotAudit is the first snapshot version with the audit log.
	snapshotAudit = snapshotClustered + level.AuditLog

	// AuditMax is the number of audit records kept for admins, and separately for all other
	// signers, so that an author cannot evict an admin's records by registering many modules.
	AuditMax = 4096
	// auditDetailsMax bounds the details of a record, auditTextMax a detail's value.
	auditDetailsMax = 16
	auditTextMax    = EndpointBytesMax
	// RemoteBytesMax bounds the network address of a caller.
	RemoteBytesMax = 64
)

// AuditRecord is an administrative command that changed something.
type AuditRecord struct {
	// Number is the record's sequence number, from 1. Evicted records count too.
	Number uint64
	// TimeMS is the log time of the entry.
	TimeMS int64
	Signer abi.Address
	// Admin reports whether the signer was an admin at the time.
	Admin bool
	// Action is the name of the operation, and Details lists its arguments.
	Action  string
	Details []AuditDetail
	// Node received the call; zero if that is not known. Remote is the caller's network address as
	// that node saw it, or empty.
	Node   abi.Address
	Remote string
}

// AuditDetail is a named argument of an [AuditRecord]. Names are unique within a record.
type AuditDetail struct{ Name, Value string }

// auditLog has the latest records, in the order of their numbers. A record is never changed, and
// neither is a list that was copied.
type auditLog struct {
	latest  uint64
	records []*AuditRecord
}

// add appends the record of a command.
func (l *auditLog) add(r *AuditRecord, cmd *command) {
	r.Remote = cmd.origin.remote
	copy(r.Node[:], cmd.origin.node)
	l.append(r)
}

// append numbers a record and appends it. If the log is full, the oldest of the same kind is
// evicted.
func (l *auditLog) append(r *AuditRecord) {
	l.latest++
	r.Number = l.latest
	count, oldest := 0, -1
	for i, old := range l.records {
		if old.Admin == r.Admin {
			if count++; oldest < 0 {
				oldest = i
			}
		}
	}
	if count >= AuditMax {
		l.records = slices.Concat(l.records[:oldest], l.records[oldest+1:])
	}
	l.records = append(l.records, r)
}

// note prepares the audit record that is written if the command changes the state. The pairs are
// names and values. Their wording is part of the state and must never change.
func (c *call) note(action string, pairs ...any) {
	if c.level < level.AuditLog {
		return
	}
	c.record = &AuditRecord{
		TimeMS: c.nowMS, Signer: c.signer, Admin: c.may(c.signer, RoleAdmin), Action: action,
	}
	for i := 0; i+1 < len(pairs); i += 2 {
		if value := auditText(fmt.Sprint(pairs[i+1])); value != "" {
			c.record.Details = append(c.record.Details, AuditDetail{fmt.Sprint(pairs[i]), value})
		}
	}
}

// auditText truncates a value and restricts it to printable ASCII, which is the same in every
// version of Unicode.
func auditText(s string) string {
	b := []byte(s[:min(len(s), auditTextMax)])
	for i := range b {
		if b[i] < ' ' || b[i] > '~' {
			b[i] = '?'
		}
	}
	return string(b)
}

// noteFor calls note unless the signer is the owner. Changes to one's own resources are not
// audited.
func (c *call) noteFor(owner abi.Address, action string, pairs ...any) {
	if c.signer != owner {
		c.note(action, append(pairs, "owner", owner)...)
	}
}

// noteAction audits an administrative action that has no command of its own.
func (c *call) noteAction(m *raftlogv1.NoteAction) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	switch m.GetAction() {
	case raftlogv1.Action_ACTION_MAKE_BACKUP:
		if len(m.GetSubject()) > 0 {
			return refuse(CodeInvalidArgument, "subject", "a new backup has no digest yet")
		}
		c.note("make_backup")
	case raftlogv1.Action_ACTION_RESTORE_BACKUP:
		d, err := parseDigest("subject", m.GetSubject())
		if err != nil {
			return err
		}
		c.note("restore_backup", "digest", d)
	case raftlogv1.Action_ACTION_TRANSFER_LEADERSHIP:
		if len(m.GetSubject()) == 0 {
			c.note("transfer_leadership")
			return nil
		}
		who, err := parseAddress("subject", m.GetSubject())
		if err != nil {
			return err
		}
		c.note("transfer_leadership", "node", who)
	case raftlogv1.Action_ACTION_UNSPECIFIED:
		fallthrough
	default:
		return refuse(CodeInvalidArgument, "action", "action %d is unknown", m.GetAction())
	}
	return nil
}

// KeepAudit copies the cluster's audit log into a state restored from a backup, so that records
// written since the backup survive.
func (s *State) KeepAudit(from *Frozen) {
	if s.level >= level.AuditLog && from.audit.latest > 0 {
		s.audit = from.audit
	}
}

// Audit returns at most limit records with numbers above after, the oldest first, and the number
// of the latest record that there is.
func (v *View) Audit(after uint64, limit int) (list []AuditRecord, latest uint64) {
	for _, r := range v.s.audit.records {
		if r.Number > after && len(list) < limit {
			c := *r
			c.Details = slices.Clone(r.Details)
			list = append(list, c)
		}
	}
	return list, v.s.audit.latest
}

// Audited reports whether the audit log may record user-signed commands of this type. Only such
// commands carry the caller's network address into the log.
func Audited(kind raftlogv1.CommandType) bool {
	return !commandIndex().byKind[kind].has(unaudited)
}

// roleWords returns a node's duties as a comma-separated list.
func roleWords(voter, miner, validator bool) string {
	var words []string
	for _, r := range []struct {
		has  bool
		word string
	}{{voter, "voter"}, {miner, "miner"}, {validator, "validator"}} {
		if r.has {
			words = append(words, r.word)
		}
	}
	return strings.Join(words, ",")
}

// valid reports whether the origin is well formed. The zero value is valid.
func (o origin) valid() bool {
	return (len(o.node) == 0 && o.remote == "" ||
		len(o.node) == abi.AddressBytes && !isZero(o.node)) && validRemote(o.remote)
}

// validRemote reports whether a text can be the network address of a caller: it is shown to people.
func validRemote(s string) bool {
	return len(s) <= RemoteBytesMax &&
		!slices.ContainsFunc([]byte(s), func(b byte) bool { return b <= ' ' || b > '~' })
}

// check returns ErrSnapshot for a log that no commands lead to.
func (l *auditLog) check() error {
	kinds := map[bool]int{}
	last := uint64(0)
	for _, r := range l.records {
		kinds[r.Admin]++
		if r.Number <= last || r.Number > l.latest || r.Signer.IsZero() || r.TimeMS <= 0 ||
			!abi.ValidName(r.Action) || !validRemote(r.Remote) || (r.Remote != "" && r.Node.IsZero()) {
			return broken("audit record %d has invalid fields", r.Number)
		}
		last = r.Number
		names := map[string]bool{}
		for _, d := range r.Details {
			if !abi.ValidName(d.Name) || names[d.Name] || auditText(d.Value) != d.Value {
				return broken("audit record %d has invalid details", r.Number)
			}
			names[d.Name] = true
		}
	}
	if kinds[true] > AuditMax || kinds[false] > AuditMax || last != l.latest {
		return broken("the audit log has %d records up to %d of %d", len(l.records), last, l.latest)
	}
	return nil
}

func (l *auditLog) code(c *coder) {
	if c.version < snapshotAudit {
		return
	}
	c.u64(&l.latest)
	list(c, &l.records, 2*AuditMax, pointer(func(c *coder, r *AuditRecord) {
		c.u64(&r.Number)
		c.time(&r.TimeMS)
		c.fixed(r.Signer[:])
		c.boolean(&r.Admin)
		c.str(&r.Action, abi.NameBytesMax)
		list(c, &r.Details, auditDetailsMax, func(c *coder, d *AuditDetail) {
			c.str(&d.Name, abi.NameBytesMax)
			c.str(&d.Value, auditTextMax)
		})
		c.fixed(r.Node[:])
		c.str(&r.Remote, RemoteBytesMax)
	}))
}
