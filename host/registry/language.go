package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/language"
	"github.com/cerberus-host/cerberus/host/runtime"
	"github.com/cerberus-host/cerberus/internal/language/mask"
)

// A cached language model takes about entryBytes for each node of its graph and for each tensor,
// and all together take languageBytesMax.
const (
	entryBytes       = 1 << 8
	languageBytesMax = 64 << 20
)

// Language returns the manifest and the graph of a stored language module, from the cache or
// recorded now. It reads no weights.
func (r *Registry) Language(ctx context.Context, module abi.Digest) (*language.Model, error) {
	return r.languages.Get(ctx, module, func(ctx context.Context) (*language.Model, int64, error) {
		guest, _, err := r.admit(ctx, module)
		if err != nil {
			return nil, 0, err
		}
		if !guest.Manifest().IsLanguage() {
			return nil, 0, fmt.Errorf("%w: %s is not a language Brain", language.ErrCall,
				guest.Manifest().Name)
		}
		m, err := recordLanguage(ctx, guest)
		if err != nil {
			return nil, 0, err
		}
		size := entryBytes * (len(m.Graph.Nodes) + len(m.Manifest.Model.Tensors))
		for _, n := range m.Graph.Nodes {
			size += 8 * len(n.Values)
		}
		return m, int64(size), nil
	})
}

func recordLanguage(ctx context.Context, guest *runtime.Module) (*language.Model, error) {
	g, err := guest.RunGraph(ctx)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrInfer, err)
	}
	return &language.Model{Module: guest.Digest(), Manifest: guest.Manifest(), Graph: g}, nil
}

// checkLanguage records the graph of a language Brain in two fresh instances, and checks its
// weights.
func (r *Registry) checkLanguage(ctx context.Context, guest *runtime.Module) error {
	if r.cfg.ReadRange == nil {
		return fmt.Errorf("%w: this registry cannot read language models", ErrEngine)
	}
	m, err := recordLanguage(ctx, guest)
	if err != nil {
		return err
	}
	again, err := recordLanguage(ctx, guest)
	if err != nil {
		return err
	}
	if a, b := m.Graph.Digest(), again.Graph.Digest(); a != b {
		return fmt.Errorf("%w: graphs %s and %s", ErrUnstable, a.Short(), b.Short())
	}
	switch err := m.Check(ctx, r.cfg.ReadRange); {
	case errors.Is(err, mask.ErrLongRow):
		return fmt.Errorf("%w: %w; `cerberus brain build` quantises rows within the bound", abi.ErrModule,
			err)
	case errors.Is(err, language.ErrPart):
		return fmt.Errorf("%w: %w", ErrModel, err)
	default:
		return err
	}
}
