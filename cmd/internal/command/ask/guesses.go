package ask

import (
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/english"
)

// answerLimits is like [limitsLine], but is empty for a guess: limits can state an accuracy, which
// does not hold for it.
func answerLimits(brain *client.Brain, r *client.Result) string {
	if slices.Contains(r.Notices, english.Notice) {
		return ""
	}
	return limitsLine(brain)
}

// limits is like [limitsLine], but returns a warning if many of the table's answers are guesses.
func (t *tableRun) limits() string {
	if !t.guesses.Unreliable() {
		return limitsLine(t.brain)
	}
	return fmt.Sprintf("warning: %d of %d scored texts do not look like English, which is all that "+
		"the Brain reads; do not rely on these answers", t.guesses.Guesses, t.guesses.Answers)
}
