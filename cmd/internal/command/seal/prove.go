package seal

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/audit"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/seller"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/seal/certificate"
)

const proveLong = `Prove answers a request from "cerberus seal challenge" with a certificate of your
model's scores. Use the --home that published the model.

The certificate hides the trees, but each row reveals as much as an answer, and
no quota applies. A dishonest key can test one guess about the model; if a key
fails, its requester is refused from then on. So answer only addresses that you
know. Certificates are experimental; see docs/score/check-a-vendor.md.`

// prover has the flags of "seal prove".
type prover struct {
	*cli.Env

	out, module string
	requester   abi.Address
	yes         bool
}

func newProve(env *cli.Env) *cobra.Command {
	f := &prover{Env: env}
	c := &cobra.Command{
		Use: "prove REQUEST", Short: "Certify your model's scores for a client's rows (authors)",
		Long: proveLong, Example: "  cerberus seal prove risk.request",
		Args: cobra.ExactArgs(1), RunE: env.WithStore(f.run),
	}

	c.Flags().StringVarP(&f.out, "out", "o", "",
		"file of the certificate (default: beside the request)")
	c.Flags().StringVar(&f.module, "module", "",
		"your `NAME.wasm` that this home lacks, beside its model")
	c.Flags().Var(cli.AuthorFlag{Address: &f.requester}, "requester",
		"the expected requester (default: any with a quota)")
	c.Flags().BoolVar(&f.yes, "yes", false, "do not ask for confirmation")
	return c
}

func (f *prover) run(ctx context.Context, conn *cli.Conn, args []string) error {
	result := struct {
		File string `json:"file"`
		publish.ProofJob
	}{File: cmp.Or(f.out, strings.TrimSuffix(args[0], ".request")+".certificate")}

	opts := publish.ProveOptions{Confirm: func(job publish.ProofJob) error {
		conn.Progress.Done()
		result.ProofJob = job
		return f.review(conn, job)
	}}

	request, err := userfile.Read(args[0], certificate.BytesMax)
	if err != nil {
		return err
	}
	if !certificate.IsRequest(request) {
		return usage.Errorf("%s is not a file from `cerberus seal challenge`", display.Plain(args[0]))
	}
	if err := checkNew(result.File); err != nil {
		return err
	}

	if f.module != "" {
		opts.Module, opts.Model, err = seller.ReadBrain(f.module, "")
		if err != nil {
			return err
		}
	}

	file, err := publish.New(conn.Client).Prove(ctx, request, opts)
	conn.Progress.Done()
	if err != nil {
		return err
	}

	if err := userfile.Create(result.File, file, 0o600); err != nil {
		return err
	}

	if f.JSON {
		return f.PrintJSON(result)
	}
	return f.Printf("wrote %s (%s)\nSend it to the requester, who checks it with `cerberus verify`.\n",
		display.Plain(result.File), display.Kilobytes(int64(len(file))))
}

// review refuses an unknown requester, and asks the author to confirm the job.
func (f *prover) review(conn *cli.Conn, job publish.ProofJob) error {
	if err := audit.CheckRequester(job, conn.Address(), f.requester); err != nil {
		return err
	}

	text := fmt.Sprintf("certify %s of %s, version %s, for %s\n"+
		"  earlier  %s for this requester\n"+
		"  work     %s, about %v of CPU time",
		display.Counted(len(job.Rows), "row"), job.Brain, display.Plain(job.Version), job.Requester,
		display.Counted(job.EarlierRows, "row"),
		display.Counted(job.Proofs, "proof"), time.Duration(job.CPUSeconds)*time.Second)
	return agree(f.Env, conn, f.yes, text)
}
