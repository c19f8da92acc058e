package brain

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

func newInspect(env *cli.Env) *cobra.Command {
	recipe := false
	c := &cobra.Command{
		Use:   "inspect FILE.wasm|BRAIN",
		Short: "Show a module's details, or a Brain's owner and price",
		Example: "  cerberus brain inspect greeting.wasm\n" +
			"  cerberus brain inspect sentiment",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			if isBrain(args[0]) {
				return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
					return inspectSlot(ctx, env, conn, args[0])
				})(c, args)
			}

			facts, err := toolchain.Inspect(args[0])
			switch {
			case err != nil:
				return fmt.Errorf("inspect module: %w", err)
			case env.JSON:
				return env.PrintJSON(facts)
			case recipe && facts.Recipe == nil:
				return usage.Errorf("%s has no recipe: it was compiled from source code", args[0])
			case recipe:
				return env.Printf("%s", facts.Recipe.Text)
			}

			return env.Printf("%s", facts.Text())
		},
	}

	c.Flags().BoolVar(&recipe, "recipe", false,
		"print the recipe of an imported model, as in recipe.txt")
	return c
}

// isBrain reports whether an argument is the name or number of a Brain and no file. A Brain's
// directory usually has its name, and does not hide it.
func isBrain(arg string) bool {
	_, err := os.Stat(arg)
	noFile := os.IsNotExist(err) || isDirectory(arg)
	return noFile && abi.ValidName(arg) && filepath.Ext(arg) != ".wasm"
}

// inspectSlot shows a Brain as the cluster has it.
func inspectSlot(ctx context.Context, env *cli.Env, conn *cli.Conn, ref string) error {
	brains, empty, err := admin.New(conn.Client).Slots(ctx)
	if err != nil {
		return err
	}

	conn.Progress.Done()
	all := slices.Concat(brains, empty)
	i := slices.IndexFunc(all, func(b *cerberusv1.Brain) bool {
		return b.GetName() == ref || strconv.Itoa(int(b.GetNumber())) == ref
	})
	if i < 0 {
		return usage.Errorf("%s is neither a file nor a Brain in the cluster", ref)
	}
	return printSlot(env, all[i])
}

func printSlot(env *cli.Env, b *cerberusv1.Brain) error {
	row := newSlotRow(b)
	if env.JSON {
		return env.PrintJSON(struct {
			Brain uint32 `json:"brain"`
			Name  string `json:"name"`
			slotRow
		}{b.GetNumber(), b.GetName(), row})
	}

	t := cli.NewTable("brain", strconv.Itoa(int(b.GetNumber())))
	if b.GetName() == "" {
		t.Row("name", "none yet: the slot is empty")
	} else {
		t.Row("name", b.GetName())
	}

	for _, v := range b.GetVersions() {
		t.Row("version", v.GetVersion()+" "+moduleState(v.GetState()))
	}

	if l := row.Licence; l != nil {
		t.Row("owner", l.Owner)
		t.Row("licence", l.text())
		if l.Paid != "0" {
			t.Row("paid", l.Paid+" units")
		}
	}
	if row.Price != "" {
		t.Row("price", row.Price+" units for a run")
	}

	t.Row("miners", b.GetMiners())
	t.Row("validators", b.GetValidators())
	return t.Print(env)
}
