package state

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

// newBounded is [newPriced] at the level that prunes by bytes. Its Brain is free unless priced.
func newBounded(t *testing.T, priced bool, policy string) *script {
	t.Helper()
	x := newPriced(t, twoMiners, policy)
	x.must("raise by=Alice level=9")
	if !priced {
		x.must("price by=Bob brain=1 price=0")
	}
	return x
}

// settled has M1 answer and prove a task of Dora's, and a quorum accept the proof.
func (x *script) settled(task, more string) {
	x.t.Helper()
	x.must(x.ask(task, "") + " " + more)
	x.proven(task, "M1", "proof-"+task)
	x.settle(task)
}

func (x *script) settle(task string) {
	x.t.Helper()
	for _, judge := range []string{"J1", "J2"} {
		if x.s.tasks[abi.TaskID(x.digest(task))].Open() {
			x.must(fmt.Sprintf("judge by=%s task=%s bundle=proof-%s", judge, task, task))
		}
	}
}

// reclaim returns the tasks that the leader would prune for the bytes that a node lacks.
func (x *script) reclaim(node string, bytes int64) string {
	short := Shortage{Nodes: map[abi.Address]int64{x.who(node): bytes}}

	var names []string
	for _, id := range x.s.View().Reclaim(short, x.nowMS).Tasks {
		names = append(names, x.names[id.String()])
	}
	return strings.Join(names, ",")
}

// wantPruned checks that, of some tasks, the leader chooses only the wanted ones however short of
// space it is, and that the log keeps the others although a command names them.
func (x *script) wantPruned(all, want string) {
	x.t.Helper()
	if got := x.reclaim("N0", 1<<40); got != want {
		x.t.Errorf("the leader chooses %q, want %q", got, want)
	}

	x.restore()
	x.must("prune by=N0 forget=yes tasks=" + all)
	for _, task := range words(all) {
		_, kept := x.s.tasks[abi.TaskID(x.digest(task))]
		if kept == slices.Contains(words(want), task) {
			x.t.Errorf("task %s is kept: %v", task, kept)
		}
	}
}

func TestPruningWaitsForSettlementConfirmationAndTheStatedTime(t *testing.T) {
	x := newBounded(t, false, "")
	x.settled("unconfirmed", "")
	x.settled("detached", "detached=yes")
	x.settled("promised", "")
	x.settled("released", "")
	x.must(x.ask("unsettled", ""))
	x.proven("unsettled", "M1", "proof-unsettled")
	x.must(x.ask("cancelled", ""))
	x.must("cancel by=Dora task=cancelled")

	x.must("confirm by=Dora tasks=promised")
	x.must("confirm by=Dora tasks=released,unsettled release=yes")
	x.wantPruned("unconfirmed,detached,promised,released,unsettled,cancelled", "released,cancelled")

	// Not even the shortest retention breaks the promise.
	until := x.s.View().ProofKeptUntilMS(x.s.tasks[abi.TaskID(x.digest("promised"))])
	x.nowMS = until - 1
	x.must(fmt.Sprintf("prune by=N0 forget=yes before=%d", x.nowMS))
	x.wantPruned("unconfirmed,detached,promised,unsettled", "")

	x.nowMS = until
	x.settle("unsettled")
	x.wantPruned("unconfirmed,detached,promised,unsettled", "promised,unsettled")

	x.nowMS += UnconfirmedKeptMS
	x.wantPruned("unconfirmed,detached", "unconfirmed")
}

func TestPruningLosesNoPaidAnswer(t *testing.T) {
	x := newBounded(t, true, "")
	x.settled("waiting", "")
	x.settled("delivered", "")
	x.must("confirm by=Dora tasks=delivered release=yes")
	receipts := len(x.s.View().OpenReceipts())

	x.nowMS += 2 * UnconfirmedKeptMS
	x.wantPruned("waiting,delivered", "delivered")

	x.must(fmt.Sprintf("prune by=N0 forget=yes scope=%d before=%d", PruneFetched, x.nowMS))
	x.wantPruned("waiting", "")

	if got := len(x.s.View().OpenReceipts()); got != receipts {
		t.Errorf("%d of %d receipts are left", got, receipts)
	}
}

// A client that is interrupted after its confirmation can fetch the answer again.
func TestAnswerOutlivesALateConfirmation(t *testing.T) {
	for more, priced := range map[string]bool{"detached=yes": false, "": true} {
		x := newBounded(t, priced, "")
		x.settled("t", more)

		x.nowMS += 2 * UnconfirmedKeptMS
		x.must("confirm by=Dora tasks=t")
		until := x.s.View().ProofKeptUntilMS(x.s.tasks[abi.TaskID(x.digest("t"))])
		if until < x.nowMS+ProofKeptMS {
			t.Fatalf("at %d, the proof is promised until %d", x.nowMS, until)
		}

		x.nowMS = until - 1
		x.restore()
		x.must(fmt.Sprintf("prune by=N0 forget=yes before=%d", x.nowMS))
		x.wantPruned("t", "")

		x.nowMS = until
		x.wantPruned("t", "t")
	}
}

func TestDeferredProofOutlivesItsConfirmation(t *testing.T) {
	for _, priced := range []bool{false, true} {
		x := newBounded(t, priced, "")
		x.must(x.ask("t", "") + " detached=yes later=yes")
		x.result("t", "M1")
		x.must("confirm by=Dora tasks=t")

		if !priced {
			x.must("lease by=M1 task=t promise=yes")
		}
		x.must("blob by=M1 name=proof-t kind=bundle holders=M1")
		x.must("attest by=M1 task=t bundle=proof-t")
		x.settle("t")

		task := x.s.tasks[abi.TaskID(x.digest("t"))]
		until := task.Attestation.ProvedMS + UnconfirmedKeptMS
		if stated := x.s.View().ProofKeptUntilMS(task); stated != until {
			t.Errorf("the proof is promised until %d, want %d", stated, until)
		}

		x.nowMS = until - 1
		x.wantPruned("t", "")

		x.nowMS = until
		x.wantPruned("t", "t")
	}
}

func TestRefundedAnswerIsNotKeptAsPaid(t *testing.T) {
	x := newBounded(t, true, "")
	x.must(x.ask("t", ""))
	x.result("t", "M1")

	// No node makes the proof.
	for range 2 {
		x.nowMS += 48 * UnconfirmedKeptMS
		x.must("expire-leases by=N0")
	}

	if task := x.s.tasks[abi.TaskID(x.digest("t"))]; task.Open() || task.earned() {
		t.Fatalf("the task is not refunded: %+v", task)
	}

	x.nowMS += UnconfirmedKeptMS
	x.wantPruned("t", "t")
}

func TestPaidAnswersOfOneClientAreBounded(t *testing.T) {
	x := newBounded(t, true, "")
	x.settled("confirmed", "")
	x.settled("removed", "")
	x.restore()

	// The script would notice a count that its tasks do not explain.
	x.quick = true
	x.s.paidUnconfirmed[x.who("Dora")] += PaidUnconfirmedMax - 2

	x.refused(x.ask("first", ""), CodeClientQuota)
	x.must("confirm by=Dora tasks=confirmed")
	x.settled("first", "")

	x.refused(x.ask("second", ""), CodeClientQuota)
	x.must("remove by=Dora task=removed")
	x.settled("second", "")

	x.must("price by=Bob brain=1 price=0")
	x.must(x.ask("free", ""))
}

func TestReclaimTakesOnlyWhatHelps(t *testing.T) {
	x := newBounded(t, false, "")
	for _, task := range []string{"first", "second", "third"} {
		x.settled(task, "")
	}
	x.must("confirm by=Dora tasks=first,second,third release=yes")

	input, _ := x.s.View().Blob(abi.Digest(x.digest("in-first")))
	if got := x.reclaim("N0", int64(input.SizeBytes)+1); got != "first,second" {
		t.Errorf("for a little more than one task, %q go", got)
	}
	if got := x.reclaim("J1", 1<<40); got != "" {
		t.Errorf("for a node that holds nothing, %q go", got)
	}

	for owner, want := range map[string]int{"Dora": 1, "Bob": 0} {
		short := Shortage{Owners: map[abi.Address]int64{x.who(owner): 1}}
		if got := x.s.View().Reclaim(short, x.nowMS).Tasks; len(got) != want {
			t.Errorf("for the quota of %s, %d tasks go", owner, len(got))
		}
	}
}

func TestKeySetsFollowTheirLastTask(t *testing.T) {
	checkKeySetFollows(t, "prune by=N0 forget=yes tasks=second")
	checkKeySetFollows(t, "remove by=Dora task=second")
}

// checkKeySetFollows has a command drop the last task of a key set.
func checkKeySetFollows(t *testing.T, drop string) {
	t.Helper()
	x := newBounded(t, false, "")
	x.must("blob by=N0 owner=Dora name=keys kind=key-set holders=N0 expires=90000000")
	x.settled("first", "keyset=keys")
	x.settled("second", "keyset=keys")
	x.must("confirm by=Dora tasks=first,second release=yes")

	keptAfter := func(ms int64) bool {
		x.nowMS += ms
		short := Shortage{Owners: map[abi.Address]int64{x.who("Dora"): 1}}
		if x.s.View().Reclaim(short, x.nowMS).Expired {
			x.must("expire-blobs by=N0")
		}

		_, kept := x.s.View().Blob(abi.Digest(x.digest("keys")))
		return kept
	}

	x.must("prune by=N0 forget=yes tasks=first")
	if !keptAfter(keySetLingerMS) {
		t.Fatal("the key set went before its last task")
	}

	x.must(drop)
	if !keptAfter(keySetLingerMS - 1) {
		t.Fatal("the key set went while its client may be submitting a task")
	}
	if keptAfter(1) {
		t.Error("the key set outlives its tasks")
	}
}

func TestOnlyOldInputsAreOrphans(t *testing.T) {
	x := newBounded(t, false, "")
	x.must(x.ask("submitted", ""))
	x.ask("never", "")
	x.must("blob by=N0 owner=Dora name=commitments kind=bundle holders=N0 expires=9000000")
	short := Shortage{Nodes: map[abi.Address]int64{x.who("N0"): 1 << 40}}

	if got := x.s.View().Reclaim(short, x.nowMS).Orphans; len(got) > 0 {
		t.Errorf("%d blobs go before their tasks can arrive", len(got))
	}

	got := x.s.View().Reclaim(short, x.nowMS+UnconfirmedKeptMS).Orphans
	if !slices.Equal(got, []abi.Digest{abi.Digest(x.digest("in-never"))}) {
		t.Errorf("the orphans are %v", got)
	}
}

func TestOnlyAnOwedProofExceedsTheQuota(t *testing.T) {
	x := newBounded(t, false, "blob-bytes=1000")
	x.must(x.ask("t", ""))
	x.result("t", "M1")
	x.must("blob by=N0 owner=Dora name=rest kind=ciphertext size=980 holders=N0")

	x.refused("blob by=N0 owner=Dora name=b kind=bundle size=100 holders=N0", CodeBlobQuota)
	x.refused("blob by=M1 owner=Dora name=b kind=ciphertext size=100 holders=M1", CodeBlobQuota)
	x.refused("blob by=M1 owner=Dora name=b kind=bundle size=100 holders=M1", CodeBlobQuota)

	const bundle = "blob by=M1 owner=Dora kind=bundle holders=M1 expires=9000000 name=%s size=%d"
	x.must(fmt.Sprintf(bundle, "first", overshootBytesMax))
	x.refused(fmt.Sprintf(bundle, "second", 100), CodeBlobQuota)
}

// TestPromisedPaidProofStaysReadable: its node owns it, and its client may read it however many
// tasks have come since.
func TestPromisedPaidProofStaysReadable(t *testing.T) {
	x := newBounded(t, true, "")
	x.settled("paid", "")

	x.quick = true
	x.must("price by=Bob brain=1 price=0")
	for i := range 1001 {
		task := fmt.Sprint("t", i)
		x.must(fmt.Sprintf("submit by=Dora task=%s module=m1 input=in-paid", task))
		x.must("lease by=M1 task=" + task)
		x.must("finish by=M1 task=" + task + " outputs=label:out-paid")
	}

	proof, _ := x.s.View().Blob(abi.Digest(x.digest("proof-paid")))
	if !x.s.View().MadeFor(x.who("Dora"), &proof) || x.s.View().MadeFor(x.who("Bob"), &proof) {
		t.Error("the proof is not for its client alone")
	}
}

func TestGoldenReleasedProofs(t *testing.T) {
	x := newBounded(t, false, "")
	x.settled("kept", "")
	x.settled("released", "")
	x.must("confirm by=Dora tasks=kept")
	x.must("confirm by=Dora tasks=released release=yes")

	sample := readGoldenSnapshot(t, "testdata/formats/v12/released.bin", encodeAs(t, x.s, 12))
	s, err := Decode(bytes.NewReader(sample))
	if err != nil {
		t.Fatal(err)
	}

	for task, want := range map[string]bool{"kept": false, "released": true} {
		if got := s.tasks[abi.TaskID(x.digest(task))]; got.ProofReleased != want {
			t.Errorf("the proof of %q is released: %v", task, !want)
		}
	}
}
