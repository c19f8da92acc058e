package english

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/shipped"
)

// Notice is the notice about a text that a model for English cannot read.
const Notice = "the text has few or no common English words, so the answer is a guess"

// Guesses reports whether a Brain has a shipped model for English that cannot read the text.
func Guesses(m *abi.Manifest, text string) bool {
	switch shipped.Name(m) {
	case shipped.Emotion: // It reads emoji, and refuses other texts without words.
		return CountWords(text).Foreign()
	case shipped.Sentiment, shipped.SentimentLarge:
		c := CountWords(text)
		return c.Foreign() || c.Words == 0
	}
	return false
}

// A Tally counts the answers to a table, and the guesses among them.
type Tally struct{ Answers, Guesses int }

// Add counts an answer with the given notices.
func (t *Tally) Add(notices []string) {
	t.Answers++
	if slices.Contains(notices, Notice) {
		t.Guesses++
	}
}

// Unreliable reports whether the Brain's stated accuracy does not hold for the answers, because at
// least a fifth of them are guesses.
func (t *Tally) Unreliable() bool { return t.Guesses > 0 && 5*t.Guesses >= t.Answers }
