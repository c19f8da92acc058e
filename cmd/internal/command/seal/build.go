package seal

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/build"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
)

const buildLong = `Build encrypts tables (CSV, xlsx or JSON rows), or files with one key per
line, into NAME.list. It also reads hosts files and lines of HASH:COUNT. It
needs no node. FILE can be "-" for standard input.

A question must match every --key. Within one, "a,b" lists both columns, "a+b"
joins them, and "FILE:a" applies to one file. Its rule is inferred, or one of:
  party    names of persons and firms, also partial, misspelt or with a title
  date     dates in any common notation; a year matches its days
  account  compares only letters and digits, as in an IBAN
  phone    telephone numbers, with or without the country code
  domain   domains and their subdomains, also within URLs
  hash     hexadecimal digests
  exact    the same bytes
  text     ignores case, character width and repeated spaces
  digits   compares only the digits
  name     like text; also ignores accents, punctuation and word order
  alike    like name; also finds similar spellings, but fewer than party

The list's secret key stays in your --home, under the list's name. Rebuilds keep
it for 30 days, so that clients need not spend their quota on the same questions
again. After removing a member from the seal, rebuild with --new-key.`

// builder has the flags of "seal build".
type builder struct {
	env    *cli.Env
	config build.Config
	keys   []string
	lines  string
}

// builtList is the command's JSON output.
type builtList struct {
	File       string        `json:"file"`
	Bytes      int64         `json:"bytes"`
	Name       string        `json:"name"`
	Edition    uint64        `json:"edition"`
	Digest     string        `json:"digest"`
	Keys       []list.Column `json:"keys"`
	Values     []string      `json:"values"`
	ValueBytes int           `json:"value_bytes"`
	TableBytes int64         `json:"table_bytes"`
	Entries    int           `json:"entries"`
	Duplicates int           `json:"duplicates"`
	Skipped    int           `json:"skipped"`
	Truncated  int           `json:"truncated"`
	Crowded    int           `json:"crowded"`
	NewKey     bool          `json:"new_key"`
	KeyExpires string        `json:"key_expires"`
	Notices    []string      `json:"notices"`
	FirstKeys  [][]string    `json:"first_keys"`
	Found      int           `json:"found"`
}

func newBuild(env *cli.Env) *cobra.Command {
	b := &builder{env: env}
	c := &cobra.Command{
		Use:   "build FILE...",
		Short: "Build a sealed list from a table or from lines (experimental)",
		Long:  buildLong,
		Example: "  cerberus seal build watch.csv --key name --value reason\n" +
			"  cerberus seal build persons.xlsx --key first+last,aliases --key born\n" +
			"  cerberus seal build sdn.csv alt.csv --no-header --key sdn.csv:2,alt.csv:4\n" +
			"  cerberus seal build passwords.txt",
		Args: cobra.MinimumNArgs(1),
		RunE: func(c *cobra.Command, args []string) error { return b.run(c.Context(), args) },
	}

	f := c.Flags()
	o := &b.config
	f.StringArrayVar(&b.keys, "key", nil, "key column, as `COLUMN[=RULE]` (repeatable)")
	f.StringArrayVar(&o.Values, "value", nil, "`COLUMN` that a match reveals (repeatable)")
	f.StringVar(&b.lines, "lines", "", "read one key per line with this `RULE` (default: inferred)")
	f.Var(cli.ColumnsFlag{Columns: &o.Columns}, "column",
		"read a key or value from columns of other names")
	f.BoolVar(&o.NoHeader, "no-header", false, "name the columns by their numbers, from 1")
	f.StringArrayVar(&o.Empty, "empty", nil, "`TEXT` that marks an empty cell (repeatable)")
	f.StringVar(&o.Split, "split", "",
		"`CHARACTERS` between the keys in a cell (default: by the rule)")
	f.StringVar(&o.Title, "title", "", "public title of the list")
	f.StringVar(&o.Source, "source", "", "public note on the origin of the entries")
	f.StringVar(&o.Name, "name", "", "name of the list (default: the file's name)")
	f.StringVarP(&o.Out, "out", "o", "", "output file (default: NAME.list)")
	f.IntVar(&o.ValueBytes, "value-bytes", 0,
		"pad or truncate values to this length, at most 256 (default: the longest)")
	f.BoolVar(&o.SkipInvalid, "skip-invalid", false, "leave out invalid rows, such as empty keys")
	f.BoolVar(&o.NewKey, "new-key", false, "replace the list's secret key now")
	cli.AddFileFlags(c, &o.Encoding, &o.Sheet)
	return c
}

func (b *builder) run(ctx context.Context, paths []string) error {
	if err := b.complete(paths[0]); err != nil {
		return err
	}

	files := make([]build.File, len(paths))
	for i, path := range paths {
		file, done, err := build.Open(path, b.env.In)
		if err != nil {
			return err
		}
		defer done()

		if err := b.config.CheckFile(file); err != nil {
			return usage.Wrap(err)
		}
		files[i] = file
	}

	if err := b.config.Validate(); err != nil {
		return usage.Wrap(err)
	}

	p := cli.NewProgress(b.env)
	b.config.Progress = p.Steps
	b.config.Now = time.Now()
	built, err := build.Build(ctx, files, b.config)
	p.Done()
	if err != nil {
		return fmt.Errorf("build a list from %s: %w", strings.Join(paths, ", "), err)
	}
	return b.print(built)
}

// complete parses the flags and fills in their defaults.
func (b *builder) complete(path string) (err error) {
	o := &b.config
	for _, flag := range b.keys {
		c := list.Column{Name: flag}
		if at := strings.LastIndexByte(flag, '='); at >= 0 {
			c.Rule, err = list.ParseRule(flag[at+1:])
			if err != nil {
				return usage.Errorf("--key %.80q: %w", flag, err)
			}
			c.Name = flag[:at]
		}
		o.Keys = append(o.Keys, c)
	}

	if b.lines != "" {
		if len(o.Keys)+len(o.Values)+len(o.Columns) > 0 || o.Sheet != "" {
			return usage.Errorf("--lines reads no columns: leave out --key, --value, --column and --sheet")
		}
		o.Lines, err = list.ParseRule(b.lines)
		if err != nil {
			return usage.Errorf("--lines: %w", err)
		}
	}

	if err := ingest.CheckEncoding(o.Encoding); err != nil {
		return usage.Wrap(err)
	}
	if o.Name == "" && path == "-" {
		return usage.Errorf("a list from standard input needs --name")
	}

	o.Name = cmp.Or(o.Name, strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)))
	if !abi.ValidName(o.Name) {
		return usage.Errorf(
			"invalid list name %.80q: set --name to at most %d of the letters a to z and "+
				"A to Z, digits, \"_\", \"-\", \".\" and inner spaces", o.Name, abi.NameBytesMax)
	}

	o.Out = cmp.Or(o.Out, o.Name+list.FileExtension)
	o.Home, err = b.env.HomeDir()
	return err
}

func (b *builder) print(built *build.Built) error {
	h, out, expires := built.Header, b.config.Out, built.KeyExpires.UTC()
	if b.env.JSON {
		return b.env.PrintJSON(builtList{
			File: out, Bytes: built.Bytes, Name: h.Name, Edition: h.Edition, Digest: h.Digest().String(),
			Keys: h.Keys, Values: append([]string{}, h.Values...), ValueBytes: h.ValueBytes,
			TableBytes: h.TableBytes(), Entries: built.Entries, Duplicates: built.Duplicates,
			Skipped: built.Skipped, Truncated: built.Truncated, Crowded: built.Crowded,
			NewKey: built.NewKey, KeyExpires: expires.Format(time.RFC3339),
			Notices:   append([]string{}, built.Notices...),
			FirstKeys: built.FirstKeys, Found: built.Found,
		})
	}

	for _, notice := range built.Notices {
		if err := b.env.NoticeLine(notice); err != nil {
			return err
		}
	}

	summary := fmt.Sprintf("%d entries", built.Entries)
	if built.Entries == 1 {
		summary = "1 entry"
	}
	if built.Duplicates > 0 {
		summary += ", " + display.Counted(built.Duplicates, "duplicate") + " merged"
	}
	if built.Skipped > 0 {
		summary += ", " + display.Counted(built.Skipped, "invalid row") + " skipped"
	}

	values := "none"
	if len(h.Values) > 0 {
		values = fmt.Sprintf("%s (%s each)",
			strings.Join(h.Values, ", "), display.Counted(h.ValueBytes, "byte"))
	}

	secret := "unchanged"
	if built.NewKey {
		secret = "new"
	}

	rules := h.Rules()
	if n := h.KeysPerQuestion(); n > 1 {
		rules += fmt.Sprintf("; a key takes %d questions of a quota", n)
	}

	first := make([]string, len(built.FirstKeys))
	for i, key := range built.FirstKeys {
		first[i] = strings.Join(key, " | ")
	}

	return b.env.Printf("%s  edition %d; %s; %s\n  key     %s\n  first   %s\n  values  %s\n"+
		"  check   found %d of its own entries, as a sample\n"+
		"  secret  %s; rebuilds keep it until %s\nlet clients ask it: cerberus seal publish %q\n",
		display.Plain(out), h.Edition, summary, display.Megabytes(built.Bytes), display.Plain(rules),
		ingest.List(first), display.Plain(values), built.Found,
		secret, expires.Format(time.DateOnly), display.Plain(out))
}
