package proof

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// anyAuthor warns of a quote that its holder could have signed under a seal of its own.
const anyAuthor = "Anybody can make a seal: compare the author, or require one with --author."

// A verifiedQuote is the result of "verify" for a quote.
type verifiedQuote struct {
	Brain   string        `json:"brain"`
	Version string        `json:"version"`
	Module  abi.Digest    `json:"module"`
	Author  abi.Address   `json:"author"`
	Signers []abi.Address `json:"signers"`
	Request any           `json:"request"`
	Result  quote.Result  `json:"result"`
	// Unsigned rests on the word of the quote's holder.
	Unsigned quote.Context `json:"unsigned"`
}

// runSignedQuote refuses any file but a quote, because no other would be checked for --signer.
func (f *verifyFlags) runSignedQuote(c *cobra.Command, args []string) error {
	data, err := userfile.Read(args[0], client.PackBytesMax)
	if err != nil {
		return err
	}
	if !quote.Is(data) || f.certificate.given() {
		return usage.Errorf("--signer applies only to a single quote from `cerberus serve --record`")
	}

	return f.runQuote(c, args, data)
}

// runQuote verifies a file of `cerberus serve --record`.
func (f *verifyFlags) runQuote(c *cobra.Command, args []string, data []byte) error {
	var author abi.Address
	if f.author != "" && (cli.AuthorFlag{Address: &author}).Set(f.author) != nil {
		return usage.Errorf("--author %.80q is not an address", f.author)
	}
	if f.voters != nil || f.checkpoints != nil || f.explain {
		return usage.Errorf("--voters, --checkpoint and --explain do not apply to a quote")
	}

	q, err := client.ParseQuote(data)
	if err != nil {
		return err
	}
	if !author.IsZero() && q.Author != author {
		return fmt.Errorf("%w: the quote is from a seal of %s, not of the author %s",
			client.ErrVerification, q.Author, author)
	}

	return f.WithStore(func(ctx context.Context, conn *cli.Conn, _ []string) error {
		v, err := f.verifyQuote(ctx, conn.Client, args[0], q)
		conn.Progress.Done()
		if err != nil {
			return err
		}
		if f.JSON {
			if author.IsZero() {
				fmt.Fprintln(f.Err, "warning:", anyAuthor)
			}
			return f.PrintJSON(v)
		}

		lines := v.lines()
		if author.IsZero() {
			lines = append(lines, anyAuthor)
		}
		for i, line := range lines {
			lines[i] = display.Plain(line)
		}
		return f.Printf("%s\n", strings.Join(lines, "\n"))
	})(c, args)
}

func (f *verifyFlags) verifyQuote(
	ctx context.Context, c *client.Client, file string, q *client.Quote,
) (*verifiedQuote, error) {
	var dirs []string
	if f.with != "" {
		dirs = append(dirs, f.with)
	}

	m, err := quotes.OpenModel(ctx, c, file, q, dirs...)
	if err != nil {
		return nil, err
	}

	signers, err := m.VerifyQuote(ctx, q)
	if err != nil {
		return nil, err
	}

	required := func(signer abi.Address) bool { return slices.Contains(f.signers, signer) }
	if f.signers != nil && !slices.ContainsFunc(signers, required) {
		return nil, fmt.Errorf("%w: no member that --signer names has signed the quote; its signers "+
			"are %s", client.ErrVerification, signers)
	}

	return &verifiedQuote{
		Brain: m.Name(), Version: m.Manifest().Version, Module: q.Module, Author: q.Author,
		Signers: signers, Request: q.Request, Result: q.Result, Unsigned: q.Context,
	}, nil
}

// lines describes the quote for people. The lines contain texts of the module and of the file.
func (v *verifiedQuote) lines() []string {
	lines := []string{
		fmt.Sprintf("verified: a signed answer of %s, version %s", v.Brain, v.Version),
		fmt.Sprintf("  row       %s", v.Request),
		"  result    " + describeResult(v.Result),
		"  module    " + v.Module.String(),
		"  author    " + v.Author.String(),
	}
	for _, signer := range v.Signers {
		lines = append(lines, "  signer    "+signer.String())
	}

	u := v.Unsigned
	unsigned := fmt.Sprintf("  unsigned  %s, index %d of call %q", u.Time.Format(time.RFC3339),
		u.Index, u.Call)
	for _, name := range slices.Sorted(maps.Keys(u.Identifiers)) {
		unsigned += fmt.Sprintf(", %q %q", name, u.Identifiers[name])
	}

	return append(lines, unsigned,
		"Only a certificate shows that this is the committed model's result.")
}

func describeResult(r quote.Result) string {
	switch r.Status {
	case quote.Damaged:
		return "none: the signed answer is damaged"
	case quote.Refused:
		return "none: the module refuses the row or its scores"
	case quote.Scored:
	}

	var parts []string
	for _, text := range []string{r.Label, r.Text} {
		if text != "" {
			parts = append(parts, fmt.Sprintf("%q", text))
		}
	}
	for _, name := range slices.Sorted(maps.Keys(r.Scores)) {
		parts = append(parts, fmt.Sprintf("%s %.7g", name, r.Scores[name]))
	}
	if len(r.Reasons) > 0 {
		parts = append(parts, fmt.Sprintf("reasons %q", r.Reasons))
	}
	return strings.Join(parts, "  ")
}
