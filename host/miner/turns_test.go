package miner

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// owedTo returns a task for each letter, which names its client. Their results have the indices 1,
// 2 and so on. A capital letter stands for a deferred proof.
func owedTo(clients string) []state.Task {
	var tasks []state.Task
	for i := range clients {
		client, index := strings.ToLower(clients)[i], state.Index(i+1)

		t := state.Task{
			Client: abi.Address{client}, Plan: abi.Digest{client}, ChangeIndex: index,
			ProofLater: client != clients[i],
		}
		t.Attestation.Lease.Fence = index
		tasks = append(tasks, t)
	}
	return tasks
}

func clientsOf(tasks []state.Task) string {
	var letters []byte
	for i := range tasks {
		letters = append(letters, tasks[i].Client[0])
	}
	return string(letters)
}

func TestCandidates(t *testing.T) {
	a, b := abi.Address{'a'}, abi.Address{'b'}
	servedA := turns{served: map[abi.Address]state.Index{a: 9}}
	provingA := turns{underWay: map[abi.Address]int{a: 4}}
	servedB := turns{underWay: provingA.underWay, served: map[abi.Address]state.Index{b: 9}}

	for name, c := range map[string]struct {
		turns         turns
		free          seat
		waiting, want string
	}{
		"a lone client batches":             {servedA, regularSeat, "aaaa", "aaaa"},
		"single proofs batch":               {turns{}, regularSeat, "abc", "abc"},
		"a question passes a backlog":       {servedA, regularSeat, "aaab", "b"},
		"a question joins no backlog":       {turns{}, regularSeat, "aaab", "aaa"},
		"backlogs take turns":               {servedA, regularSeat, "aaabb", "bbaaa"},
		"later results do not pass":         {servedA, regularSeat, "aaAAAAAAAb", "aaaaaaaaa"},
		"a client with a seat comes last":   {provingA, regularSeat, "aabb", "bbaa"},
		"deferred proofs come last":         {turns{}, regularSeat, "Ab", "b"},
		"the spare seat has one of each":    {provingA, spareSeat, "aabbbc", "bc"},
		"it has no deferred proof":          {provingA, spareSeat, "aB", ""},
		"it serves a backlog only once":     {servedB, spareSeat, "aabb", ""},
		"it serves each question of a loop": {servedB, spareSeat, "aab", "b"},
	} {
		got := clientsOf(c.turns.candidates(owedTo(c.waiting), c.free))
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// TestTurnsStarveNoClient makes one proof at a time, for three clients with different Brains.
func TestTurnsStarveNoClient(t *testing.T) {
	s, owed := newSeats(1), owedTo("aaaabbbc")

	var made []state.Task
	for next := state.Index(len(owed) + 1); len(owed) > 0; next++ {
		first := s.turns(owed, s.underWay()).candidates(owed, s.free())[0]
		rise := s.begin([]*sharer{{Task: &first}})
		rise()
		s.end(&first, next)

		made = append(made, first)
		owed = slices.DeleteFunc(owed, func(t state.Task) bool {
			return t.ChangeIndex == first.ChangeIndex
		})
	}

	if got := clientsOf(made); got != "abcababa" {
		t.Errorf("the order is %s", got)
	}
	if x := s.turns(nil, nil); len(x.served) > 0 {
		t.Errorf("%d clients are remembered", len(x.served))
	}
}

// TestSpareSeat: there is one spare seat, and only beside several proofs of one client.
func TestSpareSeat(t *testing.T) {
	begin := func(s *seats, clients string) func() {
		var together []*sharer
		for _, task := range owedTo(clients) {
			together = append(together, &sharer{Task: &task})
		}
		return s.begin(together)
	}

	s := newSeats(1)
	want := func(when string, free seat) {
		t.Helper()
		if got := s.free(); got != free {
			t.Errorf("%s: seat %d is free, want %d", when, got, free)
		}
	}

	endBatch := begin(&s, "aba")
	want("beside a backlog", spareSeat)

	endSpare := begin(&s, "cd")
	want("with both in use", noSeat)

	endBatch()
	want("beside single proofs", noSeat)

	endSpare()
	want("idle", regularSeat)
}

// TestRound: one client's proofs never keep newcomers out, but those of many do.
func TestRound(t *testing.T) {
	a := &attester{seats: newSeats(1)}
	a.pace.ended(abi.Digest{'a'}, time.Hour)

	for clients, want := range map[string]time.Duration{
		"aaa": 0, "abbC": unknownProof, "abcd": 3 * unknownProof,
	} {
		if got := a.round(owedTo(clients)); got != want {
			t.Errorf("%s: got %v, want %v", clients, got, want)
		}
	}
}
