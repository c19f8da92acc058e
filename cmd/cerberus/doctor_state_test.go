package main

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/alerttest"
	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

const twoYears = 730 * 24 * time.Hour

func TestDoctorWrongClock(t *testing.T) {
	t.Parallel()
	var steps [3]atomic.Int64
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Now = func() time.Time { return clocktest.Step(time.Now(), time.Duration(steps[i].Load())) }
	})
	p := clusterPatient(t, c)
	p.healthy()
	leader := c.Leader(0)
	followers := c.Others(leader)
	p.via = followers[0]
	for _, test := range []struct {
		node int
		step time.Duration
		want string
	}{
		{leader, twoYears, "730 days ahead of"},
		{followers[1], -5*time.Hour - 30*time.Minute, `5h(29|30)m\S+ behind`},
	} {
		steps[test.node].Store(int64(test.step))
		p.sick(exitFailure, "clock: the clock of "+p.name(test.node)+" is "+test.want+
			" the others; signed.*`timedatectl set-ntp true`")
		p.alerts("CerberusClockWrong")
		steps[test.node].Store(0)
	}
}

// A cluster is founded while its only clock is wrong, and the clock is corrected afterwards.
func TestDoctorLogTimeAhead(t *testing.T) {
	t.Parallel()
	node := hosttest.Start(t, func() time.Time { return clocktest.Step(time.Now(), twoYears) }, nil)
	node.Install(1, hosttest.Square(t, "square"))
	p := newPatient(t, node.Restart(func(o *host.Options) { o.Now = time.Now }))
	p.sick(exitFailure, "log-time: log time is 730 days ahead.*`cerberus cluster set-time`")
	faulty := p.scrape()
	p.must("cluster", "set-time", "--no-backup")
	p.healthy()
	if err := alerttest.Fires(t, p.before, faulty, "CerberusLogTimeAhead"); err != nil {
		t.Error(err)
	}
}

func TestDoctorUnmetLimits(t *testing.T) {
	t.Parallel()
	p := newPatient(t, hosttest.Start(t, time.Now, nil))
	p.healthy()
	p.must("cluster", "policy", "--proof-deadline", "1ms", "--verdict-quorum", "9")
	p.sick(exitFailure, "limits: .*verdict-quorum is 9.*`cerberus cluster policy --verdict-quorum 0`",
		"limits: .*proof-deadline is 1ms.*`cerberus cluster policy --proof-deadline 0`")
	p.alerts("CerberusLimitsUnmet")
	p.must("cluster", "policy", "--proof-deadline", "0", "--verdict-quorum", "0")
	p.must("doctor")
}

// The only miner is cut off while it runs a priced question.
func TestDoctorBannedMiner(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	const miner = 2
	var running atomic.Bool
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		if i != miner {
			o.Config.Roles = []string{config.RoleVoter}
		}
		o.Engine = hookedEngine{o.Engine, func(ctx context.Context) error {
			if !running.Swap(true) {
				<-ctx.Done()
			}
			return ctx.Err()
		}}
	})
	p := clusterPatient(t, c)
	p.must("brain", "register", brains(t).mood.ModulePath, "--brain", "1", "--activate")
	p.must("network", "use", "shared")
	p.must("network", "issue", c.Node(0).Admin.Key.Address().String(), "10")
	p.must("brain", "price", "1", "0.05")
	p.healthy()
	p.must("ask", "mood", "a joy", "--max-price", "0.05", "--detach")
	c.Await("the task to run", running.Load)
	c.Isolate(miner)

	p.sick(exitFailure, "bans: "+p.name(miner)+".*banned.*`cerberus cluster unban 0x[0-9a-f]{40}`")
	p.alerts("CerberusNodeBanned")
	p.must("cluster", "unban", c.Node(miner).Address().String())
	c.Heal()
	p.healthy()
}
