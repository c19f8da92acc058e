package client

import "context"

// Event tells a caller what the client is doing, for progress displays. It carries no
// value of a request.
//
// [Client.Open] has "fetch module", "compile module" and, for a Brain with weights, "fetch model".
//
// A question takes these phases, in this order. Others come between them and tell more; later
// versions may add some.
//
//   - "encode": the module turns the request into numbers. The first question compiles the Plan.
//   - "make secret key" and "make evaluation keys", for the first question: Done counts keys.
//   - "encrypt"
//   - "upload": Done counts the bytes that the node has of keys and inputs. Those of each are
//     told by "upload evaluation keys" and "upload encrypted NAME".
//   - "task queued", "task running", "task failed" and "task cancelled"; "task done" comes if no
//     proof was asked for. Detail says how long it takes until the proof is there, if one is waited
//     for and the node knows.
//   - "attestation pending" when the result is there, then "attestation proved", "attestation
//     settled", "attestation rejected" or "attestation failed"
//   - "verify": the client fetches the proof and checks it; "verify attestation" is the last part.
//   - "decrypt"
//   - "decode": the module turns numbers into the answer.
//
// A Brain that bootstraps also has "compile Plan" and "rerun", where Done counts steps. Both can
// come between the events of its task.
//
// "wait for the node" comes whenever it does not answer or is not ready. Detail says why.
//
// A language Brain has "enrol" or "fetch model" at first use, where Done counts bytes, and "load the
// model on the nodes". An answer has "encode" and "read prompt", where Done counts slots, and then
// "answer" for each token of a strict answer, or "pad answer" for each slot after the text has ended.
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

// listener is the key of a context's listener.
type listener struct{}

// WithEvents returns a context whose calls say to tell what the client does for them, and for them
// alone; [Config.OnEvent] and what an outer context names are told, too. What several calls need,
// such as keys, is made by one of them, which has its events. tell may be called concurrently, and
// must not call the client.
func WithEvents(ctx context.Context, tell func(Event)) context.Context {
	outer, nested := ctx.Value(listener{}).(func(Event))
	if !nested {
		return context.WithValue(ctx, listener{}, tell)
	}
	return context.WithValue(ctx, listener{}, func(e Event) {
		outer(e)
		tell(e)
	})
}

// event tells those who listen to all calls, and those who listen to this one.
func (c *Client) event(ctx context.Context, e Event) {
	if c.onEvent != nil {
		c.onEvent(e)
	}
	if tell, ok := ctx.Value(listener{}).(func(Event)); ok {
		tell(e)
	}
}

// transfer returns what tells of a transfer that is under way.
func (c *Client) transfer(ctx context.Context, phase string) func(done, total int64) {
	return func(done, total int64) { c.event(ctx, Event{Phase: phase, Done: done, Total: total}) }
}
