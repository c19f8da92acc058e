package ask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// askArguments asks a Brain about its arguments: several files, values, or else the request
// first.
func askArguments(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, brain *client.Brain, args []string,
	first input.Source, f *askFlags,
) (err error) {
	// Blocks change no row's fields or price. The shared tasks of a priced Brain do, so they need the
	// flag, except for conversations, whose tables have always had them.
	if !c.Flags().Changed("together") && (brain.Sealed() || input.ReadsConversations(brain)) {
		f.rows.Together = gateway.NeedsTogether(brain)
	}

	switch {
	case len(args) > 1 && input.AreFiles(args):
		return askFiles(c.Context(), env, conn, brain, args, f)
	case input.AreFieldsOf(brain, args):
		first.Bytes, err = brain.ParseValues(args, f.rows.RowOptions)
	case first.Name == "" || f.row != "" || first.IsTableFor(brain):
	case len(f.rows.Columns) > 0: // Only a table has columns.
		if f.local {
			return usage.Errorf("--local takes one request, but %s is a table", display.Plain(first.Name))
		}
		return askFile(c.Context(), env, conn, brain, first, f)
	default:
		first.Bytes, err = decodeRequest(env, first, f.rows.Encoding)
		err = cmp.Or(err, noticeOneMessage(env, brain, first))
	}
	if err != nil {
		return err
	}

	return askBrain(env, c, conn, brain, first, f)
}

// askBrain asks about one request or about the rows of a table.
func askBrain(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, brain *client.Brain, request input.Source,
	f *askFlags,
) error {
	language := brain.Manifest().IsLanguage()
	rows := c.Flags().Changed("row")
	if _, _, err := input.RowRange(f.row); rows && err != nil {
		return err
	}
	if f.local && !language {
		return usage.Errorf("--local applies only to language Brains, and %s is not one",
			display.Plain(brain.Name()))
	}

	if language && f.out == "" && (f.local || !rows && !request.IsTableFor(brain)) {
		request, err := request.Load()
		if err != nil {
			return err
		}
		return askLanguage(env, c, conn, brain, request, f)
	}
	if rows || f.out != "" && request.Name != "" || request.IsTableFor(brain) && !f.detach {
		return askFile(c.Context(), env, conn, brain, request, f)
	}

	if f.out != "" {
		return usage.Errorf("%s takes a table, such as @rows.csv", f.outFlag())
	}
	return askOnce(c.Context(), env, conn, brain, request, f)
}

// askOnce asks about one request, and prints the answer unless nobody waits for it.
func askOnce(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, r input.Source,
	f *askFlags,
) error {
	if r.IsTableFor(brain) {
		return usage.Errorf("--detach takes one request, but %s is a table", display.Plain(r.Name))
	} else if f.controls != nil {
		return usage.Errorf("--controls takes a table, such as @rows.csv")
	}
	if err := showPublic(env, conn, brain, r.Bytes); err != nil {
		return err
	}

	if f.detach {
		if _, saved := conn.Store.(*client.DirStore); !saved {
			return usage.Errorf(
				"--detach needs a private, writable --home for the key that decrypts the answer")
		}
		paying, err := conn.Gateway.Pay(ctx, brain, 1, nil)
		if err != nil {
			return err
		}
		return submit(ctx, env, conn, paying, r)
	}

	answer, err := conn.Gateway.Ask(ctx, gateway.Question{
		Name: f.ref, Module: brain.Module().String(), Request: r.Bytes,
	})
	if errors.Is(err, client.ErrNoAnswer) && brain.Price() != "" {
		return fmt.Errorf("%w; the question still costs %s units, because nodes must not notice a "+
			"refusal", err, display.Plain(brain.Price()))
	}
	if err != nil {
		return err
	}

	conn.Progress.Done()
	answer.Notices = slices.Concat(r.Notices, answer.Notices)
	if f.why {
		return printWithReasons(ctx, env, conn, answer, r.Bytes)
	}
	return printAnswer(env, answer)
}
