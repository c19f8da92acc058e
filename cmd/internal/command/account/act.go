package account

import (
	"context"
	"encoding/hex"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newAccountSend(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.Send)
	c := &cobra.Command{
		Use: "send ADDRESS AMOUNT", Short: "Send units to another account", Args: cobra.ExactArgs(2),
		Example: "  cerberus account send 0x00000000000000000000000000000000000000aa 12.5 --note rent",
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		what.To, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}

		what.Amount, err = cli.ParseTypedAmount(args[1])
		if err != nil {
			return err
		}
		if what.Amount == 0 {
			return usage.Errorf("the amount must be greater than 0")
		}
		if err := checkNote(what.Note); err != nil {
			return err
		}

		return env.Act(f, what, func(_ *cli.Conn, r *cerberusv1.ActResponse) error {
			return env.PrintReceiptLine(r.GetReceipt(), "%s has %s units more", what.To, what.Amount)
		})(c, args)
	}

	env.AddWait(c)
	c.Flags().StringVar(&what.Note, "note", "", "note to record in the receipt")
	f.Add(c)
	return c
}

const bondLong = `Bond sets how many of your units back a node. A node receives paid questions
only while its bond covers their price several times over; "cerberus network"
shows the factor. AMOUNT is the new total. An AMOUNT of 0 withdraws the bond,
except for what open questions still need.

The node must also name your account: start it with --account ADDRESS.`

func newAccountBond(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.SetBond)
	c := &cobra.Command{
		Use: "bond NODE AMOUNT", Short: "Set the bond of a node that works for you", Long: bondLong,
		Example: "  cerberus account bond 0x31…aa 5",
		Args:    cobra.ExactArgs(2), ValidArgsFunction: env.CompleteNodes,
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		what.Node, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}
		what.Amount, err = cli.ParseTypedAmount(args[1])
		if err != nil {
			return err
		}
		return env.Act(f, what, nil)(c, args)
	}

	env.AddWait(c)
	f.Add(c)
	return c
}

const allowLong = `Allow lets another key, such as that of an application, a browser or a
colleague, pay for questions from your account. It replaces any earlier
allowance for that key, and --monthly 0 revokes it. Months are in UTC.`

func newAccountAllow(env *cli.Env) *cobra.Command {
	f := new(cli.ActFlags)
	what := new(typed.Allow)
	var monthly, most, until string
	c := &cobra.Command{
		Use: "allow ADDRESS", Short: "Let another key pay for questions from your account",
		Long: allowLong,
		Args: cobra.ExactArgs(1),
		Example: "  cerberus account allow 0x00000000000000000000000000000000000000aa --monthly 200 " +
			"--max-price 0.10 --until 2027-12-31",
	}

	c.RunE = func(c *cobra.Command, args []string) (err error) {
		what.Spender, err = abi.ParseAddress(args[0])
		if err != nil {
			return usage.Wrap(err)
		}
		if monthly == "" {
			return usage.Errorf(
				"--monthly is required: give the monthly limit, or 0 to revoke the allowance")
		}

		what.Monthly, err = cli.ParseTypedAmount(monthly)
		if err != nil {
			return err
		}

		if what.Monthly > 0 {
			if err := allowTerms(what, most, until, time.Now()); err != nil {
				return err
			}
		}
		return env.Act(f, what, nil)(c, args)
	}

	env.AddWait(c)
	c.Flags().StringVar(&monthly, "monthly", "",
		"monthly limit in units (required); 0 revokes the allowance")
	c.Flags().StringVar(&most, "max-price", "",
		"maximum price per question (default: the monthly limit)")
	c.Flags().StringVar(&until, "until", "",
		"last valid day, such as 2027-12-31 (default: one year from now)")
	f.Add(c)
	return c
}

// allowTerms reads what goes with an allowance.
func allowTerms(what *typed.Allow, most, until string, now time.Time) (err error) {
	what.MaxPrice = what.Monthly
	if most != "" {
		what.MaxPrice, err = cli.ParseTypedAmount(most)
		if err != nil {
			return err
		}
	}

	end := now.AddDate(1, 0, 0).Truncate(time.Second)
	if until != "" {
		end, err = parseDay(until)
		if err != nil {
			return err
		}
	}
	if !end.After(now) {
		return usage.Errorf("--until %s is in the past", until)
	}

	what.Until = uint64(end.Unix())
	return nil
}

const actLong = `Act submits a transaction signed by a wallet. FILE is the output of a command
run with --typed-data, and --signature is the wallet's response to
eth_signTypedData_v4 for that data. The transaction is valid for one hour and
can be submitted once.`

func newAccountAct(env *cli.Env) *cobra.Command {
	var signature string
	c := &cobra.Command{
		Use: "act FILE", Aliases: []string{"submit"},
		Short: "Submit a transaction signed by a wallet",

		Long: actLong, Args: cobra.ExactArgs(1),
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
			resp, err := conn.ActSigned(ctx, d, sig)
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
