package proof

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/setups/ceremonies"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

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
		state = ceremonies.Standing(r, now)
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
	return env.Printf("next: %s\n", ceremonies.NextStep(r, dir, now))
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

// printCeremonyProgress prints the state and the next step of the ceremony in dir.
func printCeremonyProgress(env *cli.Env, dir string, now time.Time) error {
	text, err := ceremonies.Progress(dir, now)
	if err != nil {
		return err
	}
	return env.Printf("%s\n", text)
}
