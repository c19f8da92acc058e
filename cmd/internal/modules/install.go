package modules

import (
	"context"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
)

// An Installation is the [Registration] of a module that is active under its name.
type Installation struct {
	Registration

	// Name is that in the module's manifest.
	Name string `json:"name"`
}

// Install registers and activates a module, and accepts it in place of an earlier version. It finds
// the module as [OpenOrShipped] does, and leaves the slot to the cluster if it is 0.
func Install(
	ctx context.Context, c *client.Client, file, modelFile string, slot int, choice Previous,
) (*Installation, error) {
	if err := choice.Validate(); err != nil {
		return nil, err
	}
	if slot < 0 || slot > abi.BrainsMax {
		return nil, fmt.Errorf("%w: brain must be from 1 to %d", client.ErrUsage, abi.BrainsMax)
	}

	module, model, err := OpenOrShipped(file, modelFile)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}
	defer func() { _ = model.Close() }() // Nothing was written.

	manifest, err := abi.ModuleManifest(module)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", client.ErrUsage, err)
	}

	if err := CheckUpdate(ctx, c, abi.BrainID(slot), module, choice); err != nil {
		return nil, err
	}

	version, err := admin.New(c).RegisterFrom(ctx, abi.BrainID(slot), module, model)
	if err != nil {
		return nil, err
	}

	id := abi.BrainID(version.GetBrain())
	digest := abi.SumDigest(module)
	if _, err := Activate(ctx, c, id, digest, choice); err != nil {
		return nil, err
	}
	if err := c.AcceptModule(ctx, manifest.Name, digest); err != nil {
		return nil, err
	}

	done := Registration{Brain: id, Module: digest, Plans: len(version.GetPlans()), Active: true}
	return &Installation{Registration: done, Name: manifest.Name}, nil
}
