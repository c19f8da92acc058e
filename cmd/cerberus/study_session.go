package main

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
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// withStudies makes a command's body that has a session with a ready node. Its progress is a line
// for each change, also in a pipe, because a study can wait for days.
func (g *globals) withStudies(
	body func(ctx context.Context, s *party.Session, args []string) error,
) func(*cobra.Command, []string) error {
	return g.withClient(func(ctx context.Context, o *opened, args []string) error {
		s, err := party.NewSession(o.Client, g.home)
		if err != nil {
			return err
		}
		o.progress.pause(true)
		o.progress.done()
		s.Progress = func(text string) { _ = g.noticeLine(text) } // the study goes on without it
		return body(ctx, s, args)
	})
}

// askConsent asks a question on standard error, and refuses unless the answer is yes. With yes, the
// value of --yes, it does not ask.
func (g *globals) askConsent(ctx context.Context, question string, yes bool) error {
	if yes {
		return nil
	}
	fmt.Fprintf(g.err, "%s [y/N] ", question)
	answer := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(io.LimitReader(g.in, 1<<10)).ReadString('\n') // no answer is a no
		answer <- line
	}()
	var line string
	select {
	case line = <-answer:
	case <-ctx.Done():
	}
	if !isTerminal(g.in) || !strings.HasSuffix(line, "\n") {
		fmt.Fprintln(g.err)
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
	c.Flags().StringVar(file, "names", "", "table with the address and name of each site that you know")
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
