package chores

import (
	"context"

	"github.com/cerberus-host/cerberus/host/internal/logbook"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// advanceStudies pays people, ends expired studies and deletes old ones, until no such work is due.
func (c *Chores) advanceStudies(ctx context.Context) error {
	for !c.logTimeAhead() { // studies would expire early
		due := false
		if err := c.Raft.ReadStale(func(v *state.View) error {
			due = v.StudiesDue(c.Time().UnixMilli())
			return nil
		}); err != nil || !due {
			return err
		}
		resp, err := logbook.ProposeOwn(ctx, c.Book, &raftlogv1.AdvanceStudies{Limit: state.BatchMax})
		if err != nil || resp.Count == 0 {
			return err
		}
	}
	return nil
}
