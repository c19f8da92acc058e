// Package gateway asks Brains, libraries and lists for a front end: the command line, the page,
// and the commands `serve`, `chat --serve`, `pipe` and `mcp`. It keeps Brains open, decides who
// pays, enforces the budget, and classifies errors, so that a front end only reads requests and
// prints results.
//
//	g, err := gateway.New(c, gateway.Options{Budget: "2"})
//	...
//	a, err := g.Ask(ctx, gateway.Question{Name: "sentiment", Request: []byte("a joy")})
//	if err != nil {
//		e := gateway.Explain(err) // kind, code, values and a text with the fix
//	}
//
// Results are the values that `--json` prints. Progress is reported with [client.WithEvents].
//
// # Timing
//
// A node sees when calls begin and end, so they must not depend on a result or on the user's
// reaction to it. The [ChatSlot] enforces that for chat, and [Query.AfterLastCall] lets a command
// close its client before it prints. Only [Gateway.Chat], which serves programs, cancels a running
// answer when its context ends.
//
// The bounds and refusals of admission.go use the times at which batches end. Those include the
// padded opening of the answers, but nothing that a front end then does with them. A free task is
// canceled when its last caller leaves, which is before any caller has an answer from it.
//
// # Budget
//
// The budget is the most that one Gateway may spend; by default it is zero. A call reserves its
// whole price before it sends anything, and a table reserves the price of all its tasks. The client
// draws on the reservation just before it signs a task or a voucher ([client.Budget]), and the rest
// is released when the call ends. An amount that was drawn comes back only if it never left this
// machine, or if the cluster says that it refused or refunded the task. A task
// with an unknown outcome, such as a cancelled one, stays spent. So does every voucher, in full,
// because a node can redeem it in full; vouchers run up to two blocks ahead of the work.
//
// The budget trusts the node's word on refusals and refunds, and ends with the process. The limit
// that the cluster enforces is the allowance.
//
// # Retries
//
// If a call fails because the open Brain is out of date, the Gateway opens it again, which checks
// the pins. It repeats the call once, and only if no payment has been signed: a node could submit a
// task that it claims to have refused. Failover is the client's: it repeats the same signed task,
// which the log applies once. No retry depends on the content of a request
// or of an answer, because a node would see it. For the same reason a table that goes to a sealed
// Brain is finished before any of its answers is passed on. A call to a list is never repeated.
package gateway
