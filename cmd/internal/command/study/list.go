package study

import (
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const listLong = `List shows the studies that you own or are invited to, and all studies of
people, newest first.

If you have a member key, it shows instead the studies that you can join and
your ballots: whether each was counted, and its pay. The node is not told your
address. Studies are experimental.`

func newList(env *cli.Env) *cobra.Command {
	var all bool
	c := &cobra.Command{
		Use:     "list",
		Short:   "List the studies that concern you",
		Long:    listLong,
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

// personView is the JSON of a member's "study list".
type personView struct {
	Offers []*party.Offer `json:"offers"`
	Grants []*party.Grant `json:"grants"`
}

func listAsPerson(env *cli.Env, c *cobra.Command) error {
	return withPerson(env, c, func(ctx context.Context, p *party.Person, _ *cli.Conn) error {
		offers, err := p.Offers(ctx)
		if err != nil {
			return err
		}

		grants, err := p.Grants(ctx)
		switch {
		case err != nil:
			return err
		case env.JSON:
			return env.PrintJSON(personView{
				Offers: append([]*party.Offer{}, offers...), Grants: append([]*party.Grant{}, grants...),
			})
		case len(offers)+len(grants) == 0:
			return env.NoticeLine("no open study fits your member keys; --all lists all studies, " +
				"and tells the node your address")
		}

		return printPersonStudies(env, offers, grants)
	})
}

func printPersonStudies(env *cli.Env, offers []*party.Offer, grants []*party.Grant) error {
	t := cli.NewTable("STUDY", "BALLOT", "ENDS", "PAY", "EARNED", "UNCOLLECTED", "PURPOSE")
	for _, o := range offers {
		t.Row(o.Ref, "you can join", o.Ends.Format(time.RFC3339), o.Pay, "-", "-", o.Purpose)
	}

	var notes string
	for _, x := range grants {
		t.Row(x.Ref, strings.ReplaceAll(string(x.State), "_", " "), x.Ends.Format(time.RFC3339), x.Pay,
			x.Earned, x.Uncollected, x.Purpose)
		switch x.State {
		case party.GrantSent, party.GrantCounted, party.GrantWithdrawn, party.GrantFailed:
		default:
			notes += x.Ref + ": " + x.Says + "\n"
		}
	}

	if err := t.Print(env); err != nil {
		return err
	}
	return env.Printf("%s", notes)
}
