package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// actFlags are the flags of the commands that do something with units or licences. They are signed
// with the client's own key, or shown for the owner of another address to sign.
type actFlags struct {
	from  string
	typed bool
}

func (f *actFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.from, "from", "",
		"address of the wallet that will sign (with --typed-data)")
	c.Flags().BoolVar(&f.typed, "typed-data", false,
		"only print the typed data for a wallet to sign; see \"cerberus account act\"")
}

// signer returns whose wallet signs; the zero address if the client's own key does.
func (f *actFlags) signer() (abi.Address, error) {
	switch {
	case f.typed && f.from == "":
		return abi.Address{}, usage.Errorf("--typed-data needs --from ADDRESS, the wallet that will sign")
	case !f.typed && f.from != "":
		return abi.Address{}, usage.Errorf("your key can sign only for its own address; for %.42s, add "+
			"--typed-data and sign the output in a wallet", f.from)
	case !f.typed:
		return abi.Address{}, nil
	}
	from, err := abi.ParseAddress(f.from)
	if err != nil {
		return from, usage.Wrap(err)
	}
	return from, nil
}

// act makes the body of a command that does something with units or licences. done prints what is
// new; nil stands for nothing.
func (env *Env) act(
	f *actFlags, what typed.What, done func(conn *Conn, r *cerberusv1.ActResponse) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, _ []string) error {
		from, err := f.signer()
		if err != nil {
			return err
		}
		return env.withClient(func(ctx context.Context, conn *Conn, _ []string) error {
			if !from.IsZero() {
				d, err := conn.TypedData(ctx, from, what)
				if err != nil {
					return err
				}
				text, err := d.JSON()
				if err != nil {
					return err
				}
				conn.progress.done()
				return env.printf("%s", text)
			}
			resp, err := conn.Act(ctx, what)
			if err != nil {
				return err
			}
			conn.progress.done()
			switch {
			case done == nil:
				return nil
			case env.JSON:
				return env.printAct(resp)
			}
			return done(conn, resp)
		})(c, nil)
	}
}

// acted is what the commands print as JSON when it is done.
type acted struct {
	// Brain is the number that was minted, Receipt that of the receipt, if units moved.
	Brain   uint32  `json:"brain,omitempty"`
	Receipt *uint64 `json:"receipt,omitempty"`
}

func (env *Env) printAct(r *cerberusv1.ActResponse) error {
	a := acted{Brain: r.GetBrain()}
	if r.Receipt != nil {
		a.Receipt = new(r.GetReceipt())
	}
	return env.printJSON(a)
}

// printReceiptLine says what was done, and which receipt tells of it.
func (env *Env) printReceiptLine(receipt uint64, format string, args ...any) error {
	if env.JSON {
		return env.printJSON(map[string]uint64{"receipt": receipt})
	}
	return env.printf("%s (receipt %d)\n", fmt.Sprintf(format, args...), receipt)
}
