// Package sim simulates the environment of a raftstore cluster, with fault injection: machines
// with disks and clocks, and the network between them.
//
// A [World] has [Machine]s. Each runs one [Process] at a time and has a [Disk], a raftstore.Disk
// that distinguishes synced data from data in the page cache. The caller injects faults, and
// [Tally] counts those that have an effect. An [Auditor] reads the logs on the disks and reports
// where they diverge.
//
// Randomness comes from [Config] and time from package time. A run is reproducible if the clock is
// virtual and one thread does all the work, as in test/simulate.
//
// Nothing here is durable, so the package is not for production nodes.
package sim
