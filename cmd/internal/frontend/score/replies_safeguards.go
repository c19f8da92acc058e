package score

import (
	"encoding/json"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// safeguardsField is the number of the field that a stored result has beyond those of its message.
// Replicas of earlier releases skip it.
const safeguardsField = 1000

// encodeSafeguards returns the field to append to a stored result.
func encodeSafeguards(s safeguard.Set) []byte {
	text, _ := json.Marshal(s) //nolint:errchkjson // All its fields have an encoding.
	return protowire.AppendBytes(protowire.AppendTag(nil, safeguardsField, protowire.BytesType), text)
}

// takeSafeguards removes the field from a stored result, and returns its value or nil.
func takeSafeguards(r *scorev1.Result) (record *safeguard.Set, _ error) {
	var others []byte
	for fields := r.ProtoReflect().GetUnknown(); len(fields) > 0; {
		number, _, n := protowire.ConsumeField(fields)
		if n < 0 {
			return nil, replies.ErrInvalid
		}

		field := fields[:n]
		fields = fields[n:]
		if number != safeguardsField {
			others = append(others, field...)
			continue
		}

		record = new(safeguard.Set)
		text, _ := protowire.ConsumeBytes(field[protowire.SizeTag(number):])
		if json.Unmarshal(text, record) != nil {
			return nil, replies.ErrInvalid
		}
	}

	r.ProtoReflect().SetUnknown(others)
	return record, nil
}

// checkStored refuses a stored result that a replica with weaker options has accepted.
func (m *model) checkStored(r *scorev1.Result, required safeguard.Set) error {
	record, err := takeSafeguards(r)
	if err != nil {
		return err
	}

	stored := required.Stored(record)
	switch code := r.GetError().GetCode(); {
	case isAnswer(r):
		stored = m.observe(r, stored)
	case r.GetPrice() == "" && code != client.ProblemWithheld && code != client.ProblemDeclined:
		return nil // The row was invalid, so no node has had a part in its result.
	}

	lack := stored.Lacks(required)
	if lack == "" && r.GetCheck() == gateway.ProofNone && required.Checks() {
		// Releases up to 0.8.0 checked nothing by default if the node offered no proof.
		lack = "without a proof or a rerun"
	}
	if lack == "" {
		return nil
	}

	protocol := ""
	if required.OnlyGarbled && r.GetProtocol() == client.ProtocolCKKS {
		protocol = " with CKKS"
	}
	return withCode(keyReused, errorf(connect.CodeInvalidArgument,
		"a replica %s has answered this %s%s; use a new one", lack, keyHeader, protocol))
}

// observe corrects the safeguards of a replica by what its answer shows. A weak option may have had
// no effect, and replicas of earlier releases have left no other evidence.
func (m *model) observe(r *scorev1.Result, s safeguard.Set) safeguard.Set {
	s.Development = s.Development && r.GetCheck() == "trial"
	if s.Assumed && m.Sealed {
		s.OneNode = len(m.brain.Seal().Members) > 1
		s.LimitKeyUse = r.GetRenewsKeys()
	}
	s.OneNode = s.OneNode && r.GetCheck() == "member"

	s.OnlyGarbled = r.GetProtocol() == client.ProtocolGarbled
	s.LimitKeyUse = s.LimitKeyUse || s.OnlyGarbled
	s.Confidential = s.Confidential && !s.OnlyGarbled
	return s
}
