package importer

import "context"

// lower finds a recipe that answers as the model does.
func lower(ctx context.Context, v *view, t *table, o Options) (*draft, error) {
	if o.Bootstrap {
		d, err := lowerDeep(ctx, v, t, o, importBudget())
		v.deep = err == nil
		return d, err
	}
	if o.Pool == PoolAverage && len(v.found.problems) > 0 {
		v.averagePools()
	}
	if len(v.found.problems) > 0 {
		return nil, grouped(v.found.problems)
	}
	j, err := newJudge(v, t, o)
	if err != nil {
		return nil, err
	}
	if o.Sealed {
		if err := v.checkSealed(o); err != nil {
			return nil, err
		}
	}
	s := &search{judge: j, known: cut(len(t.rows)).known, options: o, ending: v.ending}
	d, err := s.lowerModel(ctx, v, t)
	if err != nil {
		return nil, err
	}
	d.judge = j
	return d, nil
}

// lowerModel chooses the lowering for the kind of model.
func (s *search) lowerModel(ctx context.Context, v *view, t *table) (*draft, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	m, e := v.model, v.ending
	mapper := &mapper{model: m, client: t.client, shape: v.shape, cancelled: ctx.Err}
	if len(forests(m, e.scores)) > 0 {
		return s.lowerTrees(ctx, mapper, v, t)
	}
	return s.lowerNetwork(ctx, mapper, v, t)
}
