// Package faults contains the fault injection tests. They run the cerberus binary as operators do,
// one process per node, and inject disk, network and process failures. Clients keep working
// meanwhile, and every response that they received must remain valid. `cerberus doctor` has
// to name each failure, and if promtool is in PATH, an alert rule has to fire.
//
// The tests combine four packages: disk for disk faults, lan for network partitions, history for
// checking consistency, and box for isolation from the machine. This is a separate Go module, so
// that cerberus does not inherit its dependencies. `make test-faults` runs it.
//
// # Caveats
//
// It needs root, /dev/fuse and /dev/net/tun, and prints a notice if they are missing. Timings are
// printed but never asserted.
package faults
