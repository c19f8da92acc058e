package proof

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/setups"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

const ceremonyLong = `A ceremony lets several parties generate a proving setup together. As long as
one of them discards their secrets, attestations under the setup cannot be
forged. The ceremony is a directory that the parties pass along:

  1. "init" creates the directory and writes the rules.
  2. At least three parties, one of whom operates no node of the network, run
     "contribute" before the phase's deadline.
  3. Anyone runs "finish" with the random value that the rules announced.
  4. Steps 2 and 3 are repeated for the second phase.
  5. "verify" recomputes everything.

Each command prints the next step. At the end, the subdirectory "setup" holds
the nodes' proving key and the verifying key, setup.vk, for "cerberus setup
trust". docs/operate/proving-setup.md has a worked example. If your clients
trust you, "cerberus setup create" is enough.`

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

func NewCeremony(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use: "ceremony", Short: "Generate a proving setup in a multi-party ceremony",
		Example: "  cerberus ceremony init ceremony --end1 20m --end2 20m\n" +
			"  cerberus ceremony contribute ceremony",
		Long: ceremonyLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newCeremonyInit(env), newCeremonyContribute(env), newCeremonyVerify(env),
		newCeremonyFinish(env))
	return c
}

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
			return ceremonyError(beginCeremony(c.Context(), env, args[0], f, time.Now()))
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
	rules.Beacon = cmp.Or(rules.Beacon, defaultBeacon)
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
	err = f.begin(ctx, dir, rules, p.Steps)
	p.Done()
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%w: choose a new directory", err)
	}
	if err != nil {
		return err
	}

	r, err := ceremony.Describe(dir)
	if err != nil {
		return err
	}
	return printCeremony(env, r, dir, now)
}

// begin starts the ceremony, with phase 1 from where the flags say.
func (f *ceremonyFlags) begin(
	ctx context.Context, dir string, rules ceremony.Rules, onProgress opening.Progress,
) error {
	if f.from != "" {
		return ceremony.InitFrom(ctx, dir, rules, f.from, onProgress)
	}
	if f.powers == "" {
		return ceremony.Init(ctx, dir, rules, nil, onProgress)
	}

	file, err := os.Open(f.powers)
	if err != nil {
		return usage.Wrap(err)
	}
	return errors.Join(ceremony.Init(ctx, dir, rules, file, onProgress), file.Close())
}

func newCeremonyContribute(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "contribute DIR",
		Short:   "Add your signed contribution to the open phase",
		Example: "  cerberus ceremony contribute ceremony",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return env.WithStore(func(_ context.Context, conn *cli.Conn, _ []string) error {
				made, err := ceremony.Contribute(c.Context(), args[0], conn.Client, time.Now())
				if err != nil {
					return ceremonyRefusal(err, args[0], time.Now())
				}

				conn.Progress.Done()
				if env.JSON {
					return env.PrintJSON(contributionView(*made))
				}

				err = env.Printf("contribution %d to phase %d by %s\n  %s\n", made.Number, made.Phase,
					made.Signer, made.Digest)
				return errors.Join(err, printCeremonyProgress(env, args[0], time.Now()))
			})(c, nil)
		},
	}
}

// contribution is one contribution as JSON.
type contribution struct {
	Phase  int         `json:"phase"`
	Number int         `json:"number"`
	Signer abi.Address `json:"signer"`
	Time   string      `json:"time"`
	Digest abi.Digest  `json:"digest"`
}

func contributionView(c ceremony.Contribution) contribution {
	return contribution{
		c.Phase, c.Number, c.Signer, c.Time.UTC().Format(time.RFC3339), c.Digest,
	}
}

const ceremonyVerifyLong = `Verify recomputes a ceremony from its files, up to its current step. It cannot
check that the contributors are independent, that they contributed at the times
they state, that the beacon values are the ones that the rules announced, or who
made an imported phase 1; check those yourself.`

func newCeremonyVerify(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use:     "verify DIR",
		Short:   "Verify a ceremony and list its contributors",
		Example: "  cerberus ceremony verify ceremony",
		Long:    ceremonyVerifyLong,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			p := cli.NewProgress(env)
			r, err := ceremony.Verify(c.Context(), args[0], p.Steps)
			p.Done()
			if err != nil {
				return ceremonyRefusal(err, args[0], time.Now())
			}
			return printCeremony(env, r, args[0], time.Now())
		},
	}
}

// ceremonyView is what `ceremony verify --json` prints.
type ceremonyView struct {
	Size int `json:"size"`
	// State is "open", "closed", "failed" or "ended".
	State ceremony.State `json:"state"`
	// Powers is the digest of the result of phase 1, once there is one.
	Powers abi.Digest `json:"powers,omitzero"`
	// Phase is the first phase without a beacon, 0 at the end.
	Phase     int           `json:"phase"`
	Operators []abi.Address `json:"operators"`
	Source    string        `json:"source,omitempty"`
	Beacon    string        `json:"beacon"`
	// Ends are when phases 1 and 2 end; that of a phase that was held elsewhere is empty.
	Ends          [2]string      `json:"ends"`
	Contributions []contribution `json:"contributions"`
	// Beacons are the values that ended phases 1 and 2, in hex.
	Beacons    [2]string  `json:"beacons"`
	Transcript abi.Digest `json:"transcript"`
	// Setup is zero before the end.
	Setup abi.Digest `json:"setup"`
}

func printCeremony(env *cli.Env, r *ceremony.Report, dir string, now time.Time) error {
	v := ceremonyView{
		Size: r.Rules.Size, Phase: r.Phase, Operators: r.Rules.Operators, Source: r.Rules.Source,
		Beacon: r.Rules.Beacon, Contributions: []contribution{}, Transcript: r.Transcript,
		Setup: r.Setup, State: r.State(now), Powers: cmp.Or(r.Powers, r.Rules.Powers),
	}

	for i, end := range []time.Time{r.Rules.End1, r.Rules.End2} {
		if !end.IsZero() {
			v.Ends[i] = end.UTC().Format(time.RFC3339)
		}
	}

	for i, b := range r.Beacons {
		v.Beacons[i] = hex.EncodeToString(b)
	}

	for _, c := range r.Contributions {
		v.Contributions = append(v.Contributions, contributionView(c))
	}

	if env.JSON {
		return env.PrintJSON(v)
	}

	state := "ended, setup " + v.Setup.String()
	if v.Phase != 0 {
		state = ceremonyStanding(r, now)
	}
	if err := env.Printf("%s\n%s", state, v.details()); err != nil {
		return err
	}

	if len(v.Contributions) > 0 {
		t := cli.NewTable("phase", "number", "signer", "time")
		for _, c := range v.Contributions {
			t.Row(c.Phase, c.Number, c.Signer, c.Time)
		}
		if err := t.Print(env); err != nil {
			return err
		}
	}

	if v.Phase == 0 {
		return nil
	}
	return env.Printf("next: %s\n", ceremonyNext(r, dir, now))
}

// details returns the lines that a reader must check for themselves.
func (v *ceremonyView) details() string {
	var b strings.Builder
	for _, o := range v.Operators {
		fmt.Fprintf(&b, "  operator  %s\n", o)
	}

	fmt.Fprintf(&b, "  beacon    %s\n", display.Plain(v.Beacon))
	for i, value := range v.Beacons {
		if value != "" {
			fmt.Fprintf(&b, "  value     %s ended phase %d (deadline %s)\n", value, i+1, v.Ends[i])
		}
	}

	if !v.Powers.IsZero() {
		fmt.Fprintf(&b, "  powers    %s\n", v.Powers)
	}
	if v.Source != "" {
		fmt.Fprintf(&b, "  source    %s; its contributors are not verified here\n",
			display.Plain(v.Source))
	}
	return b.String()
}

func newCeremonyFinish(env *cli.Env) *cobra.Command {
	var value string
	c := &cobra.Command{
		Use:     "finish DIR --value HEX",
		Short:   "Close the open phase with the announced random value",
		Example: "  cerberus ceremony finish ceremony --value 8f3a…",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			now := time.Now()
			return ceremonyRefusal(finishCeremony(c.Context(), env, args[0], value, now), args[0], now)
		},
	}

	c.Flags().StringVar(&value, "value", "", "beacon value, in hex (required)")
	return c
}

// ceremonyEnd is what `ceremony finish --json` prints, with the members of `ceremony verify`.
type ceremonyEnd struct {
	Phase int        `json:"phase"`
	Setup abi.Digest `json:"setup"`
}

func finishCeremony(
	ctx context.Context, env *cli.Env, dir, value string, now time.Time,
) error {
	beacon, err := hex.DecodeString(value)
	if n := len(beacon); err != nil || n < ceremony.BeaconBytesMin || n > ceremony.BeaconBytesMax {
		return usage.Errorf(
			"--value must be the beacon value: %d to %d bytes in hex; `cerberus ceremony "+
				"verify %s` says where to find it", ceremony.BeaconBytesMin, ceremony.BeaconBytesMax, dir)
	}

	p := cli.NewProgress(env)
	setup, err := ceremony.Finish(ctx, dir, beacon, now, p.Steps)
	p.Done()
	if err != nil {
		return err
	}

	if setup == nil {
		if env.JSON {
			return env.PrintJSON(ceremonyEnd{Phase: 2})
		}
		return errors.Join(env.Printf("phase 1 has ended, "), printCeremonyProgress(env, dir, now))
	}

	v := setup.Verifier()
	if env.JSON {
		return env.PrintJSON(ceremonyEnd{Setup: v.Digest()})
	}

	return env.Printf("the ceremony has ended: setup %s\n  %s\n", v.Digest(),
		filepath.Join(dir, ceremony.SetupFolder, opening.VerifyingFile))
}

// ceremonyError gives an error of a ceremony its exit code.
func ceremonyError(err error) error {
	switch {
	case invalidCeremony(err):
		return fmt.Errorf("%w: %w", client.ErrVerification, err)
	case refusedByCeremony(err):
		return fmt.Errorf("%w: %w", client.ErrRefused, err)
	case errors.Is(err, ceremony.ErrRules):
		return usage.Wrap(err)
	}
	return err
}

// invalidCeremony reports whether an error is about corrupt or forged files.
func invalidCeremony(err error) bool {
	return slices.ContainsFunc([]error{
		ceremony.ErrTranscript, ceremony.ErrContribution, ceremony.ErrPowers,
	}, func(target error) bool { return errors.Is(err, target) })
}

// refusedByCeremony reports whether an error is about a step that the rules do not allow.
func refusedByCeremony(err error) bool {
	return slices.ContainsFunc([]error{
		ceremony.ErrRepeated, ceremony.ErrTooFew, ceremony.ErrOperators, ceremony.ErrLate,
		ceremony.ErrEarly, ceremony.ErrFinished,
	}, func(target error) bool { return errors.Is(err, target) })
}
