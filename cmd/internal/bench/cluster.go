package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/benchfile"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// trioSeconds is how long commands are proposed with one number of clients.
	trioSeconds = 4
	// trioHolders is how many holders a recorded blob has: with five, the entry has 256 bytes.
	trioHolders = 5
	// trioLife is how long a command may wait. The state remembers a request for that long,
	// and a bounded number of them.
	trioLife = 10 * time.Second
	// trioRounds is how often both stores are measured, an odd number.
	trioRounds = 3
)

// site is where a node of the benchmark is, and how it reaches the others.
type site interface {
	place() (raftstore.Member, raftstore.Peers)
	// serve answers the others in the node's name.
	serve(node *raftstore.Node) error
	// close is called after the node was closed.
	close() error
}

// trio is three nodes in this process, connected by TCP.
type trio struct {
	sites []site
	nodes []*raftstore.Node
	// signer is who asks for everything.
	signer abi.Address
	// bodies are the commands' bodies, made before anything is measured.
	bodies [][]byte
	nonce  atomic.Uint64
}

// measureCluster proposes to three nodes on this machine, beside three of the usual store, and
// takes their leaders away.
func measureCluster(ctx context.Context, b *bench, f *benchfile.File) error {
	for _, part := range []struct {
		name    string
		measure func(context.Context, *benchfile.File) error
	}{
		{"propose", b.measureProposeInProcess},
		{"propose by Connect", b.measureProposeByConnect},
		{"failover", b.measureFailover},
	} {
		if err := part.measure(ctx, f); err != nil {
			return fmt.Errorf("%s: %w", part.name, err)
		}
	}
	return nil
}

func (b *bench) measureProposeInProcess(ctx context.Context, f *benchfile.File) (err error) {
	baseline, missing := b.buildBaseline(ctx)
	if missing != nil {
		b.sayf("leave out the baseline: it cannot be built here: %v", missing)
	}
	sites, err := newLoopback(ctx, 3)
	if err != nil {
		return err
	}
	t, err := startTrio(ctx, filepath.Join(b.scratch, "trio"), sites, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	for _, clients := range []int{64, 256, 1024} {
		if err := b.measureTrio(ctx, f, t, baseline, clients); err != nil {
			return err
		}
	}
	return nil
}

// measureProposeByConnect has a follower propose: the leader is called by Connect over mutual
// TLS, and raft's messages are encrypted, too.
func (b *bench) measureProposeByConnect(ctx context.Context, f *benchfile.File) (err error) {
	sites, err := newSecured(ctx, 3)
	if err != nil {
		return err
	}
	t, err := startTrio(ctx, filepath.Join(b.scratch, "secured"), sites, nil)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	// A node proposes in its own name, and the signer is the first one.
	if t.leader() == t.nodes[0] {
		if err := t.nodes[0].Members().Lead(ctx, abi.Address{}); err != nil {
			return err
		}
		if err := t.nodes[0].WaitReady(ctx); err != nil {
			return err
		}
	}
	s, took, err := atOnce(ctx, 256, trioSeconds*time.Second, commandsMax,
		func(ctx context.Context) error { return t.commitBlob(ctx, t.nodes[0]) })
	if err != nil {
		return err
	}
	const name = "three nodes, propose by Connect with TLS, 256 at once"
	f.Add(benchfile.Row{
		Figure: name, Value: float64(len(s)) / took.Seconds(), Unit: "commands/s",
		Asked: ">= 5000 commands/s", Reference: "from another node than the leader",
	})
	addMillis(f, name, s, "")
	return nil
}

// usualSettings are what the baseline is measured with: as the library comes, and with longer
// batches, at which it is fastest here.
func usualSettings() []struct {
	name    string
	entries int
} {
	return []struct {
		name    string
		entries int
	}{{"against raft-boltdb", 64}, {"against raft-boltdb with batches of 256", 256}}
}

// measureTrio measures both stores in turns, because a disk is not equally fast at all times, and
// tells the medians.
func (b *bench) measureTrio(
	ctx context.Context, f *benchfile.File, t *trio, baseline string, clients int,
) error {
	leader := t.leader()
	var rates []float64
	var all samples
	usual := make([][]float64, len(usualSettings()))
	for range trioRounds {
		for i, setting := range usualSettings() {
			if baseline == "" {
				break
			}
			rate, err := b.runBaseline(ctx, baseline, clients, setting.entries)
			if err != nil {
				return err
			}
			usual[i] = append(usual[i], rate)
		}
		s, took, err := atOnce(ctx, clients, trioSeconds*time.Second, commandsMax,
			func(ctx context.Context) error { return t.commitBlob(ctx, leader) })
		if err != nil {
			return err
		}
		rates, all = append(rates, float64(len(s))/took.Seconds()), append(all, s...)
	}
	name := fmt.Sprintf("three nodes, propose, %d at once", clients)
	asked, askedMore := "", ""
	if clients == 256 {
		asked, askedMore = ">= 15000 commands/s", ">= 1.5 x"
	}
	f.Add(benchfile.Row{
		Figure: name, Value: middle(rates), Unit: "commands/s", Asked: asked,
		Reference: fmt.Sprintf("entries of %d bytes, each durable on a majority and applied; %.0f",
			t.commandBytes(), rates),
	})
	addMillis(f, name, all, "")
	for i, setting := range usualSettings() {
		if baseline == "" {
			break
		}
		f.Add(benchfile.Row{
			Figure: name + ": " + setting.name, Value: middle(rates) / middle(usual[i]), Unit: "x",
			Asked: askedMore, Reference: fmt.Sprintf("raft-boltdb v2.3.1 on raft v1.7.3, commands "+
				"of 256 bytes a second: %.0f", usual[i]),
		})
		askedMore = ""
	}
	return nil
}

// middle returns the median of an odd number of figures.
func middle(list []float64) float64 { return slices.Sorted(slices.Values(list))[len(list)/2] }

// startTrio opens a node at each site and founds their cluster. change, if not nil, changes the
// configuration of each node.
func startTrio[S site](
	ctx context.Context, dir string, sites []S, change func(S, *raftstore.Config),
) (t *trio, err error) {
	t = &trio{}
	defer func() {
		if err != nil {
			err = errors.Join(err, t.close())
		}
	}()
	var members []raftstore.Member
	for _, s := range sites {
		m, _ := s.place()
		members = append(members, m)
		t.sites = append(t.sites, s)
	}
	t.signer = members[0].Address
	for i, s := range sites {
		m, peers := s.place()
		cfg := raftstore.Config{
			Dir: filepath.Join(dir, strconv.Itoa(i)), NodeID: m.Address, Peers: peers,
			Endpoint: m.Endpoint, Members: members, Now: time.Now,
			OnFatal: func(err error) { fmt.Fprintf(os.Stderr, "bench: %v\n", err) },
		}
		if change != nil {
			change(s, &cfg)
		}
		node, err := raftstore.Open(cfg)
		if err != nil {
			return t, err
		}
		t.nodes = append(t.nodes, node)
		if err := s.serve(node); err != nil {
			return t, err
		}
	}
	return t, t.found(ctx, members)
}

// found names the cluster, with nodes that blobs can lie on, and prepares the commands.
func (t *trio) found(ctx context.Context, members []raftstore.Member) error {
	self := t.signer
	if err := t.nodes[0].WaitReady(ctx); err != nil {
		return err
	}
	boot := &raftlogv1.Bootstrap{
		ClusterId: "bench", Admin: self[:], Node: self[:],
		Policy: &raftlogv1.Policy{OpenClients: true},
	}
	for i := range trioHolders {
		// The cluster has more nodes than vote.
		m := raftstore.Member{Address: abi.Address{0: 0xff, 19: byte(i)}, Endpoint: "elsewhere:1"}
		if i < len(members) {
			m = members[i]
		}
		boot.Nodes = append(boot.Nodes, &raftlogv1.NodeRecord{
			Address: m.Address[:], Endpoint: m.Endpoint, Voter: i < len(members),
		})
	}
	slices.SortFunc(boot.GetNodes(), func(a, b *raftlogv1.NodeRecord) int {
		return bytes.Compare(a.GetAddress(), b.GetAddress())
	})
	var holders [][]byte
	for _, n := range boot.GetNodes() {
		holders = append(holders, n.GetAddress())
	}
	body, err := proto.Marshal(boot)
	if err != nil {
		return err
	}
	err = t.command(ctx, t.nodes[0], raftlogv1.CommandType_COMMAND_TYPE_BOOTSTRAP, body)
	if err != nil {
		return err
	}
	expires := time.Now().Add(24 * time.Hour).UnixMilli()
	for i := range blobsRecorded {
		digest := abi.SumDigest(binary.BigEndian.AppendUint64(nil, uint64(i)))
		body, err := proto.Marshal(&raftlogv1.CommitBlob{
			Digest: digest[:], SizeBytes: 1 << 14, Owner: self[:], Holders: holders,
			Kind:      raftlogv1.BlobKind_BLOB_KIND_CIPHERTEXT,
			ExpiresMs: expires,
		})
		if err != nil {
			return err
		}
		t.bodies = append(t.bodies, body)
	}
	return nil
}

// leader returns the node that leads, or any while none does.
func (t *trio) leader() *raftstore.Node {
	for _, n := range t.nodes {
		if s, err := n.Stats(); err == nil && s.Leads {
			return n
		}
	}
	return t.nodes[0]
}

// commitBlob records one of the blobs.
func (t *trio) commitBlob(ctx context.Context, on *raftstore.Node) error {
	body := t.bodies[t.nonce.Load()%uint64(len(t.bodies))]
	return t.command(ctx, on, raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB, body)
}

func (t *trio) command(
	ctx context.Context, on *raftstore.Node, kind raftlogv1.CommandType, body []byte,
) error {
	_, err := on.Propose(ctx, t.next(kind, body))
	return err
}

func (t *trio) next(kind raftlogv1.CommandType, body []byte) *raftlogv1.Command {
	return &raftlogv1.Command{Type: kind, Body: body, Request: &raftlogv1.Request{
		Signer:   t.signer[:],
		Nonce:    binary.BigEndian.AppendUint64(make([]byte, 24), t.nonce.Add(1)),
		ExpiryMs: time.Now().Add(trioLife).UnixMilli(),
	}}
}

// commandBytes is the size of a command as it stands in the log.
func (t *trio) commandBytes() int {
	b, err := state.EncodeCommand(
		t.next(raftlogv1.CommandType_COMMAND_TYPE_COMMIT_BLOB, t.bodies[0]), time.Now().UnixMilli())
	if err != nil {
		return 0
	}
	return len(b)
}

func (t *trio) close() error {
	var err error
	for _, n := range t.nodes {
		err = errors.Join(err, n.Close())
	}
	for _, s := range t.sites {
		err = errors.Join(err, s.close())
	}
	return err
}
