package client_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/runtime"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// TestHostileEncode: whatever a guest's encode does, what is sent has the shape that every request
// has, also if the request ends in an error.
func TestHostileEncode(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("honest"), honest()))
	plain := newUser(t, node.URL)
	honestUpload := ask(t, plain, "honest", "text").Bytes.Upload
	for i, c := range []struct {
		name string
		code []byte
		// ends: the run must end in an error.
		ends bool
	}{
		{"nan", trapIfRefused(put(atX, 0, atNaN, 1)), true},
		{"infinity", trapIfRefused(put(atX, 0, atInf, 1)), true},
		{"beyond-the-bound", trapIfRefused(put(atX, 0, atLarge, 1)), true},
		{"too-many", trapIfRefused(put(atX, 0, atNumbers, 5)), true},
		{"beyond-the-end", trapIfRefused(put(atX, 4, atNumbers, 1)), true},
		{"offset-wraps", trapIfRefused(put(atX, -1, atNumbers, 2)), true},
		{"count-wraps", trapIfRefused(put(atX, 0, atNumbers, -1)), true},
		{"another-vector", trapIfRefused(put(atZ, 0, atNumbers, 1)), true},
		{"an-output", trapIfRefused(put(atY, 0, atNumbers, 1)), true},
		{"outside-memory", trapIfRefused(put(atX, 0, 65530, 4)), true},
		{"traps", []byte(opUnreachable), true},
		{"nan-and-goes-on", then(put(atX, 0, atNaN, 1), opDrop), false},
		{"too-many-and-goes-on", then(put(atX, 0, atNumbers, 5), opDrop), false},
		{"another-and-goes-on", then(put(atZ, 0, atNumbers, 1), opDrop), false},
		{"nothing", nil, false},
		{"one-number", then(put(atX, 2, atNumbers, 1), opDrop), false},
		{"twice", then(then(put(atX, 0, atNumbers, 4), opDrop), string(honest())), false},
	} {
		t.Run(c.name, func(t *testing.T) {
			node.Install(uint32(i+2), guest(t, hosttest.SquareManifest(c.name), c.code))
			u := newUser(t, node.URL)
			if !c.ends {
				if got := ask(t, u, c.name, "text").Bytes.Upload; got != honestUpload {
					t.Errorf("%d bytes of input, an honest guest sends %d", got, honestUpload)
				}
				return
			}
			_, err := u.open(t, c.name).Ask(t.Context(), []byte("text"))
			var run *runtime.RunError
			if !errors.Is(err, client.ErrRefused) || !errors.As(err, &run) {
				t.Errorf("%v", err)
			}
			if n := u.wire.uploads(); n != plain.wire.uploads() {
				t.Errorf("%d uploads were begun, %d for an honest guest", n, plain.wire.uploads())
			}
		})
	}
}

// TestSeriesKeepsItsInterval: what is said of precision holds only where the argument of a
// Chebyshev series lies in its interval, so other inputs get no answer.
func TestSeriesKeepsItsInterval(t *testing.T) {
	node := startNode(t)
	for i, c := range []struct {
		name  string
		count int
		want  error
	}{{"within", 2, nil}, {"beyond", 3, client.ErrRefused}} {
		numbers := trapIfRefused(put(atX, 0, atNumbers, c.count)) // 1, -2 and 3
		node.Install(uint32(i+1), guestOf(t, hosttest.SquareManifest(c.name), numbers, series(2)))
		u := newUser(t, node.URL)
		if _, err := u.open(t, c.name).Ask(t.Context(), []byte("text")); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestOutputKeepsItsBound: a result beyond its bound would come back as another number, under a
// proof that verifies, so such inputs get no answer.
func TestOutputKeepsItsBound(t *testing.T) {
	node := startNode(t)
	for i, c := range []struct {
		name  string
		bound int
		want  error
	}{{"within", 9, nil}, {"beyond", 8, client.ErrRefused}} {
		m := hosttest.SquareManifest(c.name)
		m.Outputs[0].Bound = c.bound
		node.Install(uint32(i+1), guest(t, m, trapIfRefused(put(atX, 0, atNumbers, 3)))) // 1, -2 and 3
		u := newUser(t, node.URL)
		if _, err := u.open(t, c.name).Ask(t.Context(), []byte("text")); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", c.name, err)
		}
	}
}

// TestLossKeepsItsAllowance: the compiler may shorten a series as far as that does no harm on the
// examples. Requests on which it does get no answer, also if the Plan was kept from before.
func TestLossKeepsItsAllowance(t *testing.T) {
	node := startNode(t)
	examples := make([]byte, 4) // zeros, near which the series is nearly a line
	model := node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, examples)
	for i, c := range []struct {
		name  string
		count int
		want  error
	}{{"like", 1, nil}, {"unlike", 2, client.ErrRefused}} {
		m := hosttest.SquareManifest(c.name)
		m.LossBits, m.Inputs[0].Calibration = 4, "examples"
		m.Model = &abi.Model{Digest: model, Bytes: 4, Tensors: []abi.Tensor{
			{Name: "examples", Type: abi.Int8, Shape: []int{1, 4}},
		}}
		numbers := trapIfRefused(put(atX, 0, atNumbers, c.count)) // 1 and -2
		node.Install(uint32(i+1), guestOf(t, m, numbers, series(4)))
		store := client.NewMemStore()
		for range 2 {
			u := newUserOf(t, node.URL, store)
			if _, err := u.open(t, c.name).Ask(t.Context(), []byte("text")); !errors.Is(err, c.want) {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	}
}

// ask asks a question that must be answered.
func ask(t *testing.T, u *user, brain, request string) *client.Result {
	t.Helper()
	r, err := u.open(t, brain).Ask(t.Context(), []byte(request))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// TestNothingButPublicFieldsLeaves: of two requests that differ in length and content, the
// node gets the public field's value and inputs of the same size, and no clear text.
func TestNothingButPublicFieldsLeaves(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, publicManifest("public"), honest()))
	u := newUser(t, node.URL)
	brain := u.open(t, "public")
	var upload int64
	for _, text := range []string{"", "marker-of-the-private-field " + strings.Repeat("a", 30)} {
		request := []byte(`{"mode":"other","text":"` + text + `"}`)
		args, err := brain.PublicArguments(request)
		if err != nil || args.String() != "mode=other" {
			t.Fatalf("public arguments %q, %v", args, err)
		}
		r, err := brain.Ask(t.Context(), request)
		if err != nil {
			t.Fatal(err)
		}
		if upload != 0 && r.Bytes.Upload != upload {
			t.Errorf("%d bytes of input, then %d", upload, r.Bytes.Upload)
		}
		upload = r.Bytes.Upload
		if len(r.PublicArguments) != 1 || r.PublicArguments["mode"] != "other" {
			t.Errorf("public arguments %v", r.PublicArguments)
		}
	}
	if u.wire.sent("marker-of-the-private-field") {
		t.Error("the private field was sent in clear")
	}
	if !u.wire.sent("other") {
		t.Error("the public field was not sent: this test looks at the wrong place")
	}
}

// TestWeakParametersAreRefused: a node that takes insecure sets, with a Brain that asks for
// one, gets nothing from a client that was not told to allow them.
func TestWeakParametersAreRefused(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("weak"), honest()))
	u := newUser(t, node.URL)
	c, err := client.New(client.Config{
		Node: node.URL, Store: client.NewMemStore(), Sandbox: sandboxOf(t), Transport: u.wire,
	})
	if err != nil {
		t.Fatal(err)
	}
	_, err = c.Open(t.Context(), "weak", client.OpenOptions{})
	if !errors.Is(err, client.ErrRefused) || !strings.Contains(err.Error(), "128-bit") {
		t.Errorf("%v", err)
	}
	if err := c.NewKey("k", hosttest.Params); !errors.Is(err, client.ErrUsage) {
		t.Errorf("a key for a weak set: %v", err)
	}
	if n := u.wire.uploads(); n != 0 {
		t.Errorf("%d uploads were begun", n)
	}
}

func sandboxOf(t *testing.T) *runtime.Runtime {
	t.Helper()
	s, err := runtime.New(t.Context(), runtime.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.Close(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return s
}

// TestLyingNode: what a node says about a Brain is checked before anything is encrypted.
func TestLyingNode(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	node.Install(2, guest(t, hosttest.SquareManifest("other"), honest()))
	getBrain := cerberusv1connect.BrainServiceGetBrainProcedure
	version := func(a *cerberusv1.GetBrainResponse) *cerberusv1.ModuleVersion {
		return a.GetBrain().GetVersions()[0]
	}
	for name, change := range map[string]func(*cerberusv1.GetBrainResponse){
		"another plan": func(a *cerberusv1.GetBrainResponse) {
			version(a).Plans[0].PlanDigest[0] ^= 1
		},
		"another program": func(a *cerberusv1.GetBrainResponse) {
			version(a).Plans[0].ProgramDigest[0] ^= 1
		},
		"no plans": func(a *cerberusv1.GetBrainResponse) { version(a).Plans = nil },
		"other arguments": func(a *cerberusv1.GetBrainResponse) {
			version(a).Plans[0].Arguments = []*cerberusv1.Argument{{Name: "a", Value: "b"}}
		},
		"another name":     func(a *cerberusv1.GetBrainResponse) { a.GetBrain().Name = "other" },
		"no Brain":         func(a *cerberusv1.GetBrainResponse) { a.Brain = nil },
		"no such version":  func(a *cerberusv1.GetBrainResponse) { a.GetBrain().ActiveModule[0] ^= 1 },
		"malformed digest": func(a *cerberusv1.GetBrainResponse) { shorten(a.GetBrain()) },
		"a flood for a digest": func(a *cerberusv1.GetBrainResponse) {
			a.GetBrain().ActiveModule = make([]byte, 1<<20)
		},
		"a flood for a plan": func(a *cerberusv1.GetBrainResponse) {
			version(a).Plans[0].PlanDigest = make([]byte, 1<<20)
		},
		"another module": func(a *cerberusv1.GetBrainResponse) {
			other, err := newUser(t, node.URL).Open(t.Context(), "other", client.OpenOptions{})
			if err != nil {
				t.Error(err)
				return
			}
			d := other.Module()
			a.GetBrain().ActiveModule, version(a).ModuleDigest = d[:], d[:]
		},
	} {
		u := newUser(t, node.URL)
		u.wire.after[getBrain] = changeAnswer(t, new(cerberusv1.GetBrainResponse), change)
		brain, err := u.Open(t.Context(), "square", client.OpenOptions{})
		if err == nil {
			_, err = brain.Ask(t.Context(), []byte("text"))
		}
		if !errors.Is(err, client.ErrVerification) || len(err.Error()) > 1000 {
			t.Errorf("%s: %.1000v", name, err)
		}
		if keys, err := u.Keys(); err != nil || len(keys) != 0 || u.wire.uploads() != 0 {
			t.Errorf("%s: %d uploads, keys %v, %v", name, u.wire.uploads(), keys, err)
		}
	}
}

// TestVagueBrain: a node that registers a Brain which is less precise than its manifest says could
// move the results by as much, under a proof that verifies. Nothing is encrypted for it.
func TestVagueBrain(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	for bits, vague := range map[int]bool{9: false, 40: true} {
		m := hosttest.SquareManifest("square")
		m.ToleranceBits = bits
		module := guest(t, m, honest())
		d := abi.SumDigest(module)
		u := newUser(t, node.URL)
		u.wire.blobs[d] = module
		u.wire.after[cerberusv1connect.BrainServiceGetBrainProcedure] = changeAnswer(t,
			new(cerberusv1.GetBrainResponse), func(a *cerberusv1.GetBrainResponse) {
				a.GetBrain().ActiveModule, a.GetBrain().Versions[0].ModuleDigest = d[:], d[:]
			})
		// The node does not know the module, and refuses the task in the end.
		_, err := u.open(t, "square").Ask(t.Context(), []byte("text"))
		if !errors.Is(err, client.ErrRefused) || errors.Is(err, fhe.ErrNoise) != vague {
			t.Errorf("%d bits: %v", bits, err)
		}
		if n := u.wire.uploads(); (n == 0) != vague {
			t.Errorf("%d bits: %d uploads were begun", bits, n)
		}
	}
}

func shorten(b *cerberusv1.Brain) {
	b.ActiveModule = b.GetActiveModule()[1:]
	for _, v := range b.GetVersions() {
		v.ModuleDigest = v.GetModuleDigest()[1:]
	}
}

// TestLyingResult: even an unchecked result must have its digest and its shape.
func TestLyingResult(t *testing.T) {
	node := startNode(t)
	node.Install(1, guest(t, hosttest.SquareManifest("square"), honest()))
	done := func(change func(*cerberusv1.Task)) func([]byte) []byte {
		return changeStream(t, func(task *cerberusv1.Task) {
			if task.GetState() == cerberusv1.TaskState_TASK_STATE_DONE {
				change(task)
			}
		})
	}
	input := func(task *cerberusv1.Task) []byte { return task.GetInputs()[0].GetDigest() }
	for name, change := range map[string]func(*cerberusv1.Task){
		"no output":   func(task *cerberusv1.Task) { task.Outputs = nil },
		"other bytes": func(task *cerberusv1.Task) { task.GetOutputs()[0].Data[100] ^= 1 },
		"another output": func(task *cerberusv1.Task) {
			task.Outputs = []*cerberusv1.NamedBlob{{Name: "z", Digest: input(task)}}
		},
		"malformed digest": func(task *cerberusv1.Task) {
			task.Outputs = []*cerberusv1.NamedBlob{{Name: "y", Digest: []byte{1}}}
		},
		"the input again": func(task *cerberusv1.Task) {
			task.Outputs = []*cerberusv1.NamedBlob{{Name: "y", Digest: input(task)}}
		},
		"the key set": func(task *cerberusv1.Task) {
			task.Outputs = []*cerberusv1.NamedBlob{{Name: "y", Digest: task.GetKeySet()}}
		},
	} {
		u := newUser(t, node.URL)
		u.wire.after[cerberusv1connect.TaskServiceWatchTaskProcedure] = done(change)
		unchecked := openWith(t, u, "square", client.OpenOptions{Attest: client.AttestNone})
		if _, err := unchecked.Ask(t.Context(), []byte("text")); !errors.Is(err, client.ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
