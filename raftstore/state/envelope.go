package state

import (
	"encoding/binary"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// envelope is a raftlog.v1.Command, which every node reads for every entry. Its bytes are
// parts of the entry.
type envelope struct {
	kind          raftlogv1.CommandType
	logTimeMS     int64
	signer, nonce []byte
	expiryMS      int64
	body          []byte
	origin        origin
	signature     []byte
}

// origin is where a request came into the cluster; zero if that is not known.
type origin struct {
	node   []byte
	remote string
}

// readEnvelope reads an envelope strictly: every field that the cluster's level does not have
// causes a refusal.
func readEnvelope(entry []byte, level int) (envelope, *Error) {
	if e, ok := readPlainEnvelope(entry); ok {
		return e, nil
	}
	m := &raftlogv1.Command{}
	if err := decodeStrict(entry, m, level); err != nil {
		return envelope{}, err
	}
	r := m.GetRequest()
	return envelope{
		kind: m.GetType(), logTimeMS: m.GetLogTimeMs(), signer: r.GetSigner(),
		nonce: r.GetNonce(), expiryMS: r.GetExpiryMs(), body: m.GetBody(),
		origin:    origin{m.GetOrigin().GetNode(), m.GetOrigin().GetRemote()},
		signature: m.GetSignature(),
	}, nil
}

// readPlainEnvelope reads an envelope whose fields appear at most once and in order, as
// [EncodeCommand] writes them, several times as fast as package proto. It reports false for
// everything else, including an origin, which few commands have.
func readPlainEnvelope(b []byte) (e envelope, ok bool) {
	fields := plainFields{rest: b}
	e.kind = raftlogv1.CommandType(int32(fields.number(1)))
	e.logTimeMS = int64(fields.number(2))
	request := plainFields{rest: fields.bytes(3)}
	e.body = fields.bytes(4)
	e.signer, e.nonce = request.bytes(1), request.bytes(2)
	e.expiryMS = int64(request.number(3))
	return e, fields.done() && request.done()
}

// append writes the envelope as package proto would, with the fields in order and without
// those that are zero.
func (e *envelope) append(b []byte) []byte {
	request := make([]byte, 0, 2*3+len(e.signer)+len(e.nonce)+binary.MaxVarintLen64)
	request = appendBytes(request, 1, e.signer)
	request = appendBytes(request, 2, e.nonce)
	request = appendNumber(request, 3, uint64(e.expiryMS))
	var from []byte
	from = appendBytes(from, 1, e.origin.node)
	from = appendBytes(from, 2, []byte(e.origin.remote))
	b = slices.Grow(b, 5*binary.MaxVarintLen64+len(request)+len(e.body)+len(from))
	b = appendNumber(b, 1, uint64(int64(e.kind)))
	b = appendNumber(b, 2, uint64(e.logTimeMS))
	b = appendBytes(b, 3, request)
	b = appendBytes(b, 4, e.body)
	b = appendBytes(b, 5, from)
	return appendBytes(b, 6, e.signature)
}

func appendNumber(b []byte, number protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, number, protowire.VarintType), v)
}

func appendBytes(b []byte, number protowire.Number, v []byte) []byte {
	if len(v) == 0 {
		return b
	}
	return protowire.AppendBytes(protowire.AppendTag(b, number, protowire.BytesType), v)
}

// plainFields reads fields in ascending order.
type plainFields struct {
	rest   []byte
	failed bool
}

// next consumes the tag of a field if it comes next.
func (f *plainFields) next(number protowire.Number, kind protowire.Type) bool {
	// The tags of fields 1 to 15 are one byte.
	if len(f.rest) == 0 || f.rest[0] != byte(protowire.EncodeTag(number, kind)) {
		return false
	}
	f.rest = f.rest[1:]
	return true
}

// take consumes n bytes; a negative n is protowire's way to say that they are malformed.
func (f *plainFields) take(n int) {
	if n < 0 {
		f.failed = true
		return
	}
	f.rest = f.rest[n:]
}

func (f *plainFields) number(number protowire.Number) uint64 {
	if !f.next(number, protowire.VarintType) {
		return 0
	}
	v, n := protowire.ConsumeVarint(f.rest)
	f.take(n)
	return v
}

func (f *plainFields) bytes(number protowire.Number) []byte {
	if !f.next(number, protowire.BytesType) {
		return nil
	}
	v, n := protowire.ConsumeBytes(f.rest)
	f.take(n)
	return v
}

func (f *plainFields) done() bool { return len(f.rest) == 0 && !f.failed }

// command is a decoded envelope.
type command struct {
	kind      raftlogv1.CommandType
	logTimeMS int64
	key       requestKey
	expiryMS  int64
	// digest covers the type and the body as they appear in the entry, so that it does not depend
	// on how any version of an encoder would write them.
	digest abi.Digest
	body   []byte
	origin origin
	// signature is the signer's over the typed data Administer, or empty.
	signature []byte
}

// decodeCommand reads an envelope and checks it.
func decodeCommand(entry []byte, level int) (command, *Error) {
	if len(entry) > EntryBytesMax {
		return command{}, refuse(CodeUndecodable, "", "the entry has %d bytes", len(entry))
	}
	e, err := readEnvelope(entry, level)
	if err != nil {
		return command{}, err
	}
	switch {
	case e.logTimeMS <= 0 || e.logTimeMS > timeMaxMS:
		err = refuse(CodeInvalidArgument, "log_time_ms", "%d is not a valid time", e.logTimeMS)
	case len(e.signer) != abi.AddressBytes || isZero(e.signer):
		err = refuse(CodeInvalidArgument, "signer", "the signer is not a valid address")
	case len(e.nonce) < NonceBytesMin || len(e.nonce) > NonceBytesMax:
		err = refuse(CodeInvalidArgument, "nonce", "the nonce has %d bytes, expected %d to %d",
			len(e.nonce), NonceBytesMin, NonceBytesMax)
	case len(e.body) > BodyBytesMax:
		err = refuse(CodeInvalidArgument, "body", "the body has %d bytes", len(e.body))
	case !e.origin.valid():
		err = refuse(CodeInvalidArgument, "origin", "the origin has an invalid node or caller address")
	}
	if err != nil {
		return command{}, err
	}
	kind := uint32(e.kind)
	return command{
		kind: e.kind, logTimeMS: e.logTimeMS, expiryMS: e.expiryMS,
		key: newRequestKey(abi.Address(e.signer), e.nonce),
		digest: abi.LabelledDigest("cerberus/raftlog/v1/command",
			[]byte{byte(kind >> 24), byte(kind >> 16), byte(kind >> 8), byte(kind)}, e.body),
		body: e.body, origin: e.origin, signature: e.signature,
	}, nil
}
