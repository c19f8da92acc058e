package host_test

import (
	"context"
	"io/fs"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// blobBytesIn returns the size of the blobs in a node's directory.
func blobBytesIn(dataDir string) (bytes int64) {
	count := func(_ string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return nil //nolint:nilerr // The node has deleted it meanwhile.
		}
		if info, err := entry.Info(); err == nil {
			bytes += info.Size()
		}
		return nil
	}

	_ = filepath.WalkDir(filepath.Join(dataDir, "blobs", "blobs"), count)
	return bytes
}

// A regular is a client that asks one question after another, under the same keys.
type regular struct {
	*hosttest.Client

	t       *testing.T
	version *cerberusv1.ModuleVersion
	keys    *hosttest.Question
}

func newRegular(t *testing.T, n *hosttest.Node, version *cerberusv1.ModuleVersion) *regular {
	t.Helper()
	c := n.Stranger()
	return &regular{Client: c, t: t, version: version, keys: c.Encrypt(c.Plan(version), nil)}
}

// ask returns the task of a question whose answer was right.
func (r *regular) ask() *cerberusv1.Task {
	r.t.Helper()
	q := r.keys.With(r.t, []float64{-1.5})
	req := r.Submission(1, r.version, q)
	task := r.Await(submit(r.t, r.Client, req))
	if got := r.Decrypt(q, task)[0]; got < 2.2 || got > 2.3 {
		r.t.Fatalf("the square of -1.5 is %v", got)
	}
	return task
}

func (r *regular) confirm(task *cerberusv1.Task) {
	r.t.Helper()
	req := &cerberusv1.ConfirmTasksRequest{Ids: [][]byte{task.GetId()}, ReleaseProofs: true}
	if _, err := r.Tasks.ConfirmTasks(r.t.Context(), req); err != nil {
		r.t.Fatal(err)
	}
}

// gone reports whether the cluster has pruned a task.
func (r *regular) gone(task *cerberusv1.Task) bool {
	_, err := r.Tasks.GetTask(r.t.Context(), &cerberusv1.GetTaskRequest{Id: task.GetId()})
	return err != nil && refusal(r.t, err).GetReason() == string(api.UnknownTask)
}

// TestDeliveredAnswersMakeRoom writes several times what a disk or a quota holds. No question is
// refused, and an answer that was not confirmed stays.
func TestDeliveredAnswersMakeRoom(t *testing.T) {
	t.Parallel()
	for _, limit := range []string{"disk", "quota"} {
		t.Run(limit, func(t *testing.T) {
			t.Parallel()
			var size atomic.Int64
			size.Store(1 << 40)

			var dir string
			n := hosttest.Start(t, time.Now, func(o *host.Options) {
				dir = o.Config.DataDir
				o.FreeBytes = func() (int64, error) {
					return o.Config.DiskFloorBytes + size.Load() - blobBytesIn(dir), nil
				}
			})
			r := newRegular(t, n, n.Install(1, hosttest.Square(t, "square")))

			before := blobBytesIn(dir)
			unconfirmed := r.ask()
			const held = 4
			keys := int64(len(r.keys.KeySet))
			room := uint64(keys + held*(blobBytesIn(dir)-before-keys))

			if limit == "disk" {
				size.Store(before + int64(room))
			} else if _, err := n.Admin.Nodes.SetPolicy(t.Context(), &cerberusv1.SetPolicyRequest{
				BlobBytesPerOwnerMax: &room,
			}); err != nil {
				t.Fatal(err)
			}

			for range 3 * held {
				r.confirm(r.ask())
			}

			if r.gone(unconfirmed) {
				t.Fatal("an answer went before its client had confirmed it")
			}
			r.Download(unconfirmed.GetOutputs()[0].GetDigest())
		})
	}
}

// TestOnlyAnUploadThatGetsRoomPrunes: a stranger cannot have answers pruned by asking for room.
func TestOnlyAnUploadThatGetsRoomPrunes(t *testing.T) {
	t.Parallel()
	const room = 256 << 20
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.FreeBytes = func() (int64, error) { return o.Config.DiskFloorBytes + room, nil }
	})
	r := newRegular(t, n, n.Install(1, hosttest.Square(t, "square")))
	delivered := r.ask()
	r.confirm(delivered)

	stranger := n.Stranger()
	probe := func(bytes int64) error {
		req := &cerberusv1.GetAccountRequest{Room: &cerberusv1.RoomQuery{UploadBytes: bytes}}
		_, err := stranger.Accounts.GetAccount(t.Context(), req)
		return err
	}
	upload := func(bytes int64) error {
		_, err := stranger.Blobs.StartUpload(t.Context(), &cerberusv1.StartUploadRequest{
			Digest: make([]byte, 32), Bytes: bytes, Kind: cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT,
		})
		return err
	}
	setQuota := func(bytes uint64) {
		policy := &cerberusv1.SetPolicyRequest{BlobBytesPerOwnerMax: &bytes}
		if _, err := n.Admin.Nodes.SetPolicy(t.Context(), policy); err != nil {
			t.Fatal(err)
		}
	}
	wantKept := func(after string) {
		t.Helper()
		if r.gone(delivered) {
			t.Fatalf("an answer went for %s", after)
		}
	}

	setQuota(room)
	want(t, "an upload beyond the quota", upload(room+1), api.BlobQuota, "")
	wantKept("an upload beyond the quota")

	setQuota(4 * room)
	want(t, "an upload beyond the disk", upload(2*room), api.DiskFull, "")
	want(t, "a probe beyond the disk", probe(1<<40), api.DiskFull, "")
	wantKept("more than the disk holds")

	if err := probe(room + 1); err != nil {
		t.Errorf("a probe for an upload that would get room: %v", err)
	}
	wantKept("a probe")

	_ = upload(room + 1) // This disk does not count what is freed.
	if !r.gone(delivered) {
		t.Error("the answer stays although an upload needs its room")
	}
}

// TestDeliveredAnswersMakeRoomForOpenTasks: the disk keeps its headroom, but the results of the
// queued tasks would exceed it.
func TestDeliveredAnswersMakeRoomForOpenTasks(t *testing.T) {
	t.Parallel()
	var held atomic.Bool
	g := newGate()
	defer g.release()

	hold := func(ctx context.Context) error {
		if held.Load() {
			return g.wait(ctx)
		}
		return nil
	}
	n := hosttest.Start(t, time.Now, gated(hold, func(o *host.Options) {
		o.Config.BlobBytesMax = 2 << 20
	}))
	r := newRegular(t, n, n.Install(1, hosttest.Square(t, "square")))
	delivered := r.ask()
	r.confirm(delivered)

	held.Store(true)
	submit(t, r.Client, r.Submission(1, r.version, r.keys))
	if r.gone(delivered) {
		t.Fatal("the disk is too small for this test")
	}

	for !r.gone(delivered) {
		submit(t, r.Client, r.Request(1, r.version, r.keys))
	}
}

// TestKeySetInUseSurvivesItsTasks: its last task is pruned between the upload and the submission of
// the next question, and the next upload ends the countdown that began then.
func TestKeySetInUseSurvivesItsTasks(t *testing.T) {
	t.Parallel()
	var shift atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(shift.Load())) }
	n := hosttest.Start(t, now, func(o *host.Options) {
		o.FreeBytes = func() (int64, error) { return 2 * o.Config.DiskFloorBytes, nil }
	})
	r := newRegular(t, n, n.Install(1, hosttest.Square(t, "square")))
	prune := func(task *cerberusv1.Task) {
		r.confirm(task)
		hosttest.Await(t, "the task is pruned", func() bool { return r.gone(task) })
	}

	first := r.ask()
	req := r.Submission(1, r.version, r.keys)
	prune(first)
	prune(r.Await(submit(t, r.Client, req)))

	req = r.Submission(1, r.version, r.keys.With(t, nil))
	shift.Store(int64(2 * time.Minute))
	other := newRegular(t, n, r.version)
	marker := other.ask()
	other.confirm(marker)
	hosttest.Await(t, "the leader has made room again", func() bool { return other.gone(marker) })

	wantState(t, r.Await(submit(t, r.Client, req)), cerberusv1.TaskState_TASK_STATE_DONE)
}

// TestAnyLeaderPrunesForAFollower: only one node is short of space, and it never leads.
func TestAnyLeaderPrunesForAFollower(t *testing.T) {
	t.Parallel()
	var short [3]atomic.Bool
	c := hosttest.StartCluster(t, time.Now, len(short), func(i int, o *host.Options) {
		o.FreeBytes = func() (int64, error) {
			if short[i].Load() {
				return o.Config.DiskFloorBytes - 1, nil
			}
			return 1 << 40, nil
		}
	})
	leader := c.Leader(0)
	follower := c.Others(leader)[0]
	c.Await("the founders' level", func() bool { return statusOf(t, c.Node(leader)).GetLevel() >= 9 })

	// The node that takes an upload holds it.
	r := newRegular(t, c.Node(follower), c.Node(leader).Install(1, hosttest.Square(t, "square")))
	first, second := r.ask(), r.ask()
	r.confirm(first)
	short[follower].Store(true)

	c.Await("the confirmed answer is pruned", func() bool { return r.gone(first) })
	if r.gone(second) {
		t.Fatal("an answer went before its client had confirmed it")
	}

	c.Stop(leader)
	c.Await("another node leads", func() bool { return c.Leader(follower) != leader })
	r.confirm(second)
	c.Await("the new leader prunes", func() bool { return r.gone(second) })
}

// TestAdmittedProofIsStored: the disk falls below its floor while a proof is being made.
func TestAdmittedProofIsStored(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	fill := func(context.Context) error {
		full.Store(true)
		return nil
	}
	n := provingNode(t, hosttest.Setup(t), time.Now, fill, func(o *host.Options) {
		o.Config.DiskFloorBytes = 16 << 20
		o.FreeBytes = func() (int64, error) {
			if full.Load() {
				return o.Config.DiskFloorBytes - 1, nil
			}
			return 1 << 40, nil
		}
	})

	_, task := attested(t, n.Stranger(), n.Install(1, hosttest.Square(t, "square")))
	a := task.GetAttestation()
	if a.GetState() != settled {
		t.Fatalf("attestation %v", a)
	}

	kept := time.Duration(a.GetKeptUntilMs()-a.GetProvedMs()) * time.Millisecond
	if kept != 5*time.Minute {
		t.Errorf("the proof is promised for %s", kept)
	}
}
