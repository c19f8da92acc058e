package modules

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// Retire takes a Brain out of service. It returns a warning with the way back, which is empty if
// the Brain offered no version.
func Retire(ctx context.Context, c *client.Client, id abi.BrainID) (warning string, err error) {
	brain, err := recordOf(ctx, c, id)
	if err != nil {
		return "", err
	}
	if err := admin.New(c).Retire(ctx, id); err != nil {
		return "", err
	}

	// In this order, the last registration leaves the same version active.
	var offered []string
	for _, v := range slices.Concat(
		versionsIn(brain, cerberusv1.ModuleState_MODULE_STATE_KEPT),
		versionsIn(brain, cerberusv1.ModuleState_MODULE_STATE_ACTIVE),
	) {
		offered = append(offered, versionText(v))
	}
	if len(offered) == 0 {
		return "", nil
	}

	warning = fmt.Sprintf("warning: the whole Brain is retired, which stops all its clients. To undo "+
		"this, run `%s` with the module of %s as FILE", registerCommand(id, len(offered) > 1),
		strings.Join(offered, ", then of "))
	if price := brain.GetPrice(); price != "" {
		warning += ". Its price was " + price
	}
	return warning, nil
}

// RetireVersion takes one version out of service. It returns a warning with the way back, which is
// empty if no client could use that version.
func RetireVersion(
	ctx context.Context, c *client.Client, id abi.BrainID, module abi.Digest,
) (warning string, err error) {
	brain, err := recordOf(ctx, c, id)
	if err != nil {
		return "", err
	}
	if err := admin.New(c).RetireVersion(ctx, id, module); err != nil {
		return "", err
	}

	for _, v := range versionsIn(brain, cerberusv1.ModuleState_MODULE_STATE_KEPT) {
		if bytes.Equal(v.GetModuleDigest(), module[:]) {
			return fmt.Sprintf("warning: %s is retired, which stops the clients that pinned it. To undo "+
				"this, run `%s` with its module as FILE, and then `cerberus brain activate %d@%.6x "+
				"--keep-previous`", versionText(v), registerCommand(id, true), id,
				brain.GetActiveModule()), nil
		}
	}
	return "", nil
}

func registerCommand(id abi.BrainID, keepPrevious bool) string {
	command := fmt.Sprintf("cerberus brain register FILE --brain %d --activate", id)
	if keepPrevious {
		command += " --keep-previous"
	}
	return command
}
