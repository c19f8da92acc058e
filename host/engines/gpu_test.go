package engines

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/cuda"
	"github.com/cerberus-host/cerberus/fhe/cuda/stubtest"
	"github.com/cerberus-host/cerberus/fhe/fhetest"
	"github.com/cerberus-host/cerberus/fhe/known"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/telemetry"
	"github.com/cerberus-host/cerberus/internal/cores"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// withGPU opens the engines of a node whose GPU has a fault. They log to log.
func withGPU(
	t *testing.T, fault string, log io.Writer, metrics *telemetry.Metrics,
) (*Set, error) {
	t.Helper()
	logger, err := telemetry.NewLogger(log, "text", "info")
	if err != nil {
		t.Fatal(err)
	}
	path, arguments := stubtest.Program(t)
	pool := cores.New(1)
	t.Cleanup(pool.Close)
	e, err := Open(t.Context(), Config{
		Choice: config.EngineCUDA, Cores: pool, Metrics: metrics, Log: logger,
		GPU: cuda.Options{
			Program: path, Arguments: arguments, Stderr: io.Discard,
			Environment: []string{"CERBERUS_STUB_FAULT=" + fault},
		},
	})
	if err == nil {
		t.Cleanup(func() { _ = e.Close() })
	}
	return e, err
}

// TestGPU asserts that a node computes on its GPU, goes on without it when it is lost, and says so.
func TestGPU(t *testing.T) {
	// The known answers of two parameter sets take fewer launches than that, the runs below more.
	var log bytes.Buffer
	metrics, err := telemetry.NewMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	engines, err := withGPU(t, "lost:900", &log, metrics)
	if err != nil {
		t.Fatal(err)
	}
	if names := engines.Names(); names[0] != cuda.Name || len(names) != 3 {
		t.Errorf("the engines are %q", names)
	}
	p, err := fhe.ParamsByName("insecure-10-8")
	if err != nil {
		t.Fatal(err)
	}
	if e, err := engines.For(t.Context(), p); err != nil || e.Name() != cuda.Name {
		t.Fatalf("%s is served by %v, error %v", p, e, err)
	}
	if e, err := engines.CPU.For(t.Context(), p); err != nil || e.Name() == cuda.Name {
		t.Fatalf("the CPU's engine for %s is %v, error %v", p, e, err)
	}
	c, err := known.StepsCase(p, p.MaxLevel())
	if err != nil {
		t.Fatal(err)
	}
	want, err := known.AnswerOf(c.Name)
	if err != nil {
		t.Fatal(err)
	}
	for range 8 {
		out, err := c.Execute(t.Context(), engines, fhe.RunOptions{})
		if err != nil {
			t.Fatal(err)
		}
		if got, err := known.ResultsDigest(p, out); err != nil || got != want.Results {
			t.Errorf("results %s, error %v", got, err)
		}
	}
	page := httptest.NewRecorder()
	metrics.Handler().ServeHTTP(page, httptest.NewRequest(http.MethodGet, "/metrics", nil))
	if strings.Contains(page.Body.String(), "cerberus_engine_moves_total 0") {
		t.Error("nobody counted that the GPU was lost")
	}
	if !strings.Contains(log.String(), "a GPU failed") {
		t.Errorf("the log does not tell that the GPU was lost:\n%s", log.String())
	}
}

// TestGPURefusesSet checks that the CPU runs a parameter set that the GPU engine does not support,
// and that this does not count as a failure of the GPU.
func TestGPURefusesSet(t *testing.T) {
	metrics, err := telemetry.NewMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	engines, err := withGPU(t, "", io.Discard, metrics)
	if err != nil {
		t.Fatal(err)
	}
	sets, err := fhetest.SuiteParams()
	if err != nil {
		t.Fatal(err)
	}
	unnamed, named := sets[len(sets)-1], sets[0]
	if e, err := engines.For(t.Context(), unnamed); err != nil || e.Name() == cuda.Name {
		t.Fatalf("%s is served by %v, error %v", unnamed, e, err)
	}
	if err := known.Check(t.Context(), engines, unnamed); err != nil {
		t.Error(err)
	}
	if e, err := engines.For(t.Context(), named); err != nil || e.Name() != cuda.Name {
		t.Errorf("afterwards %s is served by %v, error %v", named, e, err)
	}
	if moved := engines.gpus.moved.Load(); moved != 0 {
		t.Errorf("%d failures of the GPU were counted", moved)
	}
}

// TestGPUCommits asserts that commitments of proofs are the same, on GPUs and without the one
// that was lost.
func TestGPUCommits(t *testing.T) {
	setup, err := opening.NewDevelopment(t.Context(), 256, nil)
	if err != nil {
		t.Fatal(err)
	}
	// The known answers take about 300 launches.
	var log bytes.Buffer
	metrics, err := telemetry.NewMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	engines, err := withGPU(t, "lost:500", &log, metrics)
	if err != nil {
		t.Fatal(err)
	}
	p := engines.Prover(setup)
	if p == opening.Prover(setup) {
		t.Fatalf("the GPU does not commit:\n%s", log.String())
	}
	for i := range int64(200) {
		w := []int64{i, -i, 1 << 59, 7 - i}
		got, err := p.Commit(w)
		if err != nil {
			t.Fatal(err)
		}
		if want, err := setup.Commit(w); err != nil || !got.Equal(&want) {
			t.Fatalf("another commitment to %v, error %v", w, err)
		}
	}
	if !strings.Contains(log.String(), "a GPU failed") {
		t.Errorf("the log does not tell that the GPU was lost:\n%s", log.String())
	}
}

// TestWrongGPU: a node does not start with a GPU that computes wrongly.
func TestWrongGPU(t *testing.T) {
	metrics, err := telemetry.NewMetrics(nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = withGPU(t, "wrong:0", io.Discard, metrics)
	if !errors.Is(err, errEngine) || !errors.Is(err, known.ErrAnswer) {
		t.Errorf("error %v", err)
	}
}
