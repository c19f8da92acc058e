package service

import (
	"context"
	"errors"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/internal/language"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Language answers LanguageService. It also frees the matrices of versions that leave service.
type Language struct {
	*base
	cerberusv1connect.UnimplementedLanguageServiceHandler // for Talk; see [Language.ServeTalk]

	server  *language.Server
	brains  languageBrains
	serving context.Context //nolint:containedctx // it is the node's life, not a request's
}

var _ cerberusv1connect.LanguageServiceHandler = (*Language)(nil)

// NewLanguage returns the backend of LanguageService. It sets the field Brains of the
// configuration. The caller must close the backend after [Config.Serving] has ended.
func (s *Service) NewLanguage(cfg language.Config) *Language {
	brains := languageBrains{Brains: s.Brains, mines: s.workers > 0}
	cfg.Brains = brains
	return &Language{base: s.base, server: language.New(cfg), brains: brains, serving: s.Tasks.serving}
}

// LoadMatrices implements LanguageService.
func (b *Language) LoadMatrices(
	ctx context.Context, req *cerberusv1.LoadMatricesRequest,
) (*cerberusv1.LoadMatricesResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.once(caller); err != nil {
		return nil, err
	}
	id, module := abi.BrainID(req.GetBrain()), abi.Digest(req.GetModuleDigest())
	err := b.read(ctx, func(v *state.View) error {
		if err := need(v, caller, state.RoleClient); err != nil {
			return err
		}
		return b.brains.serves(v, id, module)
	})
	if err != nil {
		return nil, err
	}
	if b.Stopping.Load() {
		return nil, refusal(language.ErrClosed)
	}
	// The version may be retired while its matrices are being loaded.
	defer b.Wake()
	out := &cerberusv1.LoadMatricesResponse{LimitBytes: b.server.MemoryBytes()}
	return out, b.whileServing(ctx, func(ctx context.Context) error {
		model, err := b.brains.Model(ctx, module)
		if err != nil {
			return err
		}
		first, count := int(req.GetFirst()), int(req.GetCount())
		ready, err := b.server.Load(ctx, model, first, count)
		if err == nil {
			out.Count, out.NeededBytes = uint32(ready), model.Bytes(first, count)
		}
		return err
	})
}

// ServeTalk serves a stream of Talk. A stopping node takes no new streams, and ends the others when
// it stops serving.
func (b *Language) ServeTalk(ctx context.Context, stream api.Stream) error {
	if b.Stopping.Load() {
		return refusal(language.ErrClosed)
	}
	return b.whileServing(ctx, func(ctx context.Context) error { return b.server.Talk(ctx, stream) })
}

// whileServing calls do with a context that also ends when the node stops serving, and converts its
// error to a refusal.
func (b *Language) whileServing(ctx context.Context, do func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(b.serving, cancel)()
	err := do(ctx)
	if errors.Is(err, context.Canceled) && b.serving.Err() != nil {
		err = language.ErrClosed
	}
	return refusal(err)
}

// Hear frees the matrices of a version that is no longer active.
func (b *Language) Hear(e state.Event) {
	if e.Kind == state.EventModule || e.Kind == state.EventBrain {
		b.Wake()
	}
}

// Wake frees the matrices of all versions that are not active.
func (b *Language) Wake() {
	active := map[abi.Digest]bool{}
	// A closed log has no active versions.
	_ = b.Raft.ReadStale(func(v *state.View) error {
		for _, brain := range v.Brains() {
			for _, version := range brain.Versions {
				if version.State == state.ModuleActive {
					active[version.Module] = true
				}
			}
		}
		return nil
	})
	b.server.Retain(func(module abi.Digest) bool { return active[module] })
}

// Stats returns the figures for the node's metrics.
func (b *Language) Stats() language.Stats { return b.server.Stats() }

// Close waits for the calls in progress and frees all matrices.
func (b *Language) Close() { b.server.Close() }

// languageBrains implements language.Brains.
type languageBrains struct {
	*Brains

	mines bool
}

// Serves decides from this node's replica, because it is asked for every call.
func (b languageBrains) Serves(id abi.BrainID, module abi.Digest) error {
	return b.Raft.ReadStale(func(v *state.View) error { return b.serves(v, id, module) })
}

// serves refuses unless this node may mine for a Brain and the module is its active version.
func (b languageBrains) serves(v *state.View, id abi.BrainID, module abi.Digest) error {
	if found, _ := v.ModuleState(id, module); found != state.ModuleActive {
		return api.Refuse(api.ModuleNotActive, "module_digest",
			"%s is not the active version of Brain %d", module, id)
	}
	if node, _ := v.Node(b.Self()); !b.mines || !node.Miner {
		return &api.Error{
			Reason: api.PermissionDenied, Message: "this node is not a miner",
			Fix: "Use a node that has the role miner.",
		}
	}
	return v.MayMine(b.Self(), id)
}

func (b languageBrains) Model(ctx context.Context, module abi.Digest) (*language.Model, error) {
	return b.registry.Language(ctx, module)
}
