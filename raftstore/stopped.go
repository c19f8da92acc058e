//go:build !wasip1

package raftstore

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Stored describes the directory of a stopped node.
type Stored struct {
	// Members is the latest list of members in the log or the snapshots.
	Members []MemberStatus
	// Used reports whether the directory holds a command or a snapshot.
	Used bool
	// Joining reports whether the node has not yet caught up with its first leader, so that Members
	// may not include it.
	Joining bool
}

// Inspect describes the directory of a stopped node without writing to it. It returns ErrLocked if
// the directory is in use, and fs.ErrNotExist if it has no log.
func Inspect(dir string) (s Stored, err error) {
	disk := readOnlyDisk(dir)
	log, err := openLog(disk, noFaults{}, func(error) {})
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, log.close()) }()
	known, snapshot, err := new(Recovery).examine(disk, log)
	if err != nil {
		return s, err
	}
	s = Stored{
		Members: describe(known), Used: snapshot > 0, Joining: len(log.stable[keyNewcomer]) > 0,
	}
	err = eachEntry(log, snapshot, func(l *raft.Log) {
		s.Used = s.Used || l.Type == raft.LogCommand
	})
	return s, err
}

// BackupStopped writes a backup of a stopped node's state to w. It needs no quorum and writes
// nothing to the directory. The backup has every entry that the node stored, including any that no
// majority had yet, and lacks commands that other nodes acknowledged later. Its errors are those of
// [Inspect] and of w.
func BackupStopped(dir string, now time.Time, w io.Writer) (b Backup, err error) {
	disk := readOnlyDisk(dir)
	log, err := openLog(disk, noFaults{}, func(error) {})
	if err != nil {
		return b, err
	}
	defer func() { err = errors.Join(err, log.close()) }()
	s, snapshot, err := disk.newestState()
	if err != nil {
		return b, err
	}
	b = Backup{Made: now, Position: LogIndex(snapshot.Index), Term: snapshot.Term}
	if log.bounds.first > snapshot.Index+1 {
		return b, fmt.Errorf("%w: the log begins at entry %d, the newest snapshot ends at %d",
			ErrCorrupt, log.bounds.first, snapshot.Index)
	}
	err = eachEntry(log, snapshot.Index, func(l *raft.Log) {
		b.Position, b.Term = LogIndex(l.Index), l.Term
		if l.Type == raft.LogCommand && s.Err() == nil {
			s.ApplyEntry(l.Index, l.Data)
		}
	})
	if err := errors.Join(err, s.Err()); err != nil {
		return b, err
	}
	b.describe(s.View())
	return b.write(w, s.Freeze())
}

// eachEntry calls fn with the log's entries after an index, in order.
func eachEntry(log *logStore, after uint64, fn func(*raft.Log)) error {
	for i := max(log.bounds.first, after+1); i <= log.bounds.last; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return err
		}
		fn(&l)
	}
	return nil
}

// readOnlyDisk opens a node's directory without creating or changing a file.
type readOnlyDisk string

// OpenTables implements Disk.
func (d readOnlyDisk) OpenTables(
	_ func(TablesTx) error, check func(TablesView) error,
) (Tables, error) {
	path := filepath.Join(string(d), logFileName)
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if info.Size() == 0 {
		return nil, fmt.Errorf("open %s: %w: it is empty", logFileName, ErrCorrupt)
	}
	if err := checkTables(path, check); err != nil {
		return nil, fmt.Errorf("open %s: %w", logFileName, err)
	}
	db, err := openBolt(path, true)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", logFileName, err)
	}
	return &boltTables{db}, nil
}

// OpenFiles implements Disk.
func (d readOnlyDisk) OpenFiles() (Files, error) { return d.files(), nil }

func (d readOnlyDisk) files() Files {
	return optionalFiles{dirFiles(filepath.Join(string(d), snapshotDirName))}
}

// newestState decodes the newest intact snapshot, or returns the empty state if there is none.
func (d readOnlyDisk) newestState() (*state.State, raft.SnapshotMeta, error) {
	store := &snapshotStore{files: d.files(), faults: noFaults{}}
	meta, damage, err := store.newest()
	if err != nil || meta.Index == 0 {
		return state.New(), meta, errors.Join(err, damage)
	}
	_, r, err := store.open(meta.ID)
	if err != nil {
		return nil, meta, err
	}
	s, err := state.Decode(r)
	return s, meta, errors.Join(err, r.Close())
}

// optionalFiles treats a missing directory as an empty one.
type optionalFiles struct{ dirFiles }

// List implements Files.
func (f optionalFiles) List() ([]string, error) {
	names, err := f.dirFiles.List()
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return names, err
}
