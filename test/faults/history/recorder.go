package history

import (
	"fmt"
	"math"
	"strings"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"
)

// Call is one operation: a [Set], [Get], [Submit], [Look] or [Cancel].
type Call interface {
	// object names what the operation is about.
	object() string
	// apply returns the state after the operation, or false if its answer is wrong in the
	// state before. States are values that == compares.
	apply(before state, answer Answer) (state, bool)
}

// Answer is what a client heard: a [Verdict] or a [TaskView].
type Answer interface {
	// known is false if nothing was heard of a request that may have taken effect.
	known() bool
}

// Verdict is an answer without content.
type Verdict int

// What a client may hear.
const (
	// Unknown means that the request may take effect, at once, later or never.
	Unknown Verdict = iota
	// Never means that the request has no effect.
	Never
	// No means that a flag is not set, or that a task was not cancelled because it had ended.
	No
	// Yes means that a change was made, or that a flag is set.
	Yes
)

func (v Verdict) known() bool { return v == Yes || v == No }

// String implements fmt.Stringer.
func (v Verdict) String() string {
	switch v {
	case Never:
		return "never"
	case No:
		return "no"
	case Yes:
		return "yes"
	default:
		return "unknown"
	}
}

// state is of either kind of object.
type state struct {
	set  bool
	task taskState
}

// operation is a request and its answer. The times are since the start of the history.
type operation struct {
	client int
	call   Call
	answer Answer
	asked  time.Duration
	heard  time.Duration // forever if nothing was
}

const forever time.Duration = math.MaxInt64

// Recorder keeps a history. It is safe for concurrent use.
type Recorder struct {
	now   func() time.Time
	start time.Time

	mu  sync.Mutex
	ops []operation
}

// New returns an empty history. now is a clock that does not go back.
func New(now func() time.Time) *Recorder { return &Recorder{now: now, start: now()} }

// Begin records that a client makes a request, and returns the function that records the
// answer. Without an answer the request counts as [Unknown].
func (r *Recorder) Begin(client int, call Call) func(Answer) {
	r.mu.Lock()
	defer r.mu.Unlock()
	i := len(r.ops)
	r.ops = append(r.ops, operation{client, call, Unknown, r.now().Sub(r.start), forever})
	return func(a Answer) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.ops[i].answer = a
		if a.known() {
			r.ops[i].heard = r.now().Sub(r.start)
		}
	}
}

// Summary counts what a history holds.
type Summary struct {
	// Known are requests with an answer, Open those that may have taken effect, Never those
	// that had none.
	Known, Open, Never int
}

// String implements fmt.Stringer.
func (s Summary) String() string {
	return fmt.Sprintf("%d answers, %d open requests, %d without effect", s.Known, s.Open, s.Never)
}

// Check returns an error with the first object whose answers no order explains. It gives up
// on what takes longer than limit, and says so in the error, too.
func (r *Recorder) Check(limit time.Duration) (Summary, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var sum Summary
	objects := map[string][]operation{}
	var order []string
	for _, op := range r.ops {
		switch {
		case op.answer == Never:
			sum.Never++
			continue
		case op.answer.known():
			sum.Known++
		default:
			sum.Open++
		}
		name := op.call.object()
		if objects[name] == nil {
			order = append(order, name)
		}
		objects[name] = append(objects[name], op)
	}
	for _, name := range order {
		if result := check(objects[name], limit); result != porcupine.Ok {
			return sum, fmt.Errorf("%s: %s:%s", name, result, describe(objects[name]))
		}
	}
	return sum, nil
}

// check looks for an order of the operations on one object.
func check(ops []operation, limit time.Duration) porcupine.CheckResult {
	list := make([]porcupine.Operation, len(ops))
	for i, op := range ops {
		list[i] = porcupine.Operation{
			ClientId: op.client, Input: i, Call: int64(op.asked), Return: int64(op.heard),
		}
	}
	return porcupine.CheckOperationsTimeout(porcupine.Model{
		Init: func() any { return state{} },
		Step: func(before, input, _ any) (bool, any) {
			s, isState := before.(state)
			i, isIndex := input.(int)
			if !isState || !isIndex {
				return false, before
			}
			after, ok := ops[i].call.apply(s, ops[i].answer)
			return ok, after
		},
	}, list, limit)
}

// describe lists operations, one a line.
func describe(ops []operation) string {
	var s strings.Builder
	for _, op := range ops {
		end := "open"
		if op.heard != forever {
			end = op.heard.String()
		}
		fmt.Fprintf(&s, "\n  %s to %s, client %d: %T %+v: %+v", op.asked, end, op.client, op.call,
			op.call, op.answer)
	}
	return s.String()
}
