package host_test

import (
	"bytes"
	"errors"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore"
)

// TestBackupOnAFullDisk: a node whose disk is below the floor, or has no space at all, gives its
// admin a backup, and no other account. A stopped node's directory gives one, too.
func TestBackupOnAFullDisk(t *testing.T) {
	var free atomic.Int64
	free.Store(1 << 40)
	var dir string
	var floor int64
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		dir, floor = filepath.Join(o.Config.DataDir, "raft"), o.Config.DiskFloorBytes
		o.FreeBytes = func() (int64, error) { return free.Load(), nil }
	})
	n.Install(1, hosttest.Square(t, "square"))
	wantBrain := func(data []byte) {
		t.Helper()
		b, err := raftstore.InspectBackup(bytes.NewReader(data), int64(len(data)))
		if err != nil || b.Counts.Brains != 1 {
			t.Errorf("the backup has %d Brains: %v", b.Counts.Brains, err)
		}
	}
	for _, left := range []int64{floor - 1, 0} {
		free.Store(left)
		made, err := n.Admin.Nodes.CreateBackup(t.Context(), &cerberusv1.CreateBackupRequest{})
		if err != nil {
			t.Fatalf("with %d bytes free: %v", left, err)
		}
		wantBrain(n.Admin.Download(made.GetDigest()))
		read := &cerberusv1.ReadBlobRequest{Digest: made.GetDigest(), Limit: 100}
		if _, err := n.Stranger().Blobs.ReadBlob(t.Context(), read); err == nil {
			t.Error("a stranger reads the backup")
		}
	}

	var data bytes.Buffer
	_, err := raftstore.BackupStopped(dir, time.Now(), &data)
	if !errors.Is(err, raftstore.ErrLocked) {
		t.Errorf("the directory of a running node: %v", err)
	}
	if err := n.Close(); err != nil {
		t.Fatal(err)
	}
	if _, err := raftstore.BackupStopped(dir, time.Now(), &data); err != nil {
		t.Fatal(err)
	}
	wantBrain(data.Bytes())
}
