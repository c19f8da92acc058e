package scoring

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
)

// heldRowsMax is the most rows that wait for the decision on the column "notices".
const heldRowsMax = 1000

// A csvSink writes CSV to a stream, in which the header cannot change once it is written.
type csvSink struct {
	run       *Run
	out       io.Writer
	separator rune
	onWritten func([]csvask.Answer) error

	// layout is nil if the answers decide all columns.
	layout *csvask.Layout
	// undecided reports that the layout gets the column "notices" only if an answer needs it.
	undecided bool
	// held has the answers that wait for one of those decisions.
	held []csvask.Answer
	// begun reports that the header is written.
	begun bool
}

// NewCSV returns a sink that writes CSV to out, and then passes the answers to onWritten.
// [Options.Separator] must not be empty.
//
// A short table has the columns "not given" and "notices" only if a row needs them.
func (r *Run) NewCSV(
	ctx context.Context, out io.Writer, onWritten func([]csvask.Answer) error,
) (Sink, error) {
	layout, fixed, err := r.layout(ctx, nil)
	if err != nil {
		return nil, err
	}

	s := &csvSink{run: r, out: out, separator: rune(r.options.Separator[0]), onWritten: onWritten}
	if !r.Table.Short {
		s.layout = &layout
	} else if fixed {
		s.layout = &layout
		s.dropUnusedColumns(ctx)
	}
	return s, nil
}

// dropUnusedColumns decides on the columns "not given" and "notices" in a pass over the rows.
func (s *csvSink) dropUnusedColumns(ctx context.Context) {
	brain := s.run.Brain
	l := s.layout
	l.NotGiven = false
	l.Notices = brain.Unchecked() || brain.ClientOnly() != nil

	for row, err := range s.run.selected() {
		if err != nil || l.NotGiven && l.Notices || ctx.Err() != nil {
			break
		}
		if row.Err != nil {
			continue
		}

		l.NotGiven = l.NotGiven || brain.NotGiven(row.Request) != nil
		l.Notices = l.Notices || len(row.Notices)+len(brain.Notices(row.Request)) > 0
	}

	// Only its answer shows that a label is open. A classifier's rows are therefore held, or get the
	// column if they are many.
	if !l.Notices && len(brain.Manifest().Answer.Labels) > 0 {
		s.undecided = s.run.Selection.Count <= heldRowsMax
		l.Notices = !s.undecided
	}
}

func (s *csvSink) Add(answers []csvask.Answer) error {
	if s.layout == nil || s.undecided {
		s.held = append(s.held, answers...)
		return nil
	}
	return errors.Join(s.write(answers), s.onWritten(answers))
}

func (s *csvSink) write(answers []csvask.Answer) error {
	var header []byte
	if !s.begun {
		s.begun = true
		header = s.layout.Header(s.separator)
	}

	if _, err := fmt.Fprintf(s.out, "%s%s", header, s.layout.Rows(answers, s.separator)); err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

func (s *csvSink) Finish(bool) error {
	if s.run.Brain.Sealed() && s.run.Table.Short {
		if err := s.addUnasked(); err != nil {
			return err
		}
	}

	if s.layout == nil {
		err := csvask.Write(s.out, s.run.Table.Rows, s.held, s.separator)
		return errors.Join(err, s.onWritten(s.held))
	}

	for _, a := range s.held {
		s.layout.Notices = s.layout.Notices || a.Result != nil && len(a.Notices) > 0
	}
	return errors.Join(s.write(s.held), s.onWritten(s.held))
}

// addUnasked lists the rows after the last answer as not asked.
func (s *csvSink) addUnasked() error {
	r := s.run
	done := r.Progress.Rows + r.gaps
	rest := gateway.Table{First: r.Selection.First + done, Count: r.Selection.Count - done}
	if rest.Count <= 0 {
		return nil
	}

	for row, err := range rest.Selected(r.Table.Rows) {
		if err != nil {
			break
		}
		if err := s.Add([]csvask.Answer{csvask.NotAsked(row)}); err != nil {
			return err
		}
	}
	return nil
}
