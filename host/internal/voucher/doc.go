// Package voucher keeps a node's sessions: calls that it serves outside the log, and that clients
// pay for ahead with signed vouchers.
//
// A client opens a session with a voucher for some units of work and receives a secret token. Each
// call presents the token, and [Book.Spend] deducts its work without contacting another node.
// Further vouchers raise the count. When the session ends, the node redeems the last voucher for
// the work that it served, with one command of the log.
//
// The node states the lifetime and the highest count of a session when it opens, so that the client
// can move to the next session in time. Sessions are in memory only: a node that crashes loses
// their earnings, unless it has stored their [Book.Redemption].
//
// A lasting session pays for many calls to a seal, each of which brings its voucher to
// [Book.Raise]. It reserves no more credit than it asks for, and ends when it is idle.
package voucher
