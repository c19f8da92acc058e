package ask

import (
	"cmp"
	"errors"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// askLibrary asks the library that args name; notBrain is why there is no Brain to ask.
func askLibrary(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, r input.Source, f *askFlags,
	write rag.Writer, notBrain error,
) error {
	// The other flags do not apply to a Brain that writes the answer.
	if err := env.SetGateway(conn, client.OpenOptions{Payment: f.Payment}); err != nil {
		return err
	}

	ctx := c.Context()
	var closeErr error
	question, misuse := libraryQuestion(c, args, r)
	q := gateway.Query{
		Library: args[0], Question: question, Options: f.library.LibraryOptions, Writer: write,
		OnWrite:       func() { conn.Progress.Event(client.Event{Phase: "writing the answer"}) },
		AfterLastCall: func() { closeErr = conn.Shutdown(ctx) },
	}

	if misuse != nil {
		if _, err := conn.Gateway.OpenLibrary(ctx, q); err != nil {
			return gateway.ExplainUnknownName(notBrain, err)
		}
		return misuse
	}

	found, err := conn.Gateway.Search(ctx, q)
	if found == nil {
		return gateway.ExplainUnknownName(notBrain, err)
	}

	err = errors.Join(err, closeErr)
	conn.Progress.Done()
	// The passages are printed even if the writer failed, since nodes would notice a retry.
	if env.JSON {
		return errors.Join(err, env.PrintJSON(found))
	}

	return errors.Join(err, printFound(env, found.Found, found.Answer, found.Learned),
		noticePrompt(env, found.Answer, len(found.Passages)))
}

// libraryQuestion returns the question of a command, or its usage error if args[0] is a library.
func libraryQuestion(c *cobra.Command, args []string, r input.Source) (string, error) {
	err := cmp.Or(
		refuseFlags(c, brainOnly(), args[0], "a library", "Brains"),
		refuseFlags(c, listOnly(), args[0], "a library", "sealed lists"),
		cli.OneRequest(args),
	)
	if err != nil {
		return "", err
	}

	question, err := ingest.Text(r.Bytes)
	if err != nil {
		return "", usage.Errorf("read the question: %w", err)
	}
	return strings.TrimSpace(question), nil
}
