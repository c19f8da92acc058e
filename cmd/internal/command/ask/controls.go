package ask

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/input"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// readControls returns the files of --controls, or nil without that flag.
func readControls(ctx context.Context, files []string) (c *gateway.Controls, err error) {
	if files == nil {
		return nil, nil //nolint:nilnil // The table has no controls.
	} else if len(files) != 2 {
		return nil,
			usage.Errorf("--controls takes known rows and their result, such as known.csv,scores.csv")
	}

	c = new(gateway.Controls)
	c.Data, err = input.LoadFile(ctx, files[0])
	if err == nil {
		c.Scores, err = input.LoadFile(ctx, files[1])
	}
	if err != nil {
		return nil, fmt.Errorf("--controls: %w", err)
	}
	return c, nil
}
