package importer

import "context"

// lower finds a recipe that answers as the model does.
func lower(ctx context.Context, v *view, t *table, o Options) (*draft, error) {
	m, e, found := v.model, v.ending, v.found
	j, err := newJudge(m, e, v.values, t, o)
	if err != nil {
		return nil, err
	}
	if err := j.plausible(); err != nil {
		return nil, err
	}
	if len(found.problems) > 0 {
		return nil, grouped(found.problems)
	}
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	mapper := &mapper{model: m, client: t.client, shape: v.shape}
	s := &search{judge: j, parts: cut(len(t.rows)), options: o, ending: e}
	j.setLimits(o, s.parts)
	j.ending.mix = nil // The node computes the mix.
	if n := forestNode(m, e.scores); n != nil {
		f, err := s.lowerTrees(mapper, n, t)
		if err != nil {
			return nil, err
		}
		return s.draft(t, f, choice{})
	}
	return s.lowerNetwork(mapper, v, t)
}
