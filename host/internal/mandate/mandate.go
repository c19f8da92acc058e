package mandate

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"mime"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/host/identity"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Check returns nil if the client of a call asked for a command, for the cluster with that id.
// Otherwise it returns [ErrMandate], or the error of [identity.Call.Verify].
func Check(call identity.Call, cluster []byte, cmd *raftlogv1.Command) error {
	rule, ok := rules()[call.Procedure]
	if !ok {
		rule, ok = studyRules()[call.Procedure]
	}
	if !ok {
		rule, ok = poolRules()[call.Procedure]
	}
	if !ok {
		rule, ok = standingRules()[call.Procedure]
	}
	if !ok || rule.kind != cmd.GetType() {
		return fmt.Errorf("%w: procedure %.80q does not authorize a command of type %d", ErrMandate,
			call.Procedure, cmd.GetType())
	}
	caller, err := call.Verify(cluster)
	if err != nil {
		return err
	}
	r := cmd.GetRequest()
	if !bytes.Equal(r.GetSigner(), caller.Address[:]) || !bytes.Equal(r.GetNonce(), caller.Nonce[:]) ||
		r.GetExpiryMs() != caller.ExpiryMS {
		return fmt.Errorf("%w: the request is not the one that %s signed", ErrMandate, caller.Address)
	}
	message, err := unwrap(call)
	if err != nil {
		return err
	}
	return rule.check(grant{Caller: caller, cluster: cluster, message: message}, cmd.GetBody())
}

// grant is a call whose signature was checked.
type grant struct {
	identity.Caller

	cluster []byte
	message message
}

// message is the request that a client sent, still encoded.
type message struct {
	data []byte
	json bool
}

// decode reads the request as the node did that took the call: what this version does not
// know is passed over.
func (m message) decode(into proto.Message) error {
	var err error
	if m.json {
		err = protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(m.data, into)
	} else {
		err = proto.Unmarshal(m.data, into)
	}
	if err != nil {
		return fmt.Errorf("%w: its request is malformed", ErrMandate)
	}
	return nil
}

// envelopeBytes precede the message in gRPC: a byte of flags, and the length.
const envelopeBytes = 5

var errEnvelope = fmt.Errorf("%w: its body is not exactly one message", ErrMandate)

// unwrap finds the message in the body, in each of the protocols that the public API speaks.
func unwrap(call identity.Call) (message, error) {
	kind, _, err := mime.ParseMediaType(call.ContentType)
	if err != nil {
		return message{}, fmt.Errorf("%w: its content type is malformed", ErrMandate)
	}
	switch kind {
	case "application/proto":
		return message{data: call.Body}, nil
	case "application/json":
		return message{data: call.Body, json: true}, nil
	case "application/grpc", "application/grpc+proto", "application/grpc-web",
		"application/grpc-web+proto":
		data, err := unframe(call.Body)
		return message{data: data}, err
	case "application/grpc+json", "application/grpc-web+json":
		data, err := unframe(call.Body)
		return message{data: data, json: true}, err
	}
	return message{}, fmt.Errorf("%w: its content type is %.80q", ErrMandate, kind)
}

// unframe takes the envelope off a single message that is not compressed.
func unframe(body []byte) ([]byte, error) {
	if len(body) < envelopeBytes || body[0] != 0 ||
		uint64(binary.BigEndian.Uint32(body[1:])) != uint64(len(body)-envelopeBytes) {
		return nil, errEnvelope
	}
	return body[envelopeBytes:], nil
}
