package planning

import (
	"cmp"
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

// A sealTrial has the Plans of a sealed trial. No proof covers them, so their error is the noise of
// an honest member, and the rounding of its answer.
type sealTrial struct {
	// plans has the Plan for one row, and that for a block if there is one.
	plans      []*fhe.Compiled
	answerBits int
	// noise bounds the noise of each output under all plans.
	noise map[string]float64
}

// judgeSeal judges a trial with the finest rounding that its answer has room for.
func (t *trial) judgeSeal(row *fhe.Compiled) (err error) {
	t.seal = &sealTrial{plans: []*fhe.Compiled{row}}
	for bits := abi.AnswerBitsMax; bits >= abi.AnswerBitsMin; bits-- {
		if err = t.roundTo(bits); !errors.Is(err, blind.ErrLength) {
			return err
		}
	}

	last := t.Outputs[len(t.Outputs)-1]
	return &MistakeError{fmt.Sprintf("%s: a sealed Brain cannot decrypt so many numbers; decrypt "+
		"fewer: %v", last.Site, err)}
}

// sealed returns the trial as a sealed Brain whose answers have that many bits.
func (t *trial) sealed(answerBits int) sealing.Brain {
	m, model := *t.manifest, *t.manifest.Model
	m.Model, model.Sealed = &model, &abi.Sealed{AnswerBits: answerBits}
	return sealing.Brain{Manifest: &m, Program: t.program, Model: t.model}
}

// roundTo sets the bits of an answer, and finds the errors that clients will then state.
func (t *trial) roundTo(answerBits int) error {
	b := t.sealed(answerBits)

	var faces []*face.Face
	noise := make(map[string]float64)
	for _, compiled := range t.seal.plans {
		plan, err := b.Describe(compiled)
		if err != nil {
			return err
		}
		faces = append(faces, plan.Face)

		honest, err := compiled.Noise()
		if err != nil {
			return err
		}
		for _, o := range honest.Outputs {
			noise[o.Name] = max(noise[o.Name], sealing.Coarse(math.Ldexp(sealing.Deviations, -o.HonestBits)))
		}
	}

	totals, err := stated.Largest(b.Manifest, about.Analysis{Errors: noise}, faces...)
	if err != nil {
		return err
	}

	t.seal.answerBits, t.seal.noise = answerBits, noise
	t.encryption = nil
	for _, o := range t.Outputs {
		t.encryption = append(t.encryption, totals[o.Name]*o.Unit-o.fitError(true))
	}
	return nil
}

// addBlock adds the Plan for a block of rows, and reports whether the trial still passes with it.
// Otherwise the trial stays as it was.
func (t *trial) addBlock() (bool, error) {
	finest := t.seal.answerBits
	if block, err := t.sealed(finest).Compile(sealing.Block); err == nil {
		t.seal.plans = append(t.seal.plans, block.Compiled)
		if t.roundTo(finest) == nil && t.passes() {
			return true, nil
		}
	}

	t.seal.plans = t.seal.plans[:1]
	return false, t.roundTo(finest)
}

// coarsen sets the fewest bits with which a trial passes, since each bit tells clients more.
func (t *trial) coarsen() error {
	for bits := abi.AnswerBitsMin; ; bits++ {
		if err := t.roundTo(bits); err != nil || t.passes() {
			return err
		}
	}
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
			return &MistakeError{fmt.Sprintf("%s: with the secret tables, the accuracy here is %s, not %g; "+
				"ask for a finer one, or widen the tables' range", o.Site, roundedUp(total), o.Accuracy)}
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
