package chat

import (
	"errors"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/cli/models"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/openai"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const chatLong = `Chat asks a language model that cannot read the prompt. A node multiplies the
model's matrices with masked vectors; this machine checks every product and
computes the rest. Without a prompt, each line of standard input is a message:
/more continues an answer that was cut, /new starts over, and /quit ends.

The node learns how many blocks of 64 tokens a prompt and its answer take, so
the work goes on to the end of a block. With --strict it learns only the
prompt's bytes, in blocks, and --prompt-tokens hides those too. A prompt that
does not fit gets no answer. With --local no node sees any call, and with a
.wasm file from "cerberus brain import" none is needed. For details, see
docs/other-uses/chat.md.`

// chatGCPercent bounds the garbage of a conversation, relative to its live memory.
const chatGCPercent = 10

// New returns "cerberus chat".
func New(env *cli.Env) *cobra.Command {
	f := &chatFlags{confirm: 8 << 30}
	c := &cobra.Command{
		Use:         "chat BRAIN[@sha256:DIGEST] [PROMPT | @FILE | -]",
		Annotations: cli.UsualFlags("system", "max-tokens", "temperature", "strict", "serve"),
		Short:       "Talk to a language model that cannot read the prompt",
		Long:        chatLong,
		Example: "  cerberus chat smollm2 \"What is the capital of France?\"\n" +
			"  cerberus chat smollm2 --strict\n" +
			"  cerberus chat smollm2 --serve",
		Args:              cli.RequestArguments,
		ValidArgsFunction: env.CompleteBrains,
		RunE:              func(c *cobra.Command, args []string) error { return chat(env, c, args, f) },
	}

	f.add(env, c)
	return c
}

func chat(env *cli.Env, c *cobra.Command, args []string, f *chatFlags) (err error) {
	if err := f.check(c, args); err != nil {
		return err
	}

	prompt := ""
	if len(args) > 1 {
		prompt, err = readPrompt(env, args[1:])
		if err != nil {
			return err
		}
	}

	// Masks and tables fill the heap, and have no pointers to scan.
	debug.SetGCPercent(chatGCPercent)
	ctx := c.Context()
	held := new(heldOutput)
	defer func() { err = errors.Join(held.release(), err) }() // after the connections are closed

	conn, brain, err := models.Open(ctx, env, args[0], f.open, f.language.Local)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	if brain.Manifest().Task != abi.TaskChat {
		return usage.Errorf("Brain %s does not chat; use `cerberus ask %[1]s`",
			display.Plain(brain.Name()))
	}
	if err := models.NoticeCost(env, conn, brain, f.language); err != nil {
		return err
	}

	slot := conn.Gateway.ChatSlot()
	source := conn.Gateway.ChatSource(brain, f.language, nil)
	// A node that is not told of the end books the work by itself.
	defer func() { _ = slot.Close(ctx) }()

	if err := slot.Load(ctx, source); err != nil {
		return err
	}

	if f.serve {
		conn.Progress.Done()
		return serveChat(ctx, env, f.server, openai.Config{
			Slot: slot, Source: source, Name: brain.Name(), Defaults: f.answer,
		})
	}

	t := &conversation{
		Env: env, progress: conn.Progress, brain: brain, slot: slot, source: source, flags: f,
	}
	if err := t.begin(); err != nil {
		return err
	}
	if f.answer.Strict && !f.language.Local && (len(args) > 1 || !t.terminal()) {
		t.held = held
	}

	if len(args) > 1 {
		return t.once(ctx, prompt)
	}
	return t.loop(ctx)
}
