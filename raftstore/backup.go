package raftstore

import (
	"bufio"
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Layout of a backup: the fixed header, the cluster's name, the state, and the SHA-256 of all
// that. Integers are big endian.
const (
	backupMagic   = "CERBBACK"
	backupVersion = 1
	// backupFixedBytes is magic, version, time, position, term and the length of the name.
	backupFixedBytes = 8 + 2 + 8 + 8 + 8 + 2
	// restoreGap is added to the indexes of commands when a backup is restored. Commands that
	// the backup does not know have used some already, and go on using them until it takes
	// effect; an index, which is also a fence, is never given out twice.
	restoreGap = 1 << 32
)

// Backup describes a backup of the replicated state.
type Backup struct {
	// ClusterID is the name of the cluster that it was made of.
	ClusterID string
	// Made is when, by the clock of the node that made it.
	Made time.Time
	// Position is the last entry of the log in it, Term the node's term at that time, and Index
	// its last command.
	Position LogIndex
	Term     uint64
	Index    state.Index
	// Level is that of the cluster at that time.
	Level int
	// Counts are how many records of each kind it has.
	Counts state.Counts
	// Nodes are the members of the cluster.
	Nodes []state.Node
	// Setup is the digest of the cluster's proving setup; zero if it has none.
	Setup abi.Digest
	// StateBytes is the size of the state in it.
	StateBytes int64
}

// Backup writes a backup of the state to w while commands go on. It holds every command that
// was acknowledged, by whichever node, before the call. Blobs are not in it, only their
// digests. Its errors are those of [Node.Read] and of w.
func (n *Node) Backup(ctx context.Context, w io.Writer) (Backup, error) {
	if err := n.Read(ctx, func(*state.View) error { return nil }); err != nil {
		return Backup{}, err
	}
	n.fsm.mu.RLock()
	b := Backup{Made: n.cfg.Now(), Position: n.fsm.applied, Term: n.library.Load().raft.CurrentTerm()}
	frozen := n.fsm.state.Freeze()
	b.describe(n.fsm.state.View())
	n.fsm.mu.RUnlock()
	return b.write(w, frozen)
}

// write writes the backup of a state that b describes, and returns the complete description.
func (b *Backup) write(w io.Writer, frozen *state.Frozen) (Backup, error) {
	if b.ClusterID == "" {
		return Backup{}, fmt.Errorf("%w: the cluster has no name yet", ErrBackup)
	}
	sum := sha256.New()
	out := bufio.NewWriterSize(w, snapshotBufferBytes)
	if _, err := io.MultiWriter(out, sum).Write(b.header()); err != nil {
		return Backup{}, fmt.Errorf("write backup: %w", err)
	}
	counted := &countingWriter{w: io.MultiWriter(out, sum)}
	if err := frozen.Encode(counted); err != nil {
		return Backup{}, fmt.Errorf("write backup: %w", err)
	}
	b.StateBytes = counted.bytes
	if _, err := out.Write(sum.Sum(nil)); err != nil {
		return Backup{}, fmt.Errorf("write backup: %w", err)
	}
	if err := out.Flush(); err != nil {
		return Backup{}, fmt.Errorf("write backup: %w", err)
	}
	return *b, nil
}

// countingWriter counts what goes through.
type countingWriter struct {
	w     io.Writer
	bytes int64
}

// Write implements io.Writer.
func (c *countingWriter) Write(b []byte) (int, error) {
	n, err := c.w.Write(b)
	c.bytes += int64(n)
	return n, err
}

func (b *Backup) describe(v *state.View) {
	b.ClusterID, b.Index, b.Level = v.ClusterID(), v.Index(), v.Level()
	b.Counts, b.Nodes, b.Setup = v.Counts(), v.Nodes(), v.Setup().Digest
}

func (b *Backup) header() []byte {
	h := binary.BigEndian.AppendUint16([]byte(backupMagic), backupVersion)
	h = binary.BigEndian.AppendUint64(h, uint64(b.Made.UnixMilli()))
	h = binary.BigEndian.AppendUint64(h, uint64(b.Position))
	h = binary.BigEndian.AppendUint64(h, b.Term)
	h = binary.BigEndian.AppendUint16(h, uint16(len(b.ClusterID)))
	return append(h, b.ClusterID...)
}

// InspectBackup verifies a backup of that size and describes it; it needs no node. It returns
// ErrBackup for everything that [Node.Restore] would not take: another format, damage, a state
// that breaks a rule. It reads the file twice and holds the state in memory.
func InspectBackup(r io.ReaderAt, sizeBytes int64) (Backup, error) {
	b, _, err := readBackup(r, sizeBytes)
	return b, err
}

// ViewBackup is like [InspectBackup], but also returns a view of the state in the backup.
func ViewBackup(r io.ReaderAt, sizeBytes int64) (Backup, *state.View, error) {
	b, s, err := readBackup(r, sizeBytes)
	if err != nil {
		return b, nil, err
	}
	return b, s.View(), nil
}

func readBackup(r io.ReaderAt, sizeBytes int64) (Backup, *state.State, error) {
	refused := func(what string) (Backup, *state.State, error) {
		return Backup{}, nil, fmt.Errorf("%w: %s", ErrBackup, what)
	}
	fixed := make([]byte, backupFixedBytes)
	if sizeBytes < backupFixedBytes+sha256.Size {
		return refused("the file is too short")
	}
	if _, err := r.ReadAt(fixed, 0); err != nil {
		return Backup{}, nil, fmt.Errorf("read backup: %w", err)
	}
	name := int64(binary.BigEndian.Uint16(fixed[34:]))
	end := sizeBytes - sha256.Size
	switch {
	case string(fixed[:8]) != backupMagic:
		return refused("the file is not a backup")
	case binary.BigEndian.Uint16(fixed[8:]) != backupVersion:
		return refused("the file has a newer format version")
	case name == 0 || name > abi.NameBytesMax || backupFixedBytes+name > end:
		return refused("the header is malformed")
	}
	sum, want := sha256.New(), make([]byte, sha256.Size)
	if _, err := io.Copy(sum, io.NewSectionReader(r, 0, end)); err != nil {
		return Backup{}, nil, fmt.Errorf("read backup: %w", err)
	}
	if _, err := r.ReadAt(want, end); err != nil && !errors.Is(err, io.EOF) {
		return Backup{}, nil, fmt.Errorf("read backup: %w", err)
	}
	if !bytes.Equal(sum.Sum(nil), want) {
		return refused("checksum mismatch: the file is corrupt or truncated")
	}
	id := make([]byte, name)
	if _, err := r.ReadAt(id, backupFixedBytes); err != nil {
		return Backup{}, nil, fmt.Errorf("read backup: %w", err)
	}
	begin := backupFixedBytes + name
	s, err := state.Decode(io.NewSectionReader(r, begin, end-begin))
	if err != nil {
		return Backup{}, nil, fmt.Errorf("%w: %w", ErrBackup, err)
	}
	b := Backup{
		Made:     time.UnixMilli(int64(binary.BigEndian.Uint64(fixed[10:]))),
		Position: LogIndex(binary.BigEndian.Uint64(fixed[18:])),
		Term:     binary.BigEndian.Uint64(fixed[26:]), StateBytes: end - begin,
	}
	b.describe(s.View())
	if b.ClusterID != string(id) {
		return refused("header and state name different clusters")
	}
	return b, s, nil
}

// Restore replaces the state of the whole cluster by that of a backup, and returns when a
// majority has it. Only the leader can; elsewhere it returns ErrNotLeader. A backup of another
// cluster is ErrBackup unless foreign is set. Everything that happened since the backup is
// gone, commands under way end with ErrMaybeApplied, and watchers get ErrCompacted. Nodes that
// the backup does not know have to join again. The cluster keeps its level, and its audit log if
// the backup is its own; a backup of a higher level is ErrBackup. After ErrMaybeApplied it may be
// repeated.
func (n *Node) Restore(ctx context.Context, r io.ReaderAt, sizeBytes int64, foreign bool) error {
	return n.restore(ctx, r, sizeBytes, func(b *Backup, restored *state.State, p present) error {
		if p.cluster != "" && p.cluster != b.ClusterID && !foreign {
			return fmt.Errorf("%w: it belongs to cluster %q, but this is %q", ErrBackup, b.ClusterID,
				p.cluster)
		}
		restored.KeepLevel(p.level)
		if p.cluster == b.ClusterID {
			restored.KeepAudit(p.state)
		}
		return nil
	})
}

// RestoreNew restores the backup of a lost cluster into a new one; see [state.State.Succeed]. It
// returns ErrBackup if this cluster is in use or the backup is its own. Otherwise it behaves like
// Restore.
func (n *Node) RestoreNew(ctx context.Context, r io.ReaderAt, sizeBytes int64) error {
	return n.restore(ctx, r, sizeBytes, func(b *Backup, restored *state.State, p present) error {
		if p.cluster == "" || p.cluster == b.ClusterID {
			return fmt.Errorf("%w: it belongs to this cluster, so no new cluster is needed", ErrBackup)
		}
		if err := restored.Succeed(p.state); err != nil {
			return fmt.Errorf("%w: %w", ErrBackup, err)
		}
		return nil
	})
}

// present is what a cluster has before a backup is restored.
type present struct {
	cluster string
	index   state.Index
	level   int
	state   *state.Frozen
}

func (n *Node) present() present {
	n.fsm.mu.RLock()
	defer n.fsm.mu.RUnlock()
	v := n.fsm.state.View()
	return present{v.ClusterID(), v.Index(), v.Level(), n.fsm.state.Freeze()}
}

// restore replaces the state by that of a backup, once fit has made it fit the cluster.
func (n *Node) restore(
	ctx context.Context, r io.ReaderAt, sizeBytes int64,
	fit func(*Backup, *state.State, present) error,
) error {
	if err := n.usable(); err != nil {
		return err
	}
	l := n.library.Load()
	if n.lead.ready() == 0 || l.raft.State() != raft.Leader {
		return ErrNotLeader
	}
	b, restored, err := readBackup(r, sizeBytes)
	if err != nil {
		return err
	}
	n.raising.Lock()
	defer n.raising.Unlock()
	now := n.present()
	if now.cluster != "" && b.Level > now.level {
		return fmt.Errorf("%w: its level is %d, but the cluster's is %d; raise the cluster's level first",
			ErrBackup, b.Level, now.level)
	}
	if err := fit(&b, restored, now); err != nil {
		return err
	}
	restored.Restored(max(0, n.restoreTime().UnixMilli()), now.state)
	restored.Renumber(max(now.index, b.Index) + restoreGap)
	var payload bytes.Buffer
	if err := restored.Freeze().Encode(&payload); err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	done := make(chan error, 1)
	go func() {
		meta := &raft.SnapshotMeta{Version: 1, Size: int64(payload.Len())}
		done <- l.raft.Restore(meta, &payload, 0)
	}()
	select {
	case err = <-done:
	case <-ctx.Done():
		err = ctx.Err()
	case <-l.ended:
		err = ErrClosed
	}
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader):
		return ErrNotLeader
	}
	return errors.Join(fmt.Errorf("%w: restore: %w", ErrMaybeApplied, err), n.usable())
}
