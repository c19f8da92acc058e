package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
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

// addRegions adds the flag of the commands that ask.
func (g *globals) addRegions(c *cobra.Command, regions *[]string) {
	c.Flags().StringSliceVar(regions, "region", nil,
		"keep the task and its data in these declared regions")
	// It fails for a flag that is not there or has a completion already.
	_ = c.RegisterFlagCompletionFunc("region", g.completeRegions)
}

// addGuestTime adds the flag of the commands that ask.
func addGuestTime(c *cobra.Command, t *time.Duration) {
	c.Flags().DurationVar(t, "guest-time", 0, "set the time and gas budget of encode and decode")
}

// addNoLongBlocks adds the flag of the commands that ask sealed Brains about tables.
func addNoLongBlocks(c *cobra.Command, off *bool) {
	c.Flags().BoolVar(off, "no-long-blocks", false, "ask sealed trees only in slower, short blocks")
}

// addLimitKeyUse adds the flag of the commands that ask sealed Brains.
func addLimitKeyUse(c *cobra.Command, on *bool) {
	c.Flags().BoolVar(on, "limit-key-use", false, "decrypt at most 4,096 sealed scores with each key")
}

// askFlags are the flags of ask.
type askFlags struct {
	client.OpenOptions

	// ref is the first argument.
	ref     string
	attest  attestFlag
	rows    rowFlags
	sheet   string
	row     string
	out     string
	outDir  string
	keep    []string
	detach  bool
	why     bool
	local   bool
	library libraryFlags
	pay     paymentFlags
	// author is the address that must have signed a seal; zero for the one of first use.
	author abi.Address
	list   listFlags
	// keepTypes gives the copied columns of a Parquet output their types in the input.
	keepTypes bool
	// controls names the files of known rows and of their scores.
	controls []string
}

func newAsk(g *globals) *cobra.Command {
	f := new(askFlags)
	c := &cobra.Command{
		Use:               "ask (BRAIN[@sha256:DIGEST] | LIBRARY | LIST) [REQUEST | NAME=VALUE… | @FILE… | -]",
		Annotations:       usualFlags("out", "csv", "author", "max-price", "attest"),
		Short:             "Ask a Brain, a library or a list an encrypted question",
		Long:              askLong,
		Example:           askExample,
		Args:              askArguments,
		ValidArgsFunction: g.completeBrains,
		RunE:              func(c *cobra.Command, args []string) error { return g.ask(c, args, f) },
	}
	g.addWait(c)
	c.Flags().StringVar(&f.Key, "key", client.DefaultKey, "name of the secret key")
	g.addRegions(c, &f.Regions)
	addGuestTime(c, &f.GuestTime)
	f.attest.add(c, "", " (default: wait if available)")
	f.rows.add(c)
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
	g.addDevelopment(c)
	f.pay.add(c)
	addOutsource(c, &f.Outsource)
	f.library.add(c)
	f.list.add(c)
	c.Flags().Var(authorFlag{&f.author}, "author", "address that must have signed the seal")
	c.Flags().StringSliceVar(&f.controls, "controls", nil,
		"hide known rows in a table and check them: `ROWS,SCORES`")
	addNoLongBlocks(c, &f.NoLongBlocks)
	addLimitKeyUse(c, &f.LimitKeyUse)
	addGarbled(c, &f.Garbled)
	groupFlags(c,
		flagGroup{"Verification Flags", []string{"allow-development-setup", "accept-new"}},
		flagGroup{"Table Flags", []string{
			"out", "out-dir", "keep", "keep-types", "row", "ignore", "column", "sheet", "encoding",
			"decimal", "strict",
		}},
		flagGroup{"Library Flags", libraryOnly()},
		flagGroup{
			"Seal Flags (experimental)",
			append([]string{
				"author", "one-node", "controls", "no-long-blocks", "limit-key-use", "garbled",
			}, listOnly()...),
		},
	)
	return c
}

// askArguments takes a name and a request. More are mostly a question without quotes.
func askArguments(c *cobra.Command, args []string) error {
	if len(args) == 3 && c.Flags().Changed("csv") && len(args[2]) == 1 {
		return fmt.Errorf("--csv takes its separator after an equals sign: --csv=%q", args[2])
	}
	if len(args) > 2 && !severalArguments(args[1:]) {
		return oneRequest(args)
	}
	return cobra.MinimumNArgs(1)(c, args)
}

// oneRequest refuses more than one argument after the name.
func oneRequest(args []string) error {
	if len(args) > 2 {
		return usage.Errorf("the request was split into %d arguments; put it in quotes", len(args)-1)
	}
	return nil
}

// ask asks a built module, or the Brain, list or library of that name.
func (g *globals) ask(c *cobra.Command, args []string, f *askFlags) (err error) {
	if f.Attest, err = f.attest.mode(); err != nil {
		return err
	}
	if f.why && f.detach {
		return usage.Errorf("--why cannot be combined with --detach")
	}
	if err := cmp.Or(checkSheet("csv", f.sheet), f.checkOutDir(c), f.checkOut()); err != nil {
		return err
	}
	if f.Payment, err = f.pay.payment(); err != nil {
		return err
	}
	write, err := f.library.answer.checkedWriter(c.Context(), g)
	if err != nil {
		return err
	}
	defer paceHeap(c.Context())()
	request, done, err := g.openRequest(args[1:])
	defer done()
	if err == nil {
		request, err = request.Decompress(c.Context())
	}
	if err != nil {
		return err
	}
	_, absent := os.Stat(args[0])
	if strings.HasSuffix(args[0], ".wasm") && (f.local || absent == nil) {
		if err := oneRequest(args); err != nil {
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
		return g.askBuilt(c, args[0], request, f)
	}
	o, err := g.openReady(c.Context())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.close(c.Context())) }()
	return g.askNamed(c, o, args, request, f, write)
}

// openRequest opens the first of the arguments after the name, or else standard input. The caller
// must call done.
func (g *globals) openRequest(args []string) (_ input.Source, done func(), _ error) {
	if len(args) > 0 {
		return input.Open(args[0], g.in)
	}

	if isTerminal(g.in) {
		err := g.noticeLine("type the request, then Enter and Ctrl-D (Windows: Ctrl-Z)")
		if err != nil {
			return input.Source{}, func() {}, err
		}
	}
	return input.Open("-", g.in)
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
func (g *globals) askNamed(
	c *cobra.Command, o *opened, args []string, request input.Source, f *askFlags, write rag.Writer,
) error {
	f.ref, f.Author, f.OneNode = args[0], f.author, f.library.OneNode
	brain, err := g.openBrain(c.Context(), o, f.ref, f.OpenOptions)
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
		return g.askList(c, o, args, request, f)
	}
	if gateway.IsUnknownBrain(err) {
		if request.Parquet || f.out != "" || len(f.keep) > 0 || o.gateway.OnlyGarbles() {
			return err // No library takes those.
		}
		if request.Name != "" {
			var failed error
			if request, failed = request.Load(); failed == nil {
				request.Bytes, failed = g.decodeRequest(request, f.rows.Encoding)
			}
			if failed != nil {
				return failed
			}
		}
		return g.askLibrary(c, o, args, request, f, write, err)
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
	o.progress.done() // notices about the request follow
	if text := garbledNotice(brain.GarbledBytes(), o.gateway.OnlyGarbles()); text != "" {
		if err := g.noticeLine(text); err != nil {
			return err
		}
	}
	if err := g.noticeFile(args[1:]); err != nil {
		return err
	}
	return g.askArgumentList(c, o, brain, args[1:], request, f)
}

// askBrain asks about one request or about the rows of a table.
func (g *globals) askBrain(
	c *cobra.Command, o *opened, brain *client.Brain, request input.Source, f *askFlags,
) error {
	language, rows := brain.Manifest().IsLanguage(), c.Flags().Changed("row")
	if _, _, err := input.RowRange(f.row); rows && err != nil {
		return err
	}
	if f.local && !language {
		return usage.Errorf("--local applies only to language Brains, and %s is not one", display.Plain(brain.Name()))
	}
	if language && f.out == "" && (f.local || !rows && !isTable(brain, request)) {
		request, err := request.Load()
		if err != nil {
			return err
		}
		return g.askLanguage(c, o, brain, request, f)
	}
	if rows || f.out != "" && request.Name != "" || isTable(brain, request) && !f.detach {
		return g.askFile(c.Context(), o, brain, request, f)
	}
	if f.out != "" {
		return usage.Errorf("%s takes a table, such as @rows.csv", f.outFlag())
	}
	return g.askOnce(c.Context(), o, brain, request, f)
}

// askOnce asks about one request, and prints the answer unless nobody waits for it.
func (g *globals) askOnce(
	ctx context.Context, o *opened, brain *client.Brain, r input.Source, f *askFlags,
) error {
	if isTable(brain, r) {
		return usage.Errorf("--detach takes one request, but %s is a table", display.Plain(r.Name))
	} else if f.controls != nil {
		return usage.Errorf("--controls takes a table, such as @rows.csv")
	}
	if err := g.showPublic(o, brain, r.Bytes); err != nil {
		return err
	}
	if f.detach {
		if _, saved := o.store.(*client.DirStore); !saved {
			return usage.Errorf("--detach needs a private, writable --home for the key that decrypts the answer")
		}
		paying, err := o.gateway.Pay(ctx, brain, 1, nil)
		if err != nil {
			return err
		}
		return g.submit(ctx, o, paying, r)
	}
	answer, err := o.gateway.Ask(ctx, gateway.Question{
		Name: f.ref, Module: brain.Module().String(), Request: r.Bytes,
	})
	if errors.Is(err, client.ErrNoAnswer) && brain.Price() != "" {
		return fmt.Errorf("%w; the question still costs %s units, because nodes must not notice a "+
			"refusal", err, display.Plain(brain.Price()))
	}
	if err != nil {
		return err
	}
	o.progress.done()
	answer.Notices = slices.Concat(r.Notices, answer.Notices)
	if f.why {
		return g.printWithReasons(ctx, o, answer, r.Bytes)
	}
	return g.printAnswer(answer)
}

// authorFlag is the value of --author.
type authorFlag struct{ address *abi.Address }

// Set implements pflag.Value.
func (f authorFlag) Set(text string) (err error) {
	if *f.address, err = abi.ParseAddress(text); err == nil && f.address.IsZero() {
		// In the client's options, zero means that no author was named.
		return errors.New("the zero address signs nothing; the author's `cerberus role whoami` " +
			"prints the address")
	}
	return err
}

// String implements pflag.Value.
func (authorFlag) String() string { return "" }

// Type implements pflag.Value.
func (authorFlag) Type() string { return "ADDRESS" }

// attestFlag is the flag of the commands that ask.
type attestFlag struct {
	word string
}

// add adds the flag with its value where it is not given; hint tells what an empty one means.
func (f *attestFlag) add(c *cobra.Command, value, hint string) {
	c.Flags().StringVar(&f.word, "attest", value,
		"how to check: wait, later, rerun or none"+hint)
	words := []cobra.Completion{
		string(client.AttestWait), string(client.AttestLater), string(client.AttestRerun),
		string(client.AttestNone),
	}
	// It fails for a flag that is not there or has a completion already.
	_ = c.RegisterFlagCompletionFunc("attest",
		cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
}

func (f *attestFlag) mode() (client.AttestMode, error) {
	if f.word == "" {
		return client.AttestDefault, nil
	}
	return client.ParseAttestMode(f.word)
}

// showPublic tells, before anything is sent, what will leave the machine in clear.
func (g *globals) showPublic(o *opened, brain *client.Brain, request []byte) error {
	args, err := brain.PublicArguments(request)
	if err != nil {
		return fmt.Errorf("%w; `cerberus brains %s` shows an example", err, display.Plain(brain.Name()))
	}
	o.progress.expect(g, brain)
	if g.quiet || g.brief() && len(args) == 0 {
		return nil
	}
	o.progress.done()
	return g.noticePublic(args)
}

func (g *globals) noticePublic(args abi.Args) error {
	var pairs []string
	for _, a := range args {
		pairs = append(pairs, a.Name+"="+a.Value)
	}
	return g.notice(pairs)
}

// notice tells on standard error what leaves the machine in clear.
func (g *globals) notice(what []string) error {
	text := "no part of the request is sent in plaintext"
	if len(what) > 0 {
		text = "sent in plaintext: " + strings.Join(what, ", ")
	}
	if _, err := fmt.Fprintln(g.err, text); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// noticeFile tells who asks about the name of a file that it is one.
func (g *globals) noticeFile(args []string) error {
	if len(args) == 0 || g.quiet || len(args[0]) > pathBytesMax {
		return nil
	}
	if info, err := os.Stat(args[0]); err != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // then it is a text
	}
	name := display.Plain(args[0])
	return g.noticeLine(fmt.Sprintf("%q is a file; to ask about its contents, use %s", name,
		display.ShellQuote("@"+name)))
}

// pathBytesMax bounds what is taken for the name of a file.
const pathBytesMax = 4096
