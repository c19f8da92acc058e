package auditfiles

import (
	"cmp"
	"context"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
)

// A Version names the model that a buyer wants to challenge.
type Version struct {
	// Ref is NAME or NAME@DIGEST.
	Ref string
	// Author may be zero for a version that is still on offer.
	Author abi.Address
	// ModuleFile, if not empty, has the module of a version that is no longer on offer.
	ModuleFile string
}

// OpenModel opens the model that v or the scores name, and otherwise the current one.
func (f *Files) OpenModel(
	ctx context.Context, c *client.Client, v Version,
) (*client.CommittedModel, error) {
	scored := f.module(ctx)
	_, pin, pinned := strings.Cut(v.Ref, "@")

	if v.ModuleFile == "" {
		if _, err := abi.ParseDigest(scored); err == nil && !pinned {
			v.Ref += "@" + scored
		}
		return c.OpenCommitted(ctx, v.Ref, client.SealOptions{Author: v.Author})
	}

	module, err := userfile.Read(v.ModuleFile, abi.ModuleBytesMax)
	if err != nil {
		return nil, err
	}

	// The file may come from the vendor, so the buyer's own records must identify it.
	if v.Author.IsZero() || cmp.Or(pin, scored) != abi.SumDigest(module).String() {
		return nil, usage.Errorf("--module needs --author, and must have the digest in the scores' " +
			"column \"module\" or in NAME@DIGEST")
	}
	return c.LoadCommitted(ctx, module, v.Author)
}
