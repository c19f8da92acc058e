package member

import (
	"context"
	"io"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// protocols returns all protocols. A request belongs to the first one that accepts it, and the last
// one accepts every request.
func protocols() []protocol {
	return []protocol{garbledProtocol{}, longProtocol{}, blockProtocol{}, rowProtocol{}}
}

// A protocol is a way to answer questions to a sealed Brain. It never admits, counts or signs a
// call. Implementations are empty structs, which also serve as map keys.
type protocol interface {
	// offer tells a client whether this member runs the protocol for a seal, which may be a list.
	offer(ctx context.Context, m *Member, e *entry, l Listing, resp *cerberusv1.GetQuotaResponse)

	// open returns the protocol's state for a Brain, or nil if the module lacks the protocol. The
	// Brain keeps it in its states. An error disables the Brain for all protocols.
	open(b *sealedBrain, model []byte) (io.Closer, error)

	// accepts reports whether a request asks for this protocol.
	accepts(req *cerberusv1.RunRequest) bool

	// parse decodes a request. The caller has not been admitted yet, so parse must be cheap.
	parse(req *cerberusv1.RunRequest) (query, error)
}

// A query is a request that its protocol has parsed.
//
// If the request starts a run, the member calls the methods from reservation to answer in the order
// below, until one fails. A repetition that joins a run skips them, so info must depend on
// the request alone.
type query interface {
	// info says how the call is counted, and how its answer is sent.
	info() queryInfo

	// reservation returns the bytes that the run must take from the runner's [budget], or refuses the
	// query from public data. Unless they are 0, the answer is a [download], and is not stored.
	reservation(r *runner, e *entry) (int64, error)

	// check binds the query to a Brain, or refuses it. A refusal is not counted, so it must depend
	// only on public data.
	check(b *sealedBrain) error

	// queue returns the queue in which the run waits.
	queue() queue

	// compile prepares the model without using the inputs, and reports whether it was cached. Its
	// error reaches the client, and must not quote the model.
	compile(ctx context.Context) (cached bool, err error)

	// forecast predicts a run that starts now. It returns nil if the protocol reports no progress.
	forecast() *forecast

	// answer computes the answer, after the call has been counted. Repetitions are free, so another
	// answer to the same request must reveal nothing new. [runRefusal] replaces its error.
	// It sets the outcome's answer, sum and nonce.
	answer(ctx context.Context) (outcome, error)

	// statement returns the statement for the query to a module. It is called before check.
	statement(module abi.Digest) statement
}

// A statement is the part of a query that is needed to sign its answer. It holds no inputs.
type statement struct {
	question abi.Digest
	combine  func(record, question, answer abi.Digest) abi.Digest
}

// digest returns the digest that the member signs for the answer with the given digest.
func (s statement) digest(record *seal.Signed, answer abi.Digest) abi.Digest {
	return s.combine(record.Digest(), s.question, answer)
}

// queryInfo describes a query to the code that all protocols share.
type queryInfo struct {
	// digest, count and bulk become the fields of the call's [question]. The digest needs a label
	// that no other protocol uses. It may omit the module, which follows from the seal.
	digest abi.Digest
	count  int
	bulk   bool
	// multipart reports that a stored answer is sent in parts, and is pinned until the last one.
	multipart bool
}

// parseQuery parses a request with the protocol that it asks for.
func parseQuery(req *cerberusv1.RunRequest) (query, error) {
	// Two different garblings under one nonce reveal the model, so a client must never choose the
	// nonce of bytes that it receives.
	if len(req.GetNonce()) > 0 && (!req.GetSignatureOnly() || req.GetGarbled() == 0) {
		return nil, api.Refuse(api.InvalidArgument, "nonce",
			"only a garbled call with signature_only may have a nonce")
	}

	all := protocols()
	i := slices.IndexFunc(all, func(p protocol) bool { return p.accepts(req) })
	return all[i].parse(req)
}
