package study

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/addressbook"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// withStudies makes a command's body that has a session with a ready node. Its progress is a line
// for each change, also in a pipe, because a study can wait for days.
func withStudies(
	env *cli.Env, body func(ctx context.Context, s *party.Session, args []string) error,
) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		s, err := party.NewSession(conn.Client, env.Home)
		if err != nil {
			return err
		}
		conn.Progress.Pause(true)
		conn.Progress.Done()
		s.Progress = func(text string) { _ = env.NoticeLine(text) } // the study goes on without it
		return body(ctx, s, args)
	})
}

// askConsent asks a question on standard error, and refuses unless the answer is yes. With yes, the
// value of --yes, it does not ask.
func askConsent(ctx context.Context, env *cli.Env, question string, yes bool) error {
	if yes {
		return nil
	}

	fmt.Fprintf(env.Err, "%s [y/N] ", question)
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(io.LimitReader(env.In, 1<<10)).ReadString('\n') // no answer is a no
		answer <- line
	}()

	var line string
	select {
	case line = <-answer:
	case <-ctx.Done():
	}

	if !cli.IsTerminal(env.In) || !strings.HasSuffix(line, "\n") {
		fmt.Fprintln(env.Err)
	}

	switch word := strings.ToLower(strings.TrimSpace(line)); {
	case ctx.Err() != nil:
		return ctx.Err()
	case word == "y" || word == "yes":
		return nil
	case line == "":
		return fmt.Errorf("%w: there was no answer, so nothing was sent; a script can agree with --yes",
			client.ErrRefused)
	default:
		return fmt.Errorf("%w: you declined, so nothing was sent", client.ErrRefused)
	}
}

// addStudyNames adds the flag for the user's names of sites.
func addStudyNames(c *cobra.Command, file *string) {
	c.Flags().StringVar(file, "names", "",
		"table with the address and name of each site that you know")
}

// readStudyNames reads the file of --names. It returns nil without one.
func readStudyNames(file string) (known party.Names, err error) {
	if file == "" {
		return known, nil
	}

	list, err := addressbook.Read(file)
	if err != nil {
		return nil, err
	}

	known = make(party.Names, len(list))
	for text, name := range list {
		who, err := abi.ParseAddress(text)
		if err != nil {
			return nil, usage.Errorf("%s: %w", file, err)
		}
		known[who] = name
	}

	return known, nil
}
