package raftstore

import (
	"encoding/binary"
	"fmt"

	"github.com/hashicorp/raft"
)

// Entry is a log entry as a [Disk] keeps it under a key of [TableLog], for tools that look at
// a node's storage from outside.
type Entry struct {
	Index LogIndex
	Term  uint64
	// Commands is the input of state.ApplyEntry, or nil for an internal entry of the raft library.
	Commands []byte
}

// ParseEntry decodes a record of [TableLog]. It returns ErrCorrupt if the record is damaged.
func ParseEntry(key, value []byte) (Entry, error) {
	if len(key) != 8 {
		return Entry{}, fmt.Errorf("%w: a key of %d bytes", ErrCorrupt, len(key))
	}
	var l raft.Log
	if err := decodeRecord(binary.BigEndian.Uint64(key), value, &l); err != nil {
		return Entry{}, err
	}
	e := Entry{Index: LogIndex(l.Index), Term: l.Term}
	if l.Type == raft.LogCommand {
		e.Commands = l.Data
	}
	return e, nil
}
