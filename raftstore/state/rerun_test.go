package state

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// askRerun is like ask, for a task that validators run again.
func (x *script) askRerun(task string) string {
	return strings.Replace(x.ask(task, ""), "proof=yes", "proof=rerun", 1)
}

// reportRun has a miner report an output of a task, and keeps the run under a name.
func (x *script) reportRun(name, task, miner, output string) {
	x.t.Helper()
	x.must("lease by=" + miner + " task=" + task + " for=600000")
	x.must("blob by=" + miner + " owner=Dora name=" + output + " kind=ciphertext holders=" + miner)
	x.must("finish by=" + miner + " task=" + task + " outputs=label:" + output)
	x.command("restore")
	x.runs[name] = x.task(task).Attestation
}

func newReruns(t *testing.T, policy string) *script {
	t.Helper()
	x := newPriced(t, twoMiners, policy)
	x.runs = map[string]Attestation{}
	x.refused(x.askRerun("early"), CodeInvalidArgument)
	x.must("raise by=Alice level=5")
	x.must(x.askRerun("t"))
	return x
}

// TestRerunSettlesThePrice checks that wrong outputs mark their miner and earn nothing, and that
// the price goes to the miner whose outputs the validators sign.
func TestRerunSettlesThePrice(t *testing.T) {
	x := newReruns(t, "")
	x.refused(x.askRerun("later")+" later=yes", CodeInvalidArgument)
	x.refused(x.ask("t", ""), CodeTaskConflict)
	x.reportRun("first", "t", "M1", "wrong")
	x.must("blob by=M1 name=b kind=bundle holders=M1")
	x.refused("attest by=M1 task=t bundle=b", CodeProofNotAwaited)
	x.refused("judge by=J1 task=t run=first signed-by=M1", CodeNotSigned)
	x.must("judge by=J1 task=t run=first reason=outputs")
	x.must("judge by=J2 task=t run=first reason=outputs")
	if task := x.task("t"); !task.Leasable() || task.owes() || x.s.View().Totals().SlashMarks != 1 {
		t.Fatalf("after a rejection the task is %+v", task)
	}
	x.reportRun("second", "t", "M2", "right")
	if x.runs["first"].Statement == x.runs["second"].Statement {
		t.Error("the statement does not cover the outputs")
	}
	x.refused("judge by=J3 task=t run=first", CodeAttestationEnded)
	x.must("judge by=J1 task=t run=second")
	x.must("judge by=J3 task=t run=second")
	got, task := x.last(), x.task("t")
	if got.Amount != 1000 || got.Proven || got.Node != x.who("M2") ||
		task.Outputs[0].Digest != digestOf("right") {
		t.Errorf("the receipt is %+v, the task %+v", got, task)
	}
	x.command("restore")
}

// TestRerunRefunds checks that the payer gets the price back unless validators accept the outputs.
func TestRerunRefunds(t *testing.T) {
	x := newReruns(t, "proof-attempts=2")
	for _, miner := range []string{"M1", "M2"} {
		x.reportRun(miner, "t", miner, "wrong") // the same outputs need new verdicts
		x.must("judge by=J1 task=t reason=outputs run=" + miner)
		x.must("judge by=J2 task=t reason=outputs run=" + miner)
	}
	if got := x.last(); got.Refund != receipt.ProofRejected || x.free("Dora") != 1_000_000 {
		t.Errorf("after rejections the receipt is %+v", got)
	}
	x.must(x.askRerun("u"))
	x.reportRun("unjudged", "u", "M1", "right")
	x.nowMS += VerdictDeadlineDefaultMS + 1
	x.must("expire-leases by=N0")
	if got := x.last(); got.Refund != receipt.NoVerdicts || x.free("Dora") != 1_000_000 {
		t.Errorf("without verdicts the receipt is %+v", got)
	}
	x.command("restore")
}

// TestRefutedOutputsAreNotPaid checks that a cluster that pays for results does not pay for one
// that validators rejected, even if no second run follows.
func TestRefutedOutputsAreNotPaid(t *testing.T) {
	x := newReruns(t, "")
	x.must("cancel by=Dora task=t")
	x.must("terms by=Alice preset=shared")
	x.must(x.askRerun("u"))
	x.reportRun("first", "u", "M1", "wrong")
	x.must("judge by=J1 task=u run=first reason=outputs")
	x.nowMS += QueueDeadlineDefaultMS + 1
	x.must("expire-leases by=N0")
	if got := x.last(); got.Task != x.task("u").ID || got.Refund != receipt.ProofRejected {
		t.Errorf("the receipt is %+v", got)
	}
}

func TestRerunOfOtherOutputsIsInvalid(t *testing.T) {
	x := newReruns(t, "")
	x.reportRun("first", "t", "M1", "out")
	task := x.task("t")
	task.Outputs[0].Digest = digestOf("other")
	if err := x.s.checkAttestation(&task); err == nil {
		t.Error("a snapshot may have other outputs than the validators judge")
	}
}
