package seal

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

const sealProveLong = `Prove answers a request from "cerberus seal challenge" with a certificate of your
model's scores. Use the --home that published the model.

The certificate hides the trees, but each row reveals as much as an answer, and
no quota applies. A dishonest key can test one guess about the model; if a key
fails, its requester is refused from then on. So answer only addresses that you
know. Certificates are experimental; see docs/score/check-a-vendor.md.`

// proveFlags are the flags of "seal prove".
type proveFlags struct {
	*cli.Env

	out, module string
	requester   abi.Address
	yes         bool
}

func newSealProve(env *cli.Env) *cobra.Command {
	f := &proveFlags{Env: env}
	c := &cobra.Command{
		Use: "prove REQUEST", Short: "Certify your model's scores for a client's rows (authors)",
		Long: sealProveLong, Example: "  cerberus seal prove risk.request",
		Args: cobra.ExactArgs(1), RunE: env.WithStore(f.run),
	}

	c.Flags().StringVarP(&f.out, "out", "o", "",
		"file of the certificate (default: beside the request)")
	c.Flags().StringVar(&f.module, "module", "",
		"your `NAME.wasm` of a replaced version, beside its model")
	c.Flags().Var(cli.AuthorFlag{Address: &f.requester}, "requester",
		"the expected requester (default: any with a quota)")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	return c
}

func (f *proveFlags) run(ctx context.Context, conn *cli.Conn, args []string) error {
	result := struct {
		File string `json:"file"`
		client.ProofJob
	}{File: cmp.Or(f.out, strings.TrimSuffix(args[0], ".request")+".certificate")}

	opts := client.ProveOptions{Confirm: func(job client.ProofJob) error {
		conn.Progress.Done()
		result.ProofJob = job
		return f.review(conn, job)
	}}

	request, err := userfile.Read(args[0], certificate.BytesMax)
	if err == nil && !certificate.IsRequest(request) {
		err = usage.Errorf("%s is not a file from `cerberus seal challenge`", display.Plain(args[0]))
	}

	err = cmp.Or(err, checkNew(result.File))
	if err == nil && f.module != "" {
		opts.Module, opts.Model, err = readSealed(f.module, "")
	}
	if err != nil {
		return err
	}

	file, err := conn.Prove(ctx, request, opts)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	if err := userfile.Create(result.File, file, 0o600); err != nil {
		return err
	} else if f.JSON {
		return f.PrintJSON(result)
	}

	return f.Printf("wrote %s (%s)\nSend it to the requester, who checks it with `cerberus verify`.\n",
		display.Plain(result.File), display.Kilobytes(int64(len(file))))
}

func (f *proveFlags) review(conn *cli.Conn, job client.ProofJob) error {
	if !f.requester.IsZero() && f.requester != job.Requester {
		return fmt.Errorf("%w: the request is from %s, not %s", client.ErrRefused, job.Requester,
			f.requester)
	} else if f.requester.IsZero() && !job.Customer && job.Requester != conn.Address() {
		return fmt.Errorf("%w: the request is from %s, which has no known quota for this version; if "+
			"you know that party, pass its address with --requester", client.ErrRefused, job.Requester)
	}
	text := fmt.Sprintf("certify %s of %s, version %s, for %s\n  earlier  %s for this requester\n"+
		"  work     %s, about %v of CPU time", display.Counted(len(job.Rows), "row"), job.Brain,
		display.Plain(job.Version),
		job.Requester, display.Counted(job.EarlierRows, "row"), display.Counted(job.Proofs, "proof"),
		time.Duration(job.CPUSeconds)*time.Second)
	return agree(f.Env, conn, f.yes, text)
}

// agree asks for confirmation of a text, or only shows it if yes is set. Long work follows, so a
// pipe gets the progress from then on.
func agree(env *cli.Env, conn *cli.Conn, yes bool, text string) error {
	if conn.Progress.Out == nil && !env.Quiet {
		conn.Progress.Log = env.Err
	}
	if !yes {
		return env.Confirm(text)
	} else if !env.Quiet {
		fmt.Fprintln(env.Err, text)
	}
	return nil
}

// checkNew reports, before a long computation, that a file exists or that its directory does not.
// It accepts the empty name.
func checkNew(name string) error {
	if _, err := os.Lstat(name); err == nil {
		return usage.Errorf("%s already exists: remove it, or choose another name", display.Plain(name))
	} else if _, err := os.Stat(filepath.Dir(filepath.Clean(name))); err != nil {
		return usage.Wrap(err)
	}
	return nil
}
