package cli

import (
	"context"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/modules"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// BrainNumber returns the slot with a number, or a usage error if there is none.
func BrainNumber(n int) (abi.BrainID, error) {
	if n < 1 || n > abi.BrainsMax {
		return 0, usage.Errorf("the slot number must be from 1 to %d, not %d", abi.BrainsMax, n)
	}
	return abi.BrainID(n), nil
}

// FindBrain returns the slot of an argument that is a Brain's number or name. An integer is always
// a number, even if a Brain has it as its name.
func (conn *Conn) FindBrain(ctx context.Context, arg string) (abi.BrainID, error) {
	if n, err := strconv.Atoi(arg); err == nil {
		return BrainNumber(n)
	}
	return modules.NumberOf(ctx, conn.Client, arg)
}

// FindBrain is [Conn.FindBrain] for a command that has no connection yet. It calls the node only
// for a name, so that a malformed argument is reported at once.
func (env *Env) FindBrain(c *cobra.Command, arg string) (id abi.BrainID, err error) {
	if n, err := strconv.Atoi(arg); err == nil {
		return BrainNumber(n)
	}
	if !abi.ValidName(arg) {
		return 0, usage.Errorf("%.80q is neither the name nor the number of a Brain; `cerberus brain "+
			"list` shows them", arg)
	}

	err = env.WithClient(func(ctx context.Context, conn *Conn, _ []string) error {
		id, err = conn.FindBrain(ctx, arg)
		return err
	})(c, nil)
	return id, err
}
