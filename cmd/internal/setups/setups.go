package setups

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/proofs/opening"
)

// Size is the size of the setup that the shipped Brains are proven under.
const Size = 8192

// Load reads the setup in a folder; no folder means no setup.
func Load(folder string) (*opening.Setup, error) {
	if folder == "" {
		return nil, nil //nolint:nilnil // a node without a setup is a node
	}
	setup, err := opening.Load(folder)
	if err != nil {
		return nil, fmt.Errorf(
			"%s: %w; set --setup-dir to a directory with the cluster's setup.vk and setup.pk", folder, err)
	}
	return setup, nil
}

// Create generates an operator setup in a directory and trusts it.
func Create(
	ctx context.Context, c *client.Client, dir string, onStep func(done, total int, what string),
) (client.Setup, error) {
	if err := userfile.CheckEmptyDir(dir); err != nil {
		return client.Setup{}, err
	}

	setup, err := opening.NewOperator(ctx, Size, onStep)
	if err != nil {
		return client.Setup{}, fmt.Errorf("create setup: %w", err)
	}

	var key bytes.Buffer
	if err := errors.Join(setup.Save(dir), setup.WriteVerifier(&key)); err != nil {
		return client.Setup{}, err
	}
	return c.TrustSetup(key.Bytes())
}
