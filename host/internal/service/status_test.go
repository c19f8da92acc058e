package service

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/internal/page"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// sampleView is a state that has something of everything.
func sampleView(t *testing.T) *state.View {
	t.Helper()
	file, err := os.Open("../../../raftstore/state/testdata/formats/v3/state.bin")
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	s, err := state.Decode(file)
	if err != nil {
		t.Fatal(err)
	}
	return s.View()
}

// TestStatusCountsTasksOnce: every task is in one of the counts, and the open ones are those of
// the Brains.
func TestStatusCountsTasksOnce(t *testing.T) {
	view := sampleView(t)
	var got page.Status
	describe(view, nil, &got)
	tasks := view.Tasks(state.TaskFilter{}, state.TasksMax)
	open := 0
	for i := range tasks {
		if tasks[i].Open() {
			open++
		}
	}
	ofBrains := 0
	for _, b := range got.Brains {
		ofBrains += b.Open
	}
	n := got.Tasks
	if len(tasks) == 0 || n.Ended != len(tasks)-open || ofBrains != open ||
		n.Queued+n.Running+n.Proving+n.Judging != open {
		t.Errorf("%d tasks, %d of them open, are counted as %+v, and %d of the Brains", len(tasks),
			open, n, ofBrains)
	}
}

// sampleSource is the sample on the status page.
type sampleSource page.Status

func (s sampleSource) Status(context.Context) (page.Status, error) { return page.Status(s), nil }

// TestStatusPageHidesClients: everybody can read the page, so nothing on it may tell who asks
// what.
func TestStatusPageHidesClients(t *testing.T) {
	view := sampleView(t)
	var status page.Status
	describe(view, nil, &status)
	p, err := page.New(sampleSource(status), time.Now, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	w := httptest.NewRecorder()
	p.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/", http.NoBody))
	body := w.Body.String()
	for _, task := range view.Tasks(state.TaskFilter{}, state.TasksMax) {
		if !strings.Contains(body, task.ID.String()) {
			t.Errorf("task %s is not on the page", task.ID)
		}
		if _, isNode := view.Node(task.Client); !isNode && strings.Contains(body, task.Client.String()) {
			t.Errorf("the page names a client of task %s", task.ID)
		}
		for _, blob := range append(task.Inputs, task.Outputs...) {
			if strings.Contains(body, blob.Digest.String()) {
				t.Errorf("the page names a ciphertext of task %s", task.ID)
			}
		}
	}
}
