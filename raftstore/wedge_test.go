package raftstore_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/raftstoretest"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// mouth speaks raft with a node as any leader of any term would.
type mouth struct {
	*raft.NetworkTransport

	self raftstore.Member
	to   raft.ServerID
}

// voice connects a mouth with the network of the test.
type voice struct {
	peers *raftstoretest.Peers
	to    raftstore.Member
}

func (v voice) Accept() (net.Conn, error) { return v.peers.Accept() }
func (v voice) Close() error              { return v.peers.Close() }
func (v voice) Addr() net.Addr            { return &net.UnixAddr{Name: "mouth"} }

func (v voice) Dial(raft.ServerAddress, time.Duration) (net.Conn, error) {
	return v.peers.Dial(context.Background(), v.to)
}

func newMouth(t *testing.T, c *raftstoretest.Cluster, to raftstore.Member) *mouth {
	t.Helper()
	self := raftstore.Member{Address: abi.Address{19: 200}, Endpoint: "mouth:1"}
	m := &mouth{self: self, to: raft.ServerID(to.Address.String())}
	m.NetworkTransport = raft.NewNetworkTransportWithConfig(&raft.NetworkTransportConfig{
		Stream: voice{c.Network.Join(self), to}, MaxPool: 1, Timeout: 10 * time.Second,
		Logger: hclog.NewNullLogger(),
	})
	t.Cleanup(func() { _ = m.Close() })
	return m
}

func (m *mouth) header() raft.RPCHeader {
	id := []byte(m.self.Address.String())
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: id, Addr: id}
}

// append sends entries that follow another one, and returns the answer.
func (m *mouth) append(t *testing.T, term, previous, previousTerm uint64, entries ...*raft.Log,
) *raft.AppendEntriesResponse {
	t.Helper()
	resp := &raft.AppendEntriesResponse{}
	err := m.AppendEntries(m.to, "", &raft.AppendEntriesRequest{
		RPCHeader: m.header(), Term: term, PrevLogEntry: previous, PrevLogTerm: previousTerm,
		Entries: entries,
	}, resp)
	if err != nil {
		return &raft.AppendEntriesResponse{} // the library is being started again
	}
	return resp
}

// install sends an empty state as the snapshot up to an entry.
func (m *mouth) install(t *testing.T, term, index uint64) bool {
	t.Helper()
	var payload bytes.Buffer
	if err := state.New().Freeze().Encode(&payload); err != nil {
		t.Fatal(err)
	}
	resp := &raft.InstallSnapshotResponse{}
	err := m.InstallSnapshot(m.to, "", &raft.InstallSnapshotRequest{
		RPCHeader: m.header(), SnapshotVersion: 1, Term: term, LastLogIndex: index,
		LastLogTerm: term, Size: int64(payload.Len()), ConfigurationIndex: 1,
		Configuration: raft.EncodeConfiguration(m.configuration()),
	}, resp, io.Reader(&payload))
	return err == nil && resp.Success
}

func (m *mouth) configuration() raft.Configuration {
	self := raft.ServerID(m.self.Address.String())
	return raft.Configuration{Servers: []raft.Server{
		{Suffrage: raft.Voter, ID: self, Address: raft.ServerAddress(m.self.Endpoint)},
		{Suffrage: raft.Nonvoter, ID: m.to, Address: "node-1:7411"},
	}}
}

// entries returns entries of a term.
func entries(from, to, term uint64) []*raft.Log {
	var all []*raft.Log
	for i := from; i <= to; i++ {
		all = append(all, &raft.Log{Index: i, Term: term, Type: raft.LogNoop})
	}
	return all
}

// TestIssue697SnapshotOverOldEntries: a follower has uncommitted entries of term 2 up to some
// index, and the leader of term 3 has only a snapshot up to entry 8 and what follows it. The
// follower accepts entry 9 in the end, whether its old entries end before, at or beyond the
// snapshot.
func TestIssue697SnapshotOverOldEntries(t *testing.T) {
	for _, last := range []uint64{5, 8, 12} {
		t.Run(fmt.Sprintf("old entries up to %d", last), func(t *testing.T) {
			c := raftstoretest.NewCluster(t, 0, nil)
			follower := c.Blank()
			m := newMouth(t, c, follower)
			if !m.append(t, 2, 0, 0, entries(1, last, 2)...).Success {
				t.Fatal("the old entries are refused")
			}
			installs := 0
			for !m.append(t, 3, 8, 3, entries(9, 9, 3)...).Success {
				// What a leader does that has no entry 8.
				if m.install(t, 3, 8) {
					installs++
				}
				if installs > 100 {
					t.Fatalf("stuck after %d snapshots", installs)
				}
			}
			t.Logf("%d snapshots", installs)
			stats, err := c.Node(follower.Address).Stats()
			if err != nil || stats.FirstIndex != 9 || stats.LastIndex != 9 {
				t.Errorf("the log has entries %d to %d: %v", stats.FirstIndex, stats.LastIndex, err)
			}
		})
	}
}

// Close waits for the node's workers, so it must not hold a lock that a restart needs.
func TestCloseDuringRestart(t *testing.T) {
	c := raftstoretest.NewCluster(t, 0, nil)
	n := c.Node(c.Blank().Address)
	restarted := raftstore.RestartWhileClosing(n)
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if err := <-restarted; !errors.Is(err, raftstore.ErrClosed) {
		t.Errorf("restart: got %v, want %v", err, raftstore.ErrClosed)
	}
}
