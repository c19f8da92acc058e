package history_test

import (
	"strings"
	"testing"
	"time"

	h "github.com/cerberus-host/cerberus/test/faults/history"
)

// step is a request and its answer, one after the other, or a request that stays open.
type step struct {
	call   h.Call
	answer h.Answer
}

func check(t *testing.T, steps []step) error {
	t.Helper()
	now := time.Unix(1, 0)
	r := h.New(func() time.Time {
		now = now.Add(time.Millisecond)
		return now
	})
	for i, s := range steps {
		r.Begin(i, s.call)(s.answer)
	}
	sum, err := r.Check(time.Minute)
	if sum.Known+sum.Open+sum.Never != len(steps) {
		t.Errorf("%v of %d requests", sum, len(steps))
	}
	return err
}

func task(end string, attempts uint32) h.Answer {
	return h.TaskView{ID: "id", End: end, Attempts: attempts}
}

// steps makes a history of calls and answers in turns.
func steps(calls ...any) []step {
	var list []step
	for i := 0; i < len(calls); i += 2 {
		list = append(list, step{calls[i].(h.Call), calls[i+1].(h.Answer)})
	}
	return list
}

func TestHistories(t *testing.T) {
	none, other := h.TaskView{}, h.TaskView{ID: "other"}
	set, unset, get := h.Set{Flag: "f", To: true}, h.Set{Flag: "f"}, h.Get{Flag: "f"}
	submit, look, cancel := h.Submit{Key: "k"}, h.Look{Key: "k"}, h.Cancel{Key: "k"}
	for name, c := range map[string]struct {
		legal bool
		steps []step
	}{
		"a flag that was set":       {true, steps(set, h.Yes, get, h.Yes, unset, h.Yes, get, h.No)},
		"a flag that was lost":      {false, steps(set, h.Yes, get, h.No)},
		"flags apart":               {true, steps(set, h.Yes, h.Get{Flag: "g"}, h.No)},
		"a change out of nowhere":   {false, steps(get, h.Yes)},
		"a refusal without effect":  {true, steps(set, h.Never, get, h.No)},
		"a refusal with effect":     {false, steps(set, h.Never, get, h.Yes)},
		"an open request, late":     {true, steps(set, h.Unknown, get, h.No, get, h.Yes)},
		"an open request, undone":   {false, steps(set, h.Unknown, get, h.Yes, get, h.No)},
		"a task":                    {true, steps(submit, task("", 0), look, task("", 1), look, task("done", 1))},
		"a task submitted twice":    {true, steps(submit, task("", 0), submit, task("done", 1))},
		"one key for two tasks":     {false, steps(submit, task("", 0), submit, other)},
		"a task that was lost":      {false, steps(submit, task("", 0), look, none)},
		"a task of nobody":          {false, steps(look, none, look, task("", 0))},
		"a task that ends twice":    {false, steps(submit, task("done a", 1), look, task("done b", 2))},
		"a task that goes on":       {false, steps(submit, task("done", 1), look, task("", 1))},
		"attempts forgotten":        {false, steps(submit, task("", 2), look, task("", 1))},
		"a cancelled task":          {true, steps(submit, task("", 0), cancel, h.Yes, look, task(h.Cancelled, 0))},
		"a cancelled task with end": {false, steps(submit, task("", 0), cancel, h.Yes, look, task("done", 1))},
		"cancelled too late":        {true, steps(submit, task("", 0), cancel, h.No, look, task("done", 1))},
		"too late, and still going": {false, steps(submit, task("", 0), cancel, h.No, look, task("", 1))},
		"maybe submitted":           {true, steps(submit, h.Unknown, look, none, look, task("", 1))},
		"maybe cancelled":           {true, steps(submit, task("", 0), cancel, h.Unknown, look, task("done", 1))},
	} {
		err := check(t, c.steps)
		if c.legal != (err == nil) {
			t.Errorf("%s: %v", name, err)
		}
		if err != nil && !strings.Contains(err.Error(), ", client ") {
			t.Errorf("%s: the error does not show the history: %v", name, err)
		}
	}
}

// Requests at the same time may be answered in either order.
func TestConcurrentRequests(t *testing.T) {
	now := time.Unix(1, 0)
	r := h.New(func() time.Time {
		now = now.Add(time.Millisecond)
		return now
	})
	set := r.Begin(0, h.Set{Flag: "f", To: true})
	r.Begin(1, h.Get{Flag: "f"})(h.Yes)
	r.Begin(2, h.Get{Flag: "f"})(h.Yes)
	set(h.Yes)
	if _, err := r.Check(time.Minute); err != nil {
		t.Error(err)
	}
	late := r.Begin(1, h.Get{Flag: "f"})
	r.Begin(0, h.Set{Flag: "f", To: false})(h.Yes)
	late(h.No)
	r.Begin(2, h.Get{Flag: "f"})(h.Yes)
	if _, err := r.Check(time.Minute); err == nil {
		t.Error("an old value was served after a new one")
	}
}
