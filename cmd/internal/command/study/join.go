package study

import (
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

const joinLong = "" +
	`Join contributes the sums of your table to a study of sites. No row leaves this
machine, and the sums leave it only under masks. The command first shows who
learns what, and asks. It then waits for the other sites, and gives your share.
You can interrupt it at any time, and run it again to continue. Once you have
contributed, it also continues without the table.

You must know two of the other sites. Get their addresses from the sites
themselves, never from the owner, and pass them with --names.

Join stops if a group of rows is so small that the sums could disclose a person,
or if you have contributed one of the columns to another study. These checks are
rules of thumb. Each row must be another person; see --person.

In a private study, one with "epsilon", your counts get random noise instead.
Join then needs --person or --one-row-per-person, and refuses a study that would
take the total epsilon of this home beyond --privacy-budget.

Without a table, join sends your ballot to a study of people that your issuer
endorsed; see "cerberus study key". It asks the questions unless --answer gives
answers. The ballot proves that you are a member, and does not say which one. It
cannot change. "cerberus study leave" withdraws it until the end, but you cannot
then join again.

Studies are experimental.`

// joinFlags are the flags of "study join".
type joinFlags struct {
	table               tableFlags
	names               string
	answers             []string
	again, smallGroups  bool
	yes, dryRun, noWait bool
	oneRowPerPerson     bool
	privacyBudget       float64
}

func newJoin(env *cli.Env) *cobra.Command {
	var f joinFlags
	c := &cobra.Command{
		Use:   "join NAME[@DIGEST] [TABLE]",
		Short: "Contribute to a study",
		Long:  joinLong,
		Example: "  cerberus study join heart-2027 patients.csv --names sites.csv\n" +
			"  cerberus study join heart-2027 patients.csv --names sites.csv --dry-run\n" +
			"  cerberus study join wages --answer wage=14 --answer shift=night",
		Args: cobra.RangeArgs(1, 2),
		RunE: func(c *cobra.Command, args []string) error {
			switch {
			case len(args) == 1:
				return joinWithoutTable(env, c, &f, args[0])
			case len(f.answers) > 0:
				return usage.Errorf("--answer is for a study of people, which takes no table")
			case isAnswer(args[1]):
				return usage.Errorf("there is no table %.80q; to give an answer, write --answer %.80[1]q",
					args[1])
			default:
				return joinAsSite(env, c, &f, args)
			}
		},
	}

	env.AddWait(c)
	addNames(c, &f.names)
	flags := c.Flags()
	flags.BoolVar(&f.dryRun, "dry-run", false, "show what would be released, and send nothing")
	flags.BoolVar(&f.yes, "yes", false, "agree without being asked")
	flags.BoolVar(&f.noWait, "no-wait", false, "stop instead of waiting for other sites")
	flags.BoolVar(&f.again, "again", false, "allow columns that you contributed to another study")
	flags.BoolVar(&f.smallGroups, "allow-small-groups", false,
		"allow sums that could disclose a person")
	flags.StringArrayVar(&f.answers, "answer", nil, "a person's answer, as QUESTION=CHOICE")
	f.table.add(c)
	f.table.addCodes(c)
	f.table.addAbsent(c)
	flags.BoolVar(&f.oneRowPerPerson, "one-row-per-person", false,
		"confirm that no two rows are of one person")
	flags.Float64Var(&f.privacyBudget, "privacy-budget", party.BudgetDefault,
		"limit on the total `epsilon` of your private studies")
	return c
}

// isAnswer reports whether an argument looks like QUESTION=CHOICE, and is not a file.
func isAnswer(arg string) bool {
	_, err := os.Stat(arg)
	return err != nil && strings.Contains(arg, "=")
}

// joinWithoutTable continues a site's contribution, or joins as a person. It decides before any
// call is signed with a member's identity.
func joinWithoutTable(env *cli.Env, c *cobra.Command, f *joinFlags, ref string) error {
	member, err := isMember(c.Context(), env)
	if err != nil {
		return err
	}

	site, err := party.IsSite(c.Context(), env.Home, ref)
	if err != nil {
		return err
	}

	if !site || len(f.answers) > 0 {
		err := joinAsPerson(env, c, f, ref)
		if member || len(f.answers) > 0 || !errors.Is(err, party.ErrUnknown) {
			return err
		}
	}
	return joinAsSite(env, c, f, []string{ref})
}
