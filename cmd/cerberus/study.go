package main

import "github.com/spf13/cobra"

const studyLong = `A study computes counts, means and regressions over the data of many owners.
Each contributor sends the masked sums of its own rows, and the study's readers
learn only the total. Contributors are sites, such as hospitals, or anonymous
members of a list. For details, see docs/other-uses/studies.md.

Studies are experimental: no outside cryptographer has reviewed them.`

func newStudy(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "study",
		Short: "Learn from many owners' data without seeing it (experimental)",
		Long:  studyLong,
		Example: "  cerberus study open heart.json\n" +
			"  cerberus study join heart-2027 patients.csv --names sites.csv\n" +
			"  cerberus study show heart-2027",
	}
	addGroup(c, "Design a study and read its result:", studyOwnerCommands(g)...)
	addGroup(c, "Contribute:", studyContributorCommands(g)...)
	addGroup(c, "Run studies of people:", studyIssuerCommands(g)...)
	return c
}

func studyOwnerCommands(g *globals) []*cobra.Command {
	return []*cobra.Command{
		newStudyNew(g),
		newStudyTry(g),
		newStudyOpen(g),
		newStudyResult(g),
	}
}

func studyContributorCommands(g *globals) []*cobra.Command {
	return []*cobra.Command{
		newStudyJoin(g),
		newStudyLeave(g),
		newStudyList(g),
		newStudyShow(g),
		newStudyKey(g),
		newStudyCollect(g),
	}
}

func studyIssuerCommands(g *globals) []*cobra.Command {
	return []*cobra.Command{
		newStudyMembers(g),
		newStudyEndorse(g),
		newStudyAggregate(g),
	}
}
