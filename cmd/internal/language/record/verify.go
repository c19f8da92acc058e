package record

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
)

// Verify replays the record on this machine, and returns the name of its Brain. The module and the
// whole model must be in the client's store or in one of the sources.
func (r *Record) Verify(
	ctx context.Context, c *client.Client, sources ...client.Source,
) (string, error) {
	brain, err := c.OpenStored(ctx, r.Module, sources...)
	if errors.Is(err, client.ErrMissing) {
		return "", fmt.Errorf(
			"%w; `cerberus chat BRAIN --local </dev/null` downloads the Brain with its model", err)
	}
	if err != nil {
		return "", err
	}

	model, err := brain.Language(ctx, client.LanguageOptions{Local: true})
	if err != nil {
		return "", err
	}

	err = r.Replay(ctx, model)
	if err := errors.Join(err, model.Close(ctx)); err != nil {
		return "", err
	}
	return brain.Name(), nil
}
