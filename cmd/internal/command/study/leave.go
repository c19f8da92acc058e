package study

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const leaveLong = "" +
	`Leave ends a study for all parties, without a result. A site or an aggregator can
leave until it has made its share. Its key is erased first, so its contribution
stays secret even if the cluster ignores the request.

The owner can cancel a study in the same way until the first share is given.
Units that were not paid return to the owner.

If you have a member key, leave only withdraws your ballot. That is possible
until the study's end, and you cannot join again.

Leaving is final, so the command asks first if you type it on a terminal.
Studies are experimental.`

func newLeave(env *cli.Env) *cobra.Command {
	var end, yes bool
	c := &cobra.Command{
		Use:     "leave NAME[@DIGEST]",
		Short:   "Leave or cancel a study",
		Long:    leaveLong,
		Example: "  cerberus study leave heart-2027",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			switch member, err := actsAsMember(c.Context(), env, args[0]); {
			case err != nil:
				return err
			case member && !end:
				return leaveAsPerson(env, c, args[0], yes)
			default:
				return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
					return leaveStudy(ctx, env, s, args[0], yes)
				})(c, nil)
			}
		},
	}

	env.AddWait(c)
	c.Flags().BoolVar(&end, "end", false, "end the study instead of withdrawing your ballot")
	c.Flags().BoolVar(&yes, "yes", false, "agree without being asked")
	return c
}

// confirmLeave states the effect of leaving, and asks a person who typed the command. A script is
// not asked, even on a terminal.
func confirmLeave(ctx context.Context, env *cli.Env, effect string, yes bool) error {
	text := "Leaving is final: " + effect + "."
	if yes || !cli.IsTerminal(env.In) || cli.StartedByScript() {
		return env.NoticeLine(text)
	}
	return askConsent(ctx, env, display.Plain(text)+" Leave?", false)
}

func leaveStudy(ctx context.Context, env *cli.Env, s *party.Session, ref string, yes bool) error {
	st, err := s.Find(ctx, ref)
	if err == nil && !st.Ended() && !st.Complete() {
		err = confirmLeave(ctx, env, st.Ref()+" will end for all parties, without a result", yes)
	}
	if err != nil {
		return err
	}
	if err := s.Leave(ctx, st); err != nil {
		return err
	}

	view := viewStudy(s, st, nil)
	if env.JSON {
		return env.PrintJSON(view)
	}
	return env.Printf("%s %s\n", view.Ref, display.Plain(view.Status))
}

func leaveAsPerson(env *cli.Env, c *cobra.Command, ref string, yes bool) error {
	joined, err := hasBallot(c.Context(), env, ref)
	if joined {
		err = confirmLeave(c.Context(), env, "your ballot will not be counted or paid, and you cannot "+
			"join "+ref+" again", yes)
	}
	if err != nil {
		return err
	}

	return withPerson(env, c, func(ctx context.Context, p *party.Person, _ *cli.Conn) error {
		grant, err := p.Leave(ctx, ref)
		if err != nil {
			return err
		}
		return printGrant(env, grant)
	})
}
