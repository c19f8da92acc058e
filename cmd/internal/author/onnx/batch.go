package onnx

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

const (
	// rowsUnsplit is the number of rows up to which measuring a row costs more than it saves.
	rowsUnsplit = 16
	// A batch is bounded by its rows, since texts differ in length, by its live elements and by its
	// multiplications.
	batchRows     = 256
	batchElements = 1 << 20
	batchWork     = 1 << 25
)

// errNoRows reports a tensor that cannot be assembled from batches.
var errNoRows = errors.New("its shape differs between batches")

// Run is [Model.RunContext] for evaluations that are too short to need cancellation.
func (m *Model) Run(given map[string]*Tensor, want ...string) (map[string]*Tensor, error) {
	return m.RunContext(context.Background(), given, want...)
}

// RunContext evaluates the part of the graph that leads from the given tensors to the wanted ones.
// Given tensors may be inputs or any tensors of the graph, with one row for each index of their
// first axis. The results may share memory with constants and given tensors, and must not be
// modified.
//
// Many rows are evaluated in batches, so only the wanted tensors take memory for all rows. This
// assumes that rows do not affect each other. If ctx is cancelled, the error wraps ctx.Err().
func (m *Model) RunContext(
	ctx context.Context, given map[string]*Tensor, want ...string,
) (map[string]*Tensor, error) {
	rows := 1
	for _, name := range slices.Sorted(maps.Keys(given)) {
		t := given[name]
		if err := t.check(); err != nil {
			return nil, fmt.Errorf("onnx: input tensor %q: %w", name, err)
		}
		if len(t.Shape) > 0 {
			rows = t.Shape[0]
		}
	}
	r := newRunner(runLimits(), rows)
	r.stopped = ctx.Err
	if m.batch > 0 && rows > 0 && rows != m.batch {
		return m.runBatches(r, given, want, m.batch)
	}
	if m.batch == 0 && rows > rowsUnsplit {
		if size := m.batchSize(r, given, want); size < rows {
			answer, err := m.runBatches(r, given, want, size)
			if !errors.Is(err, errNoRows) {
				return answer, err
			}
			r = r.next(rows)
		}
	}
	return m.run(r, given, want)
}

// batchSize measures the first row and returns how many rows to evaluate at a time.
func (m *Model) batchSize(r *runner, given map[string]*Tensor, want []string) int {
	trial := r.next(1)
	first, err := trial.cut(given, r.rows, 0)
	if err == nil {
		_, err = m.run(trial, first, want)
	}
	if err != nil {
		return r.rows // the whole evaluation reports the error, if it has one too
	}
	return max(2, min(batchRows, batchElements/(1+trial.peak), batchWork/(1+trial.work)))
}

// runBatches evaluates size rows at a time. The last batch is filled up to the model's fixed batch
// size, or else to two rows, since a Squeeze would remove the batch axis of one.
func (m *Model) runBatches(
	r *runner, given map[string]*Tensor, want []string, size int,
) (map[string]*Tensor, error) {
	all := make(map[string]*Tensor, len(want))
	for first := 0; first < r.rows; first += size {
		batch := r.next(max(min(size, r.rows-first), cmp.Or(m.batch, 2)))
		part, err := batch.cut(given, r.rows, first)
		if err != nil {
			return nil, err
		}
		if part, err = m.run(batch, part, want); err != nil {
			return nil, err
		}
		r.work = batch.work
		for _, name := range want {
			switch t := part[name]; {
			case given[name] != nil || m.Constants[name] != nil:
				all[name] = cmp.Or(given[name], t)
			case len(t.Shape) > 0 && t.Shape[0] == batch.rows:
				all[name], err = r.collect(all[name], t, first, r.rows)
			case m.batch > 0: // such a tensor gets a first axis that counts the batches
				t = t.as(append([]int{1}, t.Shape...)...)
				all[name], err = r.collect(all[name], t, first/size, (r.rows+size-1)/size)
			default:
				err = errNoRows
			}
			if err != nil {
				return nil, fmt.Errorf("onnx: tensor %q: %w", name, err)
			}
		}
	}
	return all, nil
}

// cut returns the runner's number of rows of each tensor that has total rows, from row first on.
// Past the end it repeats the last row.
func (r *runner) cut(given map[string]*Tensor, total, first int) (map[string]*Tensor, error) {
	part := maps.Clone(given)
	for name, t := range given {
		switch {
		case len(t.Shape) == 0 || t.Shape[0] != total:
		case first+r.rows <= total:
			part[name] = t.rows(first, r.rows)
		default:
			index, err := r.tensor(r.rows)
			if err != nil {
				return nil, err
			}
			for i := range index.Values {
				index.Values[i] = float64(min(first+i, total-1))
			}
			if part[name], err = r.take(t, index, 0); err != nil {
				return nil, err
			}
		}
	}
	return part, nil
}

// collect copies the rows of a batch into all, which has total rows, from row first on. It
// allocates all if that is nil.
func (r *runner) collect(all, batch *Tensor, first, total int) (*Tensor, error) {
	if all == nil {
		var err error
		if all, err = r.like(batch, append([]int{total}, batch.Shape[1:]...)...); err != nil {
			return nil, err
		}
	}
	if !slices.Equal(all.Shape[1:], batch.Shape[1:]) {
		return nil, errNoRows // tokens, for example, are padded to the longest text of a batch
	}
	width := count(all.Shape[1:])
	paste(all, first*width, batch, 0, min(batch.Shape[0], total-first)*width)
	return all, nil
}

// rows returns n rows of t from row first on. They share its memory.
func (t *Tensor) rows(first, n int) *Tensor {
	part := &Tensor{Shape: append([]int{n}, t.Shape[1:]...)}
	width := count(t.Shape[1:])
	if t.Texts != nil {
		part.Texts = t.Texts[first*width : (first+n)*width]
	} else {
		part.Values = t.Values[first*width : (first+n)*width]
	}
	return part
}
