package draft

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/inputs"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/judge"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/spec"
	"github.com/cerberus-host/cerberus/cmd/internal/author/importer/split"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A Job holds the facts that every method needs to make a [Draft] of a model.
type Job struct {
	Options spec.Options
	Table   *inputs.Table
	Judge   *judge.Judge
	// Known has the indices of the rows that are not held out. Only these may influence the Brain.
	Known []int
}

// NewJob returns the job for a model that has been evaluated on a table. It refuses a model whose
// own answers cannot be trusted, as [judge.New] describes.
func NewJob(v *split.View, t *inputs.Table, o spec.Options) (*Job, error) {
	j, err := judge.New(v, t, o)
	if err != nil {
		return nil, err
	}
	return &Job{Options: o, Table: t, Judge: j, Known: inputs.HoldOut(len(t.Rows)).Known}, nil
}

// NewDraft returns a draft with an empty recipe, and a manifest without outputs. The tensors are
// those of the model's file, and length is the least length of the client's vector.
func (job *Job) NewDraft(tensors []abi.Tensor, length int) *Draft {
	// The job is copied, because it may be part of a method's state, which can be large.
	return &Draft{Job: new(*job), Manifest: job.manifest(tensors, length), Recipe: new(recipe.Recipe)}
}

// manifest returns the Brain's manifest without its outputs.
func (job *Job) manifest(tensors []abi.Tensor, length int) *abi.Manifest {
	t := job.Table
	m := &abi.Manifest{
		Manifest: abi.ManifestVersion, Name: job.Options.Name, Task: abi.TaskClassify,
		Version: cmp.Or(job.Options.Version, "1.0.0"), Request: t.Client.Request(),
		Inputs: []abi.Input{{
			Name: inputs.VectorName, Packing: abi.PackSlots, Length: max(length, len(t.Client.Slots)),
			Bound: 1,
		}},
		Model:       &abi.Model{File: modelFile, Tensors: tensors},
		Answer:      abi.Answer{Labels: job.Judge.Labels, Numbers: job.Judge.Numbers},
		IntendedUse: cmp.Or(job.Options.IntendedUse, t.Client.Summary(job.Options.Name)),
	}

	if job.Options.Sealed {
		m.Model.Sealed = &abi.Sealed{AnswerBits: job.Options.AnswerBits}
	}

	if job.Judge.Labels == nil {
		m.Task = abi.TaskRegress
	} else if job.Judge.Named() && slices.ContainsFunc(m.Answer.Labels, func(l string) bool {
		return strings.Trim(l, "abcdefghijklmnopqrstuvwxyz0123456789_") != ""
	}) {
		m.Answer.Numbers = slices.Clone(m.Answer.Labels) // names of any other kind have to be declared
		if job.Judge.Ending.Shares() {
			m.Answer.Numbers = append(m.Answer.Numbers, judge.Confidence)
		}
	}

	return m
}
