package gateway

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// canShare reports whether a Brain can answer rows together, in a task or in a block.
func canShare(b *client.Brain) bool {
	return !b.Manifest().IsLanguage() && (!b.Sealed() || b.HasBlocks())
}

// NeedsTogether reports whether a Brain's rows share tasks or blocks with
// [client.RowOptions.Together], and only then.
func NeedsTogether(b *client.Brain) bool { return canShare(b) && (b.Sealed() || b.Price() != "") }

// A Saving compares a table with the same rows under [client.RowOptions.Together].
type Saving struct {
	Priced

	// Tasks is the number of tasks that the table takes, and Together the smaller one.
	Tasks, Together int
}

// NoteSaving calls note, which may be nil, if [client.RowOptions.Together] would save some of a
// table's tasks, and the caller has not declined it.
func NoteSaving(
	ctx context.Context, b *client.Brain, table client.Stream, tasks int, note func(Saving) error,
) error {
	if note == nil || table.Together || table.Alone || tasks < 2 || b.Sealed() || !canShare(b) {
		return nil
	}

	table.Together = true
	together, err := b.StreamTasks(ctx, table)
	if err != nil || together >= tasks {
		return err
	}
	return note(Saving{Priced: priced(b), Tasks: tasks, Together: together})
}

// Text describes the saving in one line. option is the front end's name for Together.
func (s Saving) Text(option string) string {
	text := fmt.Sprintf("this table takes %d tasks; with %s it would take %d", s.Tasks, option,
		s.Together)
	if s.Price == "" {
		return text + ", with a larger stated error"
	}
	return fmt.Sprintf("%s, and cost %s units instead of %s", text, s.Cost(s.Together),
		s.Cost(s.Tasks))
}
