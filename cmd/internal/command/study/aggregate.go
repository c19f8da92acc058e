package study

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const aggregateLong = "" +
	`Aggregate takes an aggregator's next steps in a study of people. Run it three
times with the same --home, or once with --wait:

  1. Before people join, it publishes a key for this study.
  2. After the end, by this machine's clock, it checks every ballot.
  3. When all aggregators have checked, it gives your share and erases the key.

It ends the study instead of giving a share if fewer ballots than the minimum
remain, or if the others refuse more than one in twenty of those you accepted.

Never copy or restore the key: two shares can disclose a ballot. If the key is
lost, the study has no result. Studies are experimental.`

func newAggregate(env *cli.Env) *cobra.Command {
	var wait bool
	c := &cobra.Command{
		Use:   "aggregate NAME[@DIGEST]",
		Short: "Accept a study, check its ballots and give your share (aggregators)",
		Long:  aggregateLong,
		Example: "  cerberus study aggregate wages@41b7c09e5d3a2f68\n" +
			"  cerberus study aggregate wages@41b7c09e5d3a2f68 --wait",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			env.Wait = time.Minute // for the node; here --wait is for the study
			if err := checkRole(env, c, args[0], (*party.Person).CheckAggregator); err != nil {
				return err
			}
			return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
				st, err := s.Find(ctx, args[0])
				if err != nil {
					return err
				}
				visit, err := s.Aggregate(ctx, st, wait)
				if err != nil {
					return err
				}
				return printVisit(env, visitView{Visit: visit, Study: viewStudy(s, st, nil)})
			})(c, nil)
		},
	}

	env.AddAccept(c)
	c.Flags().BoolVar(&wait, "wait", false, "wait for the end and for the other aggregators")
	return c
}

// visitView is the JSON of "study aggregate".
type visitView struct {
	*party.Visit

	Study *studyView `json:"study"`
}

func printVisit(env *cli.Env, v visitView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	var text string
	if v.Accepted {
		text += "published your key\n"
	}
	if v.Checked {
		text += fmt.Sprintf("checked %d ballots and refused %d\n", v.Ballots, v.Refused)
	}
	if v.Shared {
		text += "gave your share and erased your key\n"
	}

	next := "run this command again when that has changed, or with --wait"
	if v.Done {
		next = "read the result with `cerberus study result " + v.Study.Ref + "`"
	}
	return env.Printf("%s%s is %s\n%s\n", text, v.Study.Ref, display.Plain(v.Study.Status), next)
}
