package raftstore

import (
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// An answer would make the connection's goroutine read the rest of the snapshot as the next
// request, while the library may still be reading it.
func TestSnapshotIsNotAnsweredAfterTheRunEnds(t *testing.T) {
	node := openNode(t, testConfig(t, t.TempDir()))
	members := raft.Configuration{Servers: []raft.Server{
		{ID: node.raftID(), Address: "node-1:7411"},
	}}
	request := &raft.InstallSnapshotRequest{
		SnapshotVersion: 1, Term: 2, LastLogIndex: 8, Size: 4,
		Configuration: raft.EncodeConfiguration(members),
	}

	for name, taken := range map[string]bool{"waiting": false, "taken by the library": true} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan struct{})
			requests := make(chan raft.RPC)
			run := &transport{node: node, ended: ended, requests: requests}

			go func() {
				if taken {
					<-requests
				}
				close(ended)
			}()

			answers := make(chan raft.RPCResponse, 1)
			run.handle(raft.RPC{Command: request, Reader: strings.NewReader("rest"), RespChan: answers})
			<-ended

			if len(answers) > 0 {
				t.Errorf("the request was answered with %+v", <-answers)
			}
		})
	}
}
