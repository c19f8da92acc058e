package main

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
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

The first phase is skipped if its result is imported from a public ceremony. At
the end, the subdirectory "setup" holds the nodes' proving key and the verifying
key, setup.vk, for "cerberus setup trust".`

func newCeremony(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use: "ceremony", Short: "Generate a proving setup in a multi-party ceremony",
		Long: ceremonyLong, Args: cobra.NoArgs,
	}
	c.AddCommand(newCeremonyInit(g), newCeremonyContribute(g), newCeremonyVerify(g),
		newCeremonyFinish(g))
	return c
}

// ceremonyFlags are what `ceremony init` is given.
type ceremonyFlags struct {
	rules      ceremony.Rules
	operators  []string
	powers     string
	end1, end2 string
}

func newCeremonyInit(g *globals) *cobra.Command {
	var f ceremonyFlags
	c := &cobra.Command{
		Use:   "init DIR --operator ADDRESS --beacon TEXT --end1 TIME --end2 TIME",
		Short: "Start a ceremony in a new directory",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return ceremonyError(g.beginCeremony(c.Context(), args[0], f))
		},
	}
	flags := c.Flags()
	flags.IntVar(&f.rules.Size, "size", setupSize, "length of a committed vector, a power of two")
	flags.StringArrayVar(&f.operators, "operator", nil,
		"address of a node operator; may be repeated")
	flags.StringVar(&f.rules.Beacon, "beacon", "",
		"description of the public random value that ends each phase")
	flags.StringVar(&f.end1, "end1", "", "deadline of phase 1, such as 2006-01-02T15:04:05Z")
	flags.StringVar(&f.end2, "end2", "", "deadline of phase 2")
	flags.StringVar(&f.powers, "powers", "",
		"powers-of-tau file from a public ceremony; replaces phase 1")
	flags.StringVar(&f.rules.Source, "source", "", "origin of the --powers file")
	return c
}

func (g *globals) beginCeremony(
	ctx context.Context, dir string, f ceremonyFlags,
) (err error) {
	for _, o := range f.operators {
		a, err := abi.ParseAddress(o)
		if err != nil {
			return usageError{err}
		}
		f.rules.Operators = append(f.rules.Operators, a)
	}
	for _, end := range []struct {
		text string
		to   *time.Time
	}{{f.end1, &f.rules.End1}, {f.end2, &f.rules.End2}} {
		if end.text == "" {
			continue
		}
		if *end.to, err = time.Parse(time.RFC3339, end.text); err != nil {
			return usagef("invalid time %.40q: use the form 2006-01-02T15:04:05Z", end.text)
		}
	}
	var powers io.Reader
	if f.powers != "" {
		file, err := os.Open(f.powers)
		if err != nil {
			return usageError{err}
		}
		defer func() { err = errors.Join(err, file.Close()) }()
		powers = file
	}
	p := newProgress(g)
	defer p.done()
	return ceremony.Init(ctx, dir, f.rules, powers, p.steps)
}

func newCeremonyContribute(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "contribute DIR",
		Short: "Add your signed contribution to the open phase",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return g.withKeys(func(o *opened, _ []string) error {
				made, err := ceremony.Contribute(c.Context(), args[0], o.Client, time.Now())
				if err != nil {
					return ceremonyError(err)
				}
				o.progress.done()
				if g.json {
					return g.printJSON(contributionView(*made))
				}
				return g.printf("contribution %d to phase %d by %s\n  %s\n", made.Number, made.Phase,
					made.Signer, made.Digest)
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
check that the contributors are independent, or that the beacon values are the
ones that the rules announced; check those yourself.`

func newCeremonyVerify(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:   "verify DIR",
		Short: "Verify a ceremony and list its contributors",
		Long:  ceremonyVerifyLong,
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			p := newProgress(g)
			r, err := ceremony.Verify(c.Context(), args[0], p.steps)
			p.done()
			if err != nil {
				return ceremonyError(err)
			}
			return g.printCeremony(r)
		},
	}
}

// ceremonyView is what `ceremony verify --json` prints.
type ceremonyView struct {
	Size int `json:"size"`
	// Phase is the phase that is open, 0 at the end.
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

func (g *globals) printCeremony(r *ceremony.Report) error {
	v := ceremonyView{
		Size: r.Rules.Size, Phase: r.Phase, Operators: r.Rules.Operators, Source: r.Rules.Source,
		Beacon: r.Rules.Beacon, Contributions: []contribution{}, Transcript: r.Transcript,
		Setup: r.Setup,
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
	if g.json {
		return g.printJSON(v)
	}
	state := "ended, setup " + v.Setup.String()
	if v.Phase != 0 {
		state = fmt.Sprintf("phase %d is open until %s", v.Phase, v.Ends[v.Phase-1])
	}
	if err := g.printf("%s\n  beacon  %s\n", state, plain(v.Beacon)); err != nil {
		return err
	}
	for i, b := range v.Beacons {
		if b == "" {
			continue
		}
		if err := g.printf("  value   %s ended phase %d\n", b, i+1); err != nil {
			return err
		}
	}
	t := newTable("phase", "number", "signer", "time")
	for _, c := range v.Contributions {
		t.row(c.Phase, c.Number, c.Signer, c.Time)
	}
	return t.print(g)
}

func newCeremonyFinish(g *globals) *cobra.Command {
	var value string
	c := &cobra.Command{
		Use:   "finish DIR --value HEX",
		Short: "Close the open phase with the announced random value",
		Args:  cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			return ceremonyError(g.finishCeremony(c.Context(), args[0], value, time.Now()))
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

func (g *globals) finishCeremony(
	ctx context.Context, dir, value string, now time.Time,
) error {
	beacon, err := hex.DecodeString(value)
	if n := len(beacon); err != nil || n < ceremony.BeaconBytesMin || n > ceremony.BeaconBytesMax {
		return usagef("--value must be the beacon value: %d to %d bytes in hex",
			ceremony.BeaconBytesMin, ceremony.BeaconBytesMax)
	}
	p := newProgress(g)
	setup, err := ceremony.Finish(ctx, dir, beacon, now, p.steps)
	p.done()
	if err != nil {
		return err
	}
	if setup == nil {
		if g.json {
			return g.printJSON(ceremonyEnd{Phase: 2})
		}
		return g.printf("phase 1 has ended, phase 2 is open\n")
	}
	v := setup.Verifier()
	if g.json {
		return g.printJSON(ceremonyEnd{Setup: v.Digest()})
	}
	return g.printf("the ceremony has ended: setup %s\n  %s\n", v.Digest(),
		filepath.Join(dir, ceremony.SetupFolder, opening.VerifyingFile))
}

// ceremonyError gives an error of a ceremony its exit code.
func ceremonyError(err error) error {
	for _, target := range []error{
		ceremony.ErrTranscript, ceremony.ErrContribution, ceremony.ErrPowers,
	} {
		if errors.Is(err, target) {
			return fmt.Errorf("%w: %w", client.ErrVerification, err)
		}
	}
	for _, target := range []error{
		ceremony.ErrRepeated, ceremony.ErrTooFew, ceremony.ErrOperators, ceremony.ErrLate,
		ceremony.ErrEarly, ceremony.ErrFinished,
	} {
		if errors.Is(err, target) {
			return fmt.Errorf("%w: %w", client.ErrRefused, err)
		}
	}
	if errors.Is(err, ceremony.ErrRules) {
		return usageError{err}
	}
	return err
}
