package client_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// streamOf returns a table of requests with the default options.
func streamOf(requests [][]byte) client.Stream {
	table := new(client.Rows)
	for _, request := range requests {
		table.List = append(table.List, client.Row{Request: request})
	}
	return table.Stream()
}

// answersOf asks a table. It checks that it takes the tasks that were foreseen, and returns their
// number.
func answersOf(
	t *testing.T, b *client.Brain, table client.Stream,
) (answers []client.RowAnswer, tasks int) {
	t.Helper()
	table.OnAnswers = func(next []client.RowAnswer) error {
		answers = append(answers, next...)
		return nil
	}
	if err := b.AskStream(t.Context(), table); err != nil {
		t.Fatal(err)
	}

	ids := make(map[string]bool)
	for _, a := range answers {
		if a.Result != nil {
			ids[a.Result.Task] = true
		}
	}
	if foreseen := orPanic(b.StreamTasks(t.Context(), table)); foreseen != len(ids) {
		t.Errorf("%d tasks were foreseen, and %d were made", foreseen, len(ids))
	}
	return answers, len(ids)
}

// checkLength checks an answer of the Brain "lengths" to a text with some letters.
func checkLength(t *testing.T, r *client.Result, letters int) {
	t.Helper()
	got, _ := r.Answer.Get("z")
	if want := float64(letters*letters) / 4; math.Abs(got-want) > r.Precision.Scores {
		t.Errorf("%d letters have the answer %v with %+v", letters, got, r.Precision)
	}
}

func TestDefaultTableAtMostDoublesTheError(t *testing.T) {
	t.Parallel()
	const rows = 15

	// All of the stated error is that of encryption.
	m := statedtest.Manifest("fine", abi.ErrorsBounded)
	m.Outputs[0].ErrorPPM = 0
	node, _ := spiedNode(t, statedtest.Module(t, m, 0))

	// growth returns the largest error of a table's rows, relative to that of a single question.
	growth := func(b *client.Brain, together bool) (most float64, tasks int) {
		table := streamOf(shareRequests(rows))
		table.Together = together
		answers, tasks := answersOf(t, b, table)
		for row, a := range answers {
			got, _ := a.Result.Answer.Get("share")
			if math.Abs(got-statedtest.Gain*shareOf(row)) > a.Result.Precision.Scores {
				t.Errorf("row %d has the answer %v with %+v", row, got, a.Result.Precision)
			}
			most = max(most, a.Result.Precision.Scores)
		}
		return most / askShare(t, b, 0.5).Precision.Scores, tasks
	}

	b := openUnchecked(t, newUser(t, node.URL), "fine")
	if factor, tasks := growth(b, false); factor > 2 || tasks > rows/3 {
		t.Errorf("by default, %d tasks state %v times the error", tasks, factor)
	}
	if factor, tasks := growth(b, true); factor <= 2 || tasks != 1 {
		t.Errorf("with Together, %d tasks state %v times the error", tasks, factor)
	}

	b = openWith(t, newUser(t, node.URL), "fine", client.OpenOptions{Attest: client.AttestRerun})
	if factor, tasks := growth(b, false); factor > 2 || tasks != 1 {
		t.Errorf("with a rerun, %d tasks state %v times the error", tasks, factor)
	}
}

func TestDefaultTableKeepsTheLimit(t *testing.T) {
	t.Parallel()
	r := newLimitRig(t, 0.3)
	b := r.open(t, "limited")
	places, alone := placesOf(t, b), askShare(t, b, 0.5).Precision.Scores

	// The last task of a table has one row, or spreads its rows over all places.
	for rest, most := range map[int]float64{1: alone, 2: 2*alone - statedtest.OwnError} {
		answers, tasks := answersOf(t, b, streamOf(shareRequests(places+rest)))
		for row, a := range answers {
			checkShare(t, a.Result.Answer, a.Result.Precision, shareOf(row))
		}

		first, last := answers[0].Result.Precision.Scores, answers[places].Result.Precision.Scores
		if tasks != 2 || first > r.limit || last > most {
			t.Errorf("with %d more rows, %d tasks state %v and %v, not %v and %v", rest, tasks, first,
				last, r.limit, most)
		}
	}
}

func TestSomeTablesShareNoTask(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	b := openUnchecked(t, newUser(t, node.URL), "lengths")

	alone, ofCallers := streamOf(texts(1, 2)), streamOf(texts(1, 2))
	alone.Alone, ofCallers.Session = true, b.NewSession()
	defer ofCallers.Session.Close(t.Context())

	for name, table := range map[string]client.Stream{"Alone": alone, "a Session": ofCallers} {
		if _, tasks := answersOf(t, b, table); tasks != 2 {
			t.Errorf("with %s, two rows take %d task", name, tasks)
		}
	}
}

// Programs that were written for one task per row may edit rows, ask them concurrently, or give
// them to several Brains.
func TestAskRowSharesByDefault(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	other := hosttest.SquareManifest("other")
	other.Inputs[0].Bound, other.Outputs[0].Bound = 1<<19, 8
	node.Install(2, lengthsOf(t, other))

	u := newUser(t, node.URL)
	b := u.open(t, "lengths")
	table := orPanic(b.ReadRows(strings.NewReader("text\na\naa\naaa\naaaa\n"), client.RowOptions{}))

	first := orPanic(b.AskRow(t.Context(), table, 0))
	if table.Ahead() != 3 || !table.IsAhead(1) {
		t.Fatalf("%d rows were asked ahead", table.Ahead())
	}

	table.List[3].Request = []byte("aaaaa")
	checkLength(t, orPanic(b.AskRow(t.Context(), table, 3)), 5)

	if r := orPanic(u.open(t, "other").AskRow(t.Context(), table, 1)); r.Brain != "other" {
		t.Errorf("the answer is that of %s", r.Brain)
	}

	var calls sync.WaitGroup
	for _, row := range []int{1, 2} {
		calls.Go(func() {
			r := orPanic(b.AskRow(t.Context(), table, row))
			checkLength(t, r, row+1)
			if r.Task != first.Task {
				t.Errorf("row %d has another task", row)
			}
		})
	}
	calls.Wait()
}

func TestSecondPassOverATableSharesTasks(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	b := newUser(t, node.URL).open(t, "lengths")
	table := orPanic(b.ReadRows(strings.NewReader("text\na\naa\naaa\n"), client.RowOptions{}))

	tasks := make(map[string]bool)
	for range 2 {
		for row := range table.List {
			r := orPanic(b.AskRow(t.Context(), table, row))
			checkLength(t, r, row+1)
			tasks[r.Task] = true
		}
	}

	if len(tasks) != 2 {
		t.Errorf("two passes took %d tasks", len(tasks))
	}
}

func TestNextTaskIsSentWhileOneRuns(t *testing.T) {
	t.Parallel()
	r := newLimitRig(t, 0.3)
	u := newUser(t, r.node.URL)
	b := openUnchecked(t, u, "limited")

	var submitted atomic.Int32
	second := make(chan struct{})
	u.wire.before = func(procedure string) {
		if procedure == cerberusv1connect.TaskServiceSubmitTaskProcedure && submitted.Add(1) == 2 {
			close(second)
		}
	}
	r.spy.watch(func(fhe.Ciphertext) { <-second })

	if _, tasks := answersOf(t, b, streamOf(shareRequests(2*placesOf(t, b)))); tasks != 2 {
		t.Errorf("the table took %d tasks", tasks)
	}
}

// A table that is continued collects its recorded tasks, however it or the earlier run shares them.
// Its answers are vectors.
func TestContinuedTableKeepsItsTasks(t *testing.T) {
	t.Parallel()
	m := statedtest.Manifest("vectors", abi.ErrorsBounded)
	m.Answer.Lengths = map[string]int{"share": 3}
	node, _ := spiedNode(t, statedtest.Module(t, m, 0))

	type run struct {
		rows            int
		together, alone bool
		released        bool
	}
	later := []run{{}, {together: true}, {alone: true}}
	earlier := []run{
		{rows: 3},
		{rows: 1},
		{rows: 3, together: true},
		{rows: 1, together: true},
		{rows: 3, together: true, released: true},
		{rows: 1, together: true, released: true},
		{rows: 1, alone: true, released: true},
	}

	for _, was := range earlier {
		u, dir := newUser(t, node.URL), t.TempDir()
		if was.released {
			u.AskAsReleased()
		}

		// The run ends before its first answer is stored.
		table := streamOf(shareRequests(was.rows))
		table.Together, table.Alone = was.together, was.alone
		table.Journal, table.JournalDir = "job", dir
		task, crash := "", errors.New("the disk is full")
		table.OnAnswers = func(answers []client.RowAnswer) error {
			task = answers[0].Result.Task
			return crash
		}
		if err := openUnchecked(t, u, "vectors").AskStream(t.Context(), table); !errors.Is(err, crash) {
			t.Fatal(err)
		}

		entry := firstEntry(t, table)
		if was.released {
			delete(entry, "copies")
		}

		b := openUnchecked(t, newUserOf(t, node.URL, u.store), "vectors")
		for _, is := range later {
			plantEntry(t, table, 0, entry)

			// The table has grown, so that it would now be divided otherwise.
			grown := streamOf(shareRequests(was.rows + 1))
			grown.Together, grown.Alone = is.together, is.alone
			grown.Journal, grown.JournalDir = "job", dir
			checkContinued(t, fmt.Sprintf("%+v, and then %+v", was, is), b, grown, task)
		}
	}
}

// A journal holds back only the last tasks of a free table, so the cluster can prune the others.
func TestJournaledTableConfirmsItsTasks(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	u := newUser(t, node.URL)

	table := streamOf(texts(slices.Repeat([]int{1}, 16)...))
	table.Alone, table.Journal = true, "job"
	answersOf(t, openUnchecked(t, u, "lengths"), table)

	if u.wire.calls[cerberusv1connect.TaskServiceConfirmTasksProcedure] == 0 {
		t.Error("no task was confirmed")
	}
}

// checkContinued checks that all but the last row of a table are answered by an earlier task.
func checkContinued(t *testing.T, name string, b *client.Brain, table client.Stream, task string) {
	t.Helper()
	row := 0
	table.OnAnswers = func(answers []client.RowAnswer) error {
		for _, a := range answers {
			if isLast := row == table.Count-1; (a.Result.Task == task) == isLast {
				t.Errorf("%s: row %d has the task %s, and the recorded one is %s", name, row,
					a.Result.Task, task)
			}

			vector := a.Result.Answer.Vector("share")
			if len(vector) != 3 || math.Abs(vector[2]-shareOf(row)) > a.Result.Precision.Scores {
				t.Errorf("%s: row %d has the answer %v", name, row, vector)
			}
			row++
		}
		return nil
	}

	if err := b.AskStream(t.Context(), table); err != nil || row != table.Count {
		t.Errorf("%s: %d rows were answered; %v", name, row, err)
	}
}

// Rows that leave a range (7 letters), trap (9) or never end (10) spoil no other row, and a node
// gets the same calls of the same sizes at the same times.
func TestRefusedRowsOfATableFailAlone(t *testing.T) {
	t.Parallel()
	const opEqual, opEndless = "\x46", "\x03\x40\x0c\x00\x0b"
	m := hosttest.SquareManifest("lengths")
	m.Inputs[0].Bound, m.Outputs[0].Bound = 1<<19, 8
	endless := w.Cat(textLength(), w.I32Const(10), []byte(opEqual+opIf+opEndless+opEnd))
	node, _ := spiedNode(t, lengthsOf(t, m, endless...))

	calls := func(letters ...int) (list []string) {
		u := newUser(t, node.URL)
		b := u.open(t, "lengths")
		opened := len(u.wire.bodies)
		u.wire.before = func(procedure string) {
			list = append(list, fmt.Sprint(procedure, " ", u.ticks.reach(0)))
		}

		answers, _ := answersOf(t, b, streamOf(texts(letters...)))
		for i, a := range answers {
			if refused := letters[i] > 5; refused != (a.Err != nil) {
				t.Fatalf("row %d of %v has the error %v", i, letters, a.Err)
			} else if !refused {
				checkLength(t, a.Result, letters[i])
			}
		}

		for _, body := range u.wire.bodies[opened:] {
			list = append(list, fmt.Sprint(len(body)))
		}
		return list
	}

	want := calls(1, 2, 3, 4, 5, 1)
	for _, letters := range [][]int{{7, 2, 9, 4, 7, 1}, {1, 10, 3, 4, 5, 1}} {
		if got := calls(letters...); !slices.Equal(got, want) {
			t.Errorf("the node sees\n%q\nand for %v\n%q", want, letters, got)
		}
	}
	calls(10, 10, 10, 10, 10, 1)
}
