package toolchain_test

import (
	"math"
	"os"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestBlockAnswersEncrypted builds the transformer block, registers it and asks it a question,
// which the client computes again.
func TestBlockAnswersEncrypted(t *testing.T) {
	slowtest.Only(t)
	o := toolchain.BuildOptions{Dir: root + "/plugins/block/module", Out: t.TempDir()}
	built, err := toolchain.Build(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	module, err := os.ReadFile(built.ModulePath)
	if err != nil {
		t.Fatal(err)
	}
	model, err := os.ReadFile(built.ModelPath)
	if err != nil {
		t.Fatal(err)
	}
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine, o.Config.MemoryBytes = nil, 8<<30
	})
	node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, model)
	node.Install(1, module)

	c, err := client.New(client.Config{Node: node.URL, Store: client.NewMemStore()})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	brain, err := c.Open(t.Context(), "block", client.OpenOptions{})
	if err != nil {
		t.Fatal(err)
	}
	r, err := brain.Ask(t.Context(), []byte(`{"seed":1}`))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%+v, %+v", r, r.Precision)
	m := brain.Manifest()
	allowed := math.Ldexp(float64(m.Outputs[0].Bound), -m.LossBits)
	if r.Attestation.State != client.AttestationRerun || r.Precision.Scores > allowed {
		t.Errorf("the answer is %s and off by %g, want a rerun within %g", r.Attestation,
			r.Precision.Scores, allowed)
	}
}
