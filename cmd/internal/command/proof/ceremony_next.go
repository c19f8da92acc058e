package proof

import (
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// The default beacon is the League of Entropy's first drand chain. Its round 1 appeared at the Unix
// time drandGenesis, and another one follows every drandPeriod seconds.
const (
	defaultBeacon = "randomness of the first round at or after the deadline, on the drand chain " +
		"8990e7a9aaed2ffed73dbd7092123d6f289930540d7651336225dc172e51b2ce"
	drandGenesis = 1595431050
	drandPeriod  = 30
)

// drandRound returns the first round that is published at or after a time.
func drandRound(t time.Time) int64 { return (t.Unix()-drandGenesis+drandPeriod-1)/drandPeriod + 1 }

// beaconSource says where to look up the value that ends the current phase.
func beaconSource(r *ceremony.Report) string {
	if r.Rules.Beacon != defaultBeacon {
		return "the value of the beacon: " + display.Plain(r.Rules.Beacon)
	}
	return fmt.Sprintf(`"randomness" from https://api.drand.sh/public/%d`, drandRound(r.Deadline()))
}

// ceremonyStanding describes an unfinished ceremony in a few words.
func ceremonyStanding(r *ceremony.Report, now time.Time) string {
	deadline := r.Deadline().UTC().Format(time.RFC3339)
	switch r.State(now) {
	case ceremony.StateOpen:
		return fmt.Sprintf("phase %d is open until %s", r.Phase, deadline)
	case ceremony.StateFailed:
		return fmt.Sprintf("phase %d failed at %s (%v)", r.Phase, deadline, r.Shortfall())
	default:
		return fmt.Sprintf("phase %d closed at %s and awaits its beacon", r.Phase, deadline)
	}
}

// ceremonyNext returns the next step of the ceremony in dir.
func ceremonyNext(r *ceremony.Report, dir string, now time.Time) string {
	finish := fmt.Sprintf("run `cerberus ceremony finish %s --value HEX` with %s", dir,
		beaconSource(r))
	switch state := r.State(now); {
	case state == ceremony.StateEnded:
		return fmt.Sprintf("run `cerberus ceremony verify %s`, and use the setup in its directory %q",
			dir, ceremony.SetupFolder)
	case state == ceremony.StateClosed:
		return finish
	case state == ceremony.StateFailed && r.Phase == 1:
		return "begin again with `cerberus ceremony init NEWDIR`, and a later --end1"
	case state == ceremony.StateFailed:
		return fmt.Sprintf("repeat only phase 2, with `cerberus ceremony init NEWDIR --from %s`", dir)
	case errors.Is(r.Shortfall(), ceremony.ErrOperators):
		return fmt.Sprintf("a party that is not an operator runs `cerberus ceremony contribute %s`", dir)
	case r.Shortfall() != nil:
		return fmt.Sprintf("the next party runs `cerberus ceremony contribute %s`; a phase needs %d "+
			"parties", dir, ceremony.ContributionsMin)
	default:
		return "more parties may contribute; after the deadline, " + finish
	}
}

// ceremonyProgress returns the state and the next step of the ceremony in dir, as two lines.
func ceremonyProgress(dir string, now time.Time) (string, error) {
	r, err := ceremony.Describe(dir)
	if err != nil {
		return "", err
	}
	next := "next: " + ceremonyNext(r, dir, now)
	if r.Phase == 0 {
		return next, nil
	}
	return ceremonyStanding(r, now) + "\n" + next, nil
}

// ceremonyRefusal adds the next step to an error about the ceremony in dir, and gives it its exit
// code.
func ceremonyRefusal(err error, dir string, now time.Time) error {
	if err == nil {
		return nil
	}
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%w: name the complete directory that `cerberus ceremony init` created", err)
	}
	if invalidCeremony(err) {
		return ceremonyError(fmt.Errorf("%w\nnext: get an intact copy of %s from the previous party",
			err, dir))
	}

	text, unreadable := ceremonyProgress(dir, now)
	switch {
	case !refusedByCeremony(err):
	case unreadable != nil:
		err = fmt.Errorf("%w\nnext: a file in %s breaks the rules; get the previous party's copy", err,
			dir)
	default:
		err = fmt.Errorf("%w\n%s", err, text)
	}

	return ceremonyError(err)
}
