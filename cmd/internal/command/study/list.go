package study

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const studyListLong = `List shows the studies that you own or are invited to, and all studies of
people, newest first.

If you have a member key, it shows instead the studies that you can join and
your ballots: whether each was counted, and its pay. The node is not told your
address. Studies are experimental.`

func newStudyList(env *cli.Env) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the studies that concern you",
		Long:    studyListLong,
		Example: "  cerberus study list",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch member, err := isMember(c.Context(), env); {
			case err != nil:
				return err
			case member && !all:
				return listAsPerson(env, c)
			default:
				return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
					return listStudies(ctx, env, s)
				})(c, nil)
			}
		},
	}

	env.AddWait(c)
	c.Flags().BoolVar(&all, "all", false, "list all studies although you have a member key")
	return c
}

func listStudies(ctx context.Context, env *cli.Env, s *party.Session) error {
	list, err := s.List(ctx)
	if err != nil {
		return err
	}

	views := make([]*studyView, len(list))
	t := cli.NewTable("STUDY", "KIND", "STATE", "ENDS", "PAY", "PURPOSE")
	for i, st := range list {
		v := viewStudy(s, st, nil)
		views[i] = v
		t.Row(v.Ref, v.Kind, v.State, v.Ends.Format(time.RFC3339), v.Pay, v.Purpose)
	}

	switch {
	case env.JSON:
		return env.PrintJSON(views)
	case len(list) == 0:
		return env.NoticeLine("there are no studies for your address, " + s.Client.Address().String())
	default:
		return t.Print(env)
	}
}
