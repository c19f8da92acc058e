package ask

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/output"
	"github.com/cerberus-host/cerberus/cmd/internal/table/scoring"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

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

func (f *askFlags) add(env *cli.Env, c *cobra.Command) {
	env.AddWait(c)
	c.Flags().StringVar(&f.Key, "key", client.DefaultKey, "name of the secret key")
	env.AddRegions(c, &f.Regions)
	cli.AddGuestTime(c, &f.GuestTime)
	f.attest.Add(c, "", " (default: wait, or else rerun)")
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
	cli.AddSigner(c, &f.Signers)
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
				"author", "signer", "one-node", "controls", "no-long-blocks", "limit-key-use", "garbled",
			}, listOnly()...),
		},
	)
}

// defaultOut is the value of --out that --out-dir implies.
const defaultOut = "scores.csv"

// checkOutDir checks --out-dir. With that flag, --out is the pattern of the output's name.
func (f *askFlags) checkOutDir(c *cobra.Command) error {
	if !c.Flags().Changed("out-dir") {
		return nil
	}
	if f.outDir == "" {
		return usage.Errorf("--out-dir is empty; name a directory")
	}

	f.out = cmp.Or(f.out, defaultOut)
	if name := filepath.Base(f.out); name != f.out {
		return usage.Errorf("with --out-dir, --out takes a name without a directory, such as %s",
			display.Plain(name))
	}
	return nil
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

// outFlag returns the flag that has asked for an output file.
func (f *askFlags) outFlag() string {
	if f.outDir != "" {
		return "--out-dir"
	}
	return "--out"
}

// checkWhy refuses --why for a Brain or an output that would have no reasons.
func (f *askFlags) checkWhy(b *client.Brain) error {
	if !b.Sealed() && (f.sheet != "" || f.out != "") {
		return usage.Errorf("--why cannot be combined with --csv or --out for a public Brain")
	}
	return gateway.CanExplain(b)
}

// libraryFlags are the flags of ask that are for libraries only.
type libraryFlags struct {
	client.LibraryOptions

	answer cli.WriterFlags
}

func (f *libraryFlags) add(c *cobra.Command) {
	c.Flags().BoolVar(&f.NoDownload, "no-download", false,
		"always search on the nodes; never download the texts")
	c.Flags().BoolVar(&f.OneNode, "one-node", false,
		"accept one node's signature for a sealed Brain, list or library")
	f.answer.Add(c)
}

// libraryOnly returns the names of the flags that mean nothing to a Brain.
func libraryOnly() []string {
	return []string{"no-download", "answer-with", "model", "prompt-bytes", "answer-elsewhere"}
}

// brainOnly returns the names of the flags that mean nothing to a library.
func brainOnly() []string {
	return []string{
		"key", "region", "guest-time", "attest", "ignore", "decimal", "detach", "csv", "row",
		"allow-development-setup", "local", "column", "sheet", "strict", "signer",
	}
}

// listFlags are the flags of ask that are for sealed lists only.
type listFlags struct {
	record          string
	lines, noHeader bool
	threshold       int
}

func (f *listFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.record, "record", "",
		"keep a list's answers and proofs in this directory")
	c.Flags().BoolVar(&f.lines, "lines", false, "read one key of a list from each line of the file")
	c.Flags().BoolVar(&f.noHeader, "no-header", false, "name the columns of a list's keys by number")
	c.Flags().IntVar(&f.threshold, "threshold", 0,
		fmt.Sprintf("least similarity of a list's match, 1 to 100 (party: %d)", list.PartyThreshold))
}

// listOnly returns the names of the listFlags.
func listOnly() []string { return []string{"record", "lines", "no-header", "threshold"} }

// notForLists are the flags of ask that mean nothing to a list.
func notForLists() []string {
	return []string{
		"key", "region", "guest-time", "attest", "decimal", "together", "detach", "local",
		"allow-development-setup", "answer-with", "model", "prompt-bytes", "answer-elsewhere",
	}
}

// refuseFlags refuses flags that do not belong to what the name turned out to be.
func refuseFlags(c *cobra.Command, names []string, name, is, belong string) error {
	for _, flag := range names {
		if c.Flags().Changed(flag) {
			return usage.Errorf("%s is %s, but --%s applies only to %s", display.Plain(name), is, flag,
				belong)
		}
	}
	return nil
}

// scoringOptions returns the flags on which the run of a table depends.
func (f *askFlags) scoringOptions(env *cli.Env) scoring.Options {
	checks := f.OpenOptions
	checks.AllowDevelopmentSetup = env.AllowDevelopment

	return scoring.Options{
		Ref:       f.ref,
		Checks:    checks,
		Rows:      f.rows.RowOptions,
		Range:     f.row,
		Controls:  f.controls,
		Separator: f.sheet,
		Out:       f.out,
		OutDir:    f.outDir,
		Keep:      f.keep,
		KeepTypes: f.keepTypes,
	}
}
