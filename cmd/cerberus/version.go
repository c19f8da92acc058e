package main

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/fhe/native/kernel"
	source "github.com/cerberus-host/cerberus/internal/version"
)

// A release build sets version and commit. Other builds record their commit in the build info.
var version, commit = source.Number, "" //nolint:gochecknoglobals // The linker sets them.

// buildCommit returns the abbreviated commit of the program, with the suffix "-dirty" if the tree
// had changes. It is "unknown" for a build outside a repository.
func buildCommit() string {
	settings := make(map[string]string)
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, s := range info.Settings {
			settings[s.Key] = s.Value
		}
	}
	revision := fmt.Sprintf("%.7s", settings["vcs.revision"])
	if settings["vcs.modified"] == "true" {
		revision += "-dirty"
	}
	return cmp.Or(commit, revision, "unknown")
}

func newVersion(env *cli.Env) *cobra.Command {
	return &cobra.Command{
		Use: "version", Short: "Show the version", Args: cobra.NoArgs,
		Example: "  cerberus version",
		RunE: func(*cobra.Command, []string) error {
			path, err := kernel.Detect()
			if err != nil {
				path = "unknown"
				fmt.Fprintln(env.Err, "warning:", err)
			}
			v := map[string]string{
				"version": version, "commit": buildCommit(), "abi": abi.Version, "go": runtime.Version(),
				"platform": runtime.GOOS + "/" + runtime.GOARCH, "kernels": string(path),
			}
			if info, ok := debug.ReadBuildInfo(); ok {
				for _, d := range info.Deps {
					switch d.Path {
					case "github.com/tetratelabs/wazero", "github.com/tuneinsight/lattigo/v5",
						"github.com/hashicorp/raft":
						v[d.Path] = d.Version
					}
				}
			}
			if env.JSON {
				return env.PrintJSON(v)
			}
			return env.Printf("cerberus %s (%s), %s, %s, %s kernels, commit %s\n",
				version, abi.Version, v["go"], v["platform"], path, v["commit"])
		},
	}
}
