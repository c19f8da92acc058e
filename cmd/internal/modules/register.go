package modules

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/internal/brainsrc"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Register uploads a module and its model as a version of the Brain in a slot, which the
// cluster chooses if id is 0. If a given slot belongs to another Brain, the refusal names a free
// one.
func Register(
	ctx context.Context, c *client.Client, id abi.BrainID, module []byte, model io.Reader,
) (*cerberusv1.ModuleVersion, error) {
	version, err := admin.New(c).RegisterFrom(ctx, id, module, model)
	if id != 0 && errors.Is(err, client.ErrRefused) {
		return nil, fmt.Errorf("%w%s", err, slotAdvice(ctx, c, id, module))
	}
	return version, err
}

// ModelWarnings describes the bytes of a module's model that belong to no tensor.
func ModelWarnings(module []byte) []string {
	m, err := abi.ModuleManifest(module)
	if err != nil {
		return nil // A newer node may have accepted a manifest that is unknown here.
	}
	return brainsrc.ModelWarnings(m, nil)
}
