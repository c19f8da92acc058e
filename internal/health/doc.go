// Package health finds the Brains, libraries, seals, studies and setups of a cluster that cannot be
// used or have too little redundancy.
//
// A node examines its replicated state with [Cluster.Unavailable] and [Cluster.Survey]. [Risks] and
// [Checks] turn the result into metrics and the findings of `cerberus doctor`. The package reads no
// clock and no network, so the simulator runs the same code.
package health
