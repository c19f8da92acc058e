package chat

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

const chatCommands = "type a message, /more, /new or /quit"

// loop answers the lines of standard input. On a terminal it goes on after an error, and an
// interrupt ends only the answer.
func (t *conversation) loop(ctx context.Context) (err error) {
	defer func() { err = errors.Join(t.refused, err) }()

	terminal := t.terminal()
	t.progress.Done()
	if terminal {
		t.Note(chatCommands)
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(context.WithoutCancel(ctx), syscall.SIGTERM)
		defer stop()
	}

	lines, readErr := input.Lines(ctx, t.In)
	t.lines = lines
	encoding := ""
	for {
		if terminal {
			t.slot.Warm(ctx, t.source)
			fmt.Fprint(t.Err, "> ")
		}

		turn, stop := signal.NotifyContext(ctx, os.Interrupt)
		line := ingest.Line{Text: "/quit", Encoding: encoding}
		more := true
		select {
		case line, more = <-lines:
		case <-turn.Done():
		}

		if !more {
			stop()
			return *readErr
		}

		if line.Encoding != encoding {
			encoding = line.Encoding
			t.Note(encodingNotice(encoding))
		}

		quit, err := t.handle(turn, line.Text)
		interrupted := turn.Err() != nil
		stop()
		if quit || err != nil && (!terminal || ctx.Err() != nil) {
			return err
		}

		err = errors.Join(t.refused, err)
		if terminal && err != nil && !interrupted {
			fmt.Fprintf(t.Err, "cerberus: %v\n", err)
		}
		if terminal {
			t.refused = nil
		}
	}
}

// confirmTraffic states the traffic of a message. If ask is set and even the shortest answer
// exceeds --confirm-bytes, it returns an error unless the user agrees.
func (t *conversation) confirmTraffic(ctx context.Context, c client.ChatTraffic, ask bool) error {
	text := fmt.Sprintf("expected traffic: %s for %d prompt slots and the answer",
		display.Megabytes(c.Least), c.PromptSlots)
	if c.Most > c.Least {
		text += fmt.Sprintf(", or up to %s if the answer is long", display.Megabytes(c.Most))
	}

	t.progress.Done()
	if !ask || c.Least <= int64(t.flags.confirm) {
		t.Note(text)
		return nil
	}
	if t.lines == nil {
		t.lines, _ = input.Lines(ctx, t.In) // no answer is a no
	}

	fmt.Fprintf(t.Err, "%s. Continue? [y/N] ", text)
	select {
	case line := <-t.lines:
		if word := strings.ToLower(strings.TrimSpace(line.Text)); word == "y" || word == "yes" {
			return nil
		}
		return fmt.Errorf("%w: you declined, so the message was not sent", client.ErrRefused)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// handle runs a command or answers a message.
func (t *conversation) handle(ctx context.Context, line string) (quit bool, err error) {
	word := strings.TrimSpace(line)
	name, isCommand := strings.CutPrefix(word, "/")
	isCommand = isCommand && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz") == ""
	switch {
	case word == "" || word == "/quit":
		return word != "", nil
	case word == "/help":
		t.Note(chatCommands)
		return false, nil
	case word == "/new" && t.flags.record != "" && len(t.record.Turns) > 0:
		return false, usage.Errorf("--record holds one conversation; quit, and start again with " +
			"another file")
	case word == "/new":
		t.restart()
		return false, nil
	// In a pipe, an answer that has ended must not change the calls.
	case word == "/more" && (len(t.record.Turns) == 0 || !t.cut && t.terminal()):
		return false, usage.Errorf("there is no cut answer to continue")
	case word == "/more":
		return false, t.answer(ctx, nil)
	case isCommand:
		return false, usage.Errorf("unknown command %.40s; %s", word, chatCommands)
	default:
		return false, t.answer(ctx, t.userMessages(line))
	}
}

func readPrompt(env *cli.Env, args []string) (string, error) {
	raw, err := input.ReadRequest(env.In, args)
	if err != nil {
		return "", err
	}

	text, legacy, err := input.DecodePrompt(raw)
	if err != nil {
		return "", err
	}
	if legacy != "" {
		env.Note(encodingNotice(legacy))
	}

	if strings.TrimSpace(text) == "" {
		return "", usage.Errorf("the prompt is empty")
	}
	return strings.TrimSuffix(text, "\n"), env.NoticeFile(args)
}

func encodingNotice(encoding string) string {
	return fmt.Sprintf("read the input as %s; if that is wrong, save it as UTF-8", encoding)
}
