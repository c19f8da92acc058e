package seal

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// listArchive prints the versions in the home's archive, or those of the seal that args names.
func listArchive(env *cli.Env, conn *cli.Conn, args []string) error {
	versions, err := publish.New(conn.Client).ArchivedVersions()
	if err != nil {
		return err
	}
	if len(args) > 0 {
		versions = slices.DeleteFunc(versions, func(v publish.ArchivedVersion) bool {
			return v.Seal != args[0]
		})
	}

	if env.JSON {
		return env.PrintJSON(append([]publish.ArchivedVersion{}, versions...))
	}
	if len(versions) == 0 && len(args) > 0 {
		return env.Printf("this home has archived no version of %s\n", display.Plain(args[0]))
	}
	if len(versions) == 0 {
		return env.Printf("this home has archived no version\n")
	}

	t := cli.NewTable("seal", "version", "archived", "size", "module")
	for _, v := range versions {
		t.Row(v.Seal, cmp.Or(v.Version, "unknown"), v.Archived.Format(time.DateOnly),
			display.Megabytes(v.ModuleBytes+v.ModelBytes), v.Module)
	}
	return t.Print(env)
}

// forgetVersion deletes the version with a digest from the home's archive.
func forgetVersion(ctx context.Context, env *cli.Env, conn *cli.Conn, digest string) error {
	module, err := abi.ParseDigest(digest)
	if err != nil {
		return usage.Errorf("--forget needs a module's digest, as `cerberus seal show --archive` " +
			"prints it")
	}

	forget := func() error { return publish.New(conn.Client).ForgetVersion(module) }
	if err := lockSeals(ctx, env, forget); err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(struct {
			Forgotten abi.Digest `json:"forgotten"`
		}{module})
	}
	return env.Printf("deleted the module %s and its model from this home\n", module)
}
