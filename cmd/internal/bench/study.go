package bench

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/internal/benchfile"
)

// measureStudy measures studies of sites and of people.
func measureStudy(ctx context.Context, b *bench, f *benchfile.File) error {
	const rows, manySites, manyRows = 200, 32, 250_000
	for _, size := range []siteSizes{{3, rows, rows}, {manySites, rows, rows}, {3, rows, manyRows}} {
		if err := b.measureSites(ctx, f, size); err != nil {
			return fmt.Errorf("%s: %w", size, err)
		}
	}
	if b.people == 0 {
		return nil
	}
	return b.measurePeople(ctx, f, b.people)
}
