package ask

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/english"
)

// limitsLine returns the first sentence of a Brain's limits of use, or "".
func limitsLine(brain *client.Brain) string {
	text := gateway.NotFor(brain, cli.UserLanguage())
	for _, end := range []string{". ", "。"} {
		if at := strings.Index(text, end); at >= 0 {
			text = text[:at+len(end)]
		}
	}
	return display.Plain(strings.TrimSpace(text))
}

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
	if !t.Guesses.Unreliable() {
		return limitsLine(t.Brain)
	}
	return fmt.Sprintf("warning: %d of %d scored texts do not look like English, which is all that "+
		"the Brain reads; do not rely on these answers", t.Guesses.Guesses, t.Guesses.Answers)
}

// noticeLimits writes to standard error which values a request lacked, and the Brain's limits.
func noticeLimits(env *cli.Env, brain *client.Brain, r *client.Result) error {
	if r.NotGiven != nil {
		if err := env.NoticeLine(r.NotGiven.String()); err != nil {
			return err
		}
	}
	return env.NoticeLine(answerLimits(brain, r))
}
