package exchange_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/client/internal/exchange"
	"github.com/cerberus-host/cerberus/client/internal/members"
	"github.com/cerberus-host/cerberus/client/internal/retry"
	"github.com/cerberus-host/cerberus/client/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// The durations in these tests are those of synctest's clock.

const (
	tenthSecond = 100 * time.Millisecond
	// midRun is a moment of a load at which the answer to a call is being computed.
	midRun = time.Second + runTime/2
)

var threeMembers = scenario{members: 3}

func (s *service) wantLosses(least, most int) {
	s.t.Helper()
	if s.lost < least || s.lost > most {
		s.errorf("%d rows were lost, want %d to %d", s.lost, least, most)
	}
}

func (s *service) wantTokens(m *liveMember, want int) {
	s.t.Helper()
	if got, _ := s.link.Losses.Tokens(m.address, time.Now()); got != want {
		s.errorf("member %d has %d tokens, want %d", m.number, got, want)
	}
}

func TestFailover(t *testing.T) {
	kill := func(m *liveMember) { m.kill(time.Hour) }
	freeze := func(m *liveMember) { m.thawAt = time.Now().Add(time.Hour) }
	stall := func(m *liveMember) { m.delay = time.Hour }

	for name, c := range map[string]struct {
		signer           bool
		fault            func(*liveMember)
		election, within time.Duration
	}{
		"killed":         {false, kill, 0, time.Second / 2},
		"killed leader":  {false, kill, 2500 * time.Millisecond, 3 * time.Second},
		"frozen":         {false, freeze, 0, 3500 * time.Millisecond},
		"frozen leader":  {false, freeze, 4 * time.Second, 6 * time.Second},
		"stalled":        {false, stall, 0, 11 * time.Second},
		"killed signer":  {true, kill, 2500 * time.Millisecond, 3 * time.Second},
		"frozen signer":  {true, freeze, 0, 3500 * time.Millisecond},
		"stalled signer": {true, stall, 0, 11 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s := runService(t, threeMembers, noFaults, func(s *service) {
				var victim *liveMember
				if c.signer {
					victim = s.onlySigner()
				}

				// The fault hits the victim during a run.
				var strike func()
				strike = func() {
					if !c.signer {
						victim = s.answering()
					}
					if !victim.isRunning() {
						s.after(runTime, strike)
						return
					}

					c.fault(victim)
					s.electedAt = time.Now().Add(c.election)
				}
				s.after(midRun, strike)
				s.mustLoad(30, time.Second/2)

				// Concurrent losses take one token, and a signer's failure none.
				for _, m := range s.live {
					if m == victim && !c.signer {
						s.wantTokens(m, retry.LossBurst-1)
					} else {
						s.wantTokens(m, retry.LossBurst)
					}
				}
			})

			s.checkCost()
			if s.longest > c.within || s.overdue == 0 || s.reported.Lost != s.lost {
				s.errorf("a call took %v, %d were overdue, and the costs have %d of %d losses", s.longest,
					s.overdue, s.reported.Lost, s.lost)
			}
		})
	}
}

func TestMovedCallKeepsItsQuestion(t *testing.T) {
	s := runService(t, threeMembers, noFaults, func(s *service) {
		s.after(runTime/2, func() { s.answering().kill(time.Hour) })
		s.mustLoad(1, 0)
	})

	questions := make(map[abi.Digest]int)
	for _, m := range s.nodes {
		for call := range m.counted {
			questions[call.question]++
		}
	}
	if got := slices.Collect(maps.Values(questions)); !slices.Equal(got, []int{3}) {
		s.errorf("the questions were counted %v times, want one question at three members", got)
	}
}

func TestElectionCostsNothing(t *testing.T) {
	for _, sc := range []scenario{threeMembers, {members: 3, oneNode: true}, {members: 5}} {
		for _, election := range []time.Duration{2 * time.Second, 7 * time.Second, 20 * time.Second} {
			s := runService(t, sc, noFaults, func(s *service) {
				s.after(midRun, func() { s.electedAt = time.Now().Add(election) })
				s.mustLoad(30, tenthSecond)
			})
			s.wantLosses(0, 0)
		}
	}
}

func TestTablesWaitForTheirMember(t *testing.T) {
	s := runService(t, threeMembers, noFaults, func(s *service) {
		s.cfg.Roster = nil
		s.after(runTime/2, func() { s.live[0].kill(time.Minute) })
		s.mustLoad(1, 0)
	})
	if s.longest < time.Minute || s.charged != s.price {
		s.errorf("the row took %v, and cost %v", s.longest, s.charged)
	}
}

func TestCallWaitsWithoutSpareMembers(t *testing.T) {
	for _, size := range []int{1, 2} {
		s := runService(t, scenario{members: size}, noFaults, func(s *service) {
			s.after(midRun, func() { s.live[0].thawAt = time.Now().Add(time.Minute) })
			s.mustLoad(10, time.Second)
		})
		s.wantLosses(0, 0)
	}
}

func TestLoneMemberRestarts(t *testing.T) {
	s := runService(t, scenario{members: 1}, noFaults, func(s *service) {
		for i := range 10 {
			offset := time.Duration(7*i) * time.Millisecond
			absence := time.Duration(2*i) * time.Second
			s.after(midRun+offset, func() { s.live[0].kill(absence) })
			s.mustLoad(6, time.Second/2)
		}
	})

	s.checkCost()
	if s.repaid > 0 {
		s.errorf("%d rows were invoiced twice", s.repaid)
	}
}

func TestLongOutageFailsCallsAtOnce(t *testing.T) {
	runService(t, scenario{members: 1}, noFaults, func(s *service) {
		s.mustLoad(1, time.Minute)
		s.change(func() { s.live[0].kill(5 * time.Minute) })

		for _, want := range []time.Duration{retry.DefaultTimeout, 0} {
			began := time.Now()
			err := s.call()
			took := time.Since(began).Truncate(time.Second)
			if !errors.Is(err, base.ErrUnreachable) || took != want {
				t.Errorf("got %v after %v, want ErrUnreachable after %v", err, took, want)
			}
		}

		<-time.After(3 * time.Minute)
		s.mustLoad(1, 0)
		s.wantLosses(0, 0)
	})
}

func TestOverloadMovesACallOnce(t *testing.T) {
	var first *liveMember
	s := runService(t, scenario{members: 3, oneNode: true}, noFaults, func(s *service) {
		s.mustLoad(1, time.Second)
		for _, m := range s.live {
			s.change(func() { m.delay, m.questions = 30*time.Second, 0 })
		}
		s.after(time.Second/2, func() { first = s.answering() })
		s.mustLoad(1, 0)
	})

	s.wantLosses(1, 1)
	if first.questions != 1 || first.polls < 8 {
		s.errorf("the first member got %d questions and %d polls", first.questions, first.polls)
	}
}

func TestOverdueMemberGetsNoVoucher(t *testing.T) {
	runService(t, scenario{members: 1}, noFaults, func(s *service) {
		m := s.live[0]
		s.mustLoad(1, time.Second)
		s.change(func() { m.delay = time.Minute })

		s.after(50*time.Second, func() {
			m.delay = runTime
			if m.questions != 3 {
				t.Errorf("the member got %d questions, want 3", m.questions)
			}
		})
		s.mustLoad(6, 7*time.Second)
	})
}

func TestDishonestMemberForADay(t *testing.T) {
	for name, cheat := range map[string]func(*liveMember){
		"stalls":            func(m *liveMember) { m.delay = time.Hour },
		"answers late":      func(m *liveMember) { m.delay = retry.LenientTimeout + time.Second },
		"denies sessions":   func(m *liveMember) { m.refusesRun = refusal(base.UnknownSession) },
		"denies the quota":  func(m *liveMember) { m.refusesRun = refusal(base.QuotaUsedUp) },
		"denies the seal":   func(m *liveMember) { m.refusesRun = refusal(base.SealReplaced) },
		"denies the funds":  func(m *liveMember) { m.refusesPay = refusal("too_few_units") },
		"drops connections": func(m *liveMember) { m.refusesRun = errReset },
		"answers wrongly":   func(m *liveMember) { m.lie = wrongAnswer },
		"signs wrongly":     func(m *liveMember) { m.lie = wrongSignature },
	} {
		t.Run(name, func(t *testing.T) {
			s := runService(t, threeMembers, noFaults, func(s *service) {
				s.change(func() { cheat(s.live[0]) })
				s.load(72, 20*time.Minute)
			})

			s.wantLosses(retry.LossBurst, 40)
			canFailCalls := s.live[0].lie != 0 || s.live[0].refusesPay != nil
			if s.answered < s.calls && !canFailCalls {
				s.errorf("%d of %d calls were answered", s.answered, s.calls)
			}
		})
	}
}

func TestDishonestSignerDoesNotExcludeOthers(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.change(func() { s.live[1].lie = wrongAnswer })
		if errs := s.load(100, time.Second); len(errs) == 0 || len(errs) > 3 {
			s.errorf("%d calls have failed, want 1 to 3", len(errs))
		}
	})
}

func TestRefusingSignerCostsNothing(t *testing.T) {
	s := runService(t, threeMembers, noFaults, func(s *service) {
		s.onlySigner().refusesPay = refusal("too_few_units")
		s.mustLoad(8, time.Hour)
	})
	s.wantLosses(0, 0)
}

func TestFailingMemberIsTriedLast(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.live[0].refusesPay = refusal("too_few_units")
		if errs := s.load(75, time.Minute/3); len(errs) == 0 || len(errs) > 3 {
			s.errorf("%d calls have failed, want at most one in ten minutes", len(errs))
		}
	})
}

func TestEmptyBucketStopsTheLastMember(t *testing.T) {
	runService(t, scenario{members: 1}, noFaults, func(s *service) {
		s.change(func() { s.live[0].refusesRun = refusal(base.UnknownSession) })
		errs := s.load(10, time.Second)
		s.wantLosses(retry.LossBurst, retry.LossBurst)

		_, checked := exchange.NewStream(s.cfg).Check(s.t.Context())
		if !base.RefusedFor(errs[9], base.LossLimit) || !base.RefusedFor(checked, base.LossLimit) {
			t.Errorf("the last call got %v, and a check %v", errs[9], checked)
		}

		s.change(func() { s.live[0].refusesRun = nil })
		<-time.After(time.Hour)
		s.mustLoad(3, time.Second)
	})
}

func TestEmptyBalanceSignsNothing(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.funds = 2 * s.price
		s.mustLoad(2, time.Second)
		if errs := s.load(20, time.Hour); len(errs) != 20 || !voucher.Unaffordable(errs[19]) {
			t.Errorf("got %v", errs)
		}

		s.funds *= 2
		s.mustLoad(2, time.Second)
		s.wantLosses(1, 1)
	})
}

func TestRefusedVoucherIsSentAgain(t *testing.T) {
	runService(t, scenario{members: 1}, noFaults, func(s *service) {
		s.live[0].refusesPay = refusal("budget_spent")
		s.load(20, time.Second)
		s.live[0].refusesPay = nil
		s.mustLoad(2, time.Second)
		s.wantLosses(1, 1)
	})
}

func TestQuotaEndsWithoutLoss(t *testing.T) {
	s := runService(t, scenario{members: 3, quota: 7}, noFaults, func(s *service) {
		errs := s.load(30, runTime/4)
		if len(errs) != 9 || !base.RefusedFor(errs[0], base.QuotaUsedUp) {
			s.errorf("got %v, want 9 refusals", errs)
		}
	})
	s.wantLosses(0, 0)
}

func TestSessionsOutlastCalls(t *testing.T) {
	runService(t, threeMembers, noFaults, func(s *service) {
		s.mustLoad(480, time.Second/4)
		s.change(func() { s.steps = nil })
		s.mustLoad(240, time.Second/4)

		// A member is probed if chance has passed it over for two seconds.
		runs, pays, probes := s.count(stepRun), s.count(stepPay), s.count(stepQuota)
		if runs != 480 || pays < 3 || pays > 12 || probes > 5 {
			t.Errorf("a minute took %d runs, %d sessions and %d probes", runs, pays, probes)
		}

		<-time.After(6 * time.Second)
		defer s.lock()()
		for _, m := range s.nodes {
			if len(m.sessions) > 0 {
				t.Errorf("member %d still has an idle session", m.number)
			}
		}
	})
}

func TestFailoverWithReleasedMembers(t *testing.T) {
	s := runService(t, threeMembers, noFaults, func(s *service) {
		for _, m := range s.live {
			m.released = true
			m.delay = 5 * time.Second
		}
		s.mustLoad(5, time.Second)
		s.wantLosses(0, 0)

		s.after(time.Second, func() { s.answering().kill(time.Hour) })
		s.mustLoad(1, 0)
	})
	s.wantLosses(1, 1)
}

func TestFailoverIgnoresScores(t *testing.T) {
	trace := func(shift byte) []string {
		s := runService(t, scenario{members: 3, shift: shift}, noFaults, func(s *service) {
			s.after(runTime/2, func() { s.answering().thawAt = time.Now().Add(7 * time.Second) })
			s.mustLoad(8, 4*time.Second)
		})
		return slices.Sorted(slices.Values(s.trace))
	}

	first := trace(0)
	for _, shift := range []byte{1, 100} {
		if second := trace(shift); !slices.Equal(first, second) {
			t.Errorf("the steps depend on the scores:\n%s\n\n%s", strings.Join(first, "\n"),
				strings.Join(second, "\n"))
		}
	}
}

// TestFailoverWithRandomFaults checks the invariants of runService under the faults of tables, and
// that the service then recovers.
func TestFailoverWithRandomFaults(t *testing.T) {
	for seed := range uint64(slowtest.Or(60, 3000)) {
		next := randomSchedule(seed)
		faults := func(number int, s step) *fault {
			if f := next(number, s); f != nil && !strings.HasPrefix(f.name, "crash") {
				return f
			}
			return nil
		}

		sc := scenario{members: 1 + int(seed%4), rows: 1 + int(seed%3)}
		runService(t, sc, faults, func(s *service) {
			if len(s.load(6, runTime/2)) == 0 && s.reported.Amount < s.charged {
				s.errorf("the rows cost %v, but the members have charged %v", s.reported.Amount, s.charged)
			}

			s.change(func() {
				s.schedule = noFaults
				for _, m := range s.nodes {
					m.lie = 0
					m.left[members.Answer] = s.quota
				}
			})
			<-time.After(3 * time.Second)
			s.mustLoad(1, 0)
		})
	}
}
