package account

import (
	"context"
	"encoding/hex"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const actLong = `Act submits a transaction signed by a wallet. FILE is the output of a command
run with --typed-data, and --signature is the wallet's response to
eth_signTypedData_v4 for that data. The transaction is valid for one hour and
can be submitted once.`

func newAct(env *cli.Env) *cobra.Command {
	var signature string
	c := &cobra.Command{
		Use: "act FILE", Aliases: []string{"submit"},
		Short: "Submit a transaction signed by a wallet",
		Long:  actLong, Args: cobra.ExactArgs(1),
		Example: "  cerberus account send 0x00000000000000000000000000000000000000aa 12.5 " +
			"--from 0x00000000000000000000000000000000000000bb --typed-data >send.json\n" +
			"  cerberus account act send.json --signature 0x…",
	}

	c.RunE = func(c *cobra.Command, args []string) error {
		sig, err := hex.DecodeString(strings.TrimPrefix(strings.TrimSpace(signature), "0x"))
		if err != nil || len(sig) != signatureBytes {
			return usage.Errorf("--signature must be the wallet's signature: 0x and %d hex digits",
				2*signatureBytes)
		}

		raw, err := userfile.Read(args[0], actBytesMax)
		if err != nil {
			return err
		}

		d, err := typed.ParseJSON(raw)
		if err != nil {
			return usage.Errorf("%s: %w", args[0], err)
		}

		return env.WithClient(func(ctx context.Context, conn *cli.Conn, _ []string) error {
			resp, err := admin.New(conn.Client).ActSigned(ctx, d, sig)
			if err != nil {
				return err
			}
			conn.Progress.Done()
			return printActed(env, d.From, resp)
		})(c, nil)
	}

	env.AddWait(c)
	c.Flags().StringVar(&signature, "signature", "",
		"signature returned by the wallet, in hex (required)")
	return c
}

const (
	signatureBytes = 65
	// actBytesMax bounds a file of typed data.
	actBytesMax = 1 << 16
)

func printActed(env *cli.Env, who abi.Address, r *cerberusv1.ActResponse) error {
	switch {
	case env.JSON:
		return env.PrintAct(r)
	case r.GetBrain() > 0:
		return env.Printf("Brain %d belongs to %s\n", r.GetBrain(), who)
	case r.Receipt != nil:
		return env.PrintReceiptLine(r.GetReceipt(), "done for %s", who)
	}
	return nil
}
