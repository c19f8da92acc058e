// Package cluster has an operator's procedures on a cluster:
//
//	founding.go  the token and the proving setup of a new cluster
//	vendor.go    the configurations and keys of a vendor's nodes
//	own.go       the record of those nodes in the vendor's home
//	levels.go    which level the nodes are ready for, and raising it
//	time.go      the repair of a log time that is ahead
//	backup.go    saving and checking backups
//	restore.go   what a restore changes, and what is missing afterwards
//	removal.go   the risks of removing a node
//	recover.go   going on without a lost majority of voters
//	audit.go     the records of administrative commands
//
// It works through a client or on the data directory of a stopped node, and prints nothing. It may
// use client, host and raftstore, but not cli. Package doctor finds the faults that it repairs.
package cluster
