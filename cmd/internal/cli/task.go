package cli

import (
	"context"
	"encoding/hex"
	"errors"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// prefixTasksMax bounds the tasks that are searched for a prefix.
const prefixTasksMax = 10000

// taskPrefix matches the beginning of a task's id.
var taskPrefix = regexp.MustCompile(`^[0-9a-fA-F]{4,63}$`)

// findTask returns the only task whose id begins with prefix: one of the user's, or else, for an
// admin, one of any client.
func findTask(ctx context.Context, c *client.Client, prefix string) (abi.TaskID, error) {
	for _, all := range []bool{false, true} {
		tasks, more, err := ListTasks(ctx, c, all, prefixTasksMax)
		if all && errors.Is(err, client.ErrRefused) {
			break
		}
		if err != nil {
			return abi.TaskID{}, err
		}
		if more {
			return abi.TaskID{}, usage.Errorf("there are too many tasks to search for %s; use the whole id",
				prefix)
		}

		if id, found, err := matchTask(tasks, prefix); found || err != nil {
			return id, err
		}
	}
	return abi.TaskID{}, usage.Errorf("no task's id begins with %s; list yours with `cerberus tasks`",
		prefix)
}

// matchTask returns the task whose id begins with prefix, and an error if there are several.
func matchTask(tasks []*cerberusv1.Task, prefix string) (_ abi.TaskID, found bool, _ error) {
	var ids []string
	for _, t := range tasks {
		if id := hex.EncodeToString(t.GetId()); strings.HasPrefix(id, strings.ToLower(prefix)) {
			ids = append(ids, id)
		}
	}
	switch len(ids) {
	case 0:
		return abi.TaskID{}, false, nil
	case 1:
		id, err := abi.ParseTaskID(ids[0])
		return id, err == nil, err
	default:
		return abi.TaskID{}, false, usage.Errorf("%d tasks begin with %s, such as %s and %s; use more "+
			"digits", len(ids), prefix, ids[0], ids[1])
	}
}

// TaskDigitsShown is how much of a task's id the brief listing shows.
const TaskDigitsShown = 12

// WithTask makes the body of a command about one task. The argument is its id or a unique
// prefix, and is checked before a node is called.
func (env *Env) WithTask(
	body func(ctx context.Context, conn *Conn, id abi.TaskID) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		id, err := abi.ParseTaskID(args[0])
		isPrefix := taskPrefix.MatchString(args[0])
		if err != nil && !isPrefix {
			return usage.Errorf("%.80q is not a task's id, or at least its first 4 digits; list yours with "+
				"`cerberus tasks`", args[0])
		}

		return env.WithClient(func(ctx context.Context, conn *Conn, _ []string) (err error) {
			if isPrefix {
				id, err = findTask(ctx, conn.Client, args[0])
				if err != nil {
					return err
				}
			}
			return body(ctx, conn, id)
		})(c, nil)
	}
}

// ListTasks returns up to limit tasks, page by page, and whether there are more.
func ListTasks(
	ctx context.Context, c *client.Client, all bool, limit int,
) (list []*cerberusv1.Task, more bool, err error) {
	var before uint64
	for {
		page, next, err := c.TasksBefore(ctx, all, min(limit-len(list), client.TasksListedMax), before)
		if err != nil {
			return nil, false, err
		}
		list = append(list, page...)
		if next == 0 || len(list) >= limit {
			return list, next != 0, nil
		}
		before = next
	}
}
