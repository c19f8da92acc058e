package client_test

import (
	"bytes"
	"context"
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// majority builds the example of docs/reference/brains.md for the small ring.
func majority(t *testing.T) []byte {
	t.Helper()
	slowtest.Heavy(t)
	read := func(name string) []byte {
		data, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}
	infer := regexp.MustCompile(`(?s)func \(majority\) Infer.*?\n}`)
	if !bytes.Equal(infer.Find(read("../docs/reference/brains.md")),
		infer.Find(read("testdata/majority/main.go"))) {
		t.Error("docs/reference/brains.md shows another Infer")
	}
	out := filepath.Join(t.TempDir(), "majority.wasm")
	cmd := exec.CommandContext(t.Context(), "go", "build", "-buildmode=c-shared", "-trimpath",
		"-buildvcs=false", "-o", out, "./testdata/majority")
	cmd.Env = append(os.Environ(), "GOOS=wasip1", "GOARCH=wasm", "CGO_ENABLED=0", "GOFLAGS=")
	if text, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	source, err := brainsrc.Read(read("testdata/majority/manifest.json"), nil)
	if err != nil {
		t.Fatal(err)
	}
	source.Manifest.Params = "insecure-10b"
	return hosttest.Attach(t, read(out), source.Manifest)
}

// TestBootstrapping asks a deep Brain: interrupted during the upload of its keys, to the end, and
// with a node that changes one bit.
func TestBootstrapping(t *testing.T) {
	faulty := new(atomic.Bool)
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine = faultyEngine{o.Engine, faulty}
	})
	plan := node.Admin.Plan(node.Install(1, majority(t)))
	if n := squeeze.Count(plan).Bootstraps; n != 2 {
		t.Errorf("%d bootstraps, want 2", n)
	}
	brain := newUser(t, node.URL).open(t, "majority")
	request := []byte(`{"opinions": {"a": 0.9, "b": -0.5, "c": 0.1, "d": -0.1}}`)
	interruptAt(t, brain, request, "compile Plan")
	interruptAt(t, brain, request, "upload evaluation keys")
	var phases sync.Map
	ctx := client.WithEvents(t.Context(), func(e client.Event) { phases.Store(e.Phase, true) })
	r, err := brain.Ask(ctx, request)
	if err != nil {
		t.Fatal(err)
	}
	if got, _ := r.Answer.Get("opinion"); math.Abs(got-1) > 1e-3 || len(r.Notices) != 0 ||
		r.Attestation.State != client.AttestationRerun || r.Precision.Scores > 1e-3 {
		t.Errorf("got %+v with the precision %+v", r, r.Precision)
	}
	if all := squeeze.SharedKeys(plan).Bytes(plan.Params); r.Bytes.Keys == 0 || r.Bytes.Keys >= all {
		t.Errorf("the resumed upload sent %d of %d bytes", r.Bytes.Keys, all)
	}
	phases.Clear()
	faulty.Store(true)
	_, err = brain.Ask(ctx, request)
	if _, decrypted := phases.Load("decrypt"); decrypted || !errors.Is(err, client.ErrVerification) {
		t.Errorf("a changed bit: %v; decrypted: %t", err, decrypted)
	}
	interruptAt(t, brain, request, "rerun")
}

// interruptAt cancels a question at the first event of a phase.
func interruptAt(t *testing.T, brain *client.Brain, request []byte, phase string) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	_, err := brain.Ask(client.WithEvents(ctx, func(e client.Event) {
		if e.Phase == phase {
			cancel()
		}
	}), request)
	if !errors.Is(err, context.Canceled) {
		t.Errorf("interrupted at %q: %v", phase, err)
	}
}

// boundedNode starts a node with the Brain "bounded", which squares half the length of its text.
// More than 4 letters leave its bound.
func boundedNode(t *testing.T, toleranceBits int, faulty *atomic.Bool) *hosttest.Node {
	t.Helper()
	m := hosttest.SquareManifest("bounded")
	m.Params, m.CheckedBy, m.ToleranceBits = "insecure-10b", abi.CheckRerun, toleranceBits
	m.Outputs[0].Bound = 16
	square := w.Cat(inputX(), w.I32Const(2), w.Call(callMore), inputX(), w.Call(callMul))
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Engine = faultyEngine{o.Engine, faulty}
	})
	node.Install(1, guestWith(t, m, putLength(constHalf), square, answerFirst(constHalf),
		w.Import{Name: "bound", Params: w.I64 + w.I32, Results: w.I64}))
	return node
}

func TestBootstrappingHidesARefusal(t *testing.T) {
	faulty := new(atomic.Bool)
	node := boundedNode(t, 0, faulty)
	want, err := seen(t, node.URL, "bounded", "aaaa")
	if err != nil {
		t.Fatal(err)
	}
	got, err := seen(t, node.URL, "bounded", "aaaaa")
	if !errors.Is(err, fhe.ErrRange) || !slices.Equal(got, want) {
		t.Errorf("%v; the node sees\n%q\nwant\n%q", err, got, want)
	}
	brain := newUser(t, node.URL).open(t, "bounded")
	for _, text := range []string{"a", "aaaaa"} {
		faulty.Store(true)
		_, err := brain.Eval(t.Context(), strings.NewReader("text,label\n"+text+",yes\na,yes\n"), 0, nil)
		if !errors.Is(err, client.ErrVerification) {
			t.Errorf("a table went on after a wrong result for %q: %v", text, err)
		}
	}
}

// TestBootstrappingTolerance uses a tolerance that no encrypted result meets. Only a rerun may
// notice that, and the questions without one have their own key.
func TestBootstrappingTolerance(t *testing.T) {
	ctx, u := t.Context(), newUser(t, boundedNode(t, 50, new(atomic.Bool)).URL)
	_, err := u.open(t, "bounded").Eval(ctx, strings.NewReader("text,label\na,yes\naa,yes\n"), 0, nil)
	if tasks := u.wire.count(cerberusv1connect.TaskServiceSubmitTaskProcedure); tasks != 2 ||
		err == nil || !strings.Contains(err.Error(), "tolerance") {
		t.Errorf("got %v after %d tasks, want 2 refusals", err, tasks)
	}
	brain, err := u.Open(ctx, "bounded", client.OpenOptions{Attest: client.AttestNone})
	if err != nil {
		t.Fatal(err)
	}
	r, err := brain.Ask(ctx, []byte("aaa"))
	if err != nil || r.Precision != nil ||
		!strings.Contains(strings.Join(r.Notices, ""), "unchecked") {
		t.Errorf("without a rerun: %+v, %v", r, err)
	}
	if keys, err := u.Keys(); err != nil || len(keys) != 2 || keys[1].Name != "unchecked-default" {
		t.Errorf("the keys are %v, %v", keys, err)
	}
	for _, key := range []string{"Unchecked-default", "Sealed-00"} {
		_, err = u.Open(ctx, "bounded", client.OpenOptions{Key: key})
		if !errors.Is(err, client.ErrUsage) {
			t.Errorf("a rerun under the key %s: %v", key, err)
		}
	}
}

func TestBootstrappingResources(t *testing.T) {
	store, err := client.NewDirStore(filepath.Join(t.TempDir(), "home"))
	if err != nil {
		t.Fatal(err)
	}
	u := newUserOf(t, boundedNode(t, 0, new(atomic.Bool)).URL, store)
	ctx := client.WithEvents(t.Context(), func(e client.Event) {
		if e.Phase == "make evaluation keys" {
			t.Error("keys were generated")
		}
	})
	for want, free := range map[string][2]int64{"memory": {1, 1 << 40}, "disk": {1 << 40, 1}} {
		u.SetFree(free[0], free[1])
		_, err := u.open(t, "bounded").Ask(ctx, []byte("a"))
		if err == nil || !strings.Contains(err.Error(), "free some "+want) {
			t.Errorf("too little %s: %v", want, err)
		}
	}
}
