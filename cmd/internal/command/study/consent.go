package study

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study"
)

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

// consentAsPerson shows the consent text, asks the questions unless there are answers, and returns
// the answers if the person agrees.
func consentAsPerson(
	ctx context.Context, env *cli.Env, offer *party.Offer, answers map[string]string, yes bool,
) (map[string]string, error) {
	if answers == nil && yes {
		return nil, usage.Errorf("--yes needs at least one --answer, because a ballot cannot change; " +
			"--dry-run lists the questions")
	}
	if _, err := fmt.Fprint(env.Err, offer.Consent); err != nil {
		return nil, fmt.Errorf("write the consent: %w", err)
	}

	if answers == nil {
		answers = make(map[string]string)
		for _, q := range offer.Questions {
			choice, err := askQuestion(ctx, env, offer, q)
			if err != nil {
				return nil, err
			}
			answers[q.Name] = choice
		}
	}

	fmt.Fprintf(env.Err, "Your answers: %s.\n", describeAnswers(offer, answers))
	return answers, askConsent(ctx, env, "Contribute?", yes)
}

// askQuestion asks one question until it gets a valid choice.
func askQuestion(
	ctx context.Context, env *cli.Env, offer *party.Offer, q party.Question,
) (string, error) {
	for {
		fmt.Fprintf(env.Err, "%s [%s; Enter for %s] ", q.Text, strings.Join(q.Choices, ", "),
			study.NoAnswer)
		line, err := readUnbufferedLine(ctx, env.In)
		if err != nil || !cli.IsTerminal(env.In) {
			fmt.Fprintln(env.Err)
		}
		if errors.Is(err, io.EOF) {
			return "", usage.Errorf("the input ended before the answer to %s, so nothing was sent; "+
				"a script can answer with --answer %[1]s=CHOICE", q.Name)
		}
		if err != nil {
			return "", err
		}

		choice := strings.TrimSpace(line)
		invalid := offer.Check(map[string]string{q.Name: choice})
		if invalid == nil || !cli.IsTerminal(env.In) {
			return choice, invalid
		}

		fmt.Fprintln(env.Err, display.Plain(invalid.Error()))
	}
}

// readUnbufferedLine reads one line, and leaves the rest of the input for the next question.
func readUnbufferedLine(ctx context.Context, in io.Reader) (string, error) {
	const lineBytesMax = 1 << 10
	var line []byte
	done := make(chan error, 1)
	go func() {
		var b [1]byte
		for len(line) < lineBytesMax {
			if _, err := io.ReadFull(in, b[:]); err != nil || b[0] == '\n' {
				done <- err
				return
			}
			line = append(line, b[0])
		}
		done <- usage.Errorf("the answer is longer than %d bytes", lineBytesMax)
	}()

	select {
	case err := <-done:
		return string(line), err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func describeAnswers(offer *party.Offer, answers map[string]string) string {
	texts := make([]string, len(offer.Questions))
	for i, q := range offer.Questions {
		texts[i] = q.Name + ": " + offer.Choice(q, answers[q.Name])
	}
	return strings.Join(texts, "; ")
}
