package raftstore

import (
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// Defaults of a [Config].
const (
	// HeartbeatDefault is short, because a single voter has no peer to wait for.
	HeartbeatDefault = 200 * time.Millisecond
	// HeartbeatPeersDefault is that of a node with Peers: a dead leader is replaced after one
	// to three of them, and a busy machine still answers in time.
	HeartbeatPeersDefault = 600 * time.Millisecond
	// CommitPauseDefault keeps reads on followers short, for little work while nothing happens.
	CommitPauseDefault = 25 * time.Millisecond
	// FreeBytesFloorDefault is below how much free space new work is refused.
	FreeBytesFloorDefault = 256 << 20
	// SnapshotEntriesDefault is how many entries lead to a snapshot.
	SnapshotEntriesDefault = 8192
	// TrailingEntriesDefault is how many entries stay behind a snapshot. It is greater
	// than SnapshotEntriesDefault, so that the snapshot before the newest one still
	// connects to the log.
	TrailingEntriesDefault = 20480
	// SnapshotIntervalDefault is how often the count of entries is looked at.
	SnapshotIntervalDefault = 2 * time.Minute
)

// Config configures a [Node]. Dir or Disk, NodeID, Now and OnFatal are required; the zero value of
// every other field selects its default.
type Config struct {
	// Dir is the directory of the log and the snapshots; it is made if it is missing, and
	// belongs to one process at a time. It is not used with a Disk.
	Dir string
	// Disk keeps log and snapshots in place of Dir; nil is the directory.
	Disk Disk
	// NodeID is the node's address; it must stay the same for a directory.
	NodeID abi.Address
	// Now is the node's clock. It decides no election.
	Now func() time.Time
	// Stamp returns the timestamp of a command that this node proposes as the leader, or the error
	// that refuses it. It is called with nil for the time of a restore. If Stamp is nil, Now stamps
	// commands, and one wrong clock can move log time by any amount.
	Stamp func(cmd *raftlogv1.Command) (time.Time, error)
	// OnFatal is called once when storage has failed, from the goroutine that detected it: it must
	// not call the node. It usually exits the process.
	OnFatal func(error)
	// OnLevel is called with the cluster level that all members must support: before the first
	// message to them, and before an entry is written or sent that raises it. From then on [Peers]
	// must keep older programs out. It must not call the node. It may be nil.
	OnLevel func(level uint32)
	// Log receives messages; nil drops them.
	Log *slog.Logger
	// FreeBytes returns the free space of the disk; nil asks the operating system about
	// Dir, and for a Disk says that it is never full.
	FreeBytes func() (uint64, error)
	// FreeBytesFloor is below how much free space new work is refused; below a quarter of
	// it everything is. 0 is FreeBytesFloorDefault.
	FreeBytesFloor uint64
	// Peers connects the node with other members; the node closes them. Without them it is a
	// cluster of its own.
	Peers Peers
	// Endpoint is where the other members reach this node, HOST:PORT. Required with Peers.
	Endpoint string
	// Members are the voters, this node among them, that an empty directory begins a cluster
	// with. Exactly one of them is given the list; the others, and all who join later, open
	// without it and wait to be contacted. It has no effect on a directory that is not empty.
	Members []Member
	// Heartbeat is how long a node waits for a sign of the leader before it looks for another
	// one. It must be the same on all members; 0 is HeartbeatDefault, or HeartbeatPeersDefault
	// with Peers.
	Heartbeat time.Duration
	// CommitPause is the interval, randomly up to doubled, at which an idle leader repeats the
	// commit index to its followers; 0 is CommitPauseDefault.
	CommitPause time.Duration
	// SnapshotEntries, TrailingEntries and SnapshotInterval decide when a snapshot is
	// taken and how much of the log stays; 0 is the default of each.
	SnapshotEntries  uint64
	TrailingEntries  uint64
	SnapshotInterval time.Duration
	// Faults is for tests; nil does nothing.
	Faults Faults
}

// Validate returns ErrConfig if a required field is missing or a value is impossible.
func (c *Config) Validate() error {
	switch {
	case c.Dir == "" && c.Disk == nil:
		return fmt.Errorf("%w: Dir is empty", ErrConfig)
	case c.NodeID.IsZero():
		return fmt.Errorf("%w: NodeID is zero", ErrConfig)
	case c.Now == nil:
		return fmt.Errorf("%w: Now is nil", ErrConfig)
	case c.OnFatal == nil:
		return fmt.Errorf("%w: OnFatal is nil", ErrConfig)
	case c.Heartbeat < 0 || (c.Heartbeat > 0 && c.Heartbeat < 10*time.Millisecond):
		return fmt.Errorf("%w: Heartbeat %s is below 10 ms", ErrConfig, c.Heartbeat)
	case c.CommitPause < 0 || (c.CommitPause > 0 && c.CommitPause < time.Millisecond):
		return fmt.Errorf("%w: CommitPause %s is below 1 ms", ErrConfig, c.CommitPause)
	case c.SnapshotInterval < 0 ||
		(c.SnapshotInterval > 0 && c.SnapshotInterval < 10*time.Millisecond):
		return fmt.Errorf("%w: SnapshotInterval %s is below 10 ms", ErrConfig, c.SnapshotInterval)
	}
	return c.validatePeers()
}

func (c *Config) validatePeers() error {
	switch {
	case c.Peers == nil && len(c.Members) > 0:
		return fmt.Errorf("%w: Members without Peers", ErrConfig)
	case c.Peers != nil && c.Endpoint == "":
		return fmt.Errorf("%w: Peers without Endpoint", ErrConfig)
	}
	self := len(c.Members) == 0
	for i, m := range c.Members {
		self = self || m.Address == c.NodeID
		if m.Address.IsZero() || m.Endpoint == "" {
			return fmt.Errorf("%w: Members[%d] has no address or no endpoint", ErrConfig, i)
		}
		for _, other := range c.Members[:i] {
			if m.Address == other.Address || m.Endpoint == other.Endpoint {
				return fmt.Errorf("%w: Members[%d] is a duplicate", ErrConfig, i)
			}
		}
	}
	if !self {
		return fmt.Errorf("%w: Members lacks this node", ErrConfig)
	}
	return nil
}

// withDefaults returns a copy with every default filled in.
func (c Config) withDefaults() Config {
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	if c.FreeBytes == nil {
		dir := c.Dir
		c.FreeBytes = recent(freeLife, func() (uint64, error) { return freeBytes(dir) })
		if c.Disk != nil {
			c.FreeBytes = func() (uint64, error) { return math.MaxUint64, nil }
		}
	}
	if c.FreeBytesFloor == 0 {
		c.FreeBytesFloor = FreeBytesFloorDefault
	}
	if c.Heartbeat == 0 {
		c.Heartbeat = HeartbeatDefault
		if c.Peers != nil {
			c.Heartbeat = HeartbeatPeersDefault
		}
	}
	if c.CommitPause == 0 {
		c.CommitPause = CommitPauseDefault
	}
	if c.SnapshotEntries == 0 {
		c.SnapshotEntries = SnapshotEntriesDefault
	}
	if c.TrailingEntries == 0 {
		c.TrailingEntries = TrailingEntriesDefault
	}
	if c.SnapshotInterval == 0 {
		c.SnapshotInterval = SnapshotIntervalDefault
	}
	if c.Faults == nil {
		c.Faults = noFaults{}
	}
	return c
}
