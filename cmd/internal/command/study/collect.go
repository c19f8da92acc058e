package study

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const collectLong = "" +
	`Collect moves your pay for ballots to your account, from the studies that you
name or from all of them. Each study pays an address that only your member key
controls. The pay can stay there for any time, and can be moved once the day
after its payment has ended, in UTC.

Collecting shows the cluster that the account's owner took part in those
studies. The command warns of that, and asks. Studies are experimental.`

func newCollect(env *cli.Env) *cobra.Command {
	var to string
	var yes bool
	c := &cobra.Command{
		Use:     "collect [NAME[@DIGEST]]...",
		Short:   "Move the pay for your ballots to your account (members)",
		Long:    collectLong,
		Example: "  cerberus study collect\n  cerberus study collect wages --to 0x31…aa",
		RunE: func(c *cobra.Command, refs []string) error {
			account, err := abi.ParseAddress(to)
			if to != "" && err != nil {
				return usage.Errorf("--to: %w", err)
			}
			return withPerson(env, c, func(ctx context.Context, p *party.Person, conn *cli.Conn) error {
				if to == "" {
					account = conn.Address()
				}

				if len(refs) == 0 {
					switch due, held, err := p.DuePay(ctx); {
					case err != nil:
						return err
					case !due:
						return printCollected(env,
							&party.Collected{To: account, Units: "0", Studies: []string{}, Held: held.String()})
					}
				}

				if _, err := fmt.Fprintln(env.Err, party.CollectWarning); err != nil {
					return fmt.Errorf("write the warning: %w", err)
				}
				if err := askConsent(ctx, env, "Collect to "+account.String()+"?", yes); err != nil {
					return err
				}

				collected, err := p.Collect(ctx, account, refs...)
				if err != nil {
					return err
				}
				return printCollected(env, collected)
			})
		},
	}

	env.AddWait(c)
	c.Flags().StringVar(&to, "to", "", "address that receives the units (default: your own)")
	c.Flags().BoolVar(&yes, "yes", false, "agree without being asked")
	return c
}

func printCollected(env *cli.Env, c *party.Collected) error {
	if env.JSON {
		return env.PrintJSON(c)
	}

	text := "there is no pay to collect now\n"
	if len(c.Studies) > 0 {
		text = fmt.Sprintf("moved %s units to %s from %s\n", c.Units, c.To, strings.Join(c.Studies, ", "))
	}
	if c.Held != "0" {
		text += c.Held + " units are held until the day after their payment has ended, in UTC\n"
	}
	return env.Printf("%s", text)
}
