package planning

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/cmd/internal/author/sealing"
	"github.com/cerberus-host/cerberus/fhe"
	"github.com/cerberus-host/cerberus/internal/seal/blind"
	"github.com/cerberus-host/cerberus/internal/seal/face"
	"github.com/cerberus-host/cerberus/internal/stated"
)

// noiseMargin is the factor by which the stated noise exceeds that with stand-ins. It usually
// covers the real tables, so that the stated noise tells nothing about them.
const noiseMargin = 4

// A sealTrial has the Plans of a sealed trial. No proof covers them, so their error is the noise of
// an honest member, and the rounding of its answer.
type sealTrial struct {
	// plans has the Plan for one row, and that for a block if there is one.
	plans      []*fhe.Compiled
	answerBits int
	// noise bounds the noise of each output under all plans.
	noise map[string]float64
}

// with returns a copy that has one more Plan.
func (s sealTrial) with(compiled *fhe.Compiled) (*sealTrial, error) {
	honest, err := compiled.Noise()
	if err != nil {
		return nil, err
	}

	noise := make(map[string]float64)
	for _, o := range honest.Outputs {
		bound := sealing.Coarse(math.Ldexp(noiseMargin*sealing.Deviations, -o.HonestBits))
		noise[o.Name] = max(bound, s.noise[o.Name])
	}
	return &sealTrial{plans: append(slices.Clip(s.plans), compiled), noise: noise}, nil
}

// seal marks a manifest as sealed. It promises no proven precision, since nobody proves a seal.
func seal(m *abi.Manifest, answerBits int) {
	m.Model.Sealed = &abi.Sealed{AnswerBits: answerBits}
	m.CheckedBy = abi.CheckRerun
}

// judgeSeal judges a trial with the finest rounding that its answer has room for.
func (t *trial) judgeSeal(row *fhe.Compiled) (err error) {
	if t.seal, err = (sealTrial{}).with(row); err != nil {
		return err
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
	seal(t.manifest, answerBits)

	var faces []*face.Face
	for _, compiled := range t.seal.plans {
		plan, err := t.sealedBrain().Describe(compiled)
		if err != nil {
			return err
		}
		faces = append(faces, plan.Face)
	}

	totals, err := stated.Largest(t.manifest, about.Analysis{Errors: t.seal.noise}, faces...)
	if err != nil {
		return err
	}

	t.seal.answerBits = answerBits
	t.encryption = nil
	for _, o := range t.Outputs {
		t.encryption = append(t.encryption, float64(totals[o.Name]*o.Unit)-o.fitError(true))
	}
	return nil
}

func (t *trial) sealedBrain() sealing.Brain {
	return sealing.Brain{Manifest: t.manifest, Program: t.program, Model: t.model}
}

// addBlock adds the Plan for a block of rows, and reports whether the trial still passes with it.
// Otherwise the trial stays as it was.
func (t *trial) addBlock() (bool, error) {
	rowOnly := t.seal

	block, err := t.sealedBrain().Compile(sealing.Block)
	if err == nil {
		t.seal, err = rowOnly.with(block.Compiled)
	}
	if err == nil && t.roundTo(rowOnly.answerBits) == nil && t.passes() {
		return true, nil
	}

	t.seal = rowOnly
	return false, t.roundTo(rowOnly.answerBits)
}

// followSeal applies stored choices to a judged trial.
func (t *trial) followSeal(chosen *choices) error {
	if chosen.Blocks {
		if added, err := t.addBlock(); err != nil || !added {
			return cmp.Or(err, errInaccurate)
		}
	}
	return t.roundTo(chosen.AnswerBits)
}

// coarsen sets the fewest bits with which a trial passes, since each bit tells clients more.
func (t *trial) coarsen() error {
	for bits := abi.AnswerBitsMin; ; bits++ {
		if err := t.roundTo(bits); err != nil || t.passes() {
			return err
		}
	}
}

// CheckSeal checks the finished module of a sealed Brain, whose noise is that of the real tables,
// against the accuracy that was planned with stand-ins.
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
			return &MistakeError{fmt.Sprintf("%s: the real tables cause more noise than was planned "+
				"for, so the error is %g, not %g; widen their declared range", o.Site, roundUp(total),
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
