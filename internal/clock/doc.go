// Package clock keeps cluster time: a node's estimate of the true time that one wrong wall clock
// cannot move far.
//
// A [Clock] advances with the monotonic clock and follows the wall clock while the two agree. It
// takes a larger step only when two clocks agree on it: those of voters, see [Clock.Poll], or one
// of them and that of a client, see [Clock.Witness]. After a start it continues from log time
// until that happens. raftstore/DESIGN.md, "Time", gives the reasons and the limits.
//
// Cluster time may step, and has no monotonic reading. Use it for times that other machines see,
// and the node's own clock for timeouts and durations.
package clock
