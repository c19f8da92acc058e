package client

import (
	"maps"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/host/hostcall"
	"github.com/cerberus-host/cerberus/internal/shipped"
)

// This file holds facts about shipped Brains that a module cannot declare.

const (
	// digitsGain turns the scores of digits into logits.
	digitsGain = 128
	// digitsLogitMin is the logit that the best digit reaches in nearly all pictures of one digit. The
	// confidence cannot replace it, since it is high for noise too: it only compares the ten digits.
	digitsLogitMin = 2
)

const noDigitNotice = "the picture resembles no digit clearly, so the label may be a guess: use " +
	"a picture of one whole, upright digit on a plain ground"

const oldMedicalNotice = "this version of medical takes missing values for typical ones, which " +
	"outvote the given values: give all values, or have the node's operator register medical 1.2.0 " +
	"or later"

// outdatedNotices returns a notice if an early version of medical gets a partial record. An
// upgraded node keeps that version, because clients have pinned it.
func (b *Brain) outdatedNotices(missing *NotGiven) []string {
	version := b.manifest.Version
	early := strings.HasPrefix(version, "1.0.") || strings.HasPrefix(version, "1.1.")
	if missing == nil || !early || shipped.Name(b.manifest) != shipped.Medical {
		return nil
	}
	return []string{oldMedicalNotice}
}

// guessNotices returns a notice if the scores show that the Brain only guesses.
func (b *Brain) guessNotices(values scores) []string {
	digits := values["scores"]
	if len(digits) == 0 || shipped.Name(b.manifest) != shipped.Digits {
		return nil
	}

	if slices.Max(digits)*digitsGain < digitsLogitMin {
		return []string{noDigitNotice}
	}
	return nil
}

// explainedInputs returns the inputs with the references that an explanation of a request uses.
//
// medical estimates missing values from the given ones. Comparing an estimate with its reference
// would credit the missing input with an effect of the given ones, so it stays missing instead.
func (b *Brain) explainedInputs(request *hostcall.Request) map[string]about.Input {
	inputs := b.About("").Inputs
	missing := b.notGiven(request)
	if missing == nil || shipped.Name(b.manifest) != shipped.Medical {
		return inputs
	}

	inputs = maps.Clone(inputs)
	for _, name := range missing.Names {
		delete(inputs, name)
	}
	return inputs
}
