// Package exchange buys signed answers from the members of a seal. It owns the division of a table
// into blocks, the payment of each block and its journal entry, the retries, and the check of the
// members' signatures.
//
// It knows no encryption. A [Protocol] turns rows into a [Query], and opens the [SignedAnswer];
// packages ckks and garbled implement it. The package may use base, retry, transport, voucher,
// members and journal, and the check of the layers keeps fhe, face, blind and keyring out of it.
//
// # The way of a block
//
// [Stream.Plan] (stream.go) has planner.go choose a protocol, a size and the members for the next
// rows, or finds the block in the journal. [Job.Run] then recovers from failures at four levels,
// each of which changes one more thing:
//
//	level    a retry has                    where
//	attempt  the same member and voucher    call.do
//	member   another member                 members.Round.Ask
//	round    the seal's newest terms        flight.send
//	block    another protocol or query      Job.Run
//
// [retry.Policy] has their limits. payment.go says when a retry may cost money.
//
// # Failover
//
// A table waits for the member that it has paid. A short call of a server pays another one instead:
// failover.go replaces the level "member", and watch.go decides when a call moves.
//
// # Callers that leave
//
// A server withdraws the rows of a caller that has left. withdraw.go keeps them unpaid.
//
// # Memory
//
// If the author chooses the size of an answer, memory.go reserves it before the payment.
//
// # Guarantees
//
// The simulation in this package's tests injects faults at every step, and checks that
//
//   - no row is paid for twice without a warning,
//   - the reported cost covers the members' counts,
//   - no answer is opened without its signatures, of which one is a required signer's, and
//   - different scores cause the same calls, unless a control fails.
//
// With failover, it also checks that all vouchers together exceed the answered rows by no more than
// the reported losses, and that no voucher is signed for a withdrawn row, also under overload.
// With a hostile storage under the journal, it checks that jobs share no question, and that no key
// opens more scores than it was made for.
//
// # Adding a protocol
//
// Implement [Protocol] and [Query] in a package of your own, and list the protocol in
// [Config.Protocols], as Brain.protocols does in package client. The members need its counterpart
// (host/internal/seal/member). plaintext_test.go is a complete example, and simulation_test.go
// shows how to run a protocol against members in memory.
package exchange
