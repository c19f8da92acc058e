package party

import (
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	// refDigits is the number of digits of a digest that [Ref] prints, and refDigitsMin the number
	// that a user must give.
	refDigits, refDigitsMin = 16, 8
)

// A Study is a study in the log whose parties, end and pay agree with its signed file.
type Study struct {
	*protocol.Study

	// Log has the parties' messages, with verified signatures. It lacks the contributions of people
	// until [Session.Contributions] loads them.
	Log protocol.Log
	// Ending is the verified message with which a party ended the study, or nil.
	Ending *protocol.Ending
	// Node is the node's answer. Only the signatures in it are evidence.
	Node *cerberusv1.GetStudyResponse
}

// Ref returns the text by which users name a study, such as heart-2027@9f3c01d2e4a5b678.
func Ref(name string, digest abi.Digest) string {
	return name + "@" + hex.EncodeToString(digest[:refDigits/2])
}

// Ref returns the study's name with the beginning of its digest.
func (st *Study) Ref() string { return Ref(st.File.Name, st.Digest) }

// Aggregates reports whether an address is one of the study's sites or aggregators.
func (st *Study) Aggregates(who abi.Address) bool {
	return slices.Contains(st.File.Aggregators, who)
}

// Accepted reports whether the log has an aggregator's keys.
func (st *Study) Accepted(who abi.Address) bool { return st.acceptance(who) != nil }

// Contributed reports whether the log has a site's contribution.
func (st *Study) Contributed(who abi.Address) bool { return st.contribution(who) != nil }

// Checked reports whether the log has the check of an aggregator of people.
func (st *Study) Checked(who abi.Address) bool {
	return slices.ContainsFunc(st.Log.Checks,
		func(c protocol.Check) bool { return c.Aggregator == who })
}

// Shared reports whether the log has an aggregator's share.
func (st *Study) Shared(who abi.Address) bool {
	return slices.ContainsFunc(st.Log.Shares,
		func(h protocol.Share) bool { return h.Aggregator == who })
}

// Complete reports whether the log has all shares.
func (st *Study) Complete() bool { return len(st.missing(st.Shared)) == 0 }

// Ended reports whether the node says that the study has ended without a result.
func (st *Study) Ended() bool {
	return st.Node.GetStudy().GetPhase() == cerberusv1.StudyPhase_STUDY_PHASE_ENDED
}

// Step returns the first step that some aggregators have not taken, as the phrase "accept",
// "contribute", "check" or "give a share", and those aggregators. It returns none for a complete
// study.
func (st *Study) Step() (string, []abi.Address) {
	if missing := st.missing(st.Accepted); len(missing) > 0 {
		return "accept", missing
	}
	step, done := "contribute", st.Contributed
	if st.File.People() {
		step, done = "check", st.Checked
	}
	if missing := st.missing(done); len(missing) > 0 {
		return step, missing
	}
	if missing := st.missing(st.Shared); len(missing) > 0 {
		return "give a share", missing
	}
	return "", nil
}

// State returns "running", "complete" or "ended", which means without a result.
func (st *Study) State(now time.Time) string {
	switch {
	case st.Complete():
		return "complete"
	case st.Ended() || st.Missed(now):
		return "ended"
	default:
		return "running"
	}
}

// Status says in one clause how the study ended, or for whom it waits at the time now.
func (st *Study) Status(now time.Time, names Names) string {
	step, missing := st.Step()
	switch {
	case st.Complete():
		return "complete"
	case st.Ended():
		return "ended without a result: " + st.ending(names)
	case st.Missed(now):
		return fmt.Sprintf("ended without a result: %s did not %s by %s", names.list(missing), step,
			st.File.Ends.Format(time.RFC3339))
	case st.File.People() && st.Log.Endorsement == nil:
		return "waiting for the issuer " + names.Of(st.File.Issuer) + " to endorse it"
	case step == "check" && now.Before(st.File.Ends):
		return "open to members until " + st.File.Ends.Format(time.RFC3339)
	default:
		return fmt.Sprintf("waiting for %s to %s", names.list(missing), step)
	}
}

// Missed reports whether the study's end has passed at the time now without a step that was due by
// then.
func (st *Study) Missed(now time.Time) bool {
	step, _ := st.Step()
	return !now.Before(st.File.Ends) && (step == "accept" || step == "contribute")
}

// ending names the cause of a study's end.
func (st *Study) ending(names Names) string {
	e := st.Ending
	switch {
	case st.Node.GetStudy().GetEnd().GetCause() == cerberusv1.StudyEndCause_STUDY_END_CAUSE_TOO_FEW:
		return fmt.Sprintf("fewer than %d people remain", st.File.Minimum)
	case e == nil:
		step, missing := st.Step()
		return fmt.Sprintf("%s did not %s in time", names.list(missing), step)
	case !st.IsReader(e.Party):
		return "the admin " + names.Of(e.Party) + " cancelled it"
	case !e.Accused.IsZero():
		return fmt.Sprintf("%s reports that the contribution of %s does not fit", names.Of(e.Party),
			names.Of(e.Accused))
	case e.Reason != "":
		return fmt.Sprintf("%s reports %q", names.Of(e.Party), e.Reason)
	case e.Party == st.Opening.Owner:
		return "the owner cancelled it"
	default:
		return names.Of(e.Party) + " left"
	}
}

// over returns [ErrOver] if the study can get no result any more.
func (st *Study) over(now time.Time, names Names) error {
	if !st.Ended() && !st.Missed(now) {
		return nil
	}
	return refusal(ErrOver, "study %s %s", st.Ref(), st.Status(now, names))
}

// IsReader reports whether an address is the owner, a site or an aggregator.
func (st *Study) IsReader(who abi.Address) bool {
	return who == st.Opening.Owner || st.Aggregates(who)
}

func (st *Study) missing(done func(abi.Address) bool) []abi.Address {
	return slices.DeleteFunc(slices.Clone(st.File.Aggregators), done)
}

func (st *Study) acceptance(who abi.Address) *protocol.Acceptance {
	for i := range st.Log.Acceptances {
		if a := &st.Log.Acceptances[i]; a.Aggregator == who {
			return a
		}
	}
	return nil
}

func (st *Study) contribution(who abi.Address) *protocol.Contribution {
	for i := range st.Log.Contributions {
		if c := &st.Log.Contributions[i]; c.Contributor == who {
			return c
		}
	}
	return nil
}

// Names are the user's own names for addresses. They never leave the machine, and may be nil.
type Names map[abi.Address]string

// Of returns the name of an address, or else the address.
func (n Names) Of(who abi.Address) string {
	if name := n[who]; name != "" {
		return abi.Printable(name, 80)
	}
	return who.String()
}

func (n Names) list(addresses []abi.Address) string {
	texts := make([]string, len(addresses))
	for i, who := range addresses {
		texts[i] = n.Of(who)
	}
	return strings.Join(texts, ", ")
}
