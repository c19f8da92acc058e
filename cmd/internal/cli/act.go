package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// ActFlags are the flags of the commands that move units or change licences. Such an act is signed
// with the client's own key, or printed for the wallet of another address to sign.
type ActFlags struct {
	from string
	// Typed is the value of --typed-data.
	Typed bool
}

// Add adds --from and --typed-data.
func (f *ActFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.from, "from", "",
		"address of the wallet that will sign (with --typed-data)")
	c.Flags().BoolVar(&f.Typed, "typed-data", false,
		"only print the typed data for a wallet to sign; see \"cerberus account act\"")
}

// Signer returns the address of the wallet that signs, or zero if the client's own key does.
func (f *ActFlags) Signer() (abi.Address, error) {
	switch {
	case f.Typed && f.from == "":
		return abi.Address{}, usage.Errorf("--typed-data needs --from ADDRESS, the wallet that will sign")
	case !f.Typed && f.from != "":
		return abi.Address{}, usage.Errorf("your key can sign only for its own address; for %.42s, add "+
			"--typed-data and sign the output in a wallet", f.from)
	case !f.Typed:
		return abi.Address{}, nil
	}

	from, err := abi.ParseAddress(f.from)
	if err != nil {
		return from, usage.Wrap(err)
	}
	return from, nil
}

// Act returns the body of a command that signs and sends an act, or only prints its typed data.
// done prints the result, except as JSON. If done is nil, no result is printed in either form.
func (env *Env) Act(
	f *ActFlags, what typed.What, done func(conn *Conn, r *cerberusv1.ActResponse) error,
) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, _ []string) error {
		from, err := f.Signer()
		if err != nil {
			return err
		}
		return env.WithClient(func(ctx context.Context, conn *Conn, _ []string) error {
			if !from.IsZero() {
				d, err := admin.New(conn.Client).TypedData(ctx, from, what)
				if err != nil {
					return err
				}

				text, err := d.JSON()
				if err != nil {
					return err
				}

				conn.Progress.Done()
				return env.Printf("%s", text)
			}

			resp, err := admin.New(conn.Client).Act(ctx, what)
			if err != nil {
				return err
			}

			conn.Progress.Done()
			switch {
			case done == nil:
				return nil
			case env.JSON:
				return env.PrintAct(resp)
			}

			return done(conn, resp)
		})(c, nil)
	}
}

// acted is the result of an act in JSON.
type acted struct {
	// Brain is the number that was minted, Receipt that of the receipt, if units moved.
	Brain   uint32  `json:"brain,omitempty"`
	Receipt *uint64 `json:"receipt,omitempty"`
}

// PrintAct prints the result of an act as JSON.
func (env *Env) PrintAct(r *cerberusv1.ActResponse) error {
	a := acted{Brain: r.GetBrain()}
	if r.Receipt != nil {
		a.Receipt = new(r.GetReceipt())
	}
	return env.PrintJSON(a)
}

// PrintReceiptLine prints what was done with the number of its receipt, or only that number as
// JSON.
func (env *Env) PrintReceiptLine(receipt uint64, format string, args ...any) error {
	if env.JSON {
		return env.PrintJSON(map[string]uint64{"receipt": receipt})
	}
	return env.Printf("%s (receipt %d)\n", fmt.Sprintf(format, args...), receipt)
}
