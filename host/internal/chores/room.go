package chores

import (
	"context"
	"errors"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/catalog"
	"github.com/cerberus-host/cerberus/host/internal/logbook"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

const (
	// headroomBytesMin is the least room that pruning keeps free for new work. It lasts through a
	// burst, or an election, during which nothing is pruned.
	headroomBytesMin = 64 << 20
	// uploadIdleMax is how long an upload may rest when its room is needed.
	uploadIdleMax = 5 * time.Minute
)

// RoomWanted returns how many bytes the leader should free on this node.
func (c *Chores) RoomWanted() int64 { return c.roomWanted(0) }

func (c *Chores) roomWanted(bytes int64) int64 {
	disk, err := c.Store.Stats()
	if err != nil {
		return 0 // Pruning does not repair a disk that cannot be measured.
	}

	// The doctor and the alerts report a disk with less than twice its floor, so pruning stays above.
	wanted := bytes + disk.FloorBytes + max(2*disk.FloorBytes, headroomBytesMin) - disk.FreeBytes
	if disk.BytesMax > 0 {
		used := disk.Bytes + disk.UploadBytes
		wanted = max(wanted, bytes+used+headroomOf(disk.BytesMax)-disk.BytesMax)
	}
	return max(0, wanted-c.Replicas.ArchivedBytes())
}

// headroomOf returns how much of a limit pruning keeps free.
func headroomOf(limit int64) int64 { return min(limit/2, max(limit/8, headroomBytesMin)) }

// KeepRoom frees bytes before a disk or a quota refuses work, until ctx ends. Every node deletes
// what only it has, and the leader prunes for all.
func (c *Chores) KeepRoom(ctx context.Context) {
	logbook.Repeat(ctx, nil, func(ctx context.Context) bool {
		own := c.RoomWanted()
		if own > 0 {
			c.dropLeftovers(ctx)
		}
		if !c.Leading() {
			return false
		}

		short := state.Shortage{Nodes: c.OthersWant()}
		if own > 0 {
			short.Nodes[c.Self()] = own
		}

		c.reclaim(ctx, func(v *state.View) state.Shortage {
			headroom := headroomOf(int64(v.Policy().BlobBytesPerOwnerMax))
			short.Owners = v.OwnersShort(uint64(headroom))
			return short
		})
		return false
	})
}

// dropLeftovers deletes the files on this node of which the log knows nothing.
func (c *Chores) dropLeftovers(ctx context.Context) {
	c.Store.DropIdle(abi.Address{}, uploadIdleMax)

	err := c.Replicas.CollectEarly(ctx)
	if err != nil && ctx.Err() == nil {
		c.Log.WarnContext(ctx, "blob garbage collection failed", "error", err)
	}
}

// MakeRoom frees bytes on this node now, for work that would be refused otherwise. It prunes
// nothing unless that can meet the need. A node that does not vote cannot prune, and relies on the
// leader's headroom.
func (c *Chores) MakeRoom(ctx context.Context, need catalog.Need) {
	// Each call reads all blobs and tasks, and a burst must not prune once for each of its calls.
	if c.making.LockContext(ctx) != nil {
		return
	}
	defer c.making.Unlock()

	c.Store.DropIdle(need.Owner, uploadIdleMax)
	if !c.canMeet(need) {
		return
	}

	short := state.Shortage{Nodes: map[abi.Address]int64{}, Owners: map[abi.Address]int64{}}
	if own := c.roomWanted(max(need.UploadBytes, need.OwedBytes)); own > 0 {
		short.Nodes[c.Self()] = own
	}
	wanted := need.QuotaBytes + c.Store.UploadBytesOf(need.Owner)

	pruned := c.reclaim(ctx, func(v *state.View) state.Shortage {
		wanted += headroomOf(int64(v.Policy().BlobBytesPerOwnerMax))
		if lacking := wanted - int64(v.BlobBytesLeft(need.Owner)); lacking > 0 {
			short.Owners[need.Owner] = lacking
		}
		return short
	})

	if pruned && len(short.Nodes) > 0 {
		c.deleteUnknown(ctx) // [Chores.Follow] would do so only after the caller's next attempt.
	}
}

// CanMakeRoom reports whether [Chores.MakeRoom] could meet a need. It frees nothing.
func (c *Chores) CanMakeRoom(ctx context.Context, need catalog.Need) bool {
	if c.making.LockContext(ctx) != nil {
		return false
	}
	defer c.making.Unlock()

	return c.canMeet(need)
}

// canMeet reports whether a need would fit the disk and the quota after all possible pruning.
// Otherwise any client could have the answers of all others pruned, by asking for too much.
func (c *Chores) canMeet(need catalog.Need) (can bool) {
	disk, err := c.Store.Stats()
	if err != nil {
		return false
	}

	onDisk := need.OwedBytes + disk.FloorBytes/2 - disk.FreeBytes
	if need.UploadBytes > 0 {
		onDisk = max(onDisk, need.UploadBytes+disk.FloorBytes-disk.FreeBytes)
	}
	if disk.BytesMax > 0 {
		used := disk.Bytes + disk.UploadBytes
		onDisk = max(onDisk, max(need.UploadBytes, need.OwedBytes)+used-disk.BytesMax)
	}

	var short state.Shortage
	if lacking := onDisk - c.Replicas.ArchivedBytes(); lacking > 0 {
		short.Nodes = map[abi.Address]int64{c.Self(): lacking}
	}

	inQuota := need.QuotaBytes + c.Store.UploadBytesOf(need.Owner)
	nowMS := c.LogTime().UnixMilli()
	err = c.Raft.ReadStale(func(v *state.View) error {
		if lacking := inQuota - int64(v.BlobBytesLeft(need.Owner)); lacking > 0 {
			short.Owners = map[abi.Address]int64{need.Owner: lacking}
		}

		self, _ := v.Node(c.Self())
		can = self.Voter && v.CanReclaim(short, nowMS)
		return nil
	})
	return err == nil && can
}

// reclaim has the log drop what ends a shortage, and reports whether there was any such thing.
func (c *Chores) reclaim(ctx context.Context, shortage func(*state.View) state.Shortage) bool {
	if c.logTimeAhead() {
		return false // Proofs would go before their time.
	}

	var found state.Reclaimable
	nowMS := c.LogTime().UnixMilli()
	err := c.Raft.ReadStale(func(v *state.View) error {
		if short := shortage(v); !short.IsZero() {
			found = v.Reclaim(short, nowMS)
		}
		return nil
	})
	if err != nil || !found.Expired && len(found.Tasks)+len(found.Orphans) == 0 {
		return false
	}

	err = c.drop(ctx, found)
	if err != nil && !logbook.IsTransient(err) && ctx.Err() == nil {
		c.Log.WarnContext(ctx, "pruning delivered answers failed", "error", err)
	}
	return err == nil
}

// drop proposes what a possibly stale state has offered. The log checks each item again.
func (c *Chores) drop(ctx context.Context, found state.Reclaimable) error {
	if len(found.Tasks) > 0 {
		cmd := &raftlogv1.PruneTasks{Limit: state.BatchMax, ForgetBlobs: true}
		for i := range found.Tasks {
			cmd.TaskIds = append(cmd.TaskIds, found.Tasks[i][:])
		}

		resp, err := logbook.ProposeOwn(ctx, c.Book, cmd)
		if err != nil {
			return err
		}
		c.Log.DebugContext(ctx, "pruned delivered answers to make room", "count", resp.Count)
	}

	for _, d := range found.Orphans {
		_, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.ForgetBlob{Digest: d[:]})
		if err != nil && !errors.As(err, new(*state.Error)) {
			return err
		}
	}

	if !found.Expired {
		return nil
	}
	_, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.ExpireBlobs{Limit: state.BatchMax})
	return err
}
