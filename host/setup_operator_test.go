package host_test

import (
	"bytes"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

func operatorSetup(t *testing.T) *opening.Setup {
	t.Helper()
	s, err := opening.NewOperator(t.Context(), 16, nil)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// captureLog gives a node a log, and returns a function that waits for a text in it.
func captureLog(t *testing.T, o *host.Options) func(string) {
	t.Helper()
	f, err := os.Create(filepath.Join(o.Config.DataDir, "test.log"))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	o.Log = slog.New(slog.NewTextHandler(f, nil))
	return func(text string) {
		hosttest.Await(t, text, func() bool {
			logged, err := os.ReadFile(f.Name())
			return err == nil && strings.Contains(string(logged), text)
		})
	}
}

// TestNodeReportsItsSetupAtStart: a node with another setup than the cluster, or with none, warns.
func TestNodeReportsItsSetupAtStart(t *testing.T) {
	t.Parallel() // it waits for most of its time
	setup := operatorSetup(t)
	c := hosttest.StartCluster(t, time.Now, 1, func(i int, o *host.Options) {
		if i == 0 {
			o.Setup = setup
		}
	})
	for text, own := range map[string]*opening.Setup{
		"has a different setup than the cluster": operatorSetup(t), "lacks the cluster's setup": nil,
	} {
		var await func(string)
		c.Add(func(o *host.Options) { o.Setup, await = own, captureLog(t, o) })
		await(text)
	}
}

// TestOperatorSetupWaitsForItsLevel: older members could not read the kind, so the log refuses it
// and the node announces it only after the upgrade.
func TestOperatorSetupWaitsForItsLevel(t *testing.T) {
	t.Parallel() // it waits for most of its time
	var await func(string)
	n := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - level.OperatorSetups + 1
	}).Restart(func(o *host.Options) {
		o.LevelsBehind, o.Setup, await = 0, operatorSetup(t), captureLog(t, o)
	})
	await("cerberus cluster upgrade")
	if err := n.AnnounceSetup(t.Context()); err == nil || !strings.Contains(err.Error(), "kind 3") {
		t.Errorf("the log takes the kind too early: %v", err)
	}
	if err := n.RaiseLevel(t.Context(), n.Admin.Key.Address(), level.OperatorSetups); err != nil {
		t.Fatal(err)
	}
	await("the cluster uses this node's setup")
	if got := statusOf(t, n).GetSetup().GetKind(); got != cerberusv1.SetupKind_SETUP_KIND_OPERATOR {
		t.Errorf("the setup's kind is %s", got)
	}
}

// TestLostBlobs: a node without its blobs is refused. After the advised commands it starts, and
// stores the setup's verifying key again.
func TestLostBlobs(t *testing.T) {
	setup := operatorSetup(t)
	n := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	n = n.Restart(func(o *host.Options) {
		dir := o.Config.DataDir
		if err := os.RemoveAll(filepath.Join(dir, "blobs")); err != nil {
			t.Fatal(err)
		}
		if _, err := host.Open(t.Context(), *o); err == nil ||
			!strings.Contains(err.Error(), "blobs is missing") {
			t.Fatalf("without blobs: %v", err)
		}
		if err := os.MkdirAll(filepath.Join(dir, "blobs", "blobs"), 0o700); err != nil {
			t.Fatal(err)
		}
		err := os.Link(filepath.Join(dir, "raft", "owner"), filepath.Join(dir, "blobs", "owner"))
		if err != nil {
			t.Fatal(err)
		}
	})
	var want bytes.Buffer
	if err := setup.WriteVerifier(&want); err != nil {
		t.Fatal(err)
	}
	digest := setup.Verifier().Digest()
	hosttest.Await(t, "the verifying key", func() bool {
		got, err := n.Admin.Blobs.ReadBlob(t.Context(), &cerberusv1.ReadBlobRequest{
			Digest: digest[:], Limit: int32(want.Len()),
		})
		return err == nil && bytes.Equal(got.GetData(), want.Bytes())
	})
}
