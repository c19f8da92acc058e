package backups

import "context"

// Step does the work of one tick.
func (s *Schedule) Step(ctx context.Context, prefix string) error { return s.step(ctx, prefix) }
