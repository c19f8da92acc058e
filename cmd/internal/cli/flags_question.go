package cli

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// RequestArguments accepts a name, and then a request, several files or several values. Any other
// list of arguments is most likely a question that lacks its quotes.
func RequestArguments(c *cobra.Command, args []string) error {
	if len(args) == 3 && c.Flags().Changed("csv") && len(args[2]) == 1 {
		return fmt.Errorf("--csv takes its separator after an equals sign: --csv=%q", args[2])
	}

	if len(args) > 2 && !input.AreFiles(args[1:]) && !input.AreValues(args[1:]) {
		return OneRequest(args)
	}
	return cobra.MinimumNArgs(1)(c, args)
}

// OneRequest refuses more than one argument after the name.
func OneRequest(args []string) error {
	if len(args) > 2 {
		return usage.Errorf("the request was split into %d arguments; put it in quotes", len(args)-1)
	}
	return nil
}

// AddRegions adds --region, for a command that asks.
func (env *Env) AddRegions(c *cobra.Command, regions *[]string) {
	c.Flags().StringSliceVar(regions, "region", nil,
		"keep the task and its data in these declared regions")
	// It fails for a flag that is not there or has a completion already.
	_ = c.RegisterFlagCompletionFunc("region", env.completeRegions)
}

// AddGuestTime adds --guest-time, for a command that asks.
func AddGuestTime(c *cobra.Command, t *time.Duration) {
	c.Flags().DurationVar(t, "guest-time", 0, "set the time and gas budget of encode and decode")
}

// AddNoLongBlocks adds --no-long-blocks, for a command that asks sealed Brains about tables.
func AddNoLongBlocks(c *cobra.Command, off *bool) {
	c.Flags().BoolVar(off, "no-long-blocks", false, "ask sealed trees only in slower, short blocks")
}

// AddLimitKeyUse adds --limit-key-use, for a command that asks sealed Brains.
func AddLimitKeyUse(c *cobra.Command, on *bool) {
	c.Flags().BoolVar(on, "limit-key-use", false, "decrypt at most 4,096 sealed scores with each key")
}

// AddSigner adds --signer, for a command that asks sealed Brains.
func AddSigner(c *cobra.Command, signers *[]abi.Address) {
	c.Flags().Var(signerFlag{signers}, "signer", "member that must sign every answer; repeat for a choice")
}

// signerFlag is the value of --signer.
type signerFlag struct{ signers *[]abi.Address }

// Set implements pflag.Value. It refuses an empty value, so that an unset shell variable cannot
// drop the requirement.
func (f signerFlag) Set(text string) error {
	for part := range strings.SplitSeq(text, ",") {
		signer, err := abi.ParseAddress(part)
		if err == nil && signer.IsZero() {
			err = errors.New("the zero address signs nothing")
		}
		if err != nil {
			return fmt.Errorf("%w; `cerberus seal show NAME` lists the members", err)
		}
		*f.signers = append(*f.signers, signer)
	}
	return nil
}

// String implements pflag.Value.
func (signerFlag) String() string { return "" }

// Type implements pflag.Value.
func (signerFlag) Type() string { return "ADDRESS" }

// AttestFlag is the flag --attest.
type AttestFlag struct {
	// Word is the value as it was typed.
	Word string
}

// Add adds the flag with a default value. hint ends its description, and explains an empty default.
func (f *AttestFlag) Add(c *cobra.Command, value, hint string) {
	c.Flags().StringVar(&f.Word, "attest", value, "how to check: wait, later, rerun or none"+hint)
	words := []cobra.Completion{
		string(client.AttestWait), string(client.AttestLater), string(client.AttestRerun),
		string(client.AttestNone),
	}
	// It fails for a flag that is not there or has a completion already.
	_ = c.RegisterFlagCompletionFunc("attest",
		cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp))
}

// Mode checks the flag, and returns the mode that it names.
func (f *AttestFlag) Mode() (client.AttestMode, error) {
	if f.Word == "" {
		return client.AttestDefault, nil
	}
	return client.ParseAttestMode(f.Word)
}

// AddGarbled adds --garbled, for a command that asks sealed Brains.
func AddGarbled(c *cobra.Command, mode *client.GarbledMode) {
	c.Flags().Var(garbledFlag{mode}, "garbled", "use garbled rows: auto (default), always or never")

	modes := []cobra.Completion{
		string(client.GarbledAuto), string(client.GarbledAlways), string(client.GarbledNever),
	}
	// It fails only for a flag that is absent or has a completion already.
	_ = c.RegisterFlagCompletionFunc("garbled",
		cobra.FixedCompletions(modes, cobra.ShellCompDirectiveNoFileComp))
}

// garbledFlag is the value of --garbled.
type garbledFlag struct{ mode *client.GarbledMode }

// Set implements pflag.Value. It refuses an empty value, so that an unset shell variable cannot
// turn always into auto.
func (f garbledFlag) Set(text string) error {
	mode := client.GarbledMode(text)
	if mode == "" || mode.Check() != nil {
		return errors.New("must be auto, always or never")
	}

	*f.mode = mode
	return nil
}

// String implements pflag.Value.
func (f garbledFlag) String() string { return string(*f.mode) }

// Type implements pflag.Value.
func (garbledFlag) Type() string { return "WHEN" }

// AddOutsource adds --outsource, with which a client lets strangers work on its questions.
func AddOutsource(c *cobra.Command, outsource *bool) {
	c.Flags().BoolVar(outsource, "outsource", false,
		"let strangers' machines compute priced questions, still encrypted")
}

// PaymentFlags say who pays for questions, and at most how much.
type PaymentFlags struct{ most, payer string }

// Add adds --max-price and --payer.
func (f *PaymentFlags) Add(c *cobra.Command) {
	c.Flags().StringVar(&f.most, "max-price", "",
		"price limit per question (default: allowance, or prompt)")
	c.Flags().StringVar(&f.payer, "payer", "", "account that pays, if it gave you an allowance")
}

// Payment checks the flags, and returns their values.
func (f *PaymentFlags) Payment() (p client.Payment, err error) {
	if f.most != "" {
		p.MaxPrice, err = ParseAmount(f.most)
		if err != nil {
			return p, fmt.Errorf("--max-price: %w", err)
		}
	}
	if f.payer != "" {
		p.Payer, err = abi.ParseAddress(f.payer)
		if err != nil {
			return p, usage.Errorf("--payer: %w", err)
		}
	}
	return p, nil
}
