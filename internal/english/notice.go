package english

import (
	"slices"

	"github.com/cerberus-host/cerberus/abi"
)

// Notice is the notice about a text that a model for English cannot read.
const Notice = "the text has few or no common English words, so the answer is a guess"

// The digests of the shipped models for English. A module cannot state its language without getting
// a new digest, which users pin, and another author's Brain can have the same name.
const (
	emotionModel        = "sha256:e0e9fc620d82e35af77e064d6d44061a245a01f57a3514599e442c2ac6ff035e"
	sentimentModel      = "sha256:d883b39e5b0efcc85631c4ee9e58ccf1101047dc117a8394182be5456a241fd2"
	largeSentimentModel = "sha256:978cdb9fa698a90f66d5e57e1d223c53818496bc49fbb67a0c4e6860bb5b0dce"
)

// Guesses reports whether a Brain has a shipped model for English that cannot read the text.
func Guesses(m *abi.Manifest, text string) bool {
	if m.Model == nil {
		return false
	}

	switch m.Model.Digest.String() {
	case emotionModel: // It reads emoji, and refuses other texts without words.
		return CountWords(text).Foreign()
	case sentimentModel, largeSentimentModel:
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
