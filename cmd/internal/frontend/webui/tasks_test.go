package webui

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// fakeTasks is a cluster with so many tasks. Their ids begin with the number of the task.
type fakeTasks struct {
	count   int
	removed bool
	bad     error
}

// task is the task of a number: every tenth is of the Brain "rare", and has failed.
func (f *fakeTasks) task(i int) *cerberusv1.Task {
	t := &cerberusv1.Task{
		Id: append([]byte{byte(i >> 8), byte(i)}, make([]byte, 30)...), BrainName: "usual",
		State: cerberusv1.TaskState_TASK_STATE_DONE, SubmittedMs: 1, EndedMs: 2, Price: "0.05",
		Attestation: &cerberusv1.Attestation{
			State: cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED,
		},
	}
	if i%10 == 0 {
		t.BrainName, t.FailureMessage = "rare", hostile
		t.State = cerberusv1.TaskState_TASK_STATE_FAILED
		t.Attestation = nil
	}
	return t
}

func (f *fakeTasks) TasksBefore(
	_ context.Context, _ bool, limit int, before uint64,
) (list []*cerberusv1.Task, next uint64, err error) {
	i := f.count
	if before != 0 {
		i = int(before) - 1
	}
	for ; i > 0 && len(list) < limit; i-- {
		list = append(list, f.task(i))
	}
	if i > 0 {
		next = uint64(i + 1)
	}
	return list, next, f.bad
}

func (f *fakeTasks) Task(_ context.Context, id abi.TaskID) (*cerberusv1.Task, error) {
	if f.removed {
		return nil, fmt.Errorf("%w: there is no such task", client.ErrRefused)
	}
	return f.task(int(id[0])<<8 | int(id[1])), f.bad
}

func (f *fakeTasks) Receipt(abi.TaskID) (*client.Receipt, error) { return nil, fs.ErrNotExist }

func (f *fakeTasks) Export(context.Context, abi.TaskID, bool) (*client.Pack, error) {
	return &client.Pack{Bundle: []byte("bundle")}, f.bad
}

func (f *fakeTasks) Verify(
	context.Context, *client.Pack, ...client.Source,
) (*client.Verification, error) {
	return &client.Verification{Attestation: client.Attestation{Kind: "development"}}, f.bad
}

func (f *fakeTasks) Placement(context.Context, abi.TaskID) (*client.Placement, error) {
	return &client.Placement{Blobs: []client.PlacedBlob{
		{Name: "input x", Holdings: []client.Holding{
			{Node: abi.Address{1}, State: "deleted", Region: hostile},
			{Node: abi.Address{2}, State: client.HoldingUnknown},
		}},
		{Name: "output y", Holdings: []client.Holding{{Node: abi.Address{1}, State: "deleted"}}},
		{Name: "key set"},
	}}, f.bad
}

func (f *fakeTasks) RemoveTask(ctx context.Context, id abi.TaskID) (*client.Placement, error) {
	f.removed = f.bad == nil
	return f.Placement(ctx, id)
}

func taskPath(i int) string { return fmt.Sprintf("/tasks/%04x%060x", i, 0) }

// TestTaskList checks that a page has at most 100 rows, that a filter covers older tasks, and that
// its text is escaped.
func TestTaskList(t *testing.T) {
	v := newVisitor(t)
	v.server.tasks = &fakeTasks{}
	for _, v.lang = range languages {
		if _, page := v.call("GET /view/tasks", nil); !strings.Contains(page, `href="#/ask"`) {
			t.Errorf("no tasks: %s", page)
		}
	}
	v.lang = "en"
	v.server.tasks = &fakeTasks{count: 250}
	rows := func(what string, form url.Values) (int, string) {
		_, page := v.call(what, form)
		return strings.Count(page, "<tr>") - 1, page
	}
	if n, page := rows("GET /view/tasks", nil); n != 100 || !strings.Contains(page, "Older tasks") {
		t.Errorf("%d rows: %s", n, page)
	}
	older := url.Values{"before": {"51"}}
	if n, page := rows("POST /tasks/list", older); n != 50 || strings.Contains(page, "Older tasks") {
		t.Errorf("the last page has %d rows: %s", n, page)
	}
	rare := url.Values{"brain": {"RAR"}, "state": {"failed"}, "before": {"-1"}}
	if n, page := rows("POST /tasks/list", rare); n != 25 || strings.Contains(page, "usual") {
		t.Errorf("filtered, %d rows: %s", n, page)
	}
	odd := url.Values{"brain": {`"><img>`}, "state": {`"><img>`}}
	if _, page := rows("POST /tasks/list", odd); strings.Contains(page, "<img") ||
		!strings.Contains(page, "No task matches") {
		t.Errorf("an odd filter: %s", page)
	}
}

func TestTask(t *testing.T) {
	v := newVisitor(t)
	tasks := &fakeTasks{count: 20}
	v.server.tasks = tasks
	for _, v.lang = range languages {
		for i := range 20 {
			_, page := v.call("GET /view/tasks?task="+strings.TrimPrefix(taskPath(i), "/tasks/"), nil)
			if strings.Contains(page, "<img") || strings.Contains(page, "/verify") != (i%10 != 0) {
				t.Errorf("task %d: %s", i, page)
			}
		}
	}
	v.lang = "en"
	_, page := v.call("POST "+taskPath(1)+"/verify", nil)
	if text := plainText(v.last(page)); !strings.Contains(text, "The proof is valid") ||
		!strings.Contains(text, "could forge it") {
		t.Errorf("verified: %s", text)
	}
	if code, file := v.call("GET "+taskPath(1)+"/proof", nil); code != 200 || file != "bundle" {
		t.Errorf("%d, %q", code, file)
	}
	tasks.bad = fmt.Errorf("%w: %s", client.ErrAttestation, hostile)
	code, file := v.call("GET "+taskPath(1)+"/proof", nil)
	if code != http.StatusConflict || strings.Contains(file, "<img") {
		t.Errorf("no proof: %d, %s", code, file)
	}
	for _, what := range []string{
		"GET /view/tasks?task=x", "POST /tasks/x/verify", "POST /tasks/x/remove",
	} {
		if _, page := v.call(what, nil); !strings.Contains(page, `role="alert"`) {
			t.Errorf("%s: %s", what, page)
		}
	}
}

// TestRerunTask checks the last step of a task that validators run again.
func TestRerunTask(t *testing.T) {
	all, err := readWords()
	if err != nil {
		t.Fatal(err)
	}
	for state, want := range map[cerberusv1.AttestationState]string{
		cerberusv1.AttestationState_ATTESTATION_STATE_PENDING:  "computing it again",
		cerberusv1.AttestationState_ATTESTATION_STATE_SETTLED:  "the same result",
		cerberusv1.AttestationState_ATTESTATION_STATE_REJECTED: "another result",
		cerberusv1.AttestationState_ATTESTATION_STATE_FAILED:   "Not settled",
	} {
		task := new(fakeTasks).task(1)
		task.Attestation = &cerberusv1.Attestation{State: state, ByRerun: true}
		var v taskView
		v.tell(all, "en", task, true)
		got := all.text("en", v.Steps[len(v.Steps)-1].Text)
		if !strings.Contains(got, want) || v.Proven || v.Proof != "rerun" {
			t.Errorf("%s: last step %q in %+v, want %q and no proof", state, got, v, want)
		}
	}
}

// TestTaskIsRemoved checks that the page lists signed deletions and silent nodes, even after the
// task is gone.
func TestTaskIsRemoved(t *testing.T) {
	v := newVisitor(t)
	tasks := &fakeTasks{count: 20, bad: errors.New("no node")}
	v.server.tasks = tasks
	if _, page := v.call("POST "+taskPath(1)+"/remove", nil); !strings.Contains(page, "no node") {
		t.Errorf("no node: %s", page)
	}
	tasks.bad = nil
	_, page := v.call("POST "+taskPath(1)+"/remove", nil)
	if strings.Contains(page, "/verify") {
		t.Errorf("there is something to verify while it is removed: %s", page)
	}
	v.last(page)
	_, page = v.call("GET /view/tasks?task="+strings.TrimPrefix(taskPath(1), "/tasks/"), nil)
	text := plainText(page)
	for _, want := range []string{
		"This task was removed", "0x01000000… <img src=x>",
		"encrypted question, encrypted answer Deleted",
		"0x02000000… not declared encrypted question No statement", "evaluation keys",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is not in %s", want, text)
		}
	}
	if strings.Contains(page, "<img") {
		t.Errorf("a region became markup: %s", page)
	}
}
