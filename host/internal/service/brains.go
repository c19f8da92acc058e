package service

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/miner/worker"
	"github.com/cerberus-host/cerberus/host/registry"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/logcmd"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// Brains answers BrainService.
type Brains struct {
	*base

	registry *registry.Registry
	blobs    *Blobs
	sections *sectionCache
	// proofLimits lack the deadline, which is the policy's.
	proofLimits worker.ProofLimits
	mines       bool
}

var _ cerberusv1connect.BrainServiceHandler = (*Brains)(nil)

// RegisterModule implements BrainService: it checks the module, stores its Programs and
// Plans, and proposes the registration in the caller's name.
func (b *Brains) RegisterModule(
	ctx context.Context, req *cerberusv1.RegisterModuleRequest,
) (*cerberusv1.RegisterModuleResponse, error) {
	caller := api.CallerFrom(ctx)
	module := abi.Digest(req.GetModuleDigest())
	id := abi.BrainID(req.GetBrain())
	level := 0
	err := b.read(ctx, func(v *state.View) error {
		level = v.Level()
		if err := need(v, caller, state.RoleAuthor); err != nil {
			return err
		}
		if id != 0 {
			if err := v.MayRegister(caller.Address, id); err != nil {
				return refusal(err)
			}
		}
		found, ok := v.Blob(module)
		if !ok || !found.Kinds.Has(state.BlobModule) {
			return api.Refuse(api.UnknownBlob, "module_digest", "no module with digest %s is "+
				"committed", module)
		}
		return nil
	})
	if err == nil && id == 0 {
		err = b.needSlotFor(ctx, caller, module)
	}
	if err != nil {
		return nil, err
	}
	checked, err := b.check(ctx, module, level)
	if err != nil {
		return nil, err
	}
	cmd, err := b.registration(ctx, caller, id, checked)
	if err != nil {
		return nil, err
	}
	if _, err := proposeFor(ctx, b.base, caller, cmd); err != nil {
		return nil, err
	}
	out := &cerberusv1.RegisterModuleResponse{}
	err = b.read(ctx, func(v *state.View) error {
		brain, _ := v.BrainByName(cmd.GetName())
		i := slices.IndexFunc(brain.Versions, func(x state.Version) bool { return x.Module == module })
		if i < 0 {
			return api.Refuse(api.UnknownModule, "", "the version was retired concurrently")
		}
		out.Version = protoVersion(v, brain.ID, &brain.Versions[i], true)
		out.Version.Brain = uint32(brain.ID)
		return nil
	})
	return out, err
}

// needSlotFor refuses a module for which the log would find no slot, before it is compiled.
func (b *Brains) needSlotFor(ctx context.Context, caller api.Caller, module abi.Digest) error {
	if err := b.needLevel(ctx, level.ChosenNumbers); err != nil {
		return err
	}

	// The check of the module explains a missing or invalid manifest.
	sections, _ := b.sections.of(ctx, module, b.blobs.store.ReadAll)
	manifest, _ := abi.ParseManifest(sections.manifest)
	if manifest == nil {
		return nil
	}

	return b.read(ctx, func(v *state.View) error {
		return refusal(v.MayRegisterName(caller.Address, manifest.Name))
	})
}

// check checks a module for a cluster of the given level. The module's own level comes first,
// because the compiler of a lower level may not know its Program.
func (b *Brains) check(
	ctx context.Context, module abi.Digest, level int,
) (*registry.Checked, error) {
	need, err := b.registry.Level(ctx, module)
	if err != nil {
		return nil, registrationRefusal(err)
	}
	if err := checkLevel(need, level); err != nil {
		return nil, err
	}
	admission, err := b.admission(ctx, level)
	if err != nil {
		return nil, err
	}
	checked, err := b.registry.CheckAt(ctx, module, admission)
	if err != nil {
		return nil, registrationRefusal(err)
	}
	return checked, nil
}

// admission excludes Plans whose proofs this node could not make in time, or within its memory:
// every question would occupy its prover, and then fail. A node that proves nothing cannot judge.
func (b *Brains) admission(ctx context.Context, level int) (registry.Admission, error) {
	admission, limits := registry.Admission{Level: level}, b.proofLimits
	err := b.read(ctx, func(v *state.View) error {
		if b.mines && !v.Setup().IsZero() {
			limits.Deadline = time.Duration(v.Policy().ProofDeadlineMS) * time.Millisecond
			admission.Provable = limits.Check
		}
		return nil
	})
	return admission, err
}

// checkLevel refuses a module that older members of the cluster could not read.
func checkLevel(module, cluster int) error {
	if module <= cluster {
		return nil
	}
	return api.Refuse(api.Unsupported, "module_digest", "the module requires cluster level %d, "+
		"but this cluster has level %d: an admin can raise it with `cerberus cluster upgrade`",
		module, cluster)
}

// registrationRefusal names the field at fault: everything that a module can do wrong is
// in the module.
func registrationRefusal(err error) error {
	err = refusal(err)
	var refused *api.Error
	if errors.As(err, &refused) && refused.Field == "" {
		named := *refused
		named.Field = "module_digest"
		return &named
	}
	return err
}

// registration stores what the log will name, and builds the command.
func (b *Brains) registration(
	ctx context.Context, caller api.Caller, id abi.BrainID, c *registry.Checked,
) (*raftlogv1.RegisterModule, error) {
	manifest, err := c.Manifest.Canonical()
	if err != nil {
		return nil, refusal(err)
	}
	manifestDigest := abi.SumDigest(manifest)
	cmd := &raftlogv1.RegisterModule{
		Brain: uint32(id), Name: c.Manifest.Name, ModuleDigest: c.Module[:],
		ManifestDigest: manifestDigest[:], Params: c.Manifest.Params,
		Author: caller.Address[:], Version: c.Manifest.Version,
	}
	if m := c.Manifest.Model; m != nil {
		cmd.ModelDigest = m.Digest[:]
		for _, part := range m.Parts {
			cmd.ModelParts = append(cmd.ModelParts, part.Digest[:])
		}
	}
	withWork := b.needLevel(ctx, level.RegisteredWork) == nil
	for _, v := range c.Variants {
		if err := b.storeVariant(ctx, v); err != nil {
			return nil, err
		}
		variant := &raftlogv1.Variant{
			Args: logArgs(v.Args), ProgramDigest: v.ProgramDigest[:], PlanDigest: v.PlanDigest[:],
			NeedsKeys: v.NeedsKeys,
		}
		if withWork {
			variant.Work = v.Gas
		}
		cmd.Variants = append(cmd.Variants, variant)
	}
	// Those of the same arguments stay as they are, the oldest compiler's first.
	slices.SortStableFunc(cmd.GetVariants(), func(x, y *raftlogv1.Variant) int {
		return slices.CompareFunc(x.GetArgs(), y.GetArgs(), compareLogArgs)
	})
	return cmd, nil
}

// storeVariant makes the Program and the Plan of a variant durable and known.
func (b *Brains) storeVariant(ctx context.Context, v *registry.Variant) error {
	program, err := registry.ProgramBlob(v.Program)
	if err != nil {
		return err
	}
	if _, err := b.blobs.PutOwn(ctx, program, state.BlobProgram, b.Self(), nil); err != nil {
		return err
	}
	plan, err := registry.PlanBlob(v.Compiled.Plan)
	if err != nil {
		return err
	}
	_, err = b.blobs.PutOwn(ctx, plan, state.BlobPlan, b.Self(), nil)
	return err
}

// ActivateModule implements BrainService.
func (b *Brains) ActivateModule(
	ctx context.Context, req *cerberusv1.ActivateModuleRequest,
) (*cerberusv1.ActivateModuleResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAuthor); err != nil {
		return nil, err
	}
	if req.GetKeepPrevious() {
		if err := b.read(ctx, needKeptVersions); err != nil {
			return nil, err
		}
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.ActivateModule(req))
	return &cerberusv1.ActivateModuleResponse{}, err
}

// RetireBrain implements BrainService.
func (b *Brains) RetireBrain(
	ctx context.Context, req *cerberusv1.RetireBrainRequest,
) (*cerberusv1.RetireBrainResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAuthor); err != nil {
		return nil, err
	}
	if len(req.GetModuleDigest()) > 0 {
		if err := b.read(ctx, needKeptVersions); err != nil {
			return nil, err
		}
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.RetireBrain(req))
	return &cerberusv1.RetireBrainResponse{}, err
}

// needKeptVersions keeps a command out of the log that an older leader would misread.
func needKeptVersions(v *state.View) error {
	if v.Level() >= level.KeptVersions {
		return nil
	}
	return api.Refuse(api.Unsupported, "", "this cluster has level %d, and keeping or retiring a "+
		"single version needs level %d: an admin can raise it with `cerberus cluster upgrade`", v.Level(),
		level.KeptVersions)
}

// SetBrainQuorum implements BrainService.
func (b *Brains) SetBrainQuorum(
	ctx context.Context, req *cerberusv1.SetBrainQuorumRequest,
) (*cerberusv1.SetBrainQuorumResponse, error) {
	caller := api.CallerFrom(ctx)
	if err := b.permit(ctx, caller, state.RoleAuthor); err != nil {
		return nil, err
	}
	_, err := proposeFor(ctx, b.base, caller, logcmd.SetBrainQuorum(req))
	return &cerberusv1.SetBrainQuorumResponse{}, err
}

// ListBrains implements BrainService. The list leaves out Plans, which GetBrain tells: a
// thousand Brains with all of theirs would not fit into a message. Only this list has the last
// task of an active version, because the search is too long to precede every question.
func (b *Brains) ListBrains(
	ctx context.Context, req *cerberusv1.ListBrainsRequest,
) (*cerberusv1.ListBrainsResponse, error) {
	if req.GetSummaries() {
		return b.listSummaries(ctx)
	}

	out := &cerberusv1.ListBrainsResponse{}
	err := b.read(ctx, func(v *state.View) error {
		lastTasksMS := v.LastActiveTasksMS()
		for _, brain := range v.Brains() {
			listed := protoBrain(v, &brain, false)
			for _, version := range listed.GetVersions() {
				if version.GetState() == cerberusv1.ModuleState_MODULE_STATE_ACTIVE {
					version.LastTaskMs = lastTasksMS[brain.ID]
				}
			}
			out.Brains = append(out.Brains, listed)
		}
		for _, id := range v.EmptySlots() {
			out.Empty = append(out.Empty, &cerberusv1.Brain{
				Number: uint32(id), Licence: protoLicence(v, id),
			})
		}
		return nil
	})
	return out, err
}

// GetBrain implements BrainService.
func (b *Brains) GetBrain(
	ctx context.Context, req *cerberusv1.GetBrainRequest,
) (*cerberusv1.GetBrainResponse, error) {
	out := &cerberusv1.GetBrainResponse{}
	err := b.read(ctx, func(v *state.View) error {
		var brain state.Brain
		var ok bool
		field := "number"
		if key, byName := req.GetKey().(*cerberusv1.GetBrainRequest_Name); byName {
			field = "name"
			brain, ok = v.BrainByName(key.Name)
		} else {
			brain, ok = v.Brain(abi.BrainID(req.GetNumber()))
		}
		if !ok {
			return api.Refuse(api.UnknownBrain, field, "there is no such Brain")
		}
		out.Brain = protoBrain(v, &brain, true)
		result, proof := v.UsualTimes(brain.ID)
		out.Usual = &cerberusv1.UsualTimes{ResultMs: result, ProofMs: proof}
		return nil
	})
	if err != nil {
		return nil, err
	}
	b.describe(ctx, out)
	return out, nil
}
