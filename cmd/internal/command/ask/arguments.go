package ask

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/picture"
)

// askArgumentList asks a Brain about its arguments: several files, values, or else the request
// first.
func askArgumentList(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, brain *client.Brain, args []string,
	first input.Source, f *askFlags,
) (err error) {
	// Blocks change no row's fields or price. Shared tasks do, so they need the flag, except for the
	// Brains of conversations, whose tables have always had them.
	if !c.Flags().Changed("together") {
		f.rows.Together = brain.HasBlocks() || !brain.Sealed() && readsConversations(brain)
	}

	switch {
	case len(args) > 1 && cli.Every(args, input.IsFile):
		return askFiles(c.Context(), env, conn, brain, args, f)
	case cli.Every(args, cli.IsValue) &&
		(len(args) > 1 || !takesText(brain) || namesCategory(brain, args[0])):
		first.Bytes, err = brain.ParseValues(args, f.rows.RowOptions)
	case first.Name == "" || f.row != "" || isTable(brain, first):
	case len(f.rows.Columns) > 0: // only a table has columns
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

// takesText reports whether a Brain takes plain text, in which an equals sign is just a character.
func takesText(brain *client.Brain) bool {
	_, err := brain.PublicArguments([]byte("a=b"))
	return err == nil
}

// namesCategory reports whether an argument NAME=VALUE names a field of categories. A Brain whose
// only input is such a field would otherwise take the whole argument for an unknown category.
func namesCategory(brain *client.Brain, arg string) bool {
	name, _, _ := strings.Cut(arg, "=")
	return slices.ContainsFunc(brain.Manifest().Request, func(f abi.Field) bool {
		return ingest.SameColumn(name, f.Name) && brain.About("").Inputs[f.Name].Categories != nil
	})
}

// decodeRequest converts a file in a legacy encoding to UTF-8. Other files stay as they are.
func decodeRequest(env *cli.Env, r input.Source, encoding string) ([]byte, error) {
	if picture.Is(r.Bytes) {
		return r.Bytes, nil
	}

	text, legacy, err := ingest.Decode(r.Bytes, encoding)
	if e, ok := errors.AsType[*ingest.InputError](err); ok && e.Code == ingest.CodeEncoding {
		return nil, usage.Errorf("%s: %w", display.Plain(r.Name), err)
	}
	if legacy == "" { // the request's check reports other errors, with the Brain's fields
		return r.Bytes, nil
	}
	return []byte(text), env.NoticeLine(cli.EncodingLine(display.Plain(r.Name), legacy))
}

// askFiles asks about each of several files, as about the rows of a table.
func askFiles(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, args []string, f *askFlags,
) error {
	if f.row != "" || f.local {
		return usage.Errorf("--row and --local take one file, not %d", len(args))
	} else if f.out != "" {
		return usage.Errorf("%s takes one table, not %d; give each its own command and %[1]s",
			f.outFlag(),
			len(args))
	}

	names := make([]string, len(args))
	for i, arg := range args {
		names[i] = strings.TrimPrefix(arg, "@")
	}

	table, err := brain.ReadFiles(names, func(name string) ([]byte, error) {
		r, err := input.ReadSource(env.In, []string{"@" + name})
		if err != nil {
			return nil, err
		}
		if isTable(brain, r) {
			return nil, usage.Errorf("%s is a table: ask about one table at a time", display.Plain(name))
		}
		r.Bytes, err = decodeRequest(env, r, f.rows.Encoding)
		return r.Bytes, cmp.Or(err, noticeOneMessage(env, brain, r))
	}, f.rows.RowOptions)
	if err != nil {
		return err
	}

	return askTable(ctx, env, conn, brain, &input.Table{Rows: table, Name: "the files", Short: true},
		f)
}
