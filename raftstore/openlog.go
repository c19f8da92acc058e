package raftstore

import (
	"bytes"
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// openLog opens the log on a disk, or creates it. Everything that it holds is read and
// checked first: nothing damaged is ever served.
func openLog(disk Disk, faults Faults, onFatal func(error)) (*logStore, error) {
	s := &logStore{faults: faults, onFatal: onFatal, writing: make(chan struct{}, 1)}
	s.stall = newStall(s.fail)
	var err error
	if s.tables, err = disk.OpenTables(fillLog, s.load); err != nil {
		return nil, fmt.Errorf("open log: %w", err)
	}
	return s, nil
}

// fillLog writes an empty log.
func fillLog(tx TablesTx) error {
	if err := tx.Put(TableMeta, []byte(keyFormat), encodeFormat()); err != nil {
		return err
	}
	return putMeta(tx, bounds{}, nil)
}

func encodeFormat() []byte {
	v := binary.BigEndian.AppendUint32(nil, logFormatVersion)
	return binary.BigEndian.AppendUint32(v, castagnoli([]byte(keyFormat), v))
}

// load reads the bounds and the stable values, and checks that every entry is there with
// its checksum.
func (s *logStore) load(view TablesView) error {
	if string(view.Get(TableMeta, []byte(keyFormat))) != string(encodeFormat()) {
		return fmt.Errorf("%w: not a log of format %d", ErrCorrupt, logFormatVersion)
	}
	var err error
	if s.bounds, err = decodeBounds(view.Get(TableMeta, []byte(keyBounds))); err != nil {
		return err
	}
	if s.stable, err = decodeStable(view.Get(TableMeta, []byte(keyStable))); err != nil {
		return err
	}
	next := s.bounds.first
	err = view.Scan(TableLog, func(k, v []byte) error {
		if len(k) != 8 || s.bounds.empty() || binary.BigEndian.Uint64(k) != next {
			return fmt.Errorf("%w: log entry %d is missing", ErrCorrupt, next)
		}
		var l raft.Log
		if err := decodeRecord(next, v, &l); err != nil {
			return err
		}
		// A lookup may take another way to the value than the walk.
		if !bytes.Equal(view.Get(TableLog, k), v) {
			return fmt.Errorf("%w: log entry %d is not found", ErrCorrupt, next)
		}
		s.needs.store([]*raft.Log{&l})
		next++
		return nil
	})
	if err != nil {
		return err
	}
	if !s.bounds.empty() && next != s.bounds.last+1 {
		return fmt.Errorf("%w: log entry %d is missing", ErrCorrupt, next)
	}
	return nil
}
