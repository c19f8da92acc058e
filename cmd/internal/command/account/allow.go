package account

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const allowLong = `Allow lets another key, such as that of an application, a browser or a
colleague, pay for questions from your account. It replaces any earlier
allowance for that key, and --monthly 0 revokes it. Months are in UTC.`

func newAllow(env *cli.Env) *cobra.Command {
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
			if err := parseAllowance(what, most, until, time.Now()); err != nil {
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

// parseAllowance reads the maximum price and the last day of an allowance.
func parseAllowance(what *typed.Allow, most, until string, now time.Time) (err error) {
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

// parseDay reads a date, and returns the end of that day.
func parseDay(text string) (end time.Time, err error) {
	day, err := time.Parse(time.DateOnly, text)
	if err != nil {
		return end, usage.Errorf("invalid date %.40q: use the form 2027-12-31", text)
	}
	return day.AddDate(0, 0, 1), nil
}
