package planning

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/fhe/squeeze"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/wasmdata"
)

// Sources are what a Brain is planned from.
type Sources struct {
	// Code is the compiled module, for which [Plans] is true.
	Code []byte
	// ReadTable returns the text of a file in the Brain's directory.
	ReadTable func(file string) ([]byte, error)
	// Choices is the content of the [ChoicesFile], or nil.
	Choices []byte
	// ServesLast reports that the module's initialisation ends with its call of Serve.
	ServesLast bool
}

// A Brain is a planned Brain.
type Brain struct {
	// Code is the module with its plans, and without a manifest.
	Code []byte
	// EarlyCode, if not nil, is like Code, but runs the author's function once in _initialize instead
	// of in every run. That may fail, or exceed the limits of a client.
	EarlyCode []byte
	Manifest  *abi.Manifest
	// Model is nil if the Program has no constants.
	Model []byte
	// Choices is the new content of the [ChoicesFile], or nil if the old one was followed.
	Choices []byte
	// Accuracy has an entry for each Decrypt and each combination of public arguments.
	Accuracy []Accuracy
	// Notes say what is only sampled, and what a seal reveals.
	Notes, Warnings []string

	// Blocks reports whether a sealed Brain is accurate enough for blocks of rows.
	Blocks bool
	// Noise is the least noise that a sealed Brain should state for each output. It is that of the
	// largest numbers which the tables may have, and so says nothing about the real ones.
	Noise map[string]float64

	description *description
	// stored is the data for the module.
	stored string
	// outputs are those of a sealed Brain.
	outputs []output
	// trials are those that were chosen, and limits is nil unless the module states them.
	trials []*trial
	limits []about.ErrorLimits
}

// Plan plans a Brain in the sandbox. A fault in the author's function is a [*MistakeError].
func Plan(ctx context.Context, sandbox *runtime.Runtime, sources Sources) (*Brain, error) {
	p, err := loadPlanner(ctx, sandbox, sources.Code)
	if err != nil {
		return nil, err
	}

	b, err := p.planBrain(ctx, sources)
	if err != nil {
		return nil, err
	}

	if len(b.stored) >= storedBytesMax {
		return nil, b.errNoRoom()
	}
	if b.Code, err = wasmdata.Put(sources.Code, mark, []byte(b.stored)); err != nil {
		return nil, err
	}

	when := b.description.early
	allowed := when == "always" || when == "if last" && sources.ServesLast
	early := b.stored + entries{"early": ""}.text()
	if allowed && len(early) < storedBytesMax {
		b.EarlyCode, err = wasmdata.Put(sources.Code, mark, []byte(early))
	}
	return b, err
}

// errNoRoom names the larger part of what does not fit into the module.
func (b *Brain) errNoRoom() error {
	fix := "use shorter vectors, or fewer public values"
	if 2*len(b.description.stored) > len(b.stored) {
		fix = "clients need a table's numbers if they are used before Encrypt, after Decrypt or for a " +
			"value in Require, so use a large table only on the node"
	}
	return fmt.Errorf("the plans and the clients' tables are too large: they take %d bytes, and a "+
		"module has room for %d; %s", len(b.stored), storedBytesMax-1, fix)
}

// Texts adds the ranges, units and limits of the code to the texts of an about.json, which may be
// nil.
func (b *Brain) Texts(own *about.Section) (*about.Section, error) {
	section, err := b.description.texts(own)
	if err != nil {
		return nil, err
	}

	section.ErrorLimits = b.limits
	return section, nil
}

func (p planner) planBrain(ctx context.Context, sources Sources) (*Brain, error) {
	d, err := p.describe(ctx, sources.ReadTable)
	if err != nil {
		return nil, err
	}

	digest := sourcesDigest(sources.Code, d)
	chosen, err := parseChoices(sources.Choices, digest, d)
	if err != nil {
		return nil, err
	}

	if chosen != nil {
		trials, err := p.follow(ctx, d, chosen)
		if err != nil {
			return nil, staleChoices(err)
		}
		return p.assemble(ctx, d, chosen, trials)
	}

	chosen, trials, err := p.choose(ctx, d)
	if err != nil {
		return nil, err
	}
	chosen.Sources = digest

	b, err := p.assemble(ctx, d, chosen, trials)
	if err != nil {
		return nil, err
	}
	b.Choices, err = chosen.file()
	return b, err
}

// choose searches a layout for each combination of public arguments.
func (p planner) choose(ctx context.Context, d *description) (*choices, []*trial, error) {
	trials, err := newLaboratory(p, d).find(ctx)
	if err != nil {
		return nil, nil, err
	}

	chosen, err := choicesOf(d, trials)
	if err != nil {
		return nil, nil, err
	}

	closer, err := p.tighten(ctx, d, trials)
	if err != nil || closer == nil {
		return chosen, trials, err
	}

	// The trials are judged again, by the author's own accuracies.
	trials, err = p.follow(ctx, d, closer)
	return closer, trials, err
}

// choicesOf returns the choices of trials that pass, and completes the trial of a sealed Brain.
func choicesOf(d *description, trials []*trial) (c *choices, err error) {
	first := trials[0]
	c = &choices{
		Choices: choicesVersion, Params: first.manifest.Params, ToleranceBits: first.toleranceBits,
		Compiler: string(first.compiler),
	}
	for _, t := range trials {
		c.ToleranceBits = min(c.ToleranceBits, t.toleranceBits)
		c.Layouts = append(c.Layouts, t.layout)
	}
	if !d.sealed() {
		return c, nil
	}

	if c.Blocks, err = first.addBlock(); err != nil {
		return nil, err
	}
	err = first.coarsen()
	c.AnswerBits = first.seal.answerBits
	return c, err
}

var errInaccurate = errors.New("its choices do not reach the accuracy")

// follow judges stored choices again, with the compiler that they name, since a file can be edited.
func (p planner) follow(ctx context.Context, d *description, chosen *choices) ([]*trial, error) {
	var trials []*trial
	for variant, l := range chosen.Layouts {
		c, err := p.plan(ctx, d, variant, l, false)
		if err != nil {
			return nil, err
		}

		t, err := c.price(d, chosen.Params)
		if err != nil {
			return nil, err
		}
		t.compiler = squeeze.Version(chosen.Compiler)
		if err := t.judge(d.sealed()); err != nil {
			return nil, err
		}

		if d.sealed() {
			err = t.followSeal(chosen)
		}
		if err != nil {
			return nil, err
		}

		// A public Brain must promise some precision, and a sealed one promises none.
		bits := chosen.ToleranceBits
		promised := bits >= min(1, t.toleranceBits) && bits <= t.toleranceBits
		accurate := t.passes() || chosen.Choices == unlimitedChoices && t.passesUnrounded()
		if !accurate || !promised {
			return nil, errInaccurate
		}
		trials = append(trials, t)
	}
	return trials, nil
}

// assemble returns the Brain for judged trials, without its code.
func (p planner) assemble(
	ctx context.Context, d *description, chosen *choices, trials []*trial,
) (*Brain, error) {
	b := &Brain{Manifest: d.manifest(), description: d, stored: d.stored, Notes: d.tableNotes()}
	b.trials = trials
	b.Warnings = slices.Concat(d.Warnings, d.tieWarnings(trials))
	m := b.Manifest
	m.Params, m.ToleranceBits = chosen.Params, chosen.ToleranceBits

	for variant, t := range trials {
		c, err := p.reveal(ctx, d, variant, t.candidate)
		if err != nil {
			return nil, err
		}

		b.stored += c.stored + t.roundedEntries(variant)
		b.Model = c.addTo(m, b.Model, d.sealed())
		b.Accuracy = append(b.Accuracy, t.accuracy()...)

		if index, ratio := t.excess(); ratio > 1 {
			o := t.Outputs[index]
			b.Warnings = append(b.Warnings, fmt.Sprintf("%s: with the rounding of clients, the error is "+
				"%g, not %g; delete %s to plan again", o.Site, roundUp(t.totalError(index)), o.Accuracy,
				ChoicesFile))
		}
	}

	if err := mergeVectors(m, len(trials)); err != nil {
		return nil, err
	}

	if d.Sampled {
		b.Notes = append(b.Notes, "the error of Map is only sampled, and every answer says so; named "+
			"operations have true bounds")
	}
	if d.sealed() {
		t := trials[0]
		seal(m, chosen.AnswerBits)
		b.Blocks, b.Noise, b.outputs = chosen.Blocks, t.seal.noise, t.Outputs
		b.Notes = append(b.Notes, d.disclosures(t)...)
	} else if chosen.Choices > unlimitedChoices {
		b.limits = errorLimits(trials)
	}
	return b, m.Check()
}

var errLeak = errors.New("the plan depends on the numbers of a secret table; the function must " +
	"declare the same for any of them")

// reveal returns a candidate with the constants of the real tables.
func (p planner) reveal(
	ctx context.Context, d *description, variant int, standIn *candidate,
) (*candidate, error) {
	if !d.sealed() {
		return standIn, nil
	}

	revealed, err := p.plan(ctx, d, variant, standIn.layout, true)
	if err != nil {
		return nil, err
	}

	c := *standIn
	c.constants = revealed.constants
	if !c.sameProgram(revealed) {
		return nil, errLeak
	}
	return &c, nil
}
