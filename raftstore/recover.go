//go:build !wasip1

package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	bolt "go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
)

// Recovery describes the planned or completed effect of [Recover].
type Recovery struct {
	// Before are the members that the directory knows, After those that it has then.
	Before, After []MemberStatus
	// LastIndex and LastTerm are the last entry that this node has, LastTime is when a leader
	// appended it. Later entries that the lost nodes acknowledged are lost. Entries before it that
	// no majority had are kept: their callers got no response.
	LastIndex LogIndex
	LastTerm  uint64
	LastTime  time.Time
	// Needed is false if the members are as asked for already.
	Needed bool
	// Copy is the file that holds the replaced data, or "" if nothing was replaced.
	Copy string
}

// Recover makes a stopped node a voter of a cluster that has lost its majority for good: the only
// one, or one of the given members. If dry is set it only reports the changes. The other former
// members must never be started again with their data: they would go on as a second cluster.
// Surviving nodes that are not among the given members join again with new directories.
//
// With several members the same list is recovered on each of them, and the one with the last
// entry must be among them.
//
// The change is one transaction, may be repeated, and first copies the log's file. It returns
// ErrLocked if the directory is in use, ErrMembership if the node is not among the members, and
// fs.ErrNotExist if there is no node.
func Recover(dir string, self abi.Address, members []Member, dry bool) (r Recovery, err error) {
	if _, err := os.Stat(filepath.Join(dir, logFileName)); err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	disk, err := openDir(dir, noFaults{})
	if err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	log, err := openLog(disk, noFaults{}, func(error) {})
	if err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	defer func() { err = errors.Join(err, log.close()) }()
	known, snapshot, err := r.examine(disk, log)
	if err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	wanted, err := r.plan(known, self, members)
	if err != nil || dry || !r.Needed {
		return r, err
	}
	tables, ok := log.tables.(*boltTables)
	if !ok {
		return r, fmt.Errorf("recover: %w: not a node's data directory", ErrCorrupt)
	}
	r.Copy = filepath.Join(dir, fmt.Sprintf("%s.before-%d-%d", logFileName, r.LastIndex, r.LastTerm))
	if err := copyTables(tables, r.Copy); err != nil {
		return r, fmt.Errorf("recover: copy the log: %w", err)
	}
	if err := log.recover(wanted, snapshot, uint64(r.LastIndex), r.LastTerm); err != nil {
		return r, fmt.Errorf("recover: %w", err)
	}
	return r, nil
}

// examine reads the last entry and the latest list of members, from the log or else from the
// newest snapshot.
func (r *Recovery) examine(disk Disk, log *logStore) (raft.Configuration, uint64, error) {
	var known raft.Configuration
	files, err := disk.OpenFiles()
	if err != nil {
		return known, 0, err
	}
	newest, damage, err := (&snapshotStore{files: files, faults: noFaults{}}).newest()
	if err != nil {
		return known, 0, err
	}
	if newest.Index == 0 && damage != nil {
		return known, 0, damage
	}
	known = newest.Configuration
	r.LastIndex, r.LastTerm = LogIndex(newest.Index), newest.Term
	if log.bounds.last < newest.Index {
		return known, newest.Index, nil // the snapshot covers the log
	}
	var l raft.Log
	for i := max(log.bounds.first, newest.Index+1); i <= log.bounds.last; i++ {
		if err := log.GetLog(i, &l); err != nil {
			return known, 0, err
		}
		r.LastIndex, r.LastTerm, r.LastTime = LogIndex(i), l.Term, l.AppendedAt
		if l.Type == raft.LogConfiguration {
			if known, err = decodeConfiguration(l.Data); err != nil {
				return known, 0, err
			}
		}
	}
	return known, newest.Index, nil
}

// plan fills in the members before and after.
func (r *Recovery) plan(
	known raft.Configuration, self abi.Address, members []Member,
) (raft.Configuration, error) {
	var wanted raft.Configuration
	r.Before = describe(known)
	if len(members) == 0 {
		for _, m := range r.Before {
			if m.Address == self {
				members = []Member{m.Member}
			}
		}
	}
	found := false
	for _, m := range members {
		found = found || m.Address == self
		wanted.Servers = append(wanted.Servers, raft.Server{
			Suffrage: raft.Voter, ID: raft.ServerID(m.Address.String()),
			Address: raft.ServerAddress(m.Endpoint),
		})
	}
	if !found {
		return wanted, fmt.Errorf("%w: %s is not among the members", ErrMembership, self)
	}
	r.After = describe(wanted)
	r.Needed = string(raft.EncodeConfiguration(known)) != string(raft.EncodeConfiguration(wanted))
	return wanted, nil
}

func describe(c raft.Configuration) []MemberStatus {
	var list []MemberStatus
	for _, s := range c.Servers {
		if id, err := abi.ParseAddress(string(s.ID)); err == nil {
			list = append(list, MemberStatus{
				Member: Member{Address: id, Endpoint: string(s.Address)},
				Voter:  s.Suffrage == raft.Voter,
			})
		}
	}
	return list
}

// recover appends the new members as an entry of a term of its own. The raft library goes by
// the latest list in its log, be it committed or not, so that nothing else has to be changed.
func (s *logStore) recover(c raft.Configuration, snapshot, last, lastTerm uint64) error {
	return s.commit(StepLogAppend, func(tx TablesTx, b *bounds, m map[string][]byte) error {
		if b.last < snapshot {
			// The node was stopped before it emptied the log after a snapshot came in.
			*b = bounds{}
			if err := tx.Clear(TableLog); err != nil {
				return err
			}
		}
		current := uint64(0)
		if v := m["CurrentTerm"]; len(v) == 8 {
			current = binary.BigEndian.Uint64(v)
		}
		term := max(current, lastTerm) + 1
		l := &raft.Log{
			Index: last + 1, Term: term, Type: raft.LogConfiguration,
			Data: raft.EncodeConfiguration(c),
		}
		v, err := encodeRecord(l)
		if err != nil {
			return err
		}
		if b.empty() {
			b.first = l.Index
		}
		b.last = l.Index
		m["CurrentTerm"] = indexKey(term)
		delete(m, keyNewcomer)
		return tx.Put(TableLog, indexKey(l.Index), v)
	})
}

// copyTables writes a copy of the file under another name and renames it, so that there is a
// whole one or none.
func copyTables(t *boltTables, path string) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err // an earlier attempt made it
	}
	if err := t.db.View(func(tx *bolt.Tx) error {
		return tx.CopyFile(path+newSuffix, 0o600)
	}); err != nil {
		return err
	}
	f, err := os.Open(path + newSuffix)
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return err
	}
	if err := os.Rename(path+newSuffix, path); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}
