package replica

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

const (
	// costUntried is what a chunk is expected to take from a node that gave none yet: as long
	// as a node is faster, nobody else is asked.
	costUntried = time.Second
	// failuresMax is how often in a row a node may fail before it is not asked again.
	failuresMax = 6
	// backoffFirst is the pause before a node that failed is asked again; it doubles.
	backoffFirst = 100 * time.Millisecond
)

// source is a node that may give a blob's chunks.
type source struct {
	node abi.Address
	// cost is how long the next chunk is expected to take.
	cost     time.Duration
	failures int
	// lastFailure is when the last failure was seen: calls that began before it are part of
	// the same one.
	lastFailure time.Time
	// gone is why the node is not asked any more.
	gone error
}

// sources chooses whom to ask. It is safe for concurrent use.
type sources struct {
	mu   sync.Mutex
	list []*source
}

// newSources returns the nodes in order of preference; late ones are asked when the others
// fail.
func newSources(nodes, late []abi.Address) *sources {
	q := &sources{}
	for _, n := range nodes {
		q.list = append(q.list, &source{node: n, cost: costUntried})
	}
	for _, n := range late {
		q.list = append(q.list, &source{node: n, cost: 10 * costUntried})
	}
	return q
}

// pick returns the node from which a chunk comes soonest, and how long to wait before asking
// it. It returns [ErrUnavailable] when nobody is left.
func (q *sources) pick() (node abi.Address, wait time.Duration, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	var best *source
	var reasons []error
	for _, s := range q.list {
		switch {
		case s.gone != nil:
			reasons = append(reasons, s.gone)
		case best == nil || s.cost < best.cost:
			best = s
		}
	}
	if best == nil {
		return node, 0, fmt.Errorf("%w: %w", ErrUnavailable, joined(reasons))
	}
	if best.failures > 0 {
		wait = backoffFirst << (best.failures - 1)
	}
	return best.node, wait, nil
}

// reasonsMax bounds the reasons that one error gives.
const reasonsMax = 8

// joined is errors.Join on one line; no error is "nobody has it".
func joined(list []error) error {
	if len(list) == 0 {
		return errNobody
	}
	err := list[0]
	for _, next := range list[1:min(len(list), reasonsMax)] {
		err = fmt.Errorf("%w; %w", err, next)
	}
	if more := len(list) - reasonsMax; more > 0 {
		err = fmt.Errorf("%w; and %d more", err, more)
	}
	return err
}

var errNobody = errors.New("no other node has it")

func (q *sources) find(node abi.Address) *source {
	i := slices.IndexFunc(q.list, func(s *source) bool { return s.node == node })
	return q.list[i]
}

// gave notes that a node gave a chunk.
func (q *sources) gave(node abi.Address, took time.Duration) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.find(node)
	s.cost, s.failures = took, 0
}

// failed notes that a call which began at a time failed after another.
func (q *sources) failed(node abi.Address, began, ended time.Time, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s := q.find(node)
	if began.Before(s.lastFailure) {
		return
	}
	s.failures++
	s.lastFailure = ended
	s.cost = max(s.cost, costUntried) * 2
	if s.failures >= failuresMax {
		s.gone = sourceError(node, err)
	}
}

// ban leaves a node out for good.
func (q *sources) ban(node abi.Address, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.find(node).gone = sourceError(node, err)
}

// patience returns how long a node may take for a chunk: longer after failures, up to four
// times, so that a slow network is no reason to give up.
func (q *sources) patience(node abi.Address, first time.Duration) time.Duration {
	q.mu.Lock()
	defer q.mu.Unlock()
	return first << min(q.find(node).failures, 2)
}

// left returns the nodes that may still be asked.
func (q *sources) left() []abi.Address {
	q.mu.Lock()
	defer q.mu.Unlock()
	var nodes []abi.Address
	for _, s := range q.list {
		if s.gone == nil {
			nodes = append(nodes, s.node)
		}
	}
	return nodes
}
