package state

import raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"

// fields returns pointers to the fields, in the order of their numbers in raftlog.v1.Policy,
// which begin with 1.
func (p *Policy) fields() []any {
	return []any{
		&p.LiveTasksPerClientMax, &p.LiveTasksMax, &p.AttemptsMax, &p.BlobBytesPerOwnerMax,
		&p.OpenClients, &p.VerdictQuorum, &p.ProofDeadlineMS, &p.VerdictDeadlineMS,
		&p.ProofAttemptsMax, &p.BlobCopies, &p.QueueDeadlineMS,
	}
}

// with returns the policy with some fields of another one, by their numbers; with all of them if
// none is named.
func (p Policy) with(next Policy, changed []uint32) (Policy, *Error) {
	if len(changed) == 0 {
		return next, nil
	}
	to, from := p.fields(), next.fields()
	for i, number := range changed {
		if number == 0 || int(number) > len(to) || (i > 0 && changed[i-1] >= number) {
			return p, refuse(CodeInvalidArgument, "changed", "field number %d is unknown or out of order",
				number)
		}
		copyField(to[number-1], from[number-1])
	}
	return p, nil
}

// copyField copies one policy field through pointers. It returns whether the value changed, and the
// new value.
func copyField(to, from any) (changed bool, now any) {
	switch v := from.(type) {
	case *bool:
		return assign(to, *v), *v
	case *uint32:
		return assign(to, *v), *v
	case *uint64:
		return assign(to, *v), *v
	case *int64:
		return assign(to, *v), *v
	}
	return false, nil
}

func assign[T comparable](to any, v T) (changed bool) {
	p, ok := to.(*T)
	if !ok || *p == v {
		return false
	}
	*p = v
	return true
}

// policyNames are the names of the fields in the public API, in the same order.
func policyNames() []string {
	return []string{
		"live_tasks_per_client_max", "live_tasks_max", "attempts_max", "blob_bytes_per_owner_max",
		"open_to_clients", "verdict_quorum", "proof_deadline_ms", "verdict_deadline_ms",
		"proof_attempts_max", "blob_copies", "queue_deadline_ms",
	}
}

// notePolicy has the audit log name the fields that change, with their new values.
func (c *call) notePolicy(next Policy) {
	var changes []any
	before := c.policy // a copy
	to, from := before.fields(), next.fields()
	for i, name := range policyNames() {
		if changed, now := copyField(to[i], from[i]); changed {
			changes = append(changes, name, now)
		}
	}
	c.note("change_policy", changes...)
}

// setPolicy replaces the policy, or the fields that an admin names, so that concurrent changes to
// different fields do not overwrite each other.
func (c *call) setPolicy(m *raftlogv1.SetPolicy) *Error {
	if err := c.need(RoleAdmin); err != nil {
		return err
	}
	if err := c.needSigned(); err != nil {
		return err
	}
	next, err := parsePolicy(m.GetPolicy())
	if err != nil {
		return err
	}
	policy, err := c.policy.with(next, m.GetChanged())
	if err != nil {
		return err
	}
	c.notePolicy(policy)
	c.resp.Existing = policy == c.policy
	c.policy = policy
	c.emit(Event{Kind: EventAccess})
	return nil
}
