package ceremonies

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/proofs/ceremony"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// An Origin says where a new ceremony gets the result of phase 1. At most one field is set. With
// the zero value, the ceremony holds that phase itself.
type Origin struct {
	// Ceremony is the directory of an earlier ceremony whose phase 1 has ended.
	Ceremony string
	// Powers is a powers-of-tau file from a public ceremony.
	Powers string
}

// Begin starts a ceremony in a new directory, and returns its first report.
func Begin(
	ctx context.Context, dir string, rules ceremony.Rules, origin Origin, onStep opening.Progress,
) (*ceremony.Report, error) {
	err := origin.create(ctx, dir, rules, onStep)
	if errors.Is(err, fs.ErrExist) {
		return nil, fmt.Errorf("%w: choose a new directory", err)
	}
	if err != nil {
		return nil, err
	}
	return ceremony.Describe(dir)
}

func (o Origin) create(
	ctx context.Context, dir string, rules ceremony.Rules, onStep opening.Progress,
) error {
	if o.Ceremony != "" {
		return ceremony.InitFrom(ctx, dir, rules, o.Ceremony, onStep)
	}
	if o.Powers == "" {
		return ceremony.Init(ctx, dir, rules, nil, onStep)
	}

	powers, err := os.Open(o.Powers)
	if err != nil {
		return usage.Wrap(err)
	}

	err = ceremony.Init(ctx, dir, rules, powers, onStep)
	return errors.Join(err, powers.Close())
}
