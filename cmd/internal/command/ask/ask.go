package ask

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const askLong = `The request is encrypted on this machine. It is JSON, or plain text if the Brain
takes one text; "cerberus brains NAME" shows an example. Each row of a table or
message of a chat is a request. A library returns passages, and a list values.

--attest=wait verifies the proof first, later leaves that to "cerberus verify",
rerun recomputes the answer locally, and none trusts the node. For details, see
docs/score/command-line.md, docs/other-uses/search.md and docs/offer/seal.md.`

const askExample = `  cerberus ask risk @rows.csv --out scores.csv --author $AUTHOR  # sealed model
  cerberus ask sentiment "a joy from start to end"
  cerberus ask medical exam=heart age=67 sex=male
  cerberus ask handbook "who approves travel?"
  cerberus ask handbook @question.txt --answer-with http://localhost:11434 --model qwen3`

// New returns "cerberus ask".
func New(env *cli.Env) *cobra.Command {
	f := new(askFlags)
	c := &cobra.Command{
		Use: "ask (BRAIN[@sha256:DIGEST] | ./OFFER | LIBRARY | LIST) " +
			"[REQUEST | NAME=VALUE… | @FILE… | -]",
		Annotations:       cli.UsualFlags("out", "csv", "author", "max-price", "attest"),
		Short:             "Ask a Brain, a library or a list an encrypted question",
		Long:              askLong,
		Example:           askExample,
		Args:              cli.RequestArguments,
		ValidArgsFunction: env.CompleteBrains,
		RunE:              func(c *cobra.Command, args []string) error { return ask(env, c, args, f) },
	}

	f.add(env, c)
	return c
}

// ask asks a built module, or the Brain, list or library of that name.
func ask(env *cli.Env, c *cobra.Command, args []string, f *askFlags) (err error) {
	f.Attest, err = f.attest.Mode()
	if err != nil {
		return err
	}
	if f.why && f.detach {
		return usage.Errorf("--why cannot be combined with --detach")
	}
	if err := cmp.Or(cli.CheckSheet("csv", f.sheet), f.checkOutDir(c), f.checkOut()); err != nil {
		return err
	}

	f.Payment, err = f.pay.Payment()
	if err != nil {
		return err
	}

	write, err := f.library.answer.CheckedWriter(c.Context(), env)
	if err != nil {
		return err
	}
	defer cli.PaceHeap(c.Context())()

	request, done, err := openRequest(env, args[1:])
	defer done()
	if err == nil {
		request, err = request.Decompress(c.Context())
	}
	if err != nil {
		return err
	}

	_, absent := os.Stat(args[0])
	if strings.HasSuffix(args[0], ".wasm") && (f.local || absent == nil) {
		if err := cli.OneRequest(args); err != nil {
			return err
		}

		unusable := []string{"why", "out", "out-dir", "keep", "controls", "garbled", "signer"}
		err := refuseFlags(c, unusable, args[0], "a file", "registered Brains")
		if err == nil {
			request, err = request.Load()
		}
		if err != nil {
			return err
		}
		return askBuilt(env, c, args[0], request, f)
	}

	f.Author = f.author
	f.OneNode = f.library.OneNode
	conn, ref, err := connect(env, c, args[0], &f.OpenOptions)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()

	return askNamed(env, c, conn, append([]string{ref}, args[1:]...), request, f, write)
}

// connect returns a client of a ready node, and the reference that the first argument stands for.
// If that is an offer, it restricts opts to it.
func connect(
	env *cli.Env, c *cobra.Command, arg string, opts *client.OpenOptions,
) (_ *cli.Conn, ref string, _ error) {
	ctx := c.Context()
	if !offer.IsPath(arg) {
		if err := env.NoticeOfferName(arg); err != nil {
			return nil, "", err
		}

		conn, err := env.OpenReady(ctx)
		return conn, arg, err
	}

	file, err := env.ReadOffer(c, arg, opts)
	if err != nil {
		return nil, "", err
	}

	conn, err := env.Open(ctx)
	if err != nil {
		return nil, "", err
	}

	var warning string
	err = file.Check(conn)
	if err == nil {
		err = env.Await(ctx, conn)
	}
	if err == nil {
		warning, err = file.Accept(ctx, conn)
	}

	if warning != "" {
		conn.Progress.Done()
		fmt.Fprintln(env.Err, "warning:", warning)
	}
	if err != nil {
		return nil, "", errors.Join(err, conn.Shutdown(ctx))
	}
	return conn, file.Ref(), nil
}

// askNamed asks whatever the cluster has under the name args[0].
func askNamed(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, request input.Source, f *askFlags,
	write rag.Writer,
) error {
	f.ref = args[0]

	brain, err := env.OpenBrain(c.Context(), conn, f.ref, f.OpenOptions)
	if f.why {
		if gateway.IsList(err) || gateway.IsUnknownBrain(err) {
			return fmt.Errorf("--why applies only to Brains: %w", err)
		} else if err == nil {
			err = f.checkWhy(brain)
		}
	}

	if f.controls != nil && (err != nil || !brain.Sealed()) {
		return cmp.Or(err, usage.Errorf("--controls applies only to sealed Brains"))
	}
	if gateway.IsList(err) {
		return askList(env, c, conn, args, request, f)
	}

	if gateway.IsUnknownBrain(err) {
		if request.Parquet || f.out != "" || len(f.keep) > 0 || conn.Gateway.OnlyGarbles() {
			return err // No library takes those.
		}
		if request.Name != "" {
			var failed error
			request, failed = request.Load()
			if failed == nil {
				request.Bytes, failed = decodeRequest(env, request, f.rows.Encoding)
			}
			if failed != nil {
				return failed
			}
		}
		return askLibrary(env, c, conn, args, request, f, write, err)
	}

	if err != nil {
		return err
	}
	if err := refuseFlags(c, libraryOnly(), args[0], "a Brain", "libraries"); err != nil {
		return err
	}
	if err := refuseFlags(c, listOnly(), args[0], "a Brain", "sealed lists"); err != nil {
		return err
	}

	if !brain.Sealed() && f.OneNode {
		return usage.Errorf("%s is a public Brain, but --one-node applies only to seals and libraries",
			display.Plain(args[0]))
	}

	conn.Progress.Done() // notices about the request follow
	if text := garbledNotice(brain.GarbledBytes(), conn.Gateway.OnlyGarbles()); text != "" {
		if err := env.NoticeLine(text); err != nil {
			return err
		}
	}
	if err := env.NoticeFile(args[1:]); err != nil {
		return err
	}

	return askArguments(env, c, conn, brain, args[1:], request, f)
}
