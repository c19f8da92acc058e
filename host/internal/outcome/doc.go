// Package outcome records the results and failures of tasks in the log, for the node's own miner
// and for the workers that it serves.
package outcome
