package member

import (
	"bytes"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/lattigo"
	"github.com/cerberus-host/cerberus/host/engines"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A member with a GPU and one without give the same answers with all three Plans of a forest.
func TestForestOnGPU(t *testing.T) {
	slowtest.Only(t)
	w, brain := newBrainWorld(t), blindtest.New(t, blindtest.WithForest(t))
	var log bytes.Buffer
	freed := filepath.Join(t.TempDir(), "freed")
	gpu := cuda.Options{Environment: []string{"CERBERUS_STUB_LOG=" + freed}}
	gpu.Program, gpu.Arguments = stubtest.Program(t)
	for i, m := range w.members {
		set := must(engines.Open(t.Context(), engines.Config{
			SealGPU: i == 0, GPU: gpu, Metrics: must(telemetry.NewMetrics(nil)),
			Log: slog.New(slog.NewTextHandler(&log, nil)),
		}))
		t.Cleanup(func() {
			if set.Close() != nil || bytes.Contains(must(os.ReadFile(freed)), []byte("dirty")) {
				t.Error("the GPU's process did not clear its memory")
			}
		})
		cfg := m.runner.RunConfig
		cfg.MemoryBytes, cfg.Engines = 2<<30, set.Sealed
		m.runner = newRunner(cfg, w.now, m.cfg.Log)
	}
	s := w.sealBrain("trees", brain, 10000)
	for i, f := range []*face.Face{brain.Face, brain.BlockFace, brain.LongFace} {
		w.secret = must(lattigo.GenerateSecret(f.Params, rand.Reader))
		req := &cerberusv1.RunRequest{
			KeySet: w.keys(f.Keys), Rows: uint32(500 * i), LongBlock: f == brain.LongFace,
			Zero: must(must(blind.New(f, brain.Manifest.Outputs)).EncryptZero(w.secret, rand.Reader)),
		}
		for _, in := range f.Inputs {
			var data []byte
			if req.GetLongBlock() {
				fill := must(f.LongLayout()).Spread(nil)
				data = must(lattigo.EncryptInput(t.Context(), nil, w.secret, in, fill, rand.Reader))
			} else {
				data = must(fhe.EncodeCiphertexts(f.Params,
					must(lattigo.EncryptVector(w.secret, in, make([]float64, in.Length), rand.Reader))))
			}
			req.Inputs = append(req.Inputs, &cerberusv1.NamedBlob{Name: in.Name, Digest: w.blobs.put(data)})
		}
		if !bytes.Equal(must(w.run(0, s, req)).GetAnswer(), must(w.run(1, s, req)).GetAnswer()) {
			t.Errorf("%s: the answers differ", f.Compiler)
		}
		engine := must(w.members[0].runner.Engines.For(t.Context(), f.Params))
		if engine.Name() != cuda.Name || strings.Contains(log.String(), "WARN") {
			t.Errorf("%s ran on the CPU:\n%s", f.Compiler, &log)
		}
	}
}
