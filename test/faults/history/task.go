package history

// TaskView is the answer that shows a task; the zero value is that of a task that does not
// exist.
type TaskView struct {
	// ID is the cluster's name for the task.
	ID string
	// End is how it ended and with which result; empty while it has not.
	End string
	// Attempts is how often it was leased.
	Attempts uint32
}

// Cancelled is the End of a task that was cancelled.
const Cancelled = "cancelled"

func (TaskView) known() bool { return true }

// taskState is what is known of a task. The cluster works on it between requests, so that only
// what was seen binds what may be seen next.
type taskState struct {
	exists bool
	seen   TaskView
	// ended is whether it is known to have ended, although maybe not how.
	ended bool
}

// observe returns the state after somebody saw the task, or false if nobody could have.
func (t taskState) observe(a Answer) (taskState, bool) {
	v, heard := a.(TaskView)
	if !heard {
		return t, true
	}
	if v.ID == "" || !t.exists {
		return t, v.ID == "" && !t.exists
	}
	switch {
	case t.seen.ID != "" && v.ID != t.seen.ID, // two tasks of one submission
		v.Attempts < t.seen.Attempts,
		t.ended && v.End == "",
		t.seen.End != "" && v.End != t.seen.End: // it ended twice
		return t, false
	}
	t.seen, t.ended = v, v.End != ""
	return t, true
}

func (s state) observe(a Answer) (state, bool) {
	var ok bool
	s.task, ok = s.task.observe(a)
	return s, ok
}

// Submit submits a task; a repetition with the same key is the same task. The answer is
// [Yes] or a [TaskView].
type Submit struct{ Key string }

func (s Submit) object() string { return "task " + s.Key }

func (s Submit) apply(before state, a Answer) (state, bool) {
	before.task.exists = true
	return before.observe(a)
}

// Look asks for the task of a submission. The answer is a [TaskView].
type Look struct{ Key string }

func (l Look) object() string { return "task " + l.Key }

func (l Look) apply(before state, a Answer) (state, bool) {
	return before.observe(a)
}

// Cancel cancels a task. The answer is [Yes], or [No] if it had ended before.
type Cancel struct{ Key string }

func (c Cancel) object() string { return "task " + c.Key }

func (c Cancel) apply(before state, a Answer) (state, bool) {
	t := &before.task
	switch {
	case !a.known() && (!t.exists || t.ended):
		return before, true
	case a.known() && !t.exists:
		return before, false
	case a.known() && a == No:
		t.ended = true
		return before, true
	case t.ended && t.seen.End != "" && t.seen.End != Cancelled:
		return before, false
	}
	t.ended, t.seen.End = true, Cancelled
	return before, true
}
