package proof

import (
	"cmp"
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/setups/ceremonies"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

const ceremonyInitLong = `Init writes the rules of a ceremony into a new directory.

Each phase ends with a beacon: a public random value that appears only after the
deadline, so that the last contributor cannot choose the result. By default it
is a round of drand, which you look up yourself; cerberus never contacts it.

A deadline is a time, such as 2006-01-02T15:04:05Z, or a duration. A phase
cannot end before its deadline, and accepts no contribution after it.

Phase 1 is skipped with --from, which reuses that of an earlier ceremony, or with
--powers, which imports that of a public one.`

// phaseDefault is the default length of a phase.
const phaseDefault = "24h"

// ceremonyFlags are what `ceremony init` is given.
type ceremonyFlags struct {
	rules        ceremony.Rules
	operators    []string
	powers, from string
	end1, end2   string
}

func newCeremonyInit(env *cli.Env) *cobra.Command {
	var f ceremonyFlags
	c := &cobra.Command{
		Use: "init DIR", Short: "Start a ceremony in a new directory", Long: ceremonyInitLong,
		Example: "  cerberus ceremony init ceremony --end1 20m --end2 20m",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if f.from != "" && !c.Flags().Changed("size") {
				f.rules.Size = 0
			}
			if err := defaultOperators(env, c, &f); err != nil {
				return err
			}
			return ceremonies.Classify(beginCeremony(c.Context(), env, args[0], f, time.Now()))
		},
	}

	flags := c.Flags()
	flags.IntVar(&f.rules.Size, "size", setups.Size, "length of a committed vector, a power of two")
	flags.StringArrayVar(&f.operators, "operator", nil,
		"address of a node operator; may be repeated (default: yours)")
	flags.StringVar(&f.rules.Beacon, "beacon", "",
		"description of the beacon that ends each phase (default: drand)")
	flags.StringVar(&f.end1, "end1", "", "deadline of phase 1 (default "+phaseDefault+")")
	flags.StringVar(&f.end2, "end2", "",
		"deadline of phase 2; a duration counts from --end1 (default "+phaseDefault+")")
	flags.StringVar(&f.from, "from", "", "earlier ceremony whose finished phase 1 is reused")
	flags.StringVar(&f.powers, "powers", "",
		"powers-of-tau file from a public ceremony; replaces phase 1")
	flags.StringVar(&f.rules.Source, "source", "", "origin of the --powers file")
	return c
}

// defaultOperators names the operators if no flag does: the user, or those of the --from ceremony.
func defaultOperators(env *cli.Env, c *cobra.Command, f *ceremonyFlags) error {
	if len(f.operators) > 0 || f.from != "" {
		return nil // ceremony.InitFrom keeps the earlier operators
	}
	return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
		f.operators = []string{conn.Address().String()}
		return nil
	})(c, nil)
}

// parse returns the rules that the flags describe.
func (f *ceremonyFlags) parse(now time.Time) (rules ceremony.Rules, err error) {
	rules = f.rules
	rules.Beacon = cmp.Or(rules.Beacon, ceremonies.DefaultBeacon)
	for _, o := range f.operators {
		a, err := abi.ParseAddress(o)
		if err != nil {
			return rules, usage.Wrap(err)
		}
		rules.Operators = append(rules.Operators, a)
	}

	skipsPhase1 := f.powers != "" || f.from != ""
	switch {
	case f.from != "" && f.powers+rules.Source != "":
		return rules, usage.Errorf("--from replaces --powers and --source: omit them")
	case skipsPhase1 && f.end1 != "":
		return rules, usage.Errorf("--from and --powers skip phase 1: omit --end1")
	case !skipsPhase1:
		rules.End1, err = parseDeadline("--end1", f.end1, now)
		if err != nil {
			return rules, err
		}
		now = rules.End1
	}

	rules.End2, err = parseDeadline("--end2", f.end2, now)
	return rules, err
}

// parseDeadline reads the end of a phase that begins at start: a time, or a duration.
func parseDeadline(flag, text string, start time.Time) (time.Time, error) {
	end, err := time.Parse(time.RFC3339, text)
	if err != nil {
		d, err := time.ParseDuration(cmp.Or(text, phaseDefault))
		if err != nil {
			return end, usage.Errorf("%s %.40q is invalid: use a duration such as 2h, or a time such as "+
				"2006-01-02T15:04:05Z", flag, text)
		}
		end = start.Add(d).Truncate(time.Second)
	}

	if !end.After(start) {
		return end, usage.Errorf("%s must be after %s, when its phase begins", flag,
			start.UTC().Format(time.RFC3339))
	}
	return end, nil
}

func beginCeremony(
	ctx context.Context, env *cli.Env, dir string, f ceremonyFlags, now time.Time,
) error {
	rules, err := f.parse(now)
	if err != nil {
		return err
	}

	p := cli.NewProgress(env)
	origin := ceremonies.Origin{Ceremony: f.from, Powers: f.powers}
	r, err := ceremonies.Begin(ctx, dir, rules, origin, p.Steps)
	p.Done()
	if err != nil {
		return err
	}
	return printCeremony(env, r, dir, now)
}
