package study

import (
	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

const studyLong = `A study computes counts, means and regressions over the data of many owners.
Each contributor sends the masked sums of its own rows, and the study's readers
learn only the total. Contributors are sites, such as hospitals, or anonymous
members of a list. For details, see docs/other-uses/studies.md.

Studies are experimental: no outside cryptographer has reviewed them.`

// New returns "cerberus study".
func New(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:   "study",
		Short: "Learn from many owners' data without seeing it (experimental)",
		Long:  studyLong,
		Example: "  cerberus study open heart.json\n" +
			"  cerberus study join heart-2027 patients.csv --names sites.csv\n" +
			"  cerberus study show heart-2027",
	}

	cli.AddGroup(c, "Design a study and read its result:", ownerCommands(env)...)
	cli.AddGroup(c, "Contribute:", contributorCommands(env)...)
	cli.AddGroup(c, "Run studies of people:", issuerCommands(env)...)
	return c
}

func ownerCommands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{
		newNew(env),
		newTry(env),
		newOpen(env),
		newResult(env),
	}
}

func contributorCommands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{
		newJoin(env),
		newLeave(env),
		newList(env),
		newShow(env),
		newKey(env),
		newCollect(env),
	}
}

func issuerCommands(env *cli.Env) []*cobra.Command {
	return []*cobra.Command{
		newMembers(env),
		newEndorse(env),
		newAggregate(env),
	}
}
