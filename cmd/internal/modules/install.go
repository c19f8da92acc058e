package modules

import (
	"context"
	"errors"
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
// the module as [OpenOrShipped] does, and the slot as [slotFor] does.
func Install(
	ctx context.Context, c *client.Client, file, modelFile string, slot int, choice Previous,
) (*Installation, error) {
	if err := choice.Validate(); err != nil {
		return nil, err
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

	id, err := slotFor(ctx, c, manifest.Name, slot)
	if err != nil {
		return nil, err
	}

	if err := CheckUpdate(ctx, c, id, module, choice); err != nil {
		return nil, err
	}

	version, err := admin.New(c).RegisterFrom(ctx, id, module, model)
	if errors.Is(err, client.ErrRefused) && slot == 0 {
		// Another process may have taken the slot meanwhile. The retry must open the model again,
		// because the upload may have read from it.
		if next, _ := slotFor(ctx, c, manifest.Name, 0); next > id {
			return Install(ctx, c, file, modelFile, slot, choice)
		}
	}
	if err != nil {
		return nil, err
	}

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
