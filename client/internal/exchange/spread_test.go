package exchange_test

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
)

// counts returns the questions that each member has counted for a use.
func (s *service) counts(use members.Use) []int {
	defer s.lock()()

	counts := make([]int, len(s.live))
	for i, m := range s.live {
		for call := range m.counted {
			if call.use == use {
				counts[i]++
			}
		}
	}
	return counts
}

func (s *service) wantBetween(name string, counts []int, least, most int) {
	s.t.Helper()
	if slices.Min(counts) < least || slices.Max(counts) > most {
		s.t.Errorf("the members have %v %s, want %d to %d each", counts, name, least, most)
	}
}

func TestCallsSpreadOverAllMembers(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.mustLoad(900, tenthSecond)
		s.wantBetween("answers", s.counts(members.Answer), 250, 350)
		s.wantBetween("signatures", s.counts(members.Signature), 250, 350)
	})
}

func TestSharesDrainTogether(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		for i, share := range []uint64{100, 200, 300} {
			s.live[i].left[members.Answer] = share
		}

		s.mustLoad(400, tenthSecond)
		for i, want := range []float64{33, 67, 100} {
			if left := s.live[i].left[members.Answer]; math.Abs(float64(left)-want) > 18 {
				t.Errorf("member %d has %d rows left, want about %v", i, left, want)
			}
		}
	})
}

func TestOverstatedShareAttractsAtMostTwiceTheCalls(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.live[0].left[members.Answer] = math.MaxUint64
		s.mustLoad(200, tenthSecond)
		s.wantBetween("answers", s.counts(members.Answer), 30, 120)
	})
}

func TestBusyMemberGetsFewerCalls(t *testing.T) {
	runService(t, scenario{members: 3, oneNode: true}, noFaults, func(s *service) {
		s.live[0].delay = 5 * time.Second
		s.mustLoad(200, tenthSecond)
		s.wantBetween("answers", s.counts(members.Answer)[:1], 5, 35)
	})
}

// TestFailuresDoNotConcentrateCalls kills all members but one in turn, as an upgrade does.
func TestFailuresDoNotConcentrateCalls(t *testing.T) {
	runService(t, scenario{members: 7}, noFaults, func(s *service) {
		for _, m := range s.live[1:] {
			s.mustLoad(20, tenthSecond)
			s.change(func() { m.kill(0) })
		}
		s.mustLoad(40, tenthSecond)

		before := s.counts(members.Answer)[0]
		s.mustLoad(100, tenthSecond)
		if got := s.counts(members.Answer)[0] - before; got > 40 {
			t.Errorf("the member that has not failed answered %d of 100 calls", got)
		}
	})
}

func TestAbsentShareFailsPromptly(t *testing.T) {
	runService(t, scenario{members: 3, quota: 2}, noFaults, func(s *service) {
		s.live[0].kill(time.Minute)
		s.mustLoad(4, time.Second)

		for _, limit := range []time.Duration{retry.AbsentShareTimeout + time.Second, time.Second} {
			began := time.Now()
			err := s.call()
			if !errors.Is(err, base.ErrUnreachable) || !strings.Contains(err.Error(), "quota is used up") ||
				time.Since(began) > limit {
				t.Errorf("got %v after %v", err, time.Since(began))
			}
		}

		<-time.After(time.Minute)
		s.mustLoad(2, time.Second)
		s.wantLosses(0, 0)
	})
}

// TestBrieflyAbsentShareFailsNoCall has the remainder at a member that is still starting.
func TestBrieflyAbsentShareFailsNoCall(t *testing.T) {
	runService(t, scenario{members: 3, quota: 2}, noFaults, func(s *service) {
		s.live[0].thawAt = time.Now().Add(retry.AbsentShareTimeout)
		s.mustLoad(6, tenthSecond)
	})
}

func TestNewMembersCostNoLoss(t *testing.T) {
	s := runService(t, threeMembers, noFaults, func(s *service) {
		s.after(midRun, func() {
			list := slices.Clone(s.record.Members)
			for range 4 {
				list = append(list, s.addNode().address)
			}
			s.publish(list)
		})

		s.mustLoad(150, tenthSecond)
		s.wantBetween("answers", s.counts(members.Answer), 8, 50)
	})

	s.wantLosses(0, 0)
	if len(s.live) != 7 {
		t.Errorf("%d members were called, want 7", len(s.live))
	}
}

func TestLoneMemberNeedsItsNewSigner(t *testing.T) {
	runService(t, scenario{members: 1}, noFaults, func(s *service) {
		s.mustLoad(1, time.Second)
		s.change(func() {
			s.members++
			s.publish(append(slices.Clone(s.record.Members), s.addNode().address))
		})
		s.mustLoad(1, 0)
	})
}

// TestBusyLinkIsNoFailure queues answers for longer than a member may be silent.
func TestBusyLinkIsNoFailure(t *testing.T) {
	s := runService(t, scenario{members: 3, oneNode: true}, noFaults, func(s *service) {
		s.live[0].sendTime = time.Second / 2
		s.live[1].left[members.Answer] = 0
		s.live[2].left[members.Answer] = 1

		s.after(time.Second, func() { s.live[1].left[members.Answer] = s.quota })
		time.AfterFunc(time.Second, func() {
			offers, _ := exchange.NewStream(s.cfg).Check(s.t.Context())
			if len(offers) != 3 {
				t.Errorf("%d members have passed a check, want 3", len(offers))
			}
		})
		s.mustLoad(14, runTime)
		<-time.After(time.Second)
	})

	s.wantLosses(0, 0)
	if s.longest < 2*retry.SilenceTimeout {
		t.Errorf("the longest call took only %v", s.longest)
	}
}
