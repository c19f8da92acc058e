package raftstore_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/raftstoretest"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func command[B state.Body](t testing.TB, r state.Request, body B) *raftlogv1.Command {
	t.Helper()
	cmd, err := state.NewCommand(r, body)
	if err != nil {
		t.Fatal(err)
	}
	return cmd
}

// admin signs everything.
var admin = abi.Address{19: 1}

// found names the cluster.
func found(t testing.TB, c *raftstoretest.Cluster) {
	t.Helper()
	var nodes []*raftlogv1.NodeRecord
	for _, id := range c.All() {
		nodes = append(nodes, record(c.Member(id)))
	}
	if _, err := c.Propose(c.All()[0], command(t, c.Request(admin), &raftlogv1.Bootstrap{
		ClusterId: "test", Admin: admin[:], Node: admin[:], Nodes: nodes,
		Policy: &raftlogv1.Policy{OpenClients: true},
	})); err != nil {
		t.Fatal(err)
	}
}

func record(m raftstore.Member) *raftlogv1.NodeRecord {
	return &raftlogv1.NodeRecord{Address: m.Address[:], Endpoint: m.Endpoint, Voter: true}
}

// blob is a command that records a blob of its own.
func blob(t testing.TB, c *raftstoretest.Cluster, i int) *raftlogv1.Command {
	t.Helper()
	d := digest(i)
	return command(t, c.Request(admin), &raftlogv1.CommitBlob{
		Digest: d[:], SizeBytes: uint64(i) + 1, Kind: raftlogv1.BlobKind_BLOB_KIND_MODEL,
		Owner: admin[:], Holders: [][]byte{admin[:]},
	})
}

func digest(i int) abi.Digest {
	return abi.SumDigest(binary.BigEndian.AppendUint64(nil, uint64(i)))
}

// Every node takes commands and shows each acknowledged one in its reads.
func TestClusterAnswersEverywhere(t *testing.T) {
	for _, voters := range []int{1, 3, 5} {
		t.Run(fmt.Sprint(voters), func(t *testing.T) {
			c := raftstoretest.NewCluster(t, voters, nil)
			found(t, c)
			for i, writer := range c.All() {
				resp, err := c.Propose(writer, blob(t, c, i))
				if err != nil {
					t.Fatalf("propose on %s: %v", writer, err)
				}
				for _, reader := range c.All() {
					err := c.Read(reader, func(v *state.View) error {
						if n := v.Counts().Blobs; n != i+1 || v.Index() < resp.Index {
							return fmt.Errorf("%d blobs at %d, want %d at %d", n, v.Index(), i+1,
								resp.Index)
						}
						return nil
					})
					if err != nil {
						t.Errorf("written on %s, read on %s: %v", writer, reader, err)
					}
				}
			}
		})
	}
}

// Whoever calls a node that is being closed, be it the leader or not, gets an answer.
func TestCloseInACluster(t *testing.T) {
	c := raftstoretest.NewCluster(t, 3, nil)
	found(t, c)
	for _, id := range []abi.Address{c.Others(c.Leader())[0], c.Leader()} {
		node := c.Node(id)
		var calls, begun sync.WaitGroup
		begun.Add(2)
		calls.Go(func() {
			first := sync.OnceFunc(begun.Done)
			for i := 0; ; i++ {
				_, err := node.Propose(t.Context(), blob(t, c, i))
				if errors.Is(err, raftstore.ErrClosed) {
					return
				}
				first()
			}
		})
		calls.Go(func() {
			first := sync.OnceFunc(begun.Done)
			for !errors.Is(node.Read(t.Context(), func(*state.View) error { return nil }),
				raftstore.ErrClosed) {
				first()
			}
		})
		begun.Wait()
		c.Stop(id)
		calls.Wait()
		c.Start(id)
		c.Wait(id)
	}
	c.Agree()
}

func TestFollowersLearnOfCommitsAtOnce(t *testing.T) {
	// NewCluster waits for the first barrier, whose commit only the library announces.
	var pause time.Duration
	c := raftstoretest.NewCluster(t, 3, func(cfg *raftstore.Config) { cfg.CommitPause = pause })
	pause = time.Hour
	for _, id := range c.All() {
		c.Stop(id)
		c.Start(id)
	}
	found(t, c)
	// The library does not retry a failed request before the pause ends, and the restarts have left
	// broken connections. A later command makes it send again. Without the announcement, the follower
	// that completes the majority would always lack the last command.
	for i := range 100 {
		if _, err := c.Propose(c.All()[0], blob(t, c, i)); err != nil {
			t.Fatal(err)
		}
		<-time.After(200 * time.Millisecond)
		applied := make(map[state.Index]bool)
		for _, id := range c.All() {
			index, _, err := c.Node(id).Digest()
			if err != nil {
				t.Fatal(err)
			}
			applied[index] = true
		}
		if len(applied) == 1 {
			return
		}
	}
	t.Error("a follower never learned of the last commit")
}
