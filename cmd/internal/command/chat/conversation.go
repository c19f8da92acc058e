package chat

import (
	"context"
	"errors"
	"fmt"
	"os/signal"
	"syscall"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/language/record"
	"github.com/cerberus-host/cerberus/internal/ingest"
)

// conversation is the state of the chat command.
type conversation struct {
	*cli.Env

	progress *cli.Progress
	brain    *client.Brain
	slot     *gateway.ChatSlot
	source   gateway.ChatSource
	flags    *chatFlags
	record   record.Record
	// last is set if no answer follows this one, and cut if the latest answer can be continued.
	last, cut bool
	// held is nil if answers are printed at once.
	held *heldOutput
	// refused joins the Brain's refusals. They do not end the conversation, which a node would see.
	refused error
	// lost counts the last turns, which have no answer because a message did not fit.
	lost int
	// lines has the lines of standard input, once they are being read.
	lines <-chan ingest.Line
	// used is the usage that has been reported.
	used client.LanguageUsage
}

// begin prepares for the first message.
func (t *conversation) begin() error {
	// A closed pipe must end the text, not the work, or the node would see when it closed.
	signal.Ignore(syscall.SIGPIPE)
	if name := t.flags.record; name != "" {
		if err := record.CheckNewFile(name); err != nil {
			return err
		}
	}

	t.restart()
	return nil
}

func (t *conversation) restart() {
	t.lost = 0
	t.record = record.Record{Version: record.Version, Module: t.brain.Module()}
}

// once answers a single prompt.
func (t *conversation) once(ctx context.Context, prompt string) error {
	t.last = true
	err := t.answer(ctx, t.userMessages(prompt))
	return errors.Join(t.refused, err)
}

// terminal reports whether a person types the messages.
func (t *conversation) terminal() bool { return cli.IsTerminal(t.In) }

func (t *conversation) userMessages(text string) []client.Message {
	var list []client.Message
	if len(t.record.Turns) == 0 && t.flags.system != "" {
		list = append(list, client.Message{Role: abi.RoleSystem, Content: t.flags.system})
	}
	return append(list, client.Message{Role: abi.RoleUser, Content: text})
}

// answer adds messages to the conversation and prints the answer. Without messages it continues the
// last answer.
func (t *conversation) answer(ctx context.Context, messages []client.Message) error {
	out := &chatOutput{out: t.Out, progress: t.progress}
	opts := t.flags.answer
	if !t.JSON && !opts.Strict {
		opts.OnText = out.write
	}

	var abort context.Context
	var stop context.CancelFunc
	if t.flags.language.Local {
		abort, stop = context.WithCancel(ctx)
		out.failed = stop // there is no node to hide a closed pipe from
	} else {
		abort, stop = out.muteOnInterrupt(ctx, t.Err)
	}
	defer stop()

	t.progress.Pause(true)
	started := time.Now()
	opts.OnTraffic = func(traffic client.ChatTraffic) error {
		asked := time.Now()
		err := t.confirmTraffic(ctx, traffic, t.terminal())
		started = started.Add(time.Since(asked))
		return err
	}

	reply, err := t.slot.Reply(client.WithEvents(ctx, out.event), gateway.ChatRequest{
		Source: t.source, Messages: append(t.record.Messages(), messages...), Options: opts, Abort: abort,
	})
	took := time.Since(started)
	t.progress.Pause(false)
	out.endLine()
	t.progress.Done()
	if err != nil && t.flags.language.Local && out.muted.Load() {
		return out.err
	}
	if err != nil {
		return err
	}

	t.addTurn(messages, reply.ChatReply)
	return errors.Join(ctx.Err(), t.held.add(func() (err error) {
		if opts.Strict && !t.JSON {
			out.write(reply.Text)
			out.endLine()
		}
		if reply.Refused == nil {
			err = t.report(reply.ChatReply, reply.Usage, took)
		}
		return errors.Join(err, out.err, t.save())
	}))
}

// addTurn adds an answer to the conversation. A person can go on without a message that did not
// fit. In a pipe it stays, so that the calls do not change, and no later message gets an answer.
func (t *conversation) addTurn(messages []client.Message, reply *client.ChatReply) {
	if t.lost == 0 {
		t.refused = errors.Join(t.refused, reply.Refused)
	}
	if t.terminal() && reply.Truncated {
		return
	}

	t.cut = reply.Cut
	if reply.Truncated {
		t.lost++
	}

	turn := record.Turn{Messages: messages, Options: reply.Options, Answer: reply.Text}
	turn.Options.PromptTokens = 0 // see record.Turn
	t.record.Turns = append(t.record.Turns, turn)
}

// report prints the facts about an answer, and with --json the answer too.
func (t *conversation) report(
	reply *client.ChatReply, now client.LanguageUsage, took time.Duration,
) error {
	before := t.used
	t.used = now
	for _, w := range now.Warnings[len(before.Warnings):] {
		fmt.Fprintf(t.Err, "warning: another node took over: %s\n", w)
	}

	brain := t.brain
	attestation := client.AttestationChecked
	if t.flags.language.Local {
		attestation = client.AttestationLocal
	}

	if t.JSON {
		return t.PrintJSON(struct {
			*client.ChatReply

			Brain       string               `json:"brain"`
			Module      abi.Digest           `json:"module"`
			Attestation string               `json:"attestation"`
			Seconds     float64              `json:"seconds"`
			Usage       client.LanguageUsage `json:"usage"`
		}{reply, brain.Name(), brain.Module(), attestation, took.Seconds(), now})
	}

	switch size := brain.Manifest().Inputs[0].Length; {
	case reply.Cut && reply.CachedTokens+reply.PromptTokens+reply.Tokens >= size:
		t.Note(fmt.Sprintf("  cut after %d tokens, at the end of the model's context", reply.Tokens))
	case reply.Cut && t.last:
		t.Note(fmt.Sprintf("  cut after %d tokens; raise --max-tokens for more", reply.Tokens))
	case reply.Cut:
		t.Note(fmt.Sprintf("  cut after %d tokens; /more continues", reply.Tokens))
	}

	if t.flags.language.Local {
		t.Note(fmt.Sprintf("  computed on this machine: %d tokens in %.1f s", reply.Tokens,
			took.Seconds()))
		return nil
	}

	t.Note(fmt.Sprintf("  checked: every product, on this machine\n"+
		"  %d tokens in %.1f s; the node saw %d slots for prompt and answer, and %s of traffic",
		reply.Tokens, took.Seconds(), reply.Slots,
		display.Megabytes(now.Sent+now.Received-before.Sent-before.Received)))

	if now.Amount != "" {
		t.Note(fmt.Sprintf("  price so far: %s units for %d blocks", now.Amount, now.Blocks))
	}
	return nil
}

// save writes the record, if there is to be one.
func (t *conversation) save() error {
	answered := t.record
	answered.Turns = answered.Turns[:len(answered.Turns)-t.lost]
	if t.flags.record == "" || len(answered.Turns) == 0 {
		return nil
	}
	return answered.WriteFile(t.flags.record)
}
