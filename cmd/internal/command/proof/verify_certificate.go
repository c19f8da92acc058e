package proof

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/auditfiles"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/quotes"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

// certificateFlags are the flags of "verify" for a certificate.
type certificateFlags struct {
	*cli.Env

	rows, scores string
	requester    abi.Address
	reading      cli.RowFlags
}

func (f *certificateFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.rows, "rows", "",
		"for a certificate, the challenged table, quotes or excerpt")
	c.Flags().StringVar(&f.scores, "scores", "",
		"for a certificate, the recorded scores of those rows")
	c.Flags().Var(cli.AuthorFlag{Address: &f.requester}, "requester",
		"for a certificate, its requester (default: you)")
	f.reading.AddReading(c)
}

// given reports whether the user expects a certificate. No other kind of file may pass for one.
func (f *certificateFlags) given() bool {
	return f.rows != "" || f.scores != "" || !f.requester.IsZero()
}

// run verifies the file that args names. author may be empty.
func (f *certificateFlags) run(c *cobra.Command, args []string, author string) error {
	var want abi.Address
	data, err := userfile.Read(args[0], certificate.BytesMax)
	switch {
	case err != nil:
		return err
	case certificate.IsRequest(data):
		return usage.Errorf("%s is a request; the vendor answers it with `cerberus seal prove`",
			display.Plain(args[0]))
	case quotes.Is(f.rows) && (f.scores != "" || f.reading.Given()):
		return usage.Errorf("%s is a directory or a quote, so --scores and the flags for reading tables "+
			"do not apply", display.Plain(f.rows))
	case !quotes.Is(f.rows) && (f.rows == "" || f.scores == ""):
		return usage.Errorf("a certificate is compared with your records: name them with --rows and " +
			"--scores, or name existing quotes of `cerberus serve --record` with --rows alone")
	case author != "" && (cli.AuthorFlag{Address: &want}).Set(author) != nil:
		return usage.Errorf("--author %.80q is not an address", author)
	}

	return f.WithStore(func(ctx context.Context, conn *cli.Conn, _ []string) error {
		comparison := auditfiles.Comparison{
			Rows: f.rows, Scores: f.scores, Reading: f.reading.RowOptions,
			Requester: f.requester, Author: want,
			OnRead: func() func() {
				conn.Progress.Step("read the table")
				return conn.Progress.Done
			},
		}

		v, err := comparison.Judge(ctx, conn.Client, data)
		conn.Progress.Done()
		if err != nil {
			return err
		}
		if v.Outdated {
			fmt.Fprintln(f.Err, "warning: this certificate is not for your last sample of this model")
		}
		for _, request := range v.Unanswered {
			fmt.Fprintln(f.Err, "warning:", audit.UnansweredWarning(request))
		}

		if f.JSON {
			for _, warning := range v.Warnings() {
				fmt.Fprintln(f.Err, "warning:", warning)
			}
			return cmp.Or(f.PrintJSON(v), v.Err())
		}

		for _, line := range v.Lines() {
			err = cmp.Or(err, f.Printf("%s\n", display.Plain(line)))
		}

		return cmp.Or(err, v.Err())
	})(c, args)
}
