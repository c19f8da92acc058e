package state

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/pool"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/proofs/attest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// buildPool makes the command of a line about pools:
//
//	pool by=Pat who=P roles=mj brain=1 bond=300 for=Pat consent-by=P consent-to=Pat consent-in=test
//	stake by=Alice amount=100
//	members by=Bob roles=j open=yes close=yes add=Pat remove=Quin
//	assign by=n0 who=P task=t roles=j
//	renew by=n0 who=P,Q outage=yes
//	report by=n0 who=P task=t output=right work=5
//	report-proof by=n0 who=P task=t bundle=b1
//	verdict by=n0 who=P task=t reason=proof output=right
//
// The last three also serve members. A pool's claim matches the task and the report, unless a field
// such as claim-input, claim-fence or claim-by replaces a part of it.
func (x *script) buildPool(verb string, f fields, r Request) (*raftlogv1.Command, error) {
	who, validator := cmp.Or(f["who"], f["by"]), strings.Contains(f["roles"], "j")
	switch verb {
	case "pool":
		account := cmp.Or(f["for"], f["by"])
		consent := x.keyOf(cmp.Or(f["consent-by"], who)).Sign(pool.Consent(
			cmp.Or(f["consent-in"], x.s.clusterID), x.who(cmp.Or(f["consent-to"], account))))
		return NewCommand(r, &raftlogv1.SetPool{
			Pool: x.address(who), Account: x.address(account), Consent: consent[:],
			Miner: strings.Contains(f["roles"], "m"), Validator: validator,
			Brain: uint32(f.num("brain", 0)), Bond: uint64(f.num("bond", 0)),
		})
	case "stake":
		return NewCommand(r, &raftlogv1.SetPoolStake{Stake: uint64(f.num("amount", 0))})
	case "members":
		return NewCommand(r, &raftlogv1.SetBrainMembers{
			Brain: uint32(f.num("brain", 1)), Validators: validator, Open: f["open"] == "yes",
			Close: f["close"] == "yes", Add: x.addresses(f["add"]), Remove: x.addresses(f["remove"]),
		})
	case "assign":
		return NewCommand(r, &raftlogv1.AssignWork{
			TaskId: x.digest(f["task"]), Pool: x.address(who), Worker: 7, Verdict: validator,
		})
	case "renew":
		m := &raftlogv1.RenewWork{Outage: f["outage"] == "yes"}
		for _, name := range words(who) {
			for _, a := range x.s.View().Assignments(x.who(name)) {
				m.TaskIds = append(m.TaskIds, a.Task[:])
				m.Fences = append(m.Fences, uint64(f.num("fence", int64(a.Fence))))
			}
		}
		return NewCommand(r, m)
	}
	return x.buildReport(verb, who, f, r)
}

func (x *script) buildReport(verb, who string, f fields, r Request) (*raftlogv1.Command, error) {
	t, fence := x.task(f["task"]), uint64(x.fences[f["task"]])
	if a, ok := x.s.assignmentOf(t.ID, x.who(who)); ok {
		fence = uint64(a.Fence)
	}
	job := x.jobOf(&t, f)
	result := job.Result(namedDigests(t.Proven().Outputs))
	if output := cmp.Or(f["claim-output"], f["output"]); output != "" {
		result = job.Result([]attest.NamedDigest{{Name: "label", Digest: digestOf(output)}})
	}
	claim := func(more ...abi.Digest) []byte {
		key := x.keyOf(cmp.Or(f["claim-by"], who))
		if key == nil || !x.s.isPool(x.who(who)) {
			return nil
		}
		sig := key.Sign(job.Claim(cmp.Or(f["claim-cluster"], x.s.clusterID),
			uint64(f.num("claim-fence", int64(fence))), slices.Insert(more, 0, result)...))
		return sig[:]
	}
	switch verb {
	case "report":
		return NewCommand(r, &raftlogv1.FinishTask{
			TaskId: t.ID[:], Node: x.address(who), Fence: fence, Engine: "lattigo", Claim: claim(),
			Outputs:  x.named("label:" + f["output"]),
			Counters: []*raftlogv1.Counter{{Name: CounterWork, Value: uint64(f.num("work", 0))}},
		})
	case "report-proof":
		return NewCommand(r, &raftlogv1.AttestTask{
			TaskId: t.ID[:], Node: x.address(who), Fence: fence, SetupDigest: x.digest("setup"),
			BundleDigest: x.digest(f["bundle"]), StatementDigest: x.digest("statement"),
			Timings: []*raftlogv1.PhaseTiming{{Name: "prove", Micros: 1}},
			Claim: claim(digestOf(cmp.Or(f["claim-bundle"], f["bundle"])),
				digestOf(cmp.Or(f["claim-statement"], "statement"))),
		})
	}
	a := &t.Attestation
	run := func(d abi.Digest) abi.Digest {
		return pool.Run(d, a.Lease.Node, uint64(f.num("claim-run", int64(a.Lease.Fence))))
	}
	v := attest.Verdict{
		Task: t.ID, Statement: a.Statement, Bundle: a.Bundle, Validator: x.who(who),
		Accepted: f["reason"] == "", Reason: f["reason"],
	}
	claimed := v
	claimed.Reason = cmp.Or(f["claim-reason"], v.Reason)
	more := []abi.Digest{run(claimed.SigningDigest())}
	if f["output"] != "" { // a blind validator
		v.Statement, v.Bundle, more = result, run(result), nil
	}
	if f["signed-for"] != "miner" { // or it signs the miner's result beside its own claim
		claimed = v
	}
	sig := x.keyOf(cmp.Or(f["signed-by"], who)).Sign(claimed.SigningDigest())
	return NewCommand(r, &raftlogv1.JudgeTask{
		TaskId: t.ID[:], Validator: v.Validator[:], BundleDigest: v.Bundle[:], Signature: sig[:],
		StatementDigest: v.Statement[:], Accepted: v.Accepted, Reason: v.Reason, Claim: claim(more...),
	})
}

// jobOf returns a task as a node showed it to a worker.
func (x *script) jobOf(t *Task, f fields) *pool.Job {
	job := &pool.Job{
		Task: t.ID, Module: t.Module, Program: t.Program, Plan: t.Plan, KeySet: t.KeySet, Args: t.Args,
		Setup: t.Attestation.Setup.Digest, Inputs: namedDigests(t.Inputs), Client: t.Client,
		ProofVersion: t.ProofVersion,
	}
	for name, d := range map[string]*abi.Digest{
		"input": &job.Inputs[0].Digest, "keys": &job.KeySet, "plan": &job.Plan, "setup": &job.Setup,
	} {
		if other := f["claim-"+name]; other != "" {
			*d = digestOf(other)
		}
	}
	return job
}

// The members of the test clusters besides the voter n0. With twoJudges every quorum is one, and
// with fourJudges two.
const (
	twoJudges  = "M1/mj,M2/m/eu,J1/j/eu"
	fourJudges = twoJudges + ",J2/j,J3/j"
)

// poolCluster returns the script of a cluster in which a run costs 1,000 and a stake is 100. The
// bonded pools P and Q have three stakes each.
func poolCluster(members string) string {
	return "bootstrap by=n0 cluster=test admin=Alice node=n0 nodes=n0/v," + members + `
policy by=Alice open=yes copies=1
role by=Alice who=Bob role=author
blob by=n0 name=m1 kind=module holders=n0
blob by=n0 name=program kind=program holders=n0
blob by=n0 name=plan kind=plan holders=n0
blob by=n0 name=vk kind=setup holders=n0
blob by=n0 name=b1 kind=bundle holders=n0
blob by=n0 name=b2 kind=bundle holders=n0
blob by=n0 owner=Dora name=in kind=ciphertext holders=n0
blob by=n0 owner=Dora name=right kind=ciphertext holders=n0
blob by=n0 owner=Dora name=wrong kind=ciphertext holders=n0
setup by=Alice digest=setup kind=development key=vk
raise by=Alice level=6
register by=Bob brain=1 name=b module=m1 work=5000
activate by=Bob brain=1 module=m1
terms by=Alice preset=market bond-prices=0
issue by=Alice to=Dora amount=100000000
issue by=Alice to=Pat amount=1000
issue by=Alice to=Quin amount=1000
price by=Bob brain=1 price=1000
stake by=Alice amount=100
members by=Bob roles=m open=yes
members by=Bob roles=j add=Pat,Quin
pool by=Pat who=P roles=mj brain=1 bond=300
pool by=Quin who=Q roles=mj brain=1 bond=300
`
}

// outsource returns the line that submits an outsourced task. Later fields replace earlier ones.
func outsource(task, more string) string {
	return "submit by=Dora module=m1 input=in proof=yes max-price=1000 outsource=yes task=" + task +
		" " + more + "\n"
}

// mine returns the lines in which a member, whose name begins with M, or a pool runs a task. It
// also proves the result if there is a bundle.
func mine(task, who, output, bundle string) string {
	verb, by := "assign", "n0"
	if strings.HasPrefix(who, "M") {
		verb, by = "lease for=600000", who
	}
	common := fmt.Sprintf(" by=%s who=%s task=%s\n", by, who, task)
	lines := verb + common + "report output=" + output + common
	if bundle != "" {
		lines += "report-proof bundle=" + bundle + common
	}
	return lines
}

// judged returns the verdicts of members, which accept if the reason is empty.
func judged(task, reason string, members ...string) string {
	var b strings.Builder
	for _, who := range members {
		fmt.Fprintf(&b, "verdict by=%s task=%s reason=%s\n", who, task, reason)
	}
	return b.String()
}

// A poolRun is a script that checks more after each command: a replica that starts from a snapshot
// reaches the same state, earlier snapshots do not change, and neither does a refusal change any
// table.
type poolRun struct{ *script }

func newPoolRun(t testing.TB, members string) poolRun {
	t.Helper()
	x := poolRun{newScript(t)}
	x.quick = true
	for line := range strings.Lines(poolCluster(members)) {
		x.must(line)
	}
	return x
}

// try applies a line and returns its output.
func (x poolRun) try(line string) string {
	x.t.Helper()
	frozen, before := x.s.Freeze(), encode(x.t, x.s)
	x.twin = decode(x.t, before)
	out := x.command(line)
	if err := x.s.Check(); err != nil {
		x.t.Fatalf("%s: %v", line, err)
	}
	if !bytes.Equal(encode(x.t, x.s), encode(x.t, x.twin)) {
		x.t.Fatalf("%s: the replicas differ", line)
	}
	x.twin = nil
	if !bytes.Equal(x.encoded(frozen), before) {
		x.t.Fatalf("%s changed an earlier snapshot", line)
	}
	if !strings.HasPrefix(out, "ok") && frozen.nowMS == x.s.nowMS {
		after := x.s.Freeze()
		after.index, after.requests = frozen.index, frozen.requests
		if after.totals.VerdictsRefused > frozen.totals.VerdictsRefused {
			after.totals.VerdictsRefused, after.conducts = frozen.totals.VerdictsRefused, frozen.conducts
		}
		if !bytes.Equal(x.encoded(after), before) {
			x.t.Fatalf("%s was refused and changed the state", line)
		}
	}
	return x.readable(out)
}

func (x poolRun) encoded(f *Frozen) []byte {
	var b bytes.Buffer
	if err := f.Encode(&b); err != nil {
		x.t.Fatal(err)
	}
	return b.Bytes()
}

// do applies lines that must be accepted. Only slow runs take a snapshot after each.
func (x poolRun) do(texts ...string) {
	x.t.Helper()
	for _, text := range texts {
		for line := range strings.Lines(text) {
			if slowtest.Or(false, true) {
				x.deny(CodeOK, line)
				continue
			}
			x.must(line)
			if err := x.s.Check(); err != nil {
				x.t.Fatalf("%s: %v", line, err)
			}
		}
	}
	checkDerived(x.t, x.s)
}

// deny applies lines that must get a code.
func (x poolRun) deny(code Code, lines ...string) {
	x.t.Helper()
	for _, line := range lines {
		if out := x.try(line); !strings.HasPrefix(out, code.String()) {
			x.t.Fatalf("%s: %s, want %s", strings.TrimSpace(line), out, code)
		}
	}
}

// pass lets time pass without an outage, and applies the lines at each step.
func (x poolRun) pass(ms int64, lines ...string) {
	x.t.Helper()
	for ; ms > 0; ms -= OutageMS {
		x.nowMS += min(ms, OutageMS)
		x.mustRun(lines...)
	}
}

const expireLine = "expire-leases by=n0"

// units are the figures of a pool.
type units struct{ bond, reserved, frozen, forfeited, earned uint64 }

func (x poolRun) units(name string) units {
	p, _ := x.s.View().Pool(x.who(name))
	return units{p.Bond, x.s.View().Reserved(p), p.Frozen(), p.Forfeited, p.Earned}
}

func (x poolRun) want(name string, want units) {
	x.t.Helper()
	if got := x.units(name); got != want {
		x.t.Fatalf("pool %s has %+v, want %+v", name, got, want)
	}
}

func (x poolRun) wantState(task string, want AttestState) {
	x.t.Helper()
	if got := x.task(task).Attestation.State; got != want {
		x.t.Fatalf("the attestation of %s is %s, want %s", task, got, want)
	}
}

// takeOver has members run and settle a task of a cluster with twoJudges.
func (x poolRun) takeOver(task string) {
	x.t.Helper()
	bundle := "b2"
	if x.task(task).Attestation.ByRerun {
		bundle = ""
	}
	x.do(mine(task, "M1", "right", bundle), judged(task, "", "J1"))
	x.wantState(task, AttestSettled)
}
