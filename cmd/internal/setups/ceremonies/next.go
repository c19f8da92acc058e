package ceremonies

import (
	"errors"
	"fmt"
	"time"

	"github.com/cerberus-host/cerberus/proofs/ceremony"
)

// Standing describes an unfinished ceremony in a few words.
func Standing(r *ceremony.Report, now time.Time) string {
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

// NextStep returns the next step of the ceremony in dir.
func NextStep(r *ceremony.Report, dir string, now time.Time) string {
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

// Progress returns the state of the ceremony in dir, and on a second line any next step.
func Progress(dir string, now time.Time) (string, error) {
	r, err := ceremony.Describe(dir)
	if err != nil {
		return "", err
	}

	next := "next: " + NextStep(r, dir, now)
	if r.Phase == 0 {
		return next, nil
	}
	return Standing(r, now) + "\n" + next, nil
}
