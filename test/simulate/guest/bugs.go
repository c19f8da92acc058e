package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/sim"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// bug is a mistake that this program makes on purpose, around the product's code and never in
// it, to show that the simulation finds it.
type bug string

const (
	// bugNoFsync acknowledges what is in the disk's cache only.
	bugNoFsync bug = "no-fsync"
	// bugNoFence takes a result from whoever had the task's lease at some time.
	bugNoFence bug = "no-fence"
	// bugNoDedupe leaves the remembered requests out of snapshots.
	bugNoDedupe bug = "no-dedupe"
	// bugWallClock stamps commands with the leader's wall clock.
	bugWallClock bug = "wall-clock"
	// bugNoSurvey has doctor ignore the members of seals.
	bugNoSurvey bug = "no-survey"
	// bugNoExcuse keeps the failure of a worker's voter from the log.
	bugNoExcuse bug = "no-excuse"
)

func parseBug(s string) (bug, error) {
	switch b := bug(s); b {
	case bugNoFsync, bugNoFence, bugNoDedupe, bugWallClock, bugNoSurvey, bugNoExcuse:
		return b, nil
	}
	return "", fmt.Errorf("unknown bug %q", s)
}

// spoil makes a disk lie.
func (b bug) spoil(d *sim.Disk) {
	switch b {
	case bugNoFsync:
		d.Lazy()
	case bugNoDedupe:
		d.Rewrite(forgetRequests)
	default:
	}
}

// finish returns who reports a result. Without fences a node reports under whatever lease the
// task has now.
func (b bug) finish(l *life, m *raftlogv1.FinishTask) abi.Address {
	if b != bugNoFence {
		return l.at.Address
	}
	signer := l.at.Address
	_ = l.node.ReadStale(func(v *state.View) error {
		t, _ := v.Task(abi.TaskID(m.GetTaskId()))
		if now := t.Current(); now.Fence != 0 {
			m.Fence, m.Node, signer = uint64(now.Fence), now.Node[:], now.Node
		}
		return nil
	})
	return signer
}

// Where a snapshot file and the state in it hold what changes here; see docs/FORMATS.md.
const (
	snapshotFixedBytes = 8 + 2 + 8 + 8 + 8 + 4
	stateIndexAt       = 8 + 2
	stateTablesAt      = stateIndexAt + 8 + 8
)

// forgetRequests returns a snapshot without the requests that the state remembers. The state
// forgets them by itself when their time is over; so it is shown a later time, which is then
// taken back.
func forgetRequests(_ string, snapshot []byte) []byte {
	configBytes := binary.BigEndian.Uint32(snapshot[snapshotFixedBytes-4:])
	head := snapshot[:snapshotFixedBytes+int(configBytes)]
	old := snapshot[len(head) : len(snapshot)-sha256.Size]
	s, err := state.Decode(bytes.NewReader(old))
	if err != nil {
		return snapshot
	}
	late := s.View().NowMS() + 2*state.RequestTTLMaxMS
	cmd, err := state.NewCommand(state.Request{
		Signer: admin, Nonce: make([]byte, state.NonceBytesMin), ExpiryMS: 1,
	}, &raftlogv1.SetPolicy{})
	if err != nil {
		return snapshot
	}
	entry, err := state.EncodeCommand(cmd, late)
	if err != nil {
		return snapshot
	}
	s.Apply(s.View().Index()+1, entry)
	var b bytes.Buffer
	b.Write(head)
	if err := s.Freeze().Encode(&b); err != nil {
		return snapshot
	}
	changed := b.Bytes()
	payload := changed[len(head) : len(changed)-sha256.Size]
	copy(payload[stateIndexAt:stateTablesAt], old[stateIndexAt:stateTablesAt])
	sum := sha256.Sum256(payload)
	changed = append(changed[:len(head)+len(payload)], sum[:]...)
	sum = sha256.Sum256(changed)
	return append(changed, sum[:]...)
}
