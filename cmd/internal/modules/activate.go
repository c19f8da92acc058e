package modules

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Previous is the author's choice for the version that an activation replaces. With the zero value,
// that version is withdrawn only if it has no recent tasks.
type Previous struct{ Keep, Withdraw bool }

// Validate refuses a contradictory choice.
func (p Previous) Validate() error {
	if p.Keep && p.Withdraw {
		return usage.Errorf("pass either --keep-previous or --withdraw-previous, not both")
	}
	return nil
}

// Chosen reports whether the author has made a choice.
func (p Previous) Chosen() bool { return p.Keep || p.Withdraw }

// CheckUpdate refuses a module that [Activate] would refuse for lack of a choice, so that it is not
// uploaded and registered first.
func CheckUpdate(
	ctx context.Context, c *client.Client, id abi.BrainID, module []byte, choice Previous,
) error {
	if choice.Chosen() {
		return nil
	}
	return admin.New(c).CheckUpdate(ctx, id, module)
}

// Activate makes a registered version the active one, and keeps or withdraws the previous one. It
// returns a notice of what became of that version, which is empty if there was none.
func Activate(
	ctx context.Context, c *client.Client, id abi.BrainID, module abi.Digest, choice Previous,
) (notice string, err error) {
	status, err := c.Connect(ctx, false)
	if err != nil {
		return "", err
	}
	brain, err := recordOf(ctx, c, id)
	if err != nil {
		return "", err
	}

	switch {
	case choice.Keep:
		err = adviseRetirement(admin.New(c).ActivateKeepingPrevious(ctx, id, module), brain)
	case choice.Withdraw:
		err = admin.New(c).ActivateWithdrawingPrevious(ctx, id, module)
	default:
		err = admin.New(c).Activate(ctx, id, module)
	}

	active := versionsIn(brain, cerberusv1.ModuleState_MODULE_STATE_ACTIVE)
	if err != nil || len(active) == 0 || bytes.Equal(active[0].GetModuleDigest(), module[:]) {
		return "", err
	}

	previous := active[0]
	if choice.Keep {
		return fmt.Sprintf("%s stays available to the clients that pinned it, until `%s`",
			versionText(previous), retireCommand(brain, previous)), nil
	}
	return withdrawalWarning(id, previous, status.GetLevel()), nil
}

// recordOf returns the record of a Brain, or nil if its slot is free.
func recordOf(ctx context.Context, c *client.Client, id abi.BrainID) (*cerberusv1.Brain, error) {
	brains, err := c.Brains(ctx)
	for _, b := range brains {
		if b.GetNumber() == uint32(id) {
			return b, nil
		}
	}
	return nil, err
}

func versionsIn(b *cerberusv1.Brain, state cerberusv1.ModuleState) []*cerberusv1.ModuleVersion {
	return slices.DeleteFunc(slices.Clone(b.GetVersions()),
		func(v *cerberusv1.ModuleVersion) bool { return v.GetState() != state })
}

// withdrawalWarning names the command that brings a withdrawn version back. That is a registration,
// because the cluster removes the version as soon as its tasks have ended.
func withdrawalWarning(id abi.BrainID, v *cerberusv1.ModuleVersion, clusterLevel uint32) string {
	canKeep := clusterLevel >= level.KeptVersions && v.GetParams() != abi.ParamsMasked
	hint := ""
	if canKeep {
		hint = ". An update with --keep-previous stops no client"
	}
	return fmt.Sprintf("warning: %s is withdrawn, which stops the clients that pinned it. To undo "+
		"this, run `%s` with its module as FILE%s", versionText(v), registerCommand(id, canKeep), hint)
}

// adviseRetirement completes the refusal to keep one more version with the command that retires the
// one that was unused for longest.
func adviseRetirement(err error, brain *cerberusv1.Brain) error {
	refusal, ok := errors.AsType[*client.RPCError](err)
	kept := versionsIn(brain, cerberusv1.ModuleState_MODULE_STATE_KEPT)
	if !ok || refusal.Reason != "version_limit" || len(kept) == 0 {
		return err
	}

	idle := slices.MinFunc(kept, func(a, b *cerberusv1.ModuleVersion) int {
		return cmp.Compare(a.GetLastTaskMs(), b.GetLastTaskMs())
	})
	refusal.Fix = fmt.Sprintf("Retire one, such as %s with `%s`, and run this command again. "+
		"`cerberus brain list` shows their last tasks.", versionText(idle), retireCommand(brain, idle))
	return err
}

func versionText(v *cerberusv1.ModuleVersion) string {
	return fmt.Sprintf("version %s (%.6x)", display.Plain(v.GetVersion()), v.GetModuleDigest())
}

// retireCommand selects the version by its digest, because several may have the same name.
func retireCommand(brain *cerberusv1.Brain, v *cerberusv1.ModuleVersion) string {
	return fmt.Sprintf("cerberus brain retire %d@%.6x", brain.GetNumber(), v.GetModuleDigest())
}
