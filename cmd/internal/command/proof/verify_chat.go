package proof

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/language/record"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// verifyChat replays a recorded conversation on this machine.
func verifyChat(
	ctx context.Context, env *cli.Env, name string, data []byte, sources []client.Source,
) (err error) {
	chat, err := record.Parse(data)
	if err != nil {
		return usage.Errorf("%s: %w", display.Plain(name), err)
	}

	conn, err := env.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	brain, err := chat.Verify(ctx, conn.Client, sources...)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	if env.JSON {
		return env.PrintJSON(struct {
			Brain  string     `json:"brain"`
			Module abi.Digest `json:"module"`
			Turns  int        `json:"turns"`
		}{brain, chat.Module, len(chat.Turns)})
	}

	return env.Printf("replayed: Brain %s (%s) gives every recorded answer\n"+
		"  this does not show that the conversation took place\n", display.Plain(brain),
		chat.Module)
}
