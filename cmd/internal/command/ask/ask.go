package ask

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/library/rag"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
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

// askFlags are the flags of ask.
type askFlags struct {
	client.OpenOptions

	// ref is the first argument.
	ref     string
	attest  cli.AttestFlag
	rows    cli.RowFlags
	sheet   string
	row     string
	out     string
	outDir  string
	keep    []string
	detach  bool
	why     bool
	local   bool
	library libraryFlags
	pay     cli.PaymentFlags
	// author is the address that must have signed a seal; zero for the one of first use.
	author abi.Address
	list   listFlags
	// keepTypes gives the copied columns of a Parquet output their types in the input.
	keepTypes bool
	// controls names the files of known rows and of their scores.
	controls []string
}

func New(env *cli.Env) *cobra.Command {
	f := new(askFlags)
	c := &cobra.Command{
		Use:               "ask (BRAIN[@sha256:DIGEST] | LIBRARY | LIST) [REQUEST | NAME=VALUE… | @FILE… | -]",
		Annotations:       cli.UsualFlags("out", "csv", "author", "max-price", "attest"),
		Short:             "Ask a Brain, a library or a list an encrypted question",
		Long:              askLong,
		Example:           askExample,
		Args:              cli.RequestArguments,
		ValidArgsFunction: env.CompleteBrains,
		RunE:              func(c *cobra.Command, args []string) error { return ask(env, c, args, f) },
	}

	env.AddWait(c)
	c.Flags().StringVar(&f.Key, "key", client.DefaultKey, "name of the secret key")
	env.AddRegions(c, &f.Regions)
	cli.AddGuestTime(c, &f.GuestTime)
	f.attest.Add(c, "", " (default: wait if available)")
	f.rows.Add(c)
	c.Flags().BoolVar(&f.detach, "detach", false,
		"do not wait; get the answer with \"cerberus tasks result\"")
	c.Flags().BoolVar(&f.why, "why", false, "show the main reasons for the answer")
	c.Flags().BoolVar(&f.local, "local", false, "run a language Brain on this machine")
	c.Flags().StringVar(&f.sheet, "csv", "", "print rows and answers as CSV with this separator")
	c.Flags().Lookup("csv").NoOptDefVal = ","
	c.Flags().StringVar(&f.row, "row", "", "ask only this row or range, such as 3 or 1-100")
	c.Flags().StringVar(&f.out, "out", "", "write a table's answers to this file, or continue it")
	c.Flags().StringVar(&f.outDir, "out-dir", "",
		"like --out, to a file in `DIR` named after the input's content")
	c.Flags().StringSliceVar(&f.keep, "keep", nil, "columns to copy to --out, or to read from Parquet")
	c.Flags().BoolVar(&f.keepTypes, "keep-types", false, "keep column types from Parquet to Parquet")
	env.AddDevelopment(c)
	f.pay.Add(c)
	cli.AddOutsource(c, &f.Outsource)
	f.library.add(c)
	f.list.add(c)
	c.Flags().Var(cli.AuthorFlag{Address: &f.author}, "author",
		"address that must have signed the seal")
	c.Flags().StringSliceVar(&f.controls, "controls", nil,
		"hide known rows in a table and check them: `ROWS,SCORES`")
	cli.AddNoLongBlocks(c, &f.NoLongBlocks)
	cli.AddLimitKeyUse(c, &f.LimitKeyUse)
	cli.AddGarbled(c, &f.Garbled)
	cli.GroupFlags(c,
		cli.FlagGroup{
			Title: "Verification Flags", Names: []string{"allow-development-setup", "accept-new"},
		},
		cli.FlagGroup{Title: "Table Flags", Names: []string{
			"out", "out-dir", "keep", "keep-types", "row", "ignore", "column", "sheet", "encoding",
			"decimal", "strict",
		}},
		cli.FlagGroup{Title: "Library Flags", Names: libraryOnly()},
		cli.FlagGroup{
			Title: "Seal Flags (experimental)",
			Names: append([]string{
				"author", "one-node", "controls", "no-long-blocks", "limit-key-use", "garbled",
			}, listOnly()...),
		},
	)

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

		err := refuseFlags(c, []string{"why", "out", "out-dir", "keep", "controls", "garbled"},
			args[0], "a file", "registered Brains")
		if err == nil {
			request, err = request.Load()
		}
		if err != nil {
			return err
		}
		return askBuilt(env, c, args[0], request, f)
	}

	conn, err := env.OpenReady(c.Context())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(c.Context())) }()

	return askNamed(env, c, conn, args, request, f, write)
}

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

func (f *askFlags) checkOut() error {
	switch {
	case f.keepTypes && !strings.EqualFold(filepath.Ext(f.out), ".parquet"):
		return usage.Errorf("--keep-types needs a Parquet output, such as --out scores.parquet")
	case f.out == "":
		return nil
	case f.detach || f.local:
		return usage.Errorf("%s cannot be combined with --detach or --local", f.outFlag())
	}
	return output.CheckName(f.out)
}

// askNamed asks whatever the cluster has under the name args[0].
func askNamed(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, args []string, request input.Source, f *askFlags,
	write rag.Writer,
) error {
	f.ref, f.Author, f.OneNode = args[0], f.author, f.library.OneNode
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

	return askArgumentList(env, c, conn, brain, args[1:], request, f)
}

// askBrain asks about one request or about the rows of a table.
func askBrain(
	env *cli.Env, c *cobra.Command, conn *cli.Conn, brain *client.Brain, request input.Source,
	f *askFlags,
) error {
	language := brain.Manifest().IsLanguage()
	rows := c.Flags().Changed("row")
	if _, _, err := input.RowRange(f.row); rows && err != nil {
		return err
	}
	if f.local && !language {
		return usage.Errorf("--local applies only to language Brains, and %s is not one",
			display.Plain(brain.Name()))
	}

	if language && f.out == "" && (f.local || !rows && !isTable(brain, request)) {
		request, err := request.Load()
		if err != nil {
			return err
		}
		return askLanguage(env, c, conn, brain, request, f)
	}
	if rows || f.out != "" && request.Name != "" || isTable(brain, request) && !f.detach {
		return askFile(c.Context(), env, conn, brain, request, f)
	}

	if f.out != "" {
		return usage.Errorf("%s takes a table, such as @rows.csv", f.outFlag())
	}
	return askOnce(c.Context(), env, conn, brain, request, f)
}

// askOnce asks about one request, and prints the answer unless nobody waits for it.
func askOnce(
	ctx context.Context, env *cli.Env, conn *cli.Conn, brain *client.Brain, r input.Source,
	f *askFlags,
) error {
	if isTable(brain, r) {
		return usage.Errorf("--detach takes one request, but %s is a table", display.Plain(r.Name))
	} else if f.controls != nil {
		return usage.Errorf("--controls takes a table, such as @rows.csv")
	}
	if err := showPublic(env, conn, brain, r.Bytes); err != nil {
		return err
	}

	if f.detach {
		if _, saved := conn.Store.(*client.DirStore); !saved {
			return usage.Errorf(
				"--detach needs a private, writable --home for the key that decrypts the answer")
		}
		paying, err := conn.Gateway.Pay(ctx, brain, 1, nil)
		if err != nil {
			return err
		}
		return submit(ctx, env, conn, paying, r)
	}

	answer, err := conn.Gateway.Ask(ctx, gateway.Question{
		Name: f.ref, Module: brain.Module().String(), Request: r.Bytes,
	})
	if errors.Is(err, client.ErrNoAnswer) && brain.Price() != "" {
		return fmt.Errorf("%w; the question still costs %s units, because nodes must not notice a "+
			"refusal", err, display.Plain(brain.Price()))
	}
	if err != nil {
		return err
	}

	conn.Progress.Done()
	answer.Notices = slices.Concat(r.Notices, answer.Notices)
	if f.why {
		return printWithReasons(ctx, env, conn, answer, r.Bytes)
	}
	return printAnswer(env, answer)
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
