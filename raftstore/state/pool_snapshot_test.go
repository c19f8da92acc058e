package state

import (
	"bytes"
	"errors"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
)

// poolScript has every command of pools. It leaves a forfeit, the pay for a rerun, and assignments
// at every stage.
func poolScript() string {
	return poolCluster(twoJudges) + admitA + "\npool by=Pat who=P roles=mj brain=1 bond=600\n" +
		outsource("false", "") + mine("false", "Q", "wrong", "b1") +
		judged("false", "proof", "J1", "M1") + mine("false", "M1", "right", "b2") +
		"assign by=n0 who=A task=false roles=j\nverdict by=n0 who=A task=false\n" +
		outsource("paid", byRerun) + mine("paid", "M1", "right", "") +
		"assign by=n0 who=P task=paid roles=j\nverdict by=n0 who=P task=paid output=right\n" +
		outsource("refuted", "") + mine("refuted", "P", "wrong", "b1") +
		judged("refuted", "proof", "J1", "M1") +
		outsource("proving", "") + mine("proving", "P", "right", "") +
		outsource("blind", byRerun) + mine("blind", "M1", "right", "") +
		"assign by=n0 who=P task=blind roles=j\nassign by=n0 who=A task=blind roles=j\n" +
		outsource("t", "") + assignP + "\n" + outsource("queued", "") + "renew by=n0 who=P,A\n"
}

// poolSeeds returns commands that continue poolScript.
func poolSeeds(t testing.TB) (list []*raftlogv1.Command) {
	x := runScript(t, poolScript())
	for _, line := range []string{
		"score by=Alice", "end-exam by=Alice salt=s", "reclaim by=Pat checkpoint=1 signers=J1",
		"pool by=Alice who=A", "pool by=Pat who=R roles=m brain=1 bond=100", "stake by=Alice amount=0",
		"members by=Bob close=yes add=Eve remove=Pat", assignP + " task=queued", "renew by=n0 who=P,A",
		"report by=n0 who=P task=t output=right", "report-proof by=n0 who=P task=proving bundle=b1",
		"verdict by=n0 who=P task=blind output=right", "verdict by=n0 who=A task=blind", failP,
		outsource("new", ""),
	} {
		verb, f := parseLine(line)
		cmd, err := x.build(verb, f)
		if err != nil {
			t.Fatal(err)
		}
		x.signBeside(f, cmd)
		list = append(list, cmd)
	}
	return list
}

func TestImpossiblePools(t *testing.T) {
	x := runScript(t, poolScript())
	image, id, p := encode(t, x.s), x.task("t").ID, x.who("P")
	anyone := Members{Anyone: true}
	pool := func(change func(*Pool)) func(*State) {
		return func(s *State) {
			record := s.outside.pools[p]
			change(&record)
			s.outside.pools[p] = record
		}
	}
	for name, change := range map[string]func(*State){
		"no role":         pool(func(p *Pool) { p.Miner, p.Validator = false, false }),
		"another bond":    pool(func(p *Pool) { p.Bond-- }),
		"too much frozen": pool(func(p *Pool) { p.frozenBefore = p.Bond + 1 }),
		"no account": func(s *State) {
			s.outside.pools[abi.Address{1}] = Pool{Account: abi.Address{2}, Miner: true, Brain: 1, Bond: 1}
		},
		"trusted stranger": func(s *State) { s.setRoles(p, 1<<RoleValidator) },
		"free slot":        func(s *State) { s.outside.members[seatRow{2, true}] = anyone },
		"outsourced twice": func(s *State) { s.outside.outsourced[id] = struct{}{} },
		"unknown task":     func(s *State) { s.outside.outsourced[abi.TaskID{1}] = struct{}{} },
		"no assignment":    func(s *State) { delete(s.outside.assignments, id) },
		"no stake":         func(s *State) { s.outside.assignments[id][0].stake = 0 },
		"large stake":      func(s *State) { s.outside.assignments[id][0].stake = 600 },
		"another fence":    func(s *State) { s.outside.assignments[id][0].Fence-- },
		"two strangers": func(s *State) {
			s.putAssignment(Assignment{Task: id, Fence: 1, Pool: x.who("Q"), stake: 1, ended: true})
		},
	} {
		s := decode(t, image)
		change(s)
		if _, err := Decode(bytes.NewReader(encode(t, s))); !errors.Is(err, ErrSnapshot) {
			t.Errorf("%s: %v", name, err)
		}
	}

	// Empty sections would be a second encoding of the state without them.
	x = newRepairable(t)
	x.must(raiseTo6)
	for _, zeros := range []int{12, 36} {
		b := encode(t, x.s)
		b = resum(slices.Insert(b, len(b)-abi.DigestBytes, make([]byte, zeros)...))
		if _, err := Decode(bytes.NewReader(b)); !errors.Is(err, ErrSnapshot) {
			t.Errorf("%d bytes of empty sections: %v", zeros, err)
		}
	}
}

func TestForgedSnapshotsOfPools(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	forge(t, encode(t, goldenStateOf(t, poolScript()+at(2*RequestTTLMaxMS)+"renew by=n0")))
}

func TestPoolsEndWithTheirCluster(t *testing.T) {
	young := runScript(t, "bootstrap by=n9 cluster=young admin=Alice node=n9\n"+raiseTo6)
	for more, members := range map[string]int{"": 2, "retire by=Bob": 0} {
		x := runScript(t, poolScript()+more)
		if err := x.s.Succeed(young.s.Freeze()); err != nil {
			t.Fatal(err)
		}
		checkDerived(t, x.s)
		if v := x.s.View(); len(v.Pools()) > 0 || v.Roles(x.who("A")) != 0 || x.free("Pat") != 1000 ||
			x.free("Quin") != 900 || len(x.s.outside.members) != members {
			t.Errorf("the new cluster has %+v and\n%s", x.s.outside, x.readable(x.showBooks()))
		}
	}
	young.must(admitA)
	if err := New().Succeed(young.s.Freeze()); !errors.Is(err, ErrSucceed) {
		t.Errorf("a cluster with a pool is replaced: %v", err)
	}
}
