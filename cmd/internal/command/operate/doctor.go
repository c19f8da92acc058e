package operate

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/doctor"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const doctorLong = `Doctor checks this client, every node of the cluster and the replicated state,
and names the next step for each fault. It exits with 0 unless a check fails.

If all other checks pass, it asks the smallest free Brain a sample question and
verifies the proof, if the cluster makes one. That stores a key named "doctor"
and runs one task. It also asks each Brain that you have sealed. It spends no
units unless you pass --max-price, which your seals with a price need.`

// NewDoctor returns the command "cerberus doctor".
func NewDoctor(env *cli.Env) *cobra.Command {
	var noQuestion bool
	var maxPrice string
	c := &cobra.Command{
		Use:   "doctor",
		Short: "Diagnose problems with this client and the cluster",
		Example: "  cerberus doctor\n" +
			"  cerberus doctor --json --no-question",
		Long: doctorLong,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			limit, err := billing.ReadAmount(maxPrice)
			if err != nil {
				return usage.Errorf("--max-price: %w", err)
			}

			config := doctorConfig(env)
			config.Question = !noQuestion
			config.MaxPrice = limit

			findings := doctor.Diagnose(c.Context(), config)
			if err := printFindings(env, findings); err != nil {
				return err
			}
			return findings.Err()
		},
	}

	c.Flags().BoolVar(&noQuestion, "no-question", false, "do not ask a sample question")
	c.Flags().StringVar(&maxPrice, "max-price", "0",
		"`units` to pay at most for the question to each of your own seals")
	env.AddAccept(c)
	return c
}

// doctorConfig lets the doctor examine the client and the nodes of the command line.
func doctorConfig(env *cli.Env) doctor.Config {
	return doctor.Config{
		Addresses:    nodeAddresses(env),
		Home:         env.Home,
		MemoryNotice: cli.MemoryNotice,
		Now:          time.Now,
		Open: func(ctx context.Context) (*doctor.Conn, error) {
			return openForDoctor(ctx, env)
		},
		OpenAt: func(ctx context.Context, url string) (*doctor.Conn, error) {
			one := *env
			one.Node = url
			one.Wait = cli.StatusTimeout
			one.WaitGiven = true
			return openForDoctor(ctx, &one)
		},
		Contact: func(ctx context.Context, address string) (doctor.Contact, error) {
			contact, err := env.Contact(ctx, address)
			return doctor.Contact(contact), err
		},
	}
}

// nodeAddresses returns the addresses in --node.
func nodeAddresses(env *cli.Env) []string {
	addresses := strings.Split(env.Node, ",")
	for i := range addresses {
		addresses[i] = strings.TrimSpace(addresses[i])
	}
	return addresses
}

func openForDoctor(ctx context.Context, env *cli.Env) (*doctor.Conn, error) {
	conn, err := env.Open(ctx)
	if err != nil {
		return nil, err
	}

	return &doctor.Conn{
		Client: conn.Client, Store: conn.Store, Key: conn.Key, Sandbox: conn.Sandbox,
		OnEvent: conn.Progress.Event, Shutdown: conn.Shutdown,
	}, nil
}

func printFindings(env *cli.Env, findings doctor.Findings) error {
	if env.JSON {
		return env.PrintJSON(findings)
	}

	for _, f := range findings {
		mark := "ok"
		switch {
		case !f.OK:
			mark = "FAIL"
		case f.Warning:
			mark = "warn"
		case f.Skipped:
			mark = "skip"
		}
		if err := env.Printf("%-4s  %-12s %s\n", mark, f.Check, f.Detail); err != nil {
			return err
		}
	}
	return nil
}
