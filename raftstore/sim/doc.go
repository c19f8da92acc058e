// Package sim is the world around a simulated cluster of raftstore nodes: machines with disks
// and clocks, the network between them, and all that can go wrong with these.
//
// A [World] has [Machine]s; each has a [Disk], which is a raftstore.Disk that remembers what was
// synced and what only the system's cache holds, and runs one [Process] at a time. Faults are
// arranged by the caller and counted by [Tally] when they make a difference. An [Auditor] reads
// the logs on the disks and finds places where they contradict each other.
//
// The package has no randomness and no clock of its own: both come from [Config] and from
// package time. Whoever wants a run to repeat itself runs it where the clock is virtual and one
// thread does all the work, as test/simulate does.
//
// It is not for nodes that serve: nothing here is durable.
package sim
