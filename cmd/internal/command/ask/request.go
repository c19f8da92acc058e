package ask

import (
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
)

// openRequest opens the first of the arguments after the name, or else standard input. The caller
// must call done.
func openRequest(env *cli.Env, args []string) (_ input.Source, done func(), _ error) {
	if len(args) > 0 {
		return input.Open(args[0], env.In)
	}

	if cli.IsTerminal(env.In) {
		err := env.NoticeLine("type the request, then Enter and Ctrl-D (Windows: Ctrl-Z)")
		if err != nil {
			return input.Source{}, func() {}, err
		}
	}
	return input.Open("-", env.In)
}

// decodeRequest returns the bytes of a request in UTF-8, and says if they had a legacy encoding.
func decodeRequest(env *cli.Env, r input.Source, encoding string) ([]byte, error) {
	request, legacy, err := r.Decode(encoding)
	if err != nil || legacy == "" {
		return request, err
	}
	return request, env.NoticeLine(cli.EncodingLine(display.Plain(r.Name), legacy))
}

// noticeOneMessage warns if a file of several lines is not read as a conversation.
func noticeOneMessage(env *cli.Env, brain *client.Brain, r input.Source) error {
	if !input.ReadsConversations(brain) || !r.IsMultilineText() {
		return nil
	}
	return env.NoticeLine("warning: " + r.Name + " is read as one message; in a conversation, each " +
		`message begins with "Name: " or with WhatsApp's timestamp`)
}

// showPublic tells, before anything is sent, what will leave the machine in clear.
func showPublic(env *cli.Env, conn *cli.Conn, brain *client.Brain, request []byte) error {
	args, err := brain.PublicArguments(request)
	if err != nil {
		return fmt.Errorf("%w; `cerberus brains %s` shows an example", err, display.Plain(brain.Name()))
	}

	conn.Progress.Expect(env, brain)
	if env.Quiet || env.Brief() && len(args) == 0 {
		return nil
	}

	conn.Progress.Done()
	return noticePublic(env, args)
}

func noticePublic(env *cli.Env, args abi.Args) error {
	var pairs []string
	for _, a := range args {
		pairs = append(pairs, a.Name+"="+a.Value)
	}
	return env.NoticePlaintext(pairs)
}
