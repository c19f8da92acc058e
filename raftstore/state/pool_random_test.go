package state

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/raftstore/ledger"
)

// A poolGame has the honest pools P and Q, the admitted pools A and B, a Forger of results and
// proofs, a Guesser of reruns, a Staller, and the pool Self of the owner Bob, who asks his own
// Brain. The validator J1 sometimes rejects right results.
type poolGame struct {
	poolRun

	r *rand.Rand
	// open are the names of the open tasks.
	open []string
	// selfAsked and selfEarned are the units that Bob paid for his questions and got back from them.
	selfAsked, selfEarned uint64
}

func TestPoolPlayers(t *testing.T) {
	t.Parallel()
	totals := map[string]units{}
	for seed := range uint64(slowtest.Or(2, 10)) {
		g := &poolGame{
			poolRun: newPoolRun(t, []string{twoJudges, fourJudges}[seed%2]),
			r:       rand.New(rand.NewPCG(seed, 6)),
		}
		g.play(slowtest.Or(700, 1500))
		for _, name := range words("P,Q,Self,Forger,Guesser,Staller") {
			u, sum := g.units(name), totals[name]
			totals[name] = units{forfeited: sum.forfeited + u.forfeited, earned: sum.earned + u.earned}
		}
		if g.selfEarned >= g.selfAsked {
			t.Errorf("seed %d: Bob paid %d and got %d back", seed, g.selfAsked, g.selfEarned)
		}
	}
	for name, u := range totals {
		cheat := name == "Forger" || name == "Guesser"
		if (u.forfeited > 0) != cheat || (u.earned == 0) != (cheat || name == "Staller") {
			t.Errorf("%s forfeited %d and earned %d", name, u.forfeited, u.earned)
		}
	}
}

func (g *poolGame) play(steps int) {
	g.do("members by=Bob roles=j open=yes", "issue by=Alice to=Bob amount=10000000",
		"issue by=Alice to=Eve amount=10000000", "pool by=Bob who=Self roles=mj brain=1 bond=1000",
		"pool by=Eve who=Forger roles=m brain=1 bond=1000",
		"pool by=Eve who=Guesser roles=j brain=1 bond=1000",
		"pool by=Eve who=Staller roles=mj brain=1 bond=1000", admitA,
		"blob by=n0 owner=Bob name=own kind=ciphertext holders=n0")
	issued := g.s.network.books.issued
	for i := range steps {
		line := g.next(i)
		if i%slowtest.Or(20, 4) == 0 {
			g.try(line)
			checkDerived(g.t, g.s)
		} else {
			g.command(line)
		}
		// Check adds up all balances, and compares the bonds and open prices with their records.
		if err := g.s.Check(); err != nil || g.s.network.books.issued != issued {
			g.t.Fatalf("step %d, %s: %v", i, line, err)
		}
		g.open = slices.DeleteFunc(g.open, g.closed)
	}
	for range 4 {
		g.nowMS += 2 * ledger.DayMS
		g.do(expireLine)
	}
	for _, p := range g.s.View().Pools() {
		if g.s.locked(p) > 0 || g.s.View().HasAssignments() {
			g.t.Fatalf("units or assignments are left over: %+v", p)
		}
	}
	for _, r := range g.s.View().OpenReceipts() {
		if bob := g.who("Bob"); r.People.Client == bob {
			g.selfAsked, g.selfEarned = g.selfAsked+r.Amount, g.selfEarned+r.ToOwner
			if r.People.Payee == bob {
				g.selfEarned += r.ToMiner
			}
		}
	}
}

// closed reports whether a task was refused or is closed, and checks its settled result.
func (g *poolGame) closed(name string) bool {
	t := g.s.tasks[asTask(digestOf(name))]
	if t != nil && t.Attestation.State == AttestSettled && t.Outputs[0].Digest != digestOf("right") {
		g.t.Fatalf("task %s settled with a wrong result", name)
	}
	return t == nil || !t.Open()
}

func (g *poolGame) pick(list ...string) string { return list[g.r.IntN(len(list))] }

// next returns the line of a step.
func (g *poolGame) next(step int) string {
	switch n := g.r.IntN(100); {
	case len(g.open) < 4:
		g.open = append(g.open, fmt.Sprint("t", step))
		return outsource(g.open[len(g.open)-1], g.pick("by=Dora ", "by=Bob input=own ")+
			g.pick("", "", byRerun, byRerun, byRerun, "outsource=no"))
	case n < 1:
		g.fault()
		return expireLine
	case n < 8:
		g.pass(OutageMS, "renew by=n0 who=P,Q,Self,Forger,Guesser,A"+g.pick("", ",B,Staller"))
		return expireLine
	case n < 14:
		bond := fmt.Sprint(" brain=1 bond=", 100*g.r.IntN(30))
		return g.pick("pool by=Pat who=P roles=mj"+bond, "pool by=Eve who=Forger roles=m"+bond,
			"pool by=Eve who=Guesser roles=j"+bond, "stake by=Alice amount="+g.pick("50", "100", "150"),
			"pool by=Alice who=B for=Lab roles="+g.pick("", "m", "j", "mj"),
			"cancel by=Dora task="+g.pick(g.open...), fmt.Sprint("prune by=n0 before=", g.nowMS))
	}
	name := g.pick(g.open...)
	return g.work(g.task(name)) + " task=" + name
}

// fault causes an outage, a repair of log time or a restore.
func (g *poolGame) fault() {
	switch g.r.IntN(4) {
	case 0:
		g.nowMS += ledger.DayMS / 2
	case 1:
		g.leap("renew by=n0")
		g.do("set-time by=Alice")
	case 2:
		from := g.s.Freeze()
		g.restore()
		g.s.Restored(g.nowMS, from)
	}
	g.do(expireLine)
	g.nowMS += 2 * callPauseMS
}

// work returns the next move of some player at a task.
func (g *poolGame) work(t Task) string {
	if t.Leasable() {
		who := g.pick("P", "Q", "Self", "Forger", "Staller", "A", "B", "M1", "M1", "M1", "M2")
		line, _, _ := strings.Cut(mine("", who, "", ""), "\n")
		return line
	}
	who := g.names[t.worker().String()]
	if list := g.s.outside.assignments[t.ID]; who == "" && len(list) > 0 && g.r.IntN(4) > 0 {
		if a := list[g.r.IntN(len(list))]; !a.ended {
			who = g.names[a.Pool.String()]
		}
	}
	by, output, reason := " by=n0 who="+who, " output=right", ""
	if strings.HasPrefix(who, "M") {
		by = " by=" + who
	}
	if who == "Forger" || who == "Guesser" {
		output = " output=wrong"
	}
	if outputs := t.Proven().Outputs; len(outputs) > 0 && outputs[0].Digest != digestOf("right") {
		reason = " reason=outputs"
	}
	switch {
	case who == "" && g.r.IntN(2) == 0:
		return "assign by=n0 roles=j who=" + g.pick(words("P,Self,Guesser,Guesser,Staller,A,B")...)
	case who == "":
		return "verdict by=" + g.pick("M1", "M1", "J1", "J1", "J2", "J3", "J1 reason=lie") + reason
	case who == "Staller":
		g.nowMS += OutageMS
		return expireLine
	case g.r.IntN(20) == 0:
		return "fail" + by + " node=" + who + g.pick("", " retryable=no", " returned=yes")
	case t.Executing():
		return "report" + by + output
	case t.Attestation.Proving():
		return "report-proof" + by + g.pick(" bundle=b1", " bundle=b2")
	case g.s.isBonded(g.who(who)):
		return "verdict" + by + output
	}
	return "verdict" + by + reason
}
