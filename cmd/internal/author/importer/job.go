package importer

import (
	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/internal/recipe"
)

// A Job holds the facts that every method needs to make a [draft] of a model.
type Job struct {
	options Options
	table   *table
	judge   *judge
	// known has the indices of the rows that are not held out. Only these may influence the Brain.
	known []int
}

// NewJob returns the job for a model that has been evaluated on a table. It refuses a model whose
// own answers cannot be trusted, as [newJudge] describes.
func NewJob(v *view, t *table, o Options) (*Job, error) {
	j, err := newJudge(v, t, o)
	if err != nil {
		return nil, err
	}
	return &Job{options: o, table: t, judge: j, known: cut(len(t.rows)).known}, nil
}

// NewDraft returns a draft with an empty recipe, and a manifest without outputs. The tensors are
// those of the model's file, and length is the least length of the client's vector.
func (job *Job) NewDraft(tensors []abi.Tensor, length int) *draft {
	// The job is copied, because it may be part of a method's state, which can be large.
	return &draft{job: new(*job), manifest: job.manifest(tensors, length), recipe: new(recipe.Recipe)}
}
