package service

import (
	"context"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// auditListedMax is how many records one answer has.
	auditListedMax = 1000
)

// locate has a command say where its request came in, if the audit log may name it. Clients are not
// administrators: their network addresses are in no log.
func (c *base) locate(cmd *raftlogv1.Command, caller api.Caller) {
	if !state.Audited(cmd.GetType()) {
		return
	}
	// A log that is closed takes no command either.
	_ = c.Raft.ReadStale(func(v *state.View) error {
		held := v.Roles(caller.Address)
		if v.Level() >= level.AuditLog && (held.Has(state.RoleAdmin) || held.Has(state.RoleAuthor)) {
			self := c.Self()
			cmd.Origin = &raftlogv1.Origin{Node: self[:], Remote: caller.Remote}
		}
		return nil
	})
	if o := cmd.GetOrigin(); len(o.GetRemote()) > state.RemoteBytesMax {
		o.Remote = o.GetRemote()[:state.RemoteBytesMax]
	}
}

// note has the audit log name what an admin does that is no command by itself.
func (c *base) note(
	ctx context.Context, caller api.Caller, what *raftlogv1.NoteAction,
) error {
	audited := false
	err := c.read(ctx, func(v *state.View) error {
		audited = v.Level() >= level.AuditLog
		return nil
	})
	if err != nil || !audited {
		return err
	}
	if caller, err = c.inLogTime(caller); err != nil {
		return refusal(err)
	}
	_, err = proposeFor(ctx, c, caller, what)
	return err
}

// ListAuditRecords implements NodeService.
func (b *Nodes) ListAuditRecords(
	ctx context.Context, req *cerberusv1.ListAuditRecordsRequest,
) (*cerberusv1.ListAuditRecordsResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	if err := b.needLevel(ctx, level.AuditLog); err != nil {
		return nil, err
	}
	limit := int(req.GetLimit())
	if limit == 0 {
		limit = auditListedMax
	}
	out := &cerberusv1.ListAuditRecordsResponse{}
	err := b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleAdmin); err != nil {
			return err
		}
		list, latest := v.Audit(req.GetAfter(), limit)
		out.Latest = latest
		for _, r := range list {
			out.Records = append(out.Records, protoAuditRecord(&r))
		}
		return nil
	})
	return out, err
}

func protoAuditRecord(r *state.AuditRecord) *cerberusv1.AuditRecord {
	out := &cerberusv1.AuditRecord{
		Number: r.Number, TimeMs: r.TimeMS, Signer: r.Signer[:], Action: r.Action, Remote: r.Remote,
	}
	if !r.Node.IsZero() {
		out.Node = r.Node[:]
	}
	for _, d := range r.Details {
		out.Details = append(out.Details, &cerberusv1.AuditDetail{Name: d.Name, Value: d.Value})
	}
	return out
}
