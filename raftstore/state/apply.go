package state

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Response is the result of a command. It is recorded, without its message, and returned again
// when the request is retried.
type Response struct {
	// Index is the index of the entry that took effect. For a retry it is that of the original.
	Index Index
	// Code is CodeOK, or why the command was refused.
	Code Code
	// Field and Message explain a refusal; see [Error].
	Field   string
	Message string
	// Brain is the slot of a registration.
	Brain abi.BrainID
	// Task is the task of a task's command. For SubmitTask it may be an earlier task that
	// the same idempotency key names.
	Task abi.TaskID
	// Fence is the fencing token that LeaseTask returns: the entry's index. For a command that
	// moves units it identifies the receipt; see [Response.Receipt].
	Fence Index
	// Count is the number of records that an expiring or pruning command touched.
	Count uint32
	// Existing reports that the state already matched the command, so nothing changed.
	Existing bool
	// Replayed is set when the same request was applied before, at Index.
	Replayed bool
}

// Err returns nil for CodeOK and an [*Error] otherwise.
func (r Response) Err() error {
	if r.Code == CodeOK {
		return nil
	}
	return &Error{Code: r.Code, Field: r.Field, Message: r.Message}
}

// Receipt returns the number of the receipt that a command wrote, if it moved units.
func (r Response) Receipt() (number uint64, moved bool) {
	if r.Fence == 0 || r.Task != (abi.TaskID{}) {
		return 0, false
	}
	return uint64(r.Fence) - 1, true
}

// call is the application of one entry.
type call struct {
	*State
	cmd    *command
	signer abi.Address
	resp   Response
	events []Event
	// record is the entry's audit record, or nil.
	record *AuditRecord
	// dryRun asks for the checks of a command without its effect.
	dryRun bool
}

// emit appends an event of this entry.
func (c *call) emit(e Event) {
	e.Index = c.index
	c.events = append(c.events, e)
}

// Apply applies the entry at an index, which must be greater than every earlier index. It accepts
// any bytes and refuses those that are not a command. The exception is an entry that raises the
// level above [Level]; see [State.Err]. A refused command changes only the index, the time and the
// request table; a refused verdict is also counted. The new time may end a day or an outage.
func (s *State) Apply(index Index, entry []byte) (Response, []Event) {
	if index <= s.index {
		return refusal(index, refuse(CodeUndecodable, "index", "entry %d was already applied",
			index)), nil
	}
	if err := s.Err(); err != nil {
		return refusal(index, refuse(CodeUnsupported, "level", "%s", err)), nil
	}
	s.index = index
	cmd, refused := decodeCommand(entry, s.level)
	if refused != nil {
		return refusal(index, refused), nil
	}
	gap := cmd.logTimeMS - s.nowMS
	if s.nowMS = max(s.nowMS, cmd.logTimeMS); gap > OutageMS {
		s.excuseAssignments(shift{s.nowMS, s.nowMS})
	}
	c := &call{State: s, cmd: &cmd, signer: cmd.key.signer, resp: Response{Index: index}}
	if s.level >= level.Network {
		c.endDay()
	}
	s.requests.forget(s.nowMS)
	if seen, ok := s.requests.get(cmd.key); ok {
		if seen.digest != cmd.digest {
			return refusal(index, refuse(CodeNonceReused, "nonce",
				"the nonce belongs to another request")), nil
		}
		return seen.replay(), nil
	}
	if refused := s.checkRequest(&cmd); refused != nil && !s.setsTime(&cmd) {
		return refusal(index, refused), nil
	}
	if refused := c.dispatch(&cmd); refused != nil {
		c.resp, c.events = refusal(index, refused), nil
		if refused.Code == CodeNotSigned {
			// Recording a forged request would use up the nonce of its claimed signer.
			return c.resp, nil
		}
	} else if c.record != nil && !c.resp.Existing {
		s.audit.add(c.record, &cmd)
	}
	if s.Err() != nil {
		return c.resp, nil // must not be mistaken for the cluster's response
	}
	if s.setsTime(&cmd) && s.checkRequest(&cmd) != nil {
		return c.resp, c.events // the table holds only requests that are valid at log time
	}
	s.requests.add(&request{
		key: cmd.key, digest: cmd.digest, expiryMS: cmd.expiryMS, response: c.resp,
	})
	return c.resp, c.events
}

func refusal(index Index, e *Error) Response {
	return Response{Index: index, Code: e.Code, Field: e.Field, Message: e.Message}
}

// checkRequest refuses a request that has expired or cannot be recorded. Such a request leaves no
// trace, so it can be retried.
func (s *State) checkRequest(cmd *command) *Error {
	switch {
	case cmd.expiryMS < s.nowMS:
		return refuse(CodeRequestExpired, "expiry_ms", "the request expired %d ms ago",
			s.nowMS-cmd.expiryMS)
	case s.forgottenRequest(cmd):
		return refuse(CodeRequestExpired, "expiry_ms",
			"the request may have been applied before log time was set back")
	case cmd.expiryMS > s.nowMS+RequestTTLMaxMS:
		return refuse(CodeInvalidArgument, "expiry_ms",
			"the request expires in %d ms, the limit is %d", cmd.expiryMS-s.nowMS,
			RequestTTLMaxMS)
	case s.requests.len() >= s.share(cmd.key.signer, RequestsMax):
		return refuse(CodeRequestTableFull, "", "the request table is full with %d requests",
			s.requests.len())
	}
	return nil
}

// dispatch applies the body with the handler that the command table lists for its type.
func (c *call) dispatch(cmd *command) *Error {
	if c.clusterID == "" && cmd.kind != raftlogv1.CommandType_COMMAND_TYPE_BOOTSTRAP {
		return refuse(CodeNotBootstrapped, "", "the cluster has no id yet")
	}
	r, ok := commandIndex().byKind[cmd.kind]
	if !ok || r.level > c.level {
		return unknownType(cmd.kind)
	}
	err := r.apply(c, cmd.body)
	// A raise beyond this binary's level stops the replica, and keeps its own refusal.
	if err != nil && r.has(unknownAtLevel0) && c.level == 0 && c.beyond == 0 {
		return unknownType(cmd.kind)
	}
	return err
}
