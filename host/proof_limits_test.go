package host_test

import (
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestUnaffordableProofsAreRefused registers a Brain whose proofs exceed a limit, and then the same
// Brain without proofs.
func TestUnaffordableProofsAreRefused(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		memoryBytes, deadlineMS int64
		reason                  api.Reason
		estimate                string
	}{
		"time":   {1 << 30, 1, api.ModuleRefused, "each on this node's cores, and the cluster allows 1ms"},
		"memory": {1 << 19, 60_000, api.TaskResources, "start it with --memory-bytes"},
	} {
		n := hosttest.Start(t, time.Now, func(o *host.Options) {
			o.Setup, o.Config.MemoryBytes = hosttest.Setup(t), c.memoryBytes
		})
		policy := &cerberusv1.SetPolicyRequest{ProofDeadlineMs: &c.deadlineMS}
		if _, err := n.Admin.Nodes.SetPolicy(t.Context(), policy); err != nil {
			t.Fatal(err)
		}

		module := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE, hosttest.Square(t, "proven"))
		_, err := n.Admin.Brains.RegisterModule(t.Context(), &cerberusv1.RegisterModuleRequest{
			Brain: 1, ModuleDigest: module[:],
		})
		want(t, name, err, c.reason, "module_digest")
		if err != nil && !strings.Contains(err.Error(), c.estimate) {
			t.Errorf("%s: %v", name, err)
		}

		m := hosttest.SquareManifest("repeated")
		m.CheckedBy, m.ToleranceBits = abi.CheckRerun, 0
		n.Install(2, hosttest.Attach(t, hosttest.SquareCode(), m))
	}
}
