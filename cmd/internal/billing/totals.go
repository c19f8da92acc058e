package billing

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A group is a column by which questions can be totalled.
type group struct {
	name  string
	value func(*Question) string
}

func groups() Grouping {
	return Grouping{
		{"payer", func(q *Question) string { return q.Payer }},
		{"client", func(q *Question) string { return q.Client }},
		{"node", func(q *Question) string { return q.Node }},
		{"region", func(q *Question) string { return q.Region }},
		{"brain", func(q *Question) string { return q.Brain }},
		{"version", func(q *Question) string { return q.Version }},
		{"day", func(q *Question) string { return q.Ended[:min(len(q.Ended), len(time.DateOnly))] }},
		{"state", func(q *Question) string { return q.State }},
		{"reason", func(q *Question) string { return q.Reason }},
	}
}

// GroupNames returns the names that [ParseGrouping] accepts.
func GroupNames() []string { return groups().names() }

// A Grouping lists the columns in which the questions of one [Total] agree.
type Grouping []group

// ParseGrouping reads the names of columns.
func ParseGrouping(names []string) (Grouping, error) {
	var by Grouping
	for _, name := range names {
		i := slices.Index(GroupNames(), strings.TrimSpace(name))
		if i < 0 {
			return nil, usage.Errorf("cannot group by %.20q: choose %s",
				name, strings.Join(GroupNames(), ", "))
		}
		by = append(by, groups()[i])
	}
	return by, nil
}

// Heads returns the names of the columns of [Total.Cells].
func (by Grouping) Heads() []string {
	return append(by.names(), "questions", "done", "proven", "refunded", "work",
		"price", "to_miner", "to_validators", "to_owner", "to_fund", "rows")
}

func (by Grouping) names() []string {
	var names []string
	for _, g := range by {
		names = append(names, g.name)
	}
	return names
}

// key returns a question's values in the grouping's columns.
func (by Grouping) key(q *Question) []string {
	key := make([]string, len(by))
	for i, g := range by {
		key[i] = g.value(q)
	}
	return key
}

// A Total has the sums of a group of questions.
type Total struct {
	// Of has the values that the questions share, by the names of their columns.
	Of        map[string]string `json:"of"`
	Questions uint64            `json:"questions"`
	Done      uint64            `json:"done"`
	Proven    uint64            `json:"proven"`
	Refunded  uint64            `json:"refunded"`
	Work      uint64            `json:"work"`
	Shares
	// Rows counts the questions to seals that were paid for.
	Rows int64 `json:"rows"`

	key []string
}

// Totals adds up the questions of a month. The result is sorted by the grouping's columns, and is
// not nil.
func (e *Export) Totals(
	ctx context.Context, req *cerberusv1.ListReceiptsRequest, m Month, by Grouping,
) ([]*Total, error) {
	totals := []*Total{}
	found := make(map[string]*Total)
	err := e.Each(ctx, req, m.Begin, m.End, func(q *Question) error {
		key := by.key(q)
		id := strings.Join(key, "\x00")
		if found[id] == nil {
			found[id] = newTotal(by, key)
			totals = append(totals, found[id])
		}
		return found[id].add(q)
	})
	if err != nil {
		return nil, err
	}

	slices.SortFunc(totals, func(a, b *Total) int { return slices.Compare(a.key, b.key) })
	return totals, nil
}

func newTotal(by Grouping, key []string) *Total {
	t := &Total{Of: make(map[string]string), key: key}
	for i, g := range by {
		t.Of[g.name] = key[i]
	}
	for _, sum := range t.All() {
		*sum = "0"
	}
	return t
}

func (t *Total) add(q *Question) error {
	if q.State != StateCorrected {
		t.Questions++
	}
	if q.State == stateDone || q.State == StateCalls {
		t.Done++
	}
	if q.Proof == proofAccepted {
		t.Proven++
	}
	if q.Refunded {
		t.Refunded++
	}
	t.Rows += q.Rows

	t.Work += q.Work
	if t.Work < q.Work {
		return fmt.Errorf("the total work of %s overflows; use a finer grouping with --by",
			strings.Join(t.key, ", "))
	}

	for i, sum := range t.All() {
		if err := sum.Add(*q.All()[i]); err != nil {
			return err
		}
	}
	return nil
}

// Cells returns the total as a row of a [Sheet].
func (t *Total) Cells() []any {
	var cells []any
	for _, value := range t.key {
		cells = append(cells, value)
	}
	return append(cells, t.Questions, t.Done, t.Proven, t.Refunded, t.Work,
		t.Price, t.ToMiner, t.ToValidators, t.ToOwner, t.ToFund, t.Rows)
}
