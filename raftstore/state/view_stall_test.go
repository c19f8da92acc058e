package state

import (
	"strings"
	"testing"
)

// inEurope returns the lines that submit a task for the region eu.
func inEurope(task string) string {
	return "blob by=n0 owner=Dora name=eu kind=ciphertext holders=M2 regions=eu\n" +
		outsource(task, "input=eu regions=eu")
}

func TestStalls(t *testing.T) {
	const (
		labMines  = "pool by=Alice who=A for=Lab roles=m\n"
		labJudges = "pool by=Alice who=A for=Lab roles=j\n"
		noMiner   = "no miner that can take it is connected (idle: "
	)
	ask, other := outsource("t", ""), outsource("u", "")
	down := func(nodes ...string) (lines string) {
		for _, n := range nodes {
			lines += "release by=n0 who=" + n + "\n"
		}
		return lines
	}
	proved := ask + mine("t", "M1", "right", "b1")
	for _, test := range []struct {
		name, lines string
		// want is the reason for the task t, with addresses replaced by names.
		want string
	}{
		{"idle pool", labMines + down("M1", "M2") + ask, noMiner + "pool A)"},
		{"idle node", down("M2") + ask, noMiner + "node M1)"},
		{"silent miners", down("M1", "M2") + ask, "every miner is down"},
		{"region", labMines + inEurope("t") + down("M2"), "every miner in eu is down"},
		{"busy node", ask + other + "lease by=M1 task=u for=600000", ""},
		{"busy pool", labMines + ask + other + "assign by=n0 who=A task=u", ""},
		{"busy bonded pool", ask + other + "assign by=n0 who=P task=u", ""},
		{
			"bonded pool without consent", down("M2") + outsource("t", "outsource=no") + other +
				"assign by=n0 who=P task=u", noMiner + "node M1)",
		},
		{
			"deferred proof", labMines + down("M1", "M2") + "price by=Bob brain=1 price=0\n" +
				outsource("t", "later=yes") + mine("t", "A", "right", ""), noMiner + "pool A)",
		},
		{"member validates", labJudges + proved, ""},
		{"silent validator", proved + down("J1"), "every remaining validator is down"},
		{
			"idle validator", labJudges + proved + down("J1"),
			"no validator that can take it is connected (idle: pool A)",
		},
		{"busy validator", labJudges + proved + down("J1") + "assign by=n0 who=A task=t roles=j", ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			x := newPoolRun(t, twoJudges)
			x.do(test.lines)
			v, task := x.s.View(), x.task("t")
			want := strings.NewReplacer("pool A", "pool "+x.who("A").String(),
				"node M1", "node "+x.who("M1").String()).Replace(test.want)
			if got := v.WhyWaiting(&task, v.NowMS()+takeMS); got != want {
				t.Errorf("WhyWaiting = %q, want %q", got, want)
			}
			if got := v.WhyWaiting(&task, v.NowMS()); strings.Contains(got, "idle") {
				t.Errorf("a new task waits because %s", got)
			}
			if early := v.Stalls(v.NowMS() + StallMS/2); len(early) > 0 {
				t.Errorf("stalls after half a minute: %+v", early)
			}
			list := v.Stalls(v.NowMS() + StallMS)
			if want == "" && len(list) > 0 || want != "" && (len(list) != 1 || list[0].Reason != want ||
				list[0].Tasks != 1 || list[0].Verdict != strings.Contains(want, "validator") ||
				len(list[0].Pools) != strings.Count(want, "pool")) {
				t.Errorf("Stalls = %+v, want %q", list, want)
			}
		})
	}
}

func TestUnbound(t *testing.T) {
	x := newPoolRun(t, twoJudges)
	x.do(outsource("t", ""), outsource("u", ""), mine("u", "M1", "right", "b1"),
		inEurope("v"))
	if runs, verdicts := x.s.View().Unbound(); runs != 1 || verdicts != 1 {
		t.Errorf("Unbound = %d, %d; want 1, 1", runs, verdicts)
	}
}
