package client_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// rowsPerKey is the number of rows of [lengths] that a key of [hosttest.Params] may open.
var rowsPerKey = orPanic(fhe.ParamsByName(hosttest.Params)).N() / 8 / hosttest.SquareLength

func TestProcessesShareOneCount(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	store := orPanic(client.NewDirStore(t.TempDir() + "/home"))

	first := newUserOf(t, node.URL, store)
	_, err := first.open(t, "lengths").AskMany(t.Context(), slices.Repeat(texts(3), rowsPerKey+1))
	if !errors.Is(err, client.ErrRoom) {
		t.Errorf("a task has more scores than a key may open: %v", err)
	}

	const processes, tasks = 3, 4
	var mu sync.Mutex
	rows := make(map[abi.Digest]int)

	var wg sync.WaitGroup
	for range processes {
		u := newUserOf(t, node.URL, store)
		b := u.open(t, "lengths")
		wg.Go(func() {
			for range tasks {
				replies := orPanic(b.AskMany(t.Context(), slices.Repeat(texts(3), rowsPerKey/4)))

				mu.Lock()
				rows[keySetOf(u, replies.Task)] += len(replies.List)
				mu.Unlock()
			}
		})
	}
	wg.Wait()

	for set, n := range rows {
		if n > rowsPerKey {
			t.Errorf("key set %s has opened %d rows", set, n)
		}
	}
	if len(rows) == processes*tasks {
		t.Error("no two tasks have shared a key")
	}
}

func TestOutsourcedQuestionsHaveTheirOwnKey(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	u := newUser(t, node.URL)
	b := openWith(t, u, "lengths", client.OpenOptions{Outsource: true, Attest: client.AttestRerun})

	outsourced := orPanic(b.Ask(t.Context(), []byte("abc")))
	if keySetOf(u, outsourced.Task) == keySetOf(u, ask(t, u, "lengths", "abc").Task) {
		t.Error("a pool gets the key of other questions")
	}
}

// A fullStore refuses to count while full is set.
type fullStore struct {
	client.Store

	full atomic.Bool
}

func (s *fullStore) Create(name string, data []byte) error {
	if s.full.Load() && strings.HasPrefix(name, "keycounts/") {
		return errors.New("no space left on device")
	}
	return s.Store.Create(name, data)
}

func TestUncountedScoresGetAnotherKey(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	store := &fullStore{Store: client.NewMemStore()}

	var sets []abi.Digest
	for _, full := range []bool{false, true, true, false} {
		store.full.Store(full)
		u := newUserOf(t, node.URL, store)
		sets = append(sets, keySetOf(u, ask(t, u, "lengths", "abc").Task))
	}

	if sets[3] != sets[0] || sets[1] == sets[0] || sets[2] == sets[0] || sets[1] == sets[2] {
		t.Errorf("the key sets are %v", sets)
	}
}

// The key set is gone from the store and from the cluster when the answer is fetched.
func TestDetachedTaskOutlivesItsKey(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	u := newUser(t, node.URL)
	b := u.open(t, "lengths")

	id := orPanic(abi.ParseTaskID(orPanic(b.Submit(t.Context(), []byte("text"))).Task))
	first := orPanic(b.Result(t.Context(), id))
	orPanic(u.RevokeKeys(t.Context(), client.DefaultKey, hosttest.Params))
	for _, name := range orPanic(u.store.List("keysets")) {
		if err := u.store.Remove(name); err != nil {
			t.Fatal(err)
		}
	}

	later := newUserOf(t, node.URL, u.store)
	again := orPanic(orPanic(later.OpenTask(t.Context(), id)).Result(t.Context(), id))
	if !slices.Equal(again.Answer.Numbers, first.Answer.Numbers) {
		t.Errorf("got %+v, and then %+v", first.Answer, again.Answer)
	}

	// Another stored key of the same name must not open it.
	err := errors.Join(later.RemoveKey(client.DefaultKey, hosttest.Params),
		later.NewKey(client.DefaultKey, hosttest.Params))
	if err != nil {
		t.Fatal(err)
	}
	_, err = orPanic(later.OpenTask(t.Context(), id)).Result(t.Context(), id)
	if !errors.Is(err, client.ErrStore) || !strings.Contains(err.Error(), "another key default") {
		t.Errorf("got %v with a new key", err)
	}
}

// interruptedTable asks about equal rows in shared tasks, with a journal outside of the store. It
// returns their results, and leaves the journal as a crash would.
func interruptedTable(
	t *testing.T, b *client.Brain, dir, text string, rows int,
) (table client.Stream, results []*client.Result, err error) {
	t.Helper()
	list := &client.Rows{List: slices.Repeat([]client.Row{{Request: []byte(text)}}, rows)}
	crash := errors.New("the disk is full")

	table = client.Stream{Rows: list.All(0), Together: true, Journal: "job", JournalDir: dir}
	table.OnAnswers = func(answers []client.RowAnswer) error {
		for _, a := range answers {
			if a.Err != nil {
				return a.Err
			}
			results = append(results, a.Result)
		}

		if len(results) == rows {
			return crash
		}
		return nil
	}

	if err = b.AskStream(t.Context(), table); errors.Is(err, crash) {
		err = nil
	}
	return table, results, err
}

// mustAskTable is [interruptedTable] for a table that gets all its answers.
func mustAskTable(t *testing.T, b *client.Brain, dir, text string, rows int) []*client.Result {
	t.Helper()
	_, results, err := interruptedTable(t, b, dir, text, rows)
	if err != nil {
		t.Fatal(err)
	}

	for _, r := range results {
		if z, _ := r.Answer.Get("z"); fmt.Sprintf("%.1f", 4*z) != fmt.Sprint(len(text)*len(text), ".0") {
			t.Fatalf("%q has the answer %v", text, z)
		}
	}
	return results
}

func TestResumedTaskHasItsKeyOnlyForItsRows(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	u, dir := newUser(t, node.URL), t.TempDir()
	first := mustAskTable(t, u.open(t, "lengths"), dir, "abc", rowsPerKey)[0]
	askRounded(t, u.open(t, "lengths"), texts(2)) // This renews the key.

	later := newUserOf(t, node.URL, u.store).open(t, "lengths")
	if again := mustAskTable(t, later, dir, "abc", rowsPerKey)[0]; again.Task != first.Task {
		t.Errorf("task %s was resumed as %s", first.Task, again.Task)
	}

	changed := mustAskTable(t, later, dir, "abcd", rowsPerKey)[0]
	if keySetOf(u, changed.Task) == keySetOf(u, first.Task) {
		t.Error("changed rows were sent under a key that was used up")
	}
}

func TestReopenedTaskKeepsItsOutputs(t *testing.T) {
	t.Parallel()
	module := lengths(t)
	node, spy := spiedNode(t, module)
	u, dir := newUser(t, node.URL), t.TempDir()
	b := openWith(t, u, "lengths", client.OpenOptions{Attest: client.AttestNone})
	id := orPanic(abi.ParseTaskID(mustAskTable(t, b, dir, "abc", 2)[0].Task))

	// The node forgets the task, and computes it again with a change that is within the bound.
	orPanic(u.RemoveTask(t.Context(), id))
	spy.watch(addToScores(1e-9))

	_, _, err := interruptedTable(t, b, dir, "abc", 2)
	if !errors.Is(err, client.ErrVerification) || !strings.Contains(err.Error(), "other outputs") {
		t.Errorf("a table got %v", err)
	}

	// The same holds for a detached question, whose record is changed here instead.
	id = orPanic(abi.ParseTaskID(orPanic(b.Submit(t.Context(), []byte("abc"))).Task))
	orPanic(b.Result(t.Context(), id))
	other := fmt.Appendf(nil, `[{"name": "y", "digest": %q}]`, abi.SumDigest(nil))
	if err := u.store.Write(fmt.Sprintf("receipts/%s.outputs", id), other); err != nil {
		t.Fatal(err)
	}

	ctx, decrypted := watchDecryption(t)
	if _, err := b.Result(ctx, id); !errors.Is(err, client.ErrVerification) || decrypted.Load() {
		t.Errorf("a detached question got %v; decrypted: %t", err, decrypted.Load())
	}
}

func TestRetiredKeyOpensOnlyItsTasks(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	released, dir := newUser(t, node.URL), t.TempDir()
	released.AskAsReleased()

	old, rows := released.open(t, "lengths"), 2*rowsPerKey
	stored := mustAskTable(t, old, dir, "abc", rows)[0]
	retired := keySetOf(released, stored.Task)
	detached := orPanic(abi.ParseTaskID(orPanic(old.Submit(t.Context(), []byte("text"))).Task))

	u := newUserOf(t, node.URL, released.store)
	b := u.open(t, "lengths")
	for _, r := range mustAskTable(t, b, dir, "abc", rows) {
		checkRounded(t, r.Answer, r.Precision, 2.25)
		if r.Task != stored.Task {
			t.Fatalf("task %s was resumed as %s", stored.Task, r.Task)
		}
	}

	r := orPanic(orPanic(u.OpenTask(t.Context(), detached)).Result(t.Context(), detached))
	if z, _ := r.Answer.Get("z"); r.Precision == nil || max(z-4, 4-z) > r.Precision.Scores {
		t.Errorf("the detached question has %+v with %+v", r.Answer, r.Precision)
	}
	if n := u.wire.uploads() + u.wire.count(cerberusv1connect.TaskServiceSubmitTaskProcedure); n > 0 {
		t.Errorf("%d calls have sent something", n)
	}

	// The cluster has no task for other rows, so they need new ones.
	sets := make(map[abi.Digest]int)
	for _, r := range mustAskTable(t, b, dir, "abcd", rows) {
		sets[keySetOf(u, r.Task)]++
	}
	if len(sets) != 2 || sets[retired] > 0 {
		t.Errorf("the rows are under %v, and the retired key set is %s", sets, retired)
	}
}

// The storage of a journal may remove an entry's key, to make it look like that of a release.
func TestJournalCannotChooseTheRetiredKey(t *testing.T) {
	t.Parallel()
	node, _ := spiedNode(t, lengths(t))
	released, dir := newUser(t, node.URL), t.TempDir()
	released.AskAsReleased()
	stored := orPanic(released.open(t, "lengths").AskMany(t.Context(), texts(2)))
	retired := keySetOf(released, stored.Task)

	u := newUserOf(t, node.URL, released.store)
	b := u.open(t, "lengths")
	table, _, err := interruptedTable(t, b, dir, "abc", 2)
	if err != nil {
		t.Fatal(err)
	}

	entry := firstEntry(t, table)
	delete(entry, "key")
	plantEntry(t, table, 0, entry)

	if keySetOf(u, mustAskTable(t, b, dir, "abc", 2)[0].Task) == retired {
		t.Error("rows were sent under the retired key")
	}
}
