package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const studyListLong = `List shows the studies that you own or are invited to, and all studies of
people, newest first.

If you have a member key, it shows instead the studies that you can join and
your ballots: whether each was counted, and its pay. The node is not told your
address. Studies are experimental.`

func newStudyList(g *globals) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the studies that concern you",
		Long:    studyListLong,
		Example: "  cerberus study list",
		Args:    cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			switch member, err := g.isMember(c.Context()); {
			case err != nil:
				return err
			case member && !all:
				return g.listAsPerson(c)
			default:
				return g.withStudies(g.listStudies)(c, nil)
			}
		},
	}
	g.addWait(c)
	c.Flags().BoolVar(&all, "all", false, "list all studies although you have a member key")
	return c
}

func (g *globals) listStudies(ctx context.Context, s *party.Session, _ []string) error {
	list, err := s.List(ctx)
	if err != nil {
		return err
	}
	views := make([]*studyView, len(list))
	t := newTable("STUDY", "KIND", "STATE", "ENDS", "PAY", "PURPOSE")
	for i, st := range list {
		v := viewStudy(s, st, nil)
		views[i] = v
		t.row(v.Ref, v.Kind, v.State, v.Ends.Format(time.RFC3339), v.Pay, v.Purpose)
	}
	switch {
	case g.json:
		return g.printJSON(views)
	case len(list) == 0:
		return g.noticeLine("there are no studies for your address, " + s.Client.Address().String())
	default:
		return t.print(g)
	}
}
