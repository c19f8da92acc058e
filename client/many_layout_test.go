package client_test

import (
	"errors"
	"math"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

const (
	// limitPlaces is the number of places in the Plan of a [limitRig].
	limitPlaces = 512
	// aloneShare is a share of the error that leaves no room for a second row.
	aloneShare = 0.06
)

// A limitRig has the Brain of package statedtest twice: as "free", and as "limited" with a limit of
// its error.
type limitRig struct {
	node *hosttest.Node
	spy  *spyEngine
	// dense is the error that encryption adds to a table of "free".
	dense, limit float64
}

// newLimitRig returns a rig whose limit leaves encryption a share of the dense error.
func newLimitRig(t *testing.T, share float64) *limitRig {
	t.Helper()
	module := func(name string) []byte {
		return statedtest.Module(t, statedtest.Manifest(name, abi.ErrorsBounded), 0)
	}

	r := new(limitRig)
	r.node, r.spy = spiedNode(t, module("free"))
	free := orPanic(r.open(t, "free").AskMany(t.Context(), shareRequests(1)))
	r.dense = free.List[0].Precision.Scores - statedtest.OwnError
	r.limit = statedtest.OwnError + share*r.dense

	limits := []about.ErrorLimits{{Outputs: map[string]float64{"y": r.limit}}}
	section := &about.Section{About: about.Version, ErrorLimits: limits}
	r.node.Install(2, orPanic(section.Attach(module("limited"))))
	return r
}

// open opens a Brain in a new home.
func (r *limitRig) open(t *testing.T, name string) *client.Brain {
	t.Helper()
	return openUnchecked(t, newUser(t, r.node.URL), name)
}

// openUnchecked opens a Brain that rounds as after a proof, and whose results a spy can change.
func openUnchecked(t *testing.T, u *user, name string) *client.Brain {
	t.Helper()
	return openWith(t, u, name, client.OpenOptions{Attest: client.AttestNone})
}

func shareOf(row int) float64 { return float64(row*37%89) / 100 }

func shareRequests(rows int) (list [][]byte) {
	for row := range rows {
		list = append(list, shareRequest(shareOf(row)))
	}
	return list
}

func placesOf(t *testing.T, b *client.Brain) int {
	t.Helper()
	return orPanic(b.Places(t.Context(), shareRequest(0)))
}

// stepOf returns the step to which an answer was rounded.
func stepOf(p *client.Precision) float64 { return (p.Scores - statedtest.OwnError) / 1.5 }

// checkShare checks that an answer is on the grid of its stated error, and as close to the plain
// result as that says.
func checkShare(t *testing.T, a client.Answer, p *client.Precision, share float64) {
	t.Helper()
	got, _ := a.Get("share")
	if math.Abs(got-statedtest.Gain*share) > 1.5*stepOf(p) {
		t.Errorf("the share %v has the answer %v with %+v", share, got, p)
	}

	if steps := got / stepOf(p); math.Abs(steps-math.Round(steps)) > 1e-3 {
		t.Errorf("%v is %v steps of %+v", got, steps, p)
	}
}

func TestTableKeepsTheLimit(t *testing.T) {
	t.Parallel()

	for _, share := range []float64{2, 0.3, aloneShare} {
		r := newLimitRig(t, share)
		b := r.open(t, "limited")

		// The error falls with the root of the copies, apart from a small part that no node can change.
		rows, most := placesOf(t, b), min(limitPlaces*share*share, limitPlaces/4)
		if rows > int(most) || rows < int(0.8*most) {
			t.Errorf("with %v of the error, %d rows share a task, not about %v", share, rows, most)
		}

		replies := orPanic(b.AskMany(t.Context(), shareRequests(rows)))
		for row, reply := range replies.List {
			checkShare(t, reply.Answer, reply.Precision, shareOf(row))
		}

		// A key opens only 128 rows, so four copies are free. They do not depend on a task's rows.
		stated := replies.List[0].Precision.Scores
		few := orPanic(b.AskMany(t.Context(), shareRequests(1))).List[0].Precision.Scores
		if stated > min(r.limit, statedtest.OwnError+0.55*r.dense) || few != stated {
			t.Errorf("the limit is %v, a full task states %v, and one row %v", r.limit, stated, few)
		}

		if _, err := b.AskMany(t.Context(), shareRequests(rows+1)); !errors.Is(err, client.ErrRoom) {
			t.Errorf("%d rows give %v", rows+1, err)
		}
	}
}

// addToSlot returns a change that moves one slot of an output.
func addToSlot(slot int, amount float64) func(fhe.Ciphertext) {
	return func(ct fhe.Ciphertext) {
		params := orPanic(fhe.ParamsByName("insecure-10-4"))
		scale, _ := ct.Scale.Float().Float64()

		n, root := params.N(), 1
		for range slot {
			root = root * 5 % (2 * n)
		}

		for level, limb := range ct.C[0].Limbs {
			q := int64(params.Q(level))
			for i := range limb {
				wave := math.Cos(math.Pi * float64(root*i%(2*n)) / float64(n))
				limb[i] = uint64((int64(limb[i]) + int64(2*amount*scale*wave/float64(n)) + q) % q)
			}
		}
	}
}

// A node spends on one copy what the mean of all may err by. Every copy must count with its share,
// and the mean must be held to the bound of these copies, not to that of one.
func TestCopiesAreAveraged(t *testing.T) {
	t.Parallel()
	r := newLimitRig(t, 0.3)
	b := r.open(t, "limited")

	copies := limitPlaces / placesOf(t, b)
	step := stepOf(orPanic(b.AskMany(t.Context(), shareRequests(1))).List[0].Precision)

	for slot := copies; slot < 2*copies; slot++ {
		for share, refused := range map[float64]bool{0.9: false, 1.1: true} {
			r.spy.watch(addToSlot(slot, share*float64(copies)*step))

			for row, reply := range orPanic(b.AskMany(t.Context(), shareRequests(3))).List {
				if errors.Is(reply.Err, client.ErrRefused) != (refused && row == 1) {
					t.Fatalf("%v of the room in slot %d: row %d has %v", share, slot, row, reply.Err)
				}
				if reply.Err == nil {
					checkShare(t, reply.Answer, reply.Precision, shareOf(row))
				}
			}
		}
	}
}

// resumeShares asks about equal rows with a journal, and checks their answers.
func resumeShares(
	t *testing.T, b *client.Brain, dir string, rows int,
) (client.Stream, []*client.Result) {
	t.Helper()
	table, results, err := interruptedTable(t, b, dir, string(shareRequest(0.7)), rows)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range results {
		checkShare(t, r.Answer, r.Precision, 0.7)
	}
	return table, results
}

func TestResumedTableKeepsItsCopies(t *testing.T) {
	t.Parallel()
	for _, share := range []float64{0.3, aloneShare} {
		r, dir := newLimitRig(t, share), t.TempDir()
		u := newUser(t, r.node.URL)
		b := openUnchecked(t, u, "limited")
		rows := 2 * placesOf(t, b)

		_, first := resumeShares(t, b, dir, rows)
		later := openUnchecked(t, newUserOf(t, r.node.URL, u.store), "limited")
		_, again := resumeShares(t, later, dir, rows)

		// Only the last task is sure to be in the journal, because its rows were not delivered.
		was, is := first[rows-1], again[rows-1]
		if is.Task != was.Task || is.Precision.Scores != was.Precision.Scores {
			t.Errorf("task %s with %+v became %s with %+v", was.Task, was.Precision, is.Task, is.Precision)
		}
		if first[0].Task == was.Task {
			t.Errorf("%d rows have shared a task", rows)
		}
	}
}

func TestTaskOfAReleaseStatesItsOwnError(t *testing.T) {
	t.Parallel()
	r, dir := newLimitRig(t, aloneShare), t.TempDir()
	released := newUser(t, r.node.URL)
	released.AskAsReleased()

	old := openUnchecked(t, released, "limited")
	table, stored, err := interruptedTable(t, old, dir, string(shareRequest(0.7)), 200)
	if err != nil {
		t.Fatal(err)
	}
	entry := firstEntry(t, table)
	delete(entry, "copies")
	plantEntry(t, table, 0, entry)

	later := openUnchecked(t, newUserOf(t, r.node.URL, released.store), "limited")
	_, results := resumeShares(t, later, dir, 200)
	for _, got := range results {
		if got.Task != stored[0].Task || got.Precision.Scores != statedtest.OwnError+r.dense {
			t.Fatalf("task %s was resumed as %s with %+v", stored[0].Task, got.Task, got.Precision)
		}
	}
}

// The task of a release has no wrapped key that would bind its copies.
func TestTaskOfAReleaseHasNoCopies(t *testing.T) {
	t.Parallel()
	r, dir := newLimitRig(t, aloneShare), t.TempDir()
	released := newUser(t, r.node.URL)
	released.AskAsReleased()

	old := openUnchecked(t, released, "limited")
	table, stored, err := interruptedTable(t, old, dir, string(shareRequest(0.7)), 2)
	if err != nil {
		t.Fatal(err)
	}
	entry := firstEntry(t, table)
	entry["copies"] = 2
	plantEntry(t, table, 0, entry)

	later := openUnchecked(t, newUserOf(t, r.node.URL, released.store), "limited")
	if _, again := resumeShares(t, later, dir, 2); again[0].Task == stored[0].Task {
		t.Error("the task has opened further scores")
	}
}

// Equal rows fill a task alike for any number of copies, and a journal's storage may change that
// number.
func TestJournalCannotChooseTheCopies(t *testing.T) {
	t.Parallel()
	r := newLimitRig(t, 0.3)
	u := newUser(t, r.node.URL)
	b := openUnchecked(t, u, "limited")

	for _, copies := range []int{1, limitPlaces/placesOf(t, b) + 1, 100, 1 << 40} {
		dir := t.TempDir()
		table, first := resumeShares(t, b, dir, 10)

		entry := firstEntry(t, table)
		entry["copies"] = copies
		plantEntry(t, table, 0, entry)

		_, again := resumeShares(t, b, dir, 10)
		if again[0].Task == first[0].Task {
			t.Errorf("with %d copies, a task has opened further scores", copies)
		}
		if stated := again[0].Precision.Scores; stated > r.limit {
			t.Errorf("with %d copies, the error is %v, and the limit %v", copies, stated, r.limit)
		}
	}
}
