// Package raftstoretest runs clusters of raftstore nodes inside one test process.
//
// [Network] connects nodes in memory and drops their messages on request. [Cluster] opens nodes on
// such a network, each with its own directory, and stops and restarts them:
//
//	c := raftstoretest.NewCluster(t, 3)
//	leader := c.Leader()
//	c.Network.Isolate(leader)
//	c.Propose(c.Others(leader)[0], command)
//
// # Caveats
//
// Elections take real time, a few heartbeats each. A test waits with [raftstore.Node.WaitReady] or
// a read, never by sleeping.
package raftstoretest
