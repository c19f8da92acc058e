package state

import (
	"fmt"
	"reflect"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Request identifies a signed request inside a command.
type Request struct {
	// Signer is the address that signed the request.
	Signer abi.Address
	// Nonce is 16 to 32 bytes that the signer never uses twice.
	Nonce []byte
	// ExpiryMS is the log time after which the request is refused.
	ExpiryMS int64
}

// Body is the set of messages that a command can carry. Each has a row in the command table.
type Body interface {
	*raftlogv1.Bootstrap | *raftlogv1.SetRole | *raftlogv1.SetPolicy |
		*raftlogv1.CommitBlob | *raftlogv1.ForgetBlob | *raftlogv1.ExpireBlobs |
		*raftlogv1.RegisterModule | *raftlogv1.ActivateModule | *raftlogv1.RetireBrain |
		*raftlogv1.SubmitTask | *raftlogv1.LeaseTask | *raftlogv1.FinishTask |
		*raftlogv1.FailTask | *raftlogv1.CancelTask | *raftlogv1.ExpireLeases |
		*raftlogv1.PruneTasks | *raftlogv1.SetSetup | *raftlogv1.AttestTask |
		*raftlogv1.JudgeTask | *raftlogv1.AddToken | *raftlogv1.JoinNode |
		*raftlogv1.ChangeNode | *raftlogv1.RemoveNode | *raftlogv1.ReleaseNode |
		*raftlogv1.HoldBlobs | *raftlogv1.RevokeBlob | *raftlogv1.SetBrainQuorum |
		*raftlogv1.RemoveTask | *raftlogv1.IssueChallenge | *raftlogv1.AnswerChallenge |
		*raftlogv1.SettleChallenge | *raftlogv1.RaiseLevel | *raftlogv1.NoteAction |
		*raftlogv1.PublishLibrary | *raftlogv1.RemoveLibrary |
		*raftlogv1.Act | *raftlogv1.SetNetwork | *raftlogv1.IssueUnits | *raftlogv1.CorrectUnits |
		*raftlogv1.SetBudget | *raftlogv1.SealPage | *raftlogv1.EraseNames |
		*raftlogv1.ReplaceNames | *raftlogv1.ConfirmTasks | *raftlogv1.Redeem |
		*raftlogv1.SetTime | *raftlogv1.LiftBan | *raftlogv1.PublishSeal | *raftlogv1.RemoveSeal |
		*raftlogv1.OpenStudy | *raftlogv1.EndorseStudy | *raftlogv1.AcceptStudy |
		*raftlogv1.Contribute | *raftlogv1.Withdraw | *raftlogv1.CheckStudy | *raftlogv1.GiveShare |
		*raftlogv1.EndStudy | *raftlogv1.AdvanceStudies | *raftlogv1.SetPool |
		*raftlogv1.SetPoolStake | *raftlogv1.SetBrainMembers | *raftlogv1.AssignWork |
		*raftlogv1.RenewWork | *raftlogv1.RecordScore | *raftlogv1.EndExam | *raftlogv1.ReclaimBrain

	proto.Message
}

// NewCommand wraps a body in an envelope. The leader sets the log time when it proposes the
// command. A retried request must have an identical body; it is then applied once.
func NewCommand[B Body](r Request, body B) (*raftlogv1.Command, error) {
	b, err := proto.MarshalOptions{Deterministic: true}.Marshal(body)
	if err != nil {
		return nil, fmt.Errorf("%w: encode the body: %w", ErrCommand, err)
	}
	if len(b) > BodyBytesMax {
		return nil, fmt.Errorf("%w: the body has %d bytes, the limit is %d", ErrCommand, len(b),
			BodyBytesMax)
	}
	return &raftlogv1.Command{
		Type: commandIndex().byMessage[reflect.TypeFor[B]()].kind,
		Request: &raftlogv1.Request{
			Signer: r.Signer[:], Nonce: r.Nonce, ExpiryMs: r.ExpiryMS,
		},
		Body: b,
	}, nil
}

// EncodeCommand stamps a command with the leader's time and returns the entry's bytes.
// The command itself is not changed.
func EncodeCommand(cmd *raftlogv1.Command, logTimeMS int64) ([]byte, error) {
	r := cmd.GetRequest()
	e := envelope{
		kind: cmd.GetType(), logTimeMS: logTimeMS, signer: r.GetSigner(), nonce: r.GetNonce(),
		expiryMS: r.GetExpiryMs(), body: cmd.GetBody(),
		origin:    origin{cmd.GetOrigin().GetNode(), cmd.GetOrigin().GetRemote()},
		signature: cmd.GetSignature(),
	}
	b := e.append(nil)
	if len(b) > EntryBytesMax {
		return nil, fmt.Errorf("%w: the entry has %d bytes, the limit is %d", ErrCommand, len(b),
			EntryBytesMax)
	}
	return b, nil
}

// run decodes a body strictly and hands it to its handler.
func run[M proto.Message](c *call, body []byte, m M, handle func(*call, M) *Error) *Error {
	if err := decodeStrict(body, m, c.level); err != nil {
		return err
	}
	return handle(c, m)
}

// decodeStrict refuses malformed messages, and fields that this version, or one of the
// cluster's level, does not know: they may mean something to the version that wrote them.
func decodeStrict(b []byte, m proto.Message, level int) *Error {
	newer := false
	if level < Level {
		b, newer = withoutNewer(b, m.ProtoReflect().Descriptor(), level)
	}
	if err := proto.Unmarshal(b, m); err != nil {
		return refuse(CodeUndecodable, "", "the %s is malformed",
			m.ProtoReflect().Descriptor().Name())
	}
	if newer || hasUnknown(m.ProtoReflect()) {
		return refuse(CodeUnsupported, "", "the %s has fields of a newer version",
			m.ProtoReflect().Descriptor().Name())
	}
	return nil
}

// hasUnknown looks for unknown fields in a message and the messages inside it. It visits
// only fields that can hold messages: there are few, and this runs for every command.
func hasUnknown(m protoreflect.Message) bool {
	if len(m.GetUnknown()) > 0 {
		return true
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		f := fields.Get(i)
		if f.Message() == nil || !m.Has(f) {
			continue
		}
		if !f.IsList() {
			if hasUnknown(m.Get(f).Message()) {
				return true
			}
			continue
		}
		list := m.Get(f).List()
		for j := range list.Len() {
			if hasUnknown(list.Get(j).Message()) {
				return true
			}
		}
	}
	return false
}

func isZero(b []byte) bool {
	for _, x := range b {
		if x != 0 {
			return false
		}
	}
	return true
}
