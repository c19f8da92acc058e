package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

const (
	nodes = 3
	// connections is how many idle connections a node keeps to another one.
	connections = 3
	// rpcTimeout bounds one message.
	rpcTimeout = 10 * time.Second
	// electionTimeout is how long the first leader may take.
	electionTimeout = 30 * time.Second
)

// cluster is three nodes that do nothing with the commands that they agree on.
type cluster struct {
	rafts  []*raft.Raft
	stores []io.Closer
}

func startCluster(dir string, entries int) (*cluster, error) {
	c := &cluster{}
	var servers raft.Configuration
	for i := range nodes {
		r, server, err := c.start(filepath.Join(dir, fmt.Sprint(i)), raft.ServerID(fmt.Sprint(i)),
			entries)
		if err != nil {
			return nil, errors.Join(err, c.close())
		}
		c.rafts = append(c.rafts, r)
		servers.Servers = append(servers.Servers, server)
	}
	if err := c.rafts[0].BootstrapCluster(servers).Error(); err != nil {
		return nil, errors.Join(err, c.close())
	}
	return c, nil
}

func (c *cluster) start(
	dir string, id raft.ServerID, entries int,
) (*raft.Raft, raft.Server, error) {
	fail := func(err error) (*raft.Raft, raft.Server, error) { return nil, raft.Server{}, err }
	if err := os.Mkdir(dir, 0o700); err != nil {
		return fail(err)
	}
	store, err := raftboltdb.NewBoltStore(filepath.Join(dir, "raft.db"))
	if err != nil {
		return fail(err)
	}
	c.stores = append(c.stores, store)
	cache, err := raft.NewLogCache(1024, store)
	if err != nil {
		return fail(err)
	}
	logger := hclog.NewNullLogger()
	snapshots, err := raft.NewFileSnapshotStoreWithLogger(dir, 1, logger)
	if err != nil {
		return fail(err)
	}
	transport, err := raft.NewTCPTransportWithLogger("127.0.0.1:0", nil, connections, rpcTimeout,
		logger)
	if err != nil {
		return fail(err)
	}
	config := raft.DefaultConfig()
	config.LocalID, config.Logger, config.MaxAppendEntries = id, logger, entries
	config.NoLegacyTelemetry = true
	r, err := raft.NewRaft(config, machine{}, cache, store, snapshots, transport)
	return r, raft.Server{ID: id, Address: transport.LocalAddr()}, err
}

// leader waits for the first leader.
func (c *cluster) leader() (*raft.Raft, error) {
	elected := make(chan *raft.Raft, nodes)
	for _, r := range c.rafts {
		go func() {
			if <-r.LeaderCh() {
				elected <- r
			}
		}()
	}
	select {
	case r := <-elected:
		return r, r.Barrier(0).Error()
	case <-time.After(electionTimeout):
		return nil, errors.New("no leader was elected")
	}
}

func (c *cluster) close() error {
	var err error
	for _, r := range c.rafts {
		err = errors.Join(err, r.Shutdown().Error())
	}
	for _, s := range c.stores {
		err = errors.Join(err, s.Close())
	}
	return err
}

// machine is a state machine without a state.
type machine struct{}

// Apply implements raft.FSM.
func (machine) Apply(*raft.Log) any { return nil }

// ApplyBatch implements raft.BatchingFSM.
func (machine) ApplyBatch(logs []*raft.Log) []any { return make([]any, len(logs)) }

// Snapshot implements raft.FSM.
func (machine) Snapshot() (raft.FSMSnapshot, error) { return machine{}, nil }

// Restore implements raft.FSM.
func (machine) Restore(r io.ReadCloser) error { return r.Close() }

// Persist implements raft.FSMSnapshot.
func (machine) Persist(sink raft.SnapshotSink) error { return sink.Close() }

// Release implements raft.FSMSnapshot.
func (machine) Release() {}
