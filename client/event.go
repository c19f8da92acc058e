package client

import (
	"context"

	"github.com/cerberus-host/cerberus/client/internal/base"
)

// Event reports the progress of a call, for display. It contains no values from the request.
//
// [Client.Open] has "fetch module", "compile module" and, for a Brain with weights, "fetch model".
// "kept version" warns once that the Brain keeps the pinned version, but another is active.
// "members changed" warns that a sealed Brain has other members than at its last use, also during a
// question.
//
// A question has these phases, in this order. More detailed phases occur between them, and later
// versions may add others.
//
//   - "encode": the module turns the request into numbers. The first question compiles the Plan.
//   - "make secret key" and "make evaluation keys", for the first question: Done counts keys.
//   - "encrypt"
//   - "upload": Done counts the bytes of keys and inputs that the node has. Single blobs are
//     reported by "upload evaluation keys" and "upload encrypted NAME".
//   - "task queued", "task running", "task failed" and "task cancelled"; "task done" comes if no
//     proof was asked for. Detail gives the expected wait for the proof, if one is awaited and
//     the node has an estimate.
//   - "attestation pending" when the result is ready, then "attestation proved", "attestation
//     settled", "attestation rejected" or "attestation failed"
//   - "verify": the client fetches the proof and checks it; "verify attestation" is the last part.
//   - "decrypt"
//   - "decode": the module turns numbers into the answer.
//
// A Brain that bootstraps also has "compile Plan" and "rerun", where Done counts steps. Both can
// come between the events of its task.
//
// "wait for the node" occurs whenever the node is unreachable or not ready, and "wait for a
// machine" after the event of a task that no miner or validator takes. Detail says why.
//
// A long block has "encode block", "upload block" and "run block", where Done counts rows, bytes
// and percent. Detail names its rows. "short blocks" warns that long ones cannot be used, and why.
// "few controls" warns that [Stream.Controls] has too few distinct rows for its table.
//
// A [Move] has "wait for the booking" while the old key's sessions are open.
//
// Certificates have "make proving key", and "make proofs" and "verify proofs", which count them.
//
// "pay again" precedes a second payment for rows whose paid answers cannot be fetched. Detail is a
// warning for the user. With [Stream.Failover], "loss" replaces it, where Done is the number of
// questions and Total their price in millionths of a unit; "overdue" means that a member holds the
// stream up.
//
// A language Brain has "enrol" or "fetch model" at first use, where Done counts bytes, and "load
// the model on the nodes". An answer has "encode" and "read prompt", where Done counts slots, and
// then "answer" for each token of a strict answer, or "pad answer" for each slot after the text has
// ended.
//
// A question to a library has "fetch the PARTS of library NAME", where Done counts bytes, and
// "check the nodes" at first, then "search" and "read passages".
//
// A screening has "fetch the PARTS of list NAME", where Done counts bytes, "ask members" and "fetch
// rows", where it counts questions, and "search rows".
type Event struct {
	Phase  string
	Detail string
	// Done and Total count steps or bytes; Total 0 means unknown.
	Done, Total int64
}

// WithEvents returns a context that passes the events of the calls made with it, and of no others,
// to tell. [Config.OnEvent] and the callbacks of outer contexts receive them too. Work that several
// calls share, such as key generation, is reported only by the call that performs it. tell may be
// called concurrently, and must not call the client.
func WithEvents(ctx context.Context, tell func(Event)) context.Context {
	return base.WithEvents(ctx, func(e base.Event) { tell(Event(e)) })
}

// event sends an event to the client's callback and to those of the context.
func (c *Client) event(ctx context.Context, e Event) { c.conn.Emit(ctx, base.Event(e)) }
