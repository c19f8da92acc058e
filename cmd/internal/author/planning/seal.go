package planning

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// noiseMargin is the factor by which the stated noise exceeds that of one row with stand-ins. It
// usually covers the real tables and a block too, so that the stated noise tells nothing about
// them.
const noiseMargin = 4

// A sealTrial is the Plan of a sealed trial. No proof covers it, so its error is the noise of an
// honest member, and the rounding of its answer.
type sealTrial struct {
	compiled   *fhe.Compiled
	answerBits int
	// noise bounds the noise of each output.
	noise map[string]float64
}

// seal marks a manifest as sealed. It promises no proven precision, since nobody proves a seal.
func seal(m *abi.Manifest, answerBits int) {
	m.Model.Sealed = &abi.Sealed{AnswerBits: answerBits}
	m.CheckedBy = abi.CheckRerun
}

// judgeSeal judges a trial with the finest rounding that its answer has room for.
func (t *trial) judgeSeal(compiled *fhe.Compiled) error {
	noise, err := compiled.Noise()
	if err != nil {
		return err
	}

	t.seal = &sealTrial{compiled: compiled, noise: make(map[string]float64)}
	for _, o := range noise.Outputs {
		t.seal.noise[o.Name] = sealing.Coarse(math.Ldexp(noiseMargin*sealing.Deviations, -o.HonestBits))
	}

	for bits := abi.AnswerBitsMax; bits >= abi.AnswerBitsMin; bits-- {
		if err = t.roundTo(bits); !errors.Is(err, blind.ErrLength) {
			return err
		}
	}

	last := t.Outputs[len(t.Outputs)-1]
	return &MistakeError{fmt.Sprintf("%s: a sealed Brain cannot decrypt so many numbers; decrypt "+
		"fewer: %v", last.Site, err)}
}

// roundTo sets the bits of an answer, and finds the errors that clients will then state.
func (t *trial) roundTo(answerBits int) error {
	m := t.manifest
	seal(m, answerBits)

	sealed := sealing.Brain{Manifest: m, Program: t.program, Model: t.model}
	plan, err := sealed.Describe(t.seal.compiled)
	if err != nil {
		return err
	}
	totals := stated.Sealed(m, about.Analysis{Errors: t.seal.noise}, plan.Scheme)

	t.seal.answerBits = answerBits
	t.encryption = nil
	for _, o := range t.Outputs {
		t.encryption = append(t.encryption, float64(totals[o.Name]*o.Unit)-o.fitError(true))
	}
	return nil
}

// coarsen sets the fewest bits with which a trial passes, since each bit tells clients more.
func (t *trial) coarsen() error {
	for bits := abi.AnswerBitsMin; ; bits++ {
		if err := t.roundTo(bits); err != nil || t.passes() {
			return err
		}
	}
}

// CheckSeal checks the finished module of a sealed Brain, which has the real tables and may have
// blocks, against the accuracy that was planned for one row with stand-ins.
func (b *Brain) CheckSeal(module []byte) error {
	faces, err := face.Read(module)
	if err != nil {
		return err
	}
	texts, err := about.Read(module)
	if err != nil {
		return err
	}
	if texts.Analysis == nil {
		return errors.New("about.json leaves no room for the errors of a sealed Brain; shorten it")
	}

	totals, err := stated.Largest(b.Manifest, *texts.Analysis, faces.Row, faces.Block)
	if err != nil {
		return err
	}

	for _, o := range b.outputs {
		if total := totals[o.Name] * o.Unit; !(total <= o.Accuracy) {
			return &MistakeError{fmt.Sprintf("%s: with the real tables and blocks, the accuracy here is "+
				"%s, not %g; build with --no-blocks, or widen the tables' range", o.Site, roundedUp(total),
				o.Accuracy)}
		}
	}
	return nil
}

// disclosures says what stays public of a sealed Brain, and what its answers reveal.
func (d *description) disclosures(t *trial) []string {
	var tables []string
	var secrets, decrypted int
	for _, table := range d.Tables {
		if table.Secret {
			tables = append(tables, fmt.Sprintf("%s (%g to %g)", table.File, table.Min, table.Max))
			secrets += table.Numbers
		}
	}
	for _, o := range t.Outputs {
		decrypted += o.Length
	}

	return []string{
		"public are the code and its numbers, the range and error of each decrypted value, and the " +
			"rows' and columns' names and the declared range of " + strings.Join(tables, ", "),
		fmt.Sprintf("a client sees all %d decrypted numbers with %d bits each, whatever the answer "+
			"shows; about %d answers may give away the %d secret numbers, so limit a client's questions",
			decrypted, t.seal.answerBits, (secrets+decrypted-1)/decrypted, secrets),
	}
}
