package raftstore

import (
	"errors"
	"fmt"
)

var (
	// ErrConfig is returned when a Config is not usable.
	ErrConfig = errors.New("invalid raftstore configuration")
	// ErrClosed is returned after Close.
	ErrClosed = errors.New("node is closed")
	// ErrNotLeader is returned when a follower is asked for a leader-only operation; nothing was
	// changed.
	ErrNotLeader = errors.New("not the leader")
	// ErrUnavailable is returned when there is no leader yet or too much is in flight; the
	// command was not applied and may be proposed again.
	ErrUnavailable = errors.New("no leader is ready")
	// ErrMaybeApplied is returned when the outcome is unknown: the context ended, or
	// leadership or the disk was lost, after the command was handed over. Proposing the
	// same command again applies it once.
	ErrMaybeApplied = errors.New("the outcome is unknown; retry the same request")
	// ErrDiskFull is returned when the disk has less free space than the floor; the
	// command was not applied.
	ErrDiskFull = errors.New("not enough free disk space; free some or move the data")
	// ErrFailed is returned after a failed write or fsync, until the node is restarted. An error
	// that says [state.ErrLevel] is one, too.
	ErrFailed = errors.New("the node stopped after a storage failure; restart it")
	// ErrCorrupt is returned when a file of the node is corrupt.
	ErrCorrupt = errors.New("corrupt file")
	// ErrLocked is returned when another process has the data directory open.
	ErrLocked = errors.New("the data directory is in use by another process")
	// ErrStale is returned when the state of this node may be older than the reader allows.
	ErrStale = errors.New("the state of this node may be stale")
	// ErrMembership is returned when a change of the members makes no sense, such as removing
	// the last voter; nothing was changed.
	ErrMembership = errors.New("invalid membership change")
	// ErrBackup is returned when a backup is corrupt, of another format, or of another cluster.
	ErrBackup = errors.New("the backup cannot be used")
	// ErrCompacted is returned when a watcher asks for events that are no longer kept; it
	// reads the state again and watches from there.
	ErrCompacted = errors.New("the events have been compacted; read the state again")
)

// errNoAnswer is what a caller gets on another node than the leader when it cannot be asked.
var errNoAnswer = fmt.Errorf("%w: the leader changed or is not responding", ErrUnavailable)
