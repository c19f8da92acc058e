package member

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"go.etcd.io/bbolt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/voucher"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/internal/seal"
)

// A groupWorld has one member, and a seal whose questions are paid from the session "paid".
type groupWorld struct {
	*world

	member *Member
	seal   *seal.Signed
}

// newGroupWorld gives alice a quota, and a session that covers some questions.
func newGroupWorld(t *testing.T, quota, covered uint64) *groupWorld {
	t.Helper()
	w := &groupWorld{world: newWorld(t, 1)}
	w.member = w.members[0]
	w.seal = w.publish("watch", allow(quota))

	w.listings["watch"] = Listing{Record: w.seal.Text(), Brain: 7, Price: 100}
	w.sessions["paid"] = voucher.Session{Client: alice(), Brain: 7, Module: w.seal.ID(), Price: 100}
	w.covered = covered * order.Unit
	return w
}

// A groupCall is a call of alice. Calls with the same id repeat each other.
type groupCall struct {
	id, questions int
	session       string
}

func (w *groupWorld) identify(c groupCall) *admission {
	call := callOf(w.member, w.seal)
	call.Session = []byte(c.session)
	return must(w.member.identify(w.t.Context(), question{
		caller: w.caller(alice()), call: call, kind: seal.List, count: c.questions,
		digest: abi.SumDigest(fmt.Append(nil, c.id)),
	}))
}

// countTogether counts calls as one group, and returns the reasons of their refusals. It must run
// in a bubble of package synctest.
func (w *groupWorld) countTogether(calls ...groupCall) []api.Reason {
	reasons := make([]api.Reason, len(calls))
	var counting sync.WaitGroup

	w.member.store.committing.Lock()
	for i, c := range calls {
		a := w.identify(c)
		counting.Go(func() { reasons[i] = reasonOf(a.count(w.t.Context())) })
		synctest.Wait()
	}
	w.member.store.committing.Unlock()

	counting.Wait()
	return reasons
}

func (w *groupWorld) expectReasons(got []api.Reason, want ...api.Reason) {
	w.t.Helper()
	if !slices.Equal(got, want) {
		w.t.Errorf("the calls end with %q, want %q", got, want)
	}
}

func (w *groupWorld) expectSpent(questions uint64) {
	w.t.Helper()
	if w.spent != questions*order.Unit {
		w.t.Errorf("%d questions are charged, want %d", w.spent/order.Unit, questions)
	}
}

func TestGroupSharesOneCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGroupWorld(t, 10, 6)
		got := w.countTogether(
			groupCall{1, 4, "paid"},
			groupCall{2, 1, "closed"},
			groupCall{1, 4, "closed"},
			groupCall{3, 3, "paid"},
			groupCall{3, 3, "closed"},
			groupCall{4, 7, "paid"},
			groupCall{5, 2, "paid"},
		)
		w.expectReasons(got,
			"", api.UnknownSession, "", api.SessionSpent, api.UnknownSession, api.QuotaUsedUp, "")
		w.expectSpent(6)

		restarted := w.kill(w.member)
		w.expectLeft(restarted, w.seal, alice(), 4)
		if got := restarted.store.recovered; len(got) != 1 || string(got[0]) != "paid 6" {
			t.Errorf("the stored redemptions are %q", got)
		}

		// A group of refusals writes nothing.
		w.expectReasons(w.countTogether(groupCall{3, 3, "paid"}), api.SessionSpent)
		if commits := w.member.Stats().Commits; commits != 1 {
			t.Errorf("the calls took %d commits, want 1", commits)
		}
	})
}

// TestGroupsEqualSingleCounts compares random groups with the same calls made one at a time.
func TestGroupsEqualSingleCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		random := rand.New(rand.NewPCG(1, 2))
		for range 4 {
			quota, covered := 20+random.Uint64N(40), 20+random.Uint64N(40)
			grouped, single := newGroupWorld(t, quota, covered), newGroupWorld(t, quota, covered)
			grouped.member.store.callsMax = 10 + random.Uint64N(10)
			single.member.store.callsMax = grouped.member.store.callsMax

			for range 3 {
				var calls []groupCall
				var want []api.Reason
				for range 1 + random.IntN(20) {
					id := random.IntN(24)
					c := groupCall{id, 1 + id%7, []string{"paid", "paid", "closed"}[random.IntN(3)]}
					calls = append(calls, c)
					want = append(want, single.countTogether(c)...)
				}
				grouped.expectReasons(grouped.countTogether(calls...), want...)
			}

			grouped.expectSpent(single.spent / order.Unit)
			grouped.expectLeft(grouped.member, grouped.seal, alice(), quota-single.spent/order.Unit)
		}
	})
}

// breakDisk makes the commits of a store fail after their transactions have run, until repair.
func breakDisk(t *testing.T, s *store) (repair func()) {
	t.Helper()
	path := s.db.Path()
	if err := s.db.Close(); err != nil {
		t.Fatal(err)
	}

	var file *os.File
	open := func(name string, flag int, mode os.FileMode) (_ *os.File, err error) {
		file, err = os.OpenFile(name, flag, mode)
		return file, err
	}
	s.db = must(bbolt.Open(path, 0o600, &bbolt.Options{OpenFile: open}))
	must(0, file.Close())

	return func() {
		_ = s.db.Close() // Its file is already closed.
		s.db = must(bbolt.Open(path, 0o600, nil))
	}
}

func TestFailedCommitAnswersNoCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGroupWorld(t, 6, 6)
		w.expectReasons(w.countTogether(groupCall{1, 1, "paid"}), "")

		calls := []groupCall{{1, 1, "paid"}, {2, 3, "paid"}, {2, 3, "paid"}, {3, 3, "paid"}}
		repair := breakDisk(t, w.member.store)
		w.expectReasons(w.countTogether(calls...), slices.Repeat([]api.Reason{api.StorageFailed}, 4)...)
		w.expectSpent(1)

		repair()
		w.expectLeft(w.member, w.seal, alice(), 5)
		w.expectReasons(w.countTogether(calls...), "", "", "", api.QuotaUsedUp)
		w.expectSpent(4)
	})
}

func TestPanicFailsItsGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newGroupWorld(t, 6, 6)
		s, first, second := w.member.store, w.identify(groupCall{1, 1, "paid"}), w.identify(groupCall{})
		group := []*pendingCharge{
			{charge: first.charge, pay: func() (*payment, error) { return first.pay(t.Context()) }},
			{charge: second.charge, pay: func() (*payment, error) { panic("damaged") }},
		}
		for _, p := range group {
			p.done = make(chan struct{})
		}

		func() {
			defer func() { _ = recover() }()
			s.commit(group)
		}()

		<-group[0].done
		if !errors.Is(group[0].err, errAborted) {
			t.Errorf("the first charge ends with %v", group[0].err)
		}
		w.expectSpent(0)
	})
}

// numberedCharge returns the charge for one question of alice, with an unlimited quota.
func numberedCharge(number uint64) charge {
	return charge{
		quota: quota{
			record: new(seal.Signed), Allowance: seal.Allowance{Account: alice(), Share: seal.Unlimited},
		},
		count: 1, call: abi.SumDigest(binary.BigEndian.AppendUint64(nil, number)),
	}
}

// TestKillDuringGroupedCommits runs itself in a child process, which prints the number of each call
// that it would now answer. The parent kills it, and looks for those calls in the file.
func TestKillDuringGroupedCommits(t *testing.T) {
	const variable = "CERBERUS_TEST_CHILD"
	if os.Getenv(variable) != "" {
		countUntilKilled(newWorld(t, 0))
		return
	}
	t.Parallel()

	for _, killAfter := range []int{1, 100, 700} {
		dir := t.TempDir()
		child := exec.CommandContext(t.Context(), must(os.Executable()), "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), variable+"=1")
		child.Dir = dir
		output := bufio.NewScanner(must(child.StdoutPipe()))
		must(0, child.Start())

		var answered []uint64
		for output.Scan() {
			var number uint64
			must(fmt.Sscan(output.Text(), &number))
			answered = append(answered, number)
			if len(answered) == killAfter {
				must(0, child.Process.Kill())
			}
		}
		_ = child.Wait() // It was killed.

		s := must(openStore(dir, nil))
		missing := slices.DeleteFunc(slices.Clone(answered), func(number uint64) bool {
			return s.hasCall(numberedCharge(number).call)
		})
		counted := seal.Unlimited - must(s.left(numberedCharge(0).quota))[useAnswer]
		if len(answered) < killAfter || len(missing) > 0 || counted < uint64(len(answered)) {
			t.Errorf("%d calls were answered, and %d counted; these are missing: %v", len(answered),
				counted, missing)
		}
		must(0, s.db.Close())
	}
}

// countUntilKilled counts calls in a store in the working directory.
func countUntilKilled(w *world) {
	const callers, callsMax = 64, 100_000
	s := must(openStore(".", w))

	var next atomic.Uint64
	var counting sync.WaitGroup
	for range callers {
		counting.Go(func() {
			for number := next.Add(1); number < callsMax; number = next.Add(1) {
				must(s.count(numberedCharge(number), w.now(), nil))
				must(fmt.Fprintln(os.Stdout, number))
			}
		})
	}
	counting.Wait()
}
