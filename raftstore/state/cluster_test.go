package state

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/level"
)

// threeNodes has an active version of Brain 1 and inputs that any node may have, and that are
// bound to eu: in-any, in-eu.
const threeNodes = `bootstrap by=n1 cluster=test admin=alice node=n1 nodes=n1/vmj/eu,n2/vmj/eu,n3/vm/us
role by=alice who=bob role=author
blob by=n1 name=program kind=program holders=n1,n2
blob by=n1 name=plan kind=plan holders=n1,n2
blob by=bob name=m1 kind=module holders=n1,n2
blob by=alice name=vk kind=setup holders=n1,n2
blob by=alice name=in-any kind=ciphertext holders=n1,n2
blob by=alice name=in-eu kind=ciphertext holders=n1,n2 regions=eu
setup by=alice digest=setup kind=development key=vk
register by=bob brain=1 name=b module=m1
activate by=bob brain=1 module=m1
`

func newNodes(t testing.TB, policy string) *script {
	t.Helper()
	x := newScript(t)
	for line := range strings.Lines(threeNodes) {
		x.must(strings.TrimSpace(line))
	}
	x.must("policy by=alice open=yes " + policy)
	return x
}

// randomCluster is a command of a cluster whose nodes come, go, move and fall silent. Every
// other one is what a task or a challenge waits for.
func randomCluster(r *rand.Rand, x *script) string {
	one := func(words ...string) string { return words[r.IntN(len(words))] }
	node := func() string { return one("n1", "n2", "n3", "n4", "n5") }
	region := func() string { return one("", "", "eu", "us") }
	task, client := fmt.Sprintf("t%d", r.IntN(12)), one("c1", "c2", "c3")
	if r.IntN(2) == 0 {
		if t, ok := x.s.View().Task(abi.TaskID(x.digest(task))); ok {
			return x.nextStep(&t, task, one("n1", "n2", "n3"), one("", "", "proof"))
		}
	}
	blob := one("in-any", "in-eu", "x1", "x2", "x3", "k1", "k2")
	switch r.IntN(24) {
	case 0:
		return "token by=alice roles=" + one("m", "vm", "vmj") + " for=300 secret=" + one("s1", "s2")
	case 1, 2:
		return fmt.Sprintf("join by=%s roles=%s region=%s secret=%s", node(), one("m", "vm", "mj", "j"),
			region(), one("s1", "s2"))
	case 3:
		who := node()
		return fmt.Sprintf("change by=%s who=%s roles=%s region=%s", one("alice", who), who,
			one("m", "vm", "mj", "vmj"), region())
	case 4:
		return fmt.Sprintf("%s by=%s who=%s", one("leave", "release"), one("alice", node()), node())
	case 5, 6, 7:
		return fmt.Sprintf("blob by=%s name=%s kind=%s holders=%s regions=%s expires=%d",
			client, blob, one("ciphertext", "ciphertext", "key-set"),
			one(node(), "n1,n2", "n2,n3"), region(), r.IntN(3)*400)
	case 8, 9:
		return fmt.Sprintf("hold by=%s names=%s held=%s", node(), one(blob, "in-any"),
			one("yes", "yes", "no"))
	case 10:
		return fmt.Sprintf("revoke by=%s name=%s", one(client, "alice"), blob)
	case 11, 12, 13, 14, 15:
		more := ""
		if x.s.level >= level.DeferredProofs {
			more = one("", "", " later=yes") + one("", " detached=yes") +
				one("", " kind=ciphertext name="+blob+" holders="+one(node(), "n1,n2"))
		}
		return fmt.Sprintf("submit by=%s task=%s brain=1 module=m1 input=%s keyset=%s regions=%s "+
			"proof=%s%s", client, task, one(blob, "in-any", "in-eu"), one("", "", "k1", "k2"), region(),
			one("yes", "no"), more)
	case 16, 17:
		return fmt.Sprintf("lease by=%s task=%s or=t1,t2,t3 for=%d", node(), task, 50+r.IntN(500))
	case 18:
		return fmt.Sprintf("%s by=%s task=%s", one("cancel", "remove"), client, task)
	case 19, 20, 21:
		return randomChallenge(r, x, node)
	}
	if x.s.level >= level.DeferredProofs && r.IntN(3) == 0 {
		return one("confirm by="+client+" tasks=t1,t2,t3,t4,t5", fmt.Sprintf(
			"prune by=n1 before=99999 limit=2 forget=yes scope=%d", r.IntN(3)))
	}
	return one("expire-leases by=n1 limit=3", "expire-blobs by=n2",
		"prune by=n1 before=99999 limit=2 forget=yes", fmt.Sprintf("quorum by=bob quorum=%d", r.IntN(3)),
		fmt.Sprintf("policy by=alice open=yes copies=%d", r.IntN(4)))
}

// nextStep is what brings a task further.
func (x *script) nextStep(t *Task, name, node, reason string) string {
	miner, client := x.names[t.Current().Node.String()], x.names[t.Client.String()]
	out, bundle := "out-"+name, "proof-"+name
	commit := fmt.Sprintf("blob by=%s holders=%s owner=%s regions=%s", miner, miner, client,
		strings.Join(t.Regions, ","))
	switch {
	case t.Leasable():
		return "lease for=300 by=" + node + " task=" + name
	case t.Attestation.Promised():
		return "lease for=300 promise=yes by=" + node + " task=" + name
	case t.Executing():
		if x.s.level >= level.DeferredProofs && reason == "" {
			return strings.Replace(commit, "blob", "finish task="+name, 1) +
				" kind=ciphertext name=" + out + " outputs=label:" + out
		}
		if _, ok := x.s.View().Blob(abi.Digest(x.digest(out))); !ok {
			return commit + " kind=ciphertext name=" + out
		}
		return fmt.Sprintf("finish by=%s task=%s outputs=label:%s", miner, name, out)
	case t.Attestation.Proving():
		if _, ok := x.s.View().Blob(abi.Digest(x.digest(bundle))); !ok {
			return commit + " kind=bundle name=" + bundle
		}
		return fmt.Sprintf("attest by=%s task=%s bundle=%s", miner, name, bundle)
	case t.Open():
		return fmt.Sprintf("judge by=%s task=%s bundle=%s reason=%s", node, name, bundle, reason)
	}
	return "remove by=" + client + " task=" + name
}

func randomChallenge(r *rand.Rand, x *script, node func() string) string {
	asked, answer := node(), []string{"a", "a", "b"}[r.IntN(3)]
	open := x.s.View().Challenges(abi.Address(x.address(asked)))
	if len(open) == 0 || r.IntN(4) == 0 {
		return fmt.Sprintf("challenge by=%s id=c%d miner=%s answer=a for=200", node(), r.IntN(9), asked)
	}
	c := open[r.IntN(len(open))]
	id := x.names[fmt.Sprintf("%x", c.ID)]
	if c.AnsweredMS == 0 {
		return fmt.Sprintf("answer by=%s id=%s answer=%s", x.names[c.Miner.String()], id, answer)
	}
	return fmt.Sprintf("settle by=%s id=%s answer=a", x.names[c.Validator.String()], id)
}

// Random sequences in a cluster that changes: every invariant holds after each command (see
// State.Check: nothing lies or runs outside of its regions, seats and copies are of members), two
// replicas agree byte for byte, also when one was restored on the way, what follows from the
// tables is what they say, and a node is offered exactly the tasks that it may lease.
func TestRandomClusters(t *testing.T) {
	done := map[string]int{}
	for seed := range uint64(randomSeeds()) {
		r := rand.New(rand.NewPCG(seed, 13))
		x, other := newNodes(t, ""), newNodes(t, "")
		if seed%2 == 1 {
			raise := fmt.Sprintf("raise by=alice level=%d", level.DeferredProofs)
			x.must(raise)
			other.must(raise)
		}
		for i := range 500 {
			line := randomCluster(r, x)
			x.nowMS += int64(r.IntN(10))
			other.nowMS = x.nowMS
			got, want := x.command(line), other.command(line)
			if got != want {
				t.Fatalf("seed %d, step %d, %s:\n%s\n%s", seed, i, line, got, want)
			}
			verb, _, _ := strings.Cut(line, " ")
			if strings.HasPrefix(got, "ok") && !strings.Contains(got, "existing") {
				done[verb]++
				if strings.Contains(line, "promise=yes") {
					done["promise"]++
				}
			}
			if r.IntN(60) == 0 {
				checkDerived(t, x.s)
				checkOffers(t, x)
				other.restore()
			}
		}
		if !bytes.Equal(encode(t, x.s), encode(t, other.s)) {
			t.Fatalf("seed %d: two replicas differ", seed)
		}
	}
	t.Log(done)
	for verb := range strings.FieldsSeq("token join change leave release blob hold revoke submit lease " +
		"finish attest judge cancel remove confirm promise challenge answer settle expire-leases expire-blobs prune " +
		"quorum") {
		if done[verb] < randomSeeds()/5 {
			t.Errorf("%s was accepted %d times", verb, done[verb])
		}
	}
}

// checkDerived compares what was kept up to date with what is computed from the tables.
func checkDerived(t testing.TB, s *State) {
	t.Helper()
	fresh := decode(t, encode(t, s))
	kept := s.derived
	for _, d := range []*derived{&kept, &fresh.derived} {
		// An empty list is no list.
		for _, list := range []*taskList{
			&d.order, &d.queue, &d.running, &d.proving, &d.proved, &d.promised,
		} {
			*list = append(taskList{}, *list...)
		}
	}
	for i := range kept.digests {
		kept.digests[i] = append([]abi.Digest{}, kept.digests[i]...)
		fresh.digests[i] = append([]abi.Digest{}, fresh.digests[i]...)
	}
	if !reflect.DeepEqual(kept, fresh.derived) {
		t.Fatalf("kept up to date:\n%+v\nfrom the tables:\n%+v", kept, fresh.derived)
	}
}

// checkOffers compares what each node is offered with what it may lease, and the order with that
// of somebody who always takes the next task of the client who has the fewest, and among
// these of the one who waits for longest.
func checkOffers(t *testing.T, x *script) {
	t.Helper()
	image := encode(t, x.s)
	for _, n := range x.s.View().Nodes() {
		var may []Task
		for _, task := range x.s.View().QueuedTasks(100) {
			try := *x
			try.s, try.fences = decode(t, image), map[string]Index{}
			if strings.HasPrefix(try.command(fmt.Sprintf("lease by=%s task=%s", x.names[n.Address.String()],
				x.names[task.ID.String()])), "ok") {
				may = append(may, task)
			}
		}
		offered := x.s.View().LeasableTasks(LeaseFilter{Node: n.Address}, 100)
		want := inTurns(x.s, may)
		if !slices.EqualFunc(offered, want, func(a, b Task) bool { return a.ID == b.ID }) {
			t.Fatalf("%s is offered %d tasks, wanted %d", n.Address, len(offered), len(want))
		}
	}
}

func inTurns(s *State, tasks []Task) []Task {
	has := map[abi.Address]int{}
	for _, task := range s.tasks {
		if !task.worker().IsZero() && (!task.ProofLater || task.State != TaskDone) {
			has[task.Client]++
		}
	}
	since := func(task *Task) Index { return max(s.served[task.Client], task.SubmitIndex) }
	var out []Task
	for len(tasks) > 0 {
		next := 0
		for i := range tasks {
			a, b := &tasks[i], &tasks[next]
			if has[a.Client] < has[b.Client] ||
				(has[a.Client] == has[b.Client] && since(a) < since(b)) {
				next = i
			}
		}
		has[tasks[next].Client]++
		out = append(out, tasks[next])
		tasks = slices.Delete(tasks, next, next+1)
	}
	return out
}
