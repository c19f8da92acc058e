// Package bench implements the benchmarks of `cerberus bench`, grouped by area: sandbox overhead,
// operations on ciphertexts, raft log throughput on one node and in a cluster, and the end-to-end
// cost of querying a Brain or a library on local nodes.
//
// [Run] prints a table or JSON, and writes the result files in docs/benchmarks. Where possible, it
// measures a baseline in the same run. It needs built Brains (`make build`).
//
// [MeasurePeers] compares the engine with OpenFHE, SEAL and Lattigo for `make bench-peers`.
//
// # Caveats
//
// Durations are wall-clock times; on a busy machine, read the minima and the CPU times. Client and
// node share one process, so that a profile shows both.
package bench
