package cli

import (
	"errors"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// AddWait adds --wait and --accept-new, for a command that waits for a node.
func (env *Env) AddWait(c *cobra.Command) {
	c.Flags().DurationVar(&env.Wait, "wait", time.Minute,
		"how long to wait for the node to be ready")
	env.AddAccept(c)
}

// AddAccept adds --accept-new, for a command that calls a node.
func (env *Env) AddAccept(c *cobra.Command) {
	c.Flags().BoolVar(&env.AcceptNew, "accept-new", false,
		"accept a Brain, node or cluster that changed since first use")
}

// AddStale adds --max-staleness, for a command that only reads the cluster's state.
func (env *Env) AddStale(c *cobra.Command) {
	c.Flags().DurationVar(&env.staleness, "max-staleness", 0,
		"accept state up to this old, even from a node without a leader (default: current state)")
}

// AddDevelopment adds --allow-development-setup, for a command that verifies attestations.
func (env *Env) AddDevelopment(c *cobra.Command) {
	c.Flags().BoolVar(&env.AllowDevelopment, "allow-development-setup", false,
		"accept proofs under an insecure development setup")
}

// AuthorFlag is the value of --author.
type AuthorFlag struct{ Address *abi.Address }

// Set implements pflag.Value.
func (f AuthorFlag) Set(text string) (err error) {
	*f.Address, err = abi.ParseAddress(text)
	if err == nil && f.Address.IsZero() {
		// In the client's options, zero means that no author was named.
		return errors.New("the zero address signs nothing; the author's `cerberus role whoami` " +
			"prints the address")
	}
	return err
}

// String implements pflag.Value.
func (AuthorFlag) String() string { return "" }

// Type implements pflag.Value.
func (AuthorFlag) Type() string { return "ADDRESS" }

// AddDecimal adds the flag --decimal.
func AddDecimal(c *cobra.Command, decimal *ingest.Decimal) {
	c.Flags().Var(decimalFlag{decimal}, "decimal", `decimal separator, "." or "," (default: detected)`)
}

// decimalFlag is the value of --decimal.
type decimalFlag struct{ decimal *ingest.Decimal }

func (decimalFlag) Type() string { return "string" }

func (f decimalFlag) String() string {
	if *f.decimal == 0 {
		return ""
	}
	return string(rune(*f.decimal))
}

func (f decimalFlag) Set(text string) error {
	switch text {
	case "":
		*f.decimal = 0
	case ".", ",":
		*f.decimal = ingest.Decimal(text[0])
	default:
		return errors.New(`use "." or ","`)
	}
	return nil
}

// CheckSheet refuses a separator of CSV that spreadsheets do not know. flag is the name of its
// flag.
func CheckSheet(flag, separator string) error {
	if !slices.Contains([]string{"", ",", ";", "\t"}, separator) {
		return usage.Errorf("--%s must be a comma, a semicolon (--%s=';') or a tab (--%s=$'\\t'), "+
			"not %.20q", flag, flag, flag, separator)
	}
	return nil
}

// ParseAmount reads units as people type them, and returns the one spelling that can be signed.
func ParseAmount(text string) (string, error) {
	a, err := billing.ReadAmount(text)
	if err != nil {
		return "", usage.Wrap(err)
	}
	return a.String(), nil
}

// ParseTypedAmount is like [ParseAmount], but returns a number.
func ParseTypedAmount(text string) (typed.Amount, error) {
	text, err := ParseAmount(text)
	if err != nil {
		return 0, err
	}
	return typed.ParseAmount(text)
}
