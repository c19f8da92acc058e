package gateway_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// isolated returns a gateway with the options of a default server, which accepts new versions.
func (r *rig) isolated(mode client.GarbledMode) *gateway.Gateway {
	open := client.OpenOptions{Isolated: true, Garbled: mode, AcceptNew: true}
	return r.gateway(gateway.Options{Open: open, Budget: "1", Failover: true})
}

// release replaces the version of "risk".
func (r *rig) release(changes ...func(*blindtest.Brain)) {
	r.tb.Helper()
	b := blindtest.New(r.tb, changes...)
	_, err := publish.New(r.admin).PublishSealedBrain(r.tb.Context(), b.Module, b.Model,
		publish.SealTerms{})
	r.check(err)
}

// TestIsolatedCallsShareNoKey lets calls of different sizes queue up. Each must then reach the
// member alone, under a key that is revoked afterwards.
func TestIsolatedCallsShareNoKey(t *testing.T) {
	r := newRig(t)
	r.sell(1000)
	g := r.isolated("")
	r.check(g.Prepare(t.Context(), "risk"))

	var mu sync.Mutex
	rowsByKey, seen := make(map[abi.Digest]int), make(map[abi.Digest]bool)
	proceed := make(chan struct{})
	r.beforeRun = func(req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		req.Body = io.NopCloser(bytes.NewReader(body))
		question := new(cerberusv1.RunRequest)
		if err := proto.Unmarshal(body, question); err != nil {
			t.Error(err)
		}

		// A run that takes long is polled or repeated.
		if len(question.GetRun()) > 0 {
			return
		}

		mu.Lock()
		if input := abi.Digest(question.GetInputs()[0].GetDigest()); !seen[input] {
			seen[input] = true
			rowsByKey[abi.Digest(question.GetKeySet())] += max(1, int(question.GetRows()))
		}
		mu.Unlock()
		<-proceed
	}

	sizes := slices.Concat(slices.Repeat([]int{1}, 12), []int{2, 16, 17, 18})
	var calls sync.WaitGroup
	for i, size := range sizes {
		calls.Go(func() { askSquares(t, g, size, float64(i)/16) })
	}
	for g.Waiting() < 4 && !t.Failed() {
		<-time.After(time.Millisecond)
	}
	close(proceed)
	calls.Wait()
	g.Close(t.Context())

	if got := slices.Sorted(maps.Values(rowsByKey)); !slices.Equal(got, sizes) {
		t.Errorf("the keys have answered %v rows, want %v", got, sizes)
	}
	if got := int(r.revocations.Load()); got != len(rowsByKey) {
		t.Errorf("%d of %d key sets were revoked", got, len(rowsByKey))
	}
}

// askSquares makes one call with equal rows, and checks their scores.
func askSquares(t *testing.T, g *gateway.Gateway, size int, x float64) {
	t.Helper()
	rows := slices.Repeat([]client.Row{{Request: fmt.Appendf(nil, `{"x":%v}`, x)}}, size)
	answers, err := g.AskShared(t.Context(), "risk", rows, gateway.Caller{})
	if err != nil {
		t.Error(err)
		return
	}

	for _, a := range answers {
		if a.Err != nil || math.Abs(a.Result.Answer.Numbers[0].Value-math.Pi*x*x) > 0.01 {
			t.Errorf("x = %v: got %+v, %v", x, a.Result, a.Err)
		}
	}
}

func TestIsolationInsistsOnGarbledRows(t *testing.T) {
	r, _ := garbledRig(t)
	for _, mode := range []client.GarbledMode{client.GarbledAuto, ""} {
		b, err := r.isolated(mode).Open(t.Context(), "risk")
		r.check(err)
		if !b.OnlyGarbles() || b.OwnKeys() {
			t.Errorf("the mode %q may use CKKS", mode)
		}
	}

	r.release(blindtest.WithForest(t))
	_, err := r.isolated("").Open(t.Context(), "risk")
	if err == nil || !strings.Contains(err.Error(), "--confidential-results") {
		t.Errorf("after a withdrawal that leaves large keys: got %v", err)
	}

	// This version has keys that are small enough for each call.
	r.release()
	_, err = r.isolated("").Open(t.Context(), "risk")
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "--garbled=auto") {
		t.Errorf("after a withdrawal: got %v", err)
	}

	b, err := r.isolated(client.GarbledAuto).Open(t.Context(), "risk")
	r.check(err)
	if !b.OwnKeys() {
		t.Error("accepting the withdrawal has ended the isolation")
	}
}

func TestIsolationRefusesLargeKeys(t *testing.T) {
	r := newRig(t)
	r.sell(1)

	for _, tt := range []struct {
		change func(*blindtest.Brain)
		mode   client.GarbledMode
		fix    string
	}{
		{blindtest.WithLastingKey(t), "", "--sealed --garbled"},
		{blindtest.WithForest(t), client.GarbledAuto, "--sealed --garbled"},
		{blindtest.WithGarbled(t, 2), client.GarbledNever, "omit --garbled=never"},
	} {
		r.release(tt.change)
		_, err := r.isolated(tt.mode).Open(t.Context(), "risk")
		if !errors.Is(err, client.ErrUsage) || !strings.Contains(err.Error(), tt.fix) ||
			!strings.Contains(err.Error(), "--confidential-results") {
			t.Errorf("%q: got %v", tt.mode, err)
		}
	}
}
