package member

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/face"
)

// In these tests, alice causes the load and bob must get through. Both have a quota of their own,
// and all other accounts share the pool.
func bob() abi.Address { return abi.Address{0xb} }

// poolUser returns one of the accounts that share the pool.
func poolUser(i int) abi.Address { return abi.Address{0xf, byte(i)} }

// ownBuyer makes every account a buyer.
func ownBuyer(account abi.Address) abi.Address { return account }

// admissionOf returns an admitted call of an account, as far as a queue reads it.
func admissionOf(account abi.Address) *admission {
	a := &admission{freeSlot: func() {}}
	a.question.caller.Address = account
	if account[0] != poolUser(0)[0] {
		a.charge.Account = account
	}
	return a
}

// A shop is a member whose admitted calls last until the test ends them.
type shop struct {
	*Member

	w    *world
	seal *seal.Signed

	admittedMu sync.Mutex
	admitted   map[abi.Address][]*admission
}

// shopAccountBytes is an account's share of the memory for garbled calls in a shop.
const shopAccountBytes = 1000

func inShop(t *testing.T, test func(t *testing.T, s *shop)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 1)
		quotas := seal.Quotas{Accounts: map[abi.Address]uint64{alice(): 9, bob(): 9}, Anybody: 9}
		s := &shop{
			Member: w.members[0], w: w, seal: w.publish("watch", quotas),
			admitted: make(map[abi.Address][]*admission),
		}
		s.runner = newRunner(RunConfig{MemoryBytes: GarbledAccountShare * shopAccountBytes}, nil, nil)
		test(t, s)
	})
}

// call starts a call that reserves some bytes, and returns when it is admitted or waiting.
func (s *shop) call(account abi.Address, bytes int64) {
	ctx := s.w.t.Context()
	a := must(s.identify(ctx, question{
		caller: s.w.caller(account), call: callOf(s.Member, s.seal), kind: seal.List, count: 1,
	}))

	go func() {
		if a.admit(ctx, bytes) == nil {
			s.admittedMu.Lock()
			defer s.admittedMu.Unlock()
			s.admitted[account] = append(s.admitted[account], a)
		}
	}()
	synctest.Wait()
}

// end ends the oldest admitted call of an account.
func (s *shop) end(account abi.Address) {
	s.admittedMu.Lock()
	a := s.admitted[account][0]
	s.admitted[account] = s.admitted[account][1:]
	s.admittedMu.Unlock()

	a.release()
	if a.freeMemory != nil {
		a.freeMemory()
	}
	synctest.Wait()
}

func (s *shop) expect(account abi.Address, want int) {
	s.w.t.Helper()
	s.admittedMu.Lock()
	defer s.admittedMu.Unlock()

	if got := len(s.admitted[account]); got != want {
		s.w.t.Fatalf("%s has %d admitted calls, want %d", account, got, want)
	}
}

func TestOnlyAQuotaMakesABuyer(t *testing.T) {
	w := newWorld(t, 1)
	m := w.members[0]
	s := w.publish("watch", seal.Quotas{Accounts: map[abi.Address]uint64{alice(): 9, bob(): 0}})
	w.expectLeft(m, s, alice(), 9)

	for account, want := range map[abi.Address]abi.Address{
		alice(): alice(), s.Author: s.Author, bob(): {}, poolUser(0): {},
	} {
		if got := m.BuyerOf(account); got != want {
			t.Errorf("the buyer of %s is %s, want %s", account, got, want)
		}
	}
}

func TestBuyersShareWorkSlots(t *testing.T) {
	rowSlots := slotsPerCore * runtime.GOMAXPROCS(0)
	for bytes, slots := range []int{rowSlots, rowSlots + CountingSlots} {
		inShop(t, func(_ *testing.T, s *shop) {
			for range 3 * slots {
				s.call(alice(), int64(bytes))
			}
			s.expect(alice(), slots)

			// Alice's calls may all be waiting for a compilation, so bob does not wait for one to end.
			for range slots {
				s.call(bob(), int64(bytes))
			}
			s.expect(bob(), 1)

			for range slots {
				s.end(alice())
			}
			s.expect(alice(), slots/2)
			s.expect(bob(), slots/2)
		})
	}
}

func TestSlowReaderLeavesMemoryToOthers(t *testing.T) {
	const whole = shopAccountBytes * GarbledAccountShare / GarbledShare

	t.Run("one call takes all", func(t *testing.T) {
		inShop(t, func(_ *testing.T, s *shop) {
			for _, account := range []abi.Address{alice(), alice(), bob(), bob(), poolUser(0)} {
				s.call(account, 2*whole)
			}
			s.expect(alice(), 1)
			s.expect(bob(), 1)
			s.expect(poolUser(0), 0)

			s.end(bob())
			s.expect(poolUser(0), 1)
		})
	})

	t.Run("the pool takes all", func(t *testing.T) {
		inShop(t, func(t *testing.T, s *shop) {
			for i := range 20 {
				s.call(poolUser(i), shopAccountBytes)
			}
			if got := s.Stats().GarbledReserved; got != whole {
				t.Errorf("the pool has reserved %d bytes, want %d", got, whole)
			}

			s.call(bob(), shopAccountBytes)
			s.expect(bob(), 1)
		})
	})
}

// An idle answer is dropped early while its memory is needed, which costs its buyer a repetition.
func TestBacklogDropsNoAnswerOfOthers(t *testing.T) {
	inShop(t, func(t *testing.T, s *shop) {
		s.call(bob(), shopAccountBytes)
		s.call(alice(), shopAccountBytes)
		s.call(alice(), shopAccountBytes)
		if b := s.runner.budget; b.contended(bob()) || !b.contended(alice()) {
			t.Error("a call that waits for alice's share must need her memory, and only hers")
		}

		for i := range 3 {
			s.call(poolUser(i), shopAccountBytes)
		}
		if !s.runner.budget.contended(bob()) {
			t.Error("a call that waits for the member's memory must need bob's")
		}
	})
}

// turnOrder passes a call of each account through a queue, and returns the order of their turns.
// The calls arrive at once, and each takes a minute.
func turnOrder(t *testing.T, q queue, accounts []abi.Address) []abi.Address {
	t.Helper()
	started := make(chan abi.Address, len(accounts))

	var calls sync.WaitGroup
	for _, account := range accounts {
		calls.Go(func() {
			a := admissionOf(account)
			leave, err := q.enqueue(a)
			if err != nil {
				return
			}
			defer leave()

			defer must(q.awaitTurn(t.Context(), a))()
			started <- account
			<-time.After(time.Minute)
		})
		<-time.After(time.Millisecond)
	}
	calls.Wait()
	close(started)

	var order []abi.Address
	for account := range started {
		order = append(order, account)
	}
	return order
}

func TestBuyersTakeTurnsInQueues(t *testing.T) {
	cores := runtime.GOMAXPROCS(0)
	garbled := func(r *runner) queue {
		forest := &garbledForest{compilation: compilation{sealedBrain: &sealedBrain{runner: r}}}
		return (&garbledQuery{forest: forest}).queue()
	}
	bootstraps := func(r *runner) queue {
		return queueOf(r, &face.Face{Params: must(fhe.ParamsByName("insecure-10b"))})
	}
	blocks := func(work time.Duration) func(*runner) queue {
		return func(r *runner) queue {
			return laneQueue{runner: r, lane: r.lanes[longProtocol{}], work: work}
		}
	}
	onlyAlice := func(int) abi.Address { return alice() }

	for name, c := range map[string]struct {
		queue func(*runner) queue
		load  func(i int) abi.Address
		// served is the part of the load that gets a turn, and ahead the part that precedes bob.
		served, ahead int
	}{
		"cores":              {garbled, onlyAlice, 20 * cores, cores},
		"cores and the pool": {garbled, poolUser, 20 * cores, cores},
		"bootstraps":         {bootstraps, onlyAlice, bootstrapsMax, 1},
		"blocks":             {blocks(0), poolUser, laneRunsMax, 1},
		"long blocks":        {blocks(laneTimeMax/3 + 1), onlyAlice, 3, 1},
	} {
		test := func(t *testing.T) {
			var accounts []abi.Address
			for i := range 20 * cores {
				accounts = append(accounts, c.load(i))
			}

			order := turnOrder(t, c.queue(newRunner(RunConfig{}, nil, nil)), append(accounts, bob()))
			if got := slices.Index(order, bob()); got != c.ahead || len(order) != c.served+1 {
				t.Errorf("bob has turn %d of %d, want %d of %d", got, len(order), c.ahead, c.served+1)
			}
		}
		t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
	}
}

func TestFirstRunsOfBuyersAreBounded(t *testing.T) {
	for work, want := range map[time.Duration]int{0: laneRunsMax, laneTimeMax / 2: 3} {
		r := newRunner(RunConfig{}, nil, nil)
		q := laneQueue{runner: r, lane: r.lanes[longProtocol{}], work: work}
		for i := range want {
			must(q.enqueue(admissionOf(abi.Address{1, byte(i)})))
		}
		if _, err := q.enqueue(admissionOf(bob())); reasonOf(err) != api.Busy {
			t.Errorf("behind %d buyers with runs of %v: got %v", want, work, err)
		}
	}
}

// An attempt that cannot be parked loses its place in the queues with every pending response.
func TestBacklogLeavesRoomToPark(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := newAttemptTable(newRunTable(1), ownBuyer)
		defer table.runs.close()

		ended := make(chan abi.Address, parkedMax+1)
		poll := func(account abi.Address, ticket int, wait time.Duration) {
			ctx, cancel := context.WithTimeoutCause(t.Context(), wait, errPending)
			defer cancel()

			key := attemptKey{account: account, ticket: abi.Digest{byte(ticket)}}
			_, _ = table.do(ctx, key, func(ctx context.Context) (access, error) {
				<-ctx.Done()
				ended <- account
				return access{}, ctx.Err()
			})
		}
		for i := range parkedMax {
			poll(alice(), i, time.Millisecond)
		}
		poll(bob(), 0, time.Millisecond)

		synctest.Wait()
		if len(ended) != 1 || <-ended != alice() {
			t.Error("bob's attempt must take the place of one of alice's")
		}
	})
}

func TestUnreadAnswersEvictTheirOwn(t *testing.T) {
	for _, multipart := range []bool{false, true} {
		table := newRunTable(400)
		table.pinnedBytesMax = 400
		store := func(account abi.Address, number byte, size int) *run {
			r := &run{
				id: abi.Digest{account[0], number}, account: account, buyer: account, multipart: multipart,
			}
			table.start(r, func(context.Context) (outcome, error) {
				return outcome{answer: make([]byte, size)}, nil
			})
			<-r.done
			return r
		}

		// Alice's answers either exceed her share, or fill the table together with those of others.
		waiting := store(bob(), 0, 50)
		for i := range byte(3) {
			store(abi.Address{i}, 0, 90)
		}
		for i := range byte(3) {
			store(alice(), i, 150)
		}

		if table.lookup(waiting.id) == nil {
			t.Errorf("multipart=%t: the account that holds least has lost its answer", multipart)
		}
		table.close()
	}
}

// Signatures take no memory, but they fill the places of the table.
func TestUnreadSignaturesEvictTheirOwn(t *testing.T) {
	table := newRunTable(1 << 20)
	defer table.close()

	store := func(r *run, size int) {
		table.start(r, func(context.Context) (outcome, error) {
			return outcome{answer: make([]byte, size)}, nil
		})
		<-r.done
	}

	waiting := &run{id: abi.Digest{1}, account: bob(), buyer: bob()}
	store(waiting, 2*answersMax)
	for i := range answersMax {
		store(&run{id: abi.Digest{2, byte(i), byte(i >> 8)}, account: poolUser(i)}, 0)
	}

	if table.lookup(waiting.id) == nil {
		t.Error("the pool holds all other places, and has evicted bob's only answer")
	}
}
