package client_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// lengths assembles a Brain that answers the square of half of a text's length. For texts of more
// than 5 letters the numbers are so large that the Plan has no room for them, and above 8 letters
// encode refuses them.
func lengths(t *testing.T) []byte {
	t.Helper()
	m := hosttest.SquareManifest("lengths")
	m.Inputs[0].Bound, m.Outputs[0].Bound = 1<<19, 8
	return lengthsOf(t, m)
}

// textLength returns code that pushes the length of the request's text.
func textLength() []byte {
	return w.Cat(w.I32Const(atText), w.I32Const(4), w.I32Const(0), w.I32Const(0), w.Call(callText))
}

// lengthsOf is [lengths] with the bounds and the vectors of a manifest. Its encode begins with the
// code first.
func lengthsOf(t *testing.T, m *abi.Manifest, first ...byte) []byte {
	t.Helper()
	const free = 1024
	m.Task, m.Answer = abi.TaskRegress, abi.Answer{Numbers: []string{"z"}}
	length := textLength()
	encode := w.Cat(
		first, w.I32Const(free), length, []byte("\xb7"+constHalf+opTimes+opStore),
		length, w.I32Const(5), []byte("\x4a"+opIf), // more than 5
		w.I32Const(free), w.I32Const(free), []byte(opLoad+constLarge+opTimes+opStore+opEnd),
		trapIfRefused(put(atX, 0, free, 1)),
	)
	decode := w.Cat(
		w.I32Const(atY), w.I32Const(1), w.I32Const(free), w.I32Const(m.Outputs[0].Length),
		w.Call(callResult), []byte(opDrop), w.I32Const(atZ), w.I32Const(1), w.I32Const(free),
		[]byte(opLoad), w.Call(callNumber), []byte(opDrop),
	)
	return guestWith(t, m, encode, w.Cat(inputX(), inputX(), w.Call(callMul)), decode)
}

// Operators on floating-point numbers, and the numbers 1/2 and 2^17.
const (
	opLoad, opStore, opTimes = "\x2b\x03\x00", "\x39\x03\x00", "\xa2"

	constHalf  = "\x44\x00\x00\x00\x00\x00\x00\xe0\x3f"
	constLarge = "\x44\x00\x00\x00\x00\x00\x00\x00\x41"
)

// texts returns one text of each of these lengths.
func texts(lengths ...int) (list [][]byte) {
	for _, n := range lengths {
		list = append(list, []byte(strings.Repeat("a", n)))
	}
	return list
}

// TestAskMany: one task with one proof answers many requests, each at its place. Those that are
// refused spoil none of the others.
func TestAskMany(t *testing.T) {
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	node.Install(1, lengths(t))
	u := newTrier(t, node.URL)
	brain := u.open(t, "lengths")
	asked := []int{1, 7, 5, 2, 9, 4, 3, 8, 1}
	got, err := brain.AskMany(t.Context(), texts(asked...))
	if err != nil {
		t.Fatal(err)
	}
	if got.Attestation.State != client.AttestationVerified || len(got.List) != len(asked) {
		t.Errorf("%+v", got)
	}
	for i, n := range asked {
		reply := got.List[i]
		if n > 5 {
			if reply.Err == nil {
				t.Errorf("a text of %d letters is answered: %+v", n, reply.Answer)
			}
			continue
		}
		want := float64(n*n) / 4
		if have, _ := reply.Answer.Get("z"); reply.Err != nil ||
			math.Abs(have-want) > min(reply.Precision.Scores, 0.03) {
			t.Errorf("place %d: %g instead of %g, %v", i, have, want, reply.Err)
		}
	}
	// The statement says by which compiler the Plan is derived for a verification later.
	if _, err := u.Verify(t.Context(), export(t, u, got.Task, false)); err != nil {
		t.Error(err)
	}
}

// TestAskManyLimits: how many requests a task takes, and which go together.
func TestAskManyLimits(t *testing.T) {
	node := startNode(t)
	node.Install(1, lengths(t))
	node.Install(2, guest(t, publicManifest("public"), honest()))
	brain := newUser(t, node.URL).open(t, "lengths")
	places, err := brain.Places(t.Context(), []byte("a"))
	if err != nil || places != rowsPerKey {
		t.Fatalf("%d places, %v", places, err)
	}
	if _, err = brain.AskMany(t.Context(), texts(make([]int, places+1)...)); !errors.Is(err,
		client.ErrRoom) {
		t.Errorf("too many: %v", err)
	}
	again, err := newUser(t, node.URL).Open(t.Context(), "lengths",
		client.OpenOptions{Attest: client.AttestRerun})
	if err != nil {
		t.Fatal(err)
	}
	got, err := again.AskMany(t.Context(), texts(2, 4))
	if err != nil || got.Attestation.State != client.AttestationRerun || got.List[1].Err != nil {
		t.Errorf("computed again: %+v, %v", got, err)
	}
	if _, err = brain.AskMany(t.Context(), nil); !errors.Is(err, client.ErrUsage) {
		t.Errorf("none: %v", err)
	}
	_, err = newUser(t, node.URL).open(t, "public").AskMany(t.Context(), [][]byte{
		[]byte(`{"text":"a","mode":"plain"}`), []byte(`{"text":"a","mode":"other"}`),
	})
	if !errors.Is(err, client.ErrUsage) {
		t.Errorf("different public arguments: %v", err)
	}
}

// TestRowsTogether: rows that go together share a task, and each has its own answer or refusal.
func TestRowsTogether(t *testing.T) {
	node := startNode(t)
	node.Install(1, lengths(t))
	brain := newUser(t, node.URL).open(t, "lengths")
	checkOpenRows(t, brain)
	table, err := brain.ReadRows(strings.NewReader("text\na\naaaaaaa\naaa\n"),
		client.RowOptions{Together: true})
	if err != nil {
		t.Fatal(err)
	}
	if n, err := brain.Tasks(t.Context(), table); n != 1 || err != nil {
		t.Errorf("%d tasks are foreseen, %v", n, err)
	}
	tasks := make(map[string]bool)
	for i, want := range []float64{0.25, 0, 2.25} {
		r, err := brain.AskRow(t.Context(), table, i)
		if want == 0 {
			if !errors.Is(err, client.ErrRefused) {
				t.Errorf("row %d: %+v, %v", i, r, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if have, _ := r.Answer.Get("z"); math.Abs(have-want) > 1e-3 || r.Place != i {
			t.Errorf("row %d: %g instead of %g, at place %d", i, have, want, r.Place)
		}
		tasks[r.Task] = true
	}
	if len(tasks) != 1 {
		t.Errorf("%d tasks", len(tasks))
	}
}

// TestNodeSeesNothingOfMany: a node gets the same calls of the same sizes at the same times whether
// requests are refused or not.
func TestNodeSeesNothingOfMany(t *testing.T) {
	node := startNode(t)
	node.Install(1, lengths(t))
	calls := func(requests [][]byte) (list []string) {
		u := newUser(t, node.URL)
		brain := u.open(t, "lengths")
		opened := len(u.wire.bodies)
		u.wire.before = func(procedure string) {
			list = append(list, fmt.Sprint(procedure, " ", u.ticks.reach(0)))
		}
		if _, err := brain.AskMany(t.Context(), requests); err != nil {
			t.Error(err)
		}
		for _, body := range u.wire.bodies[opened:] {
			list = append(list, fmt.Sprint(len(body)))
		}
		return list
	}
	want := calls(texts(1, 2, 3))
	for _, refused := range [][]int{{1, 7, 3}, {9, 2, 3}, {9, 9, 7}} {
		if got := calls(texts(refused...)); !slices.Equal(got, want) {
			t.Errorf("the node sees\n%q\nand for %v\n%q", want, refused, got)
		}
	}
}

// TestSwappedAnswers: a node cannot exchange two answers of one task. Here it gives what it has
// computed for the same requests in the other order, under the same key.
func TestSwappedAnswers(t *testing.T) {
	setup := hosttest.Setup(t)
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Setup = setup })
	node.Install(1, lengths(t))
	u := newTrier(t, node.URL)
	brain := u.open(t, "lengths")
	swapped, err := brain.AskMany(t.Context(), texts(2, 1))
	if err != nil {
		t.Fatal(err)
	}
	f := &forger{node: node, key: hosttest.Key(t), user: u}
	if f.old, err = bundle.Parse(export(t, u, swapped.Task, false).Bundle); err != nil {
		t.Fatal(err)
	}
	u.wire.after[cerberusv1connect.TaskServiceWatchTaskProcedure] = changeStream(t,
		func(task *cerberusv1.Task) {
			if len(task.GetAttestation().GetBundleDigest()) > 0 {
				lies(t, nil)["another output"].change(f, task)
			}
		})
	if got, err := brain.AskMany(t.Context(), texts(1, 2)); !errors.Is(err, bundle.ErrProof) {
		t.Errorf("%+v, %v", got, err)
	}
}
