package study

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/userfile"
	"github.com/cerberus-host/cerberus/internal/study/credential"
)

const endorseLong = "" +
	`Endorse publishes your list of members and lets them join a study of people.
Members join only studies that you endorsed, so they rely on your judgement of
the questions and the aggregators, of whom at least one must be honest. The
command shows these, and asks. It requires the client role.

It stops if you have endorsed one of the questions for some of the same members,
or any study for nearly the same members, because the difference of two results
can show a member's answer. Studies are experimental.`

type endorseFlags struct {
	list       string
	again, yes bool
}

func newEndorse(env *cli.Env) *cobra.Command {
	var f endorseFlags
	c := &cobra.Command{
		Use:     "endorse NAME[@DIGEST]",
		Short:   "Let your members join a study (issuers)",
		Long:    endorseLong,
		Example: "  cerberus study endorse wages@41b7c09e5d3a2f68",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) (err error) {
			var list []byte
			if f.list != "" {
				list, err = userfile.Read(f.list, int64(credential.ListBytesMax))
				if err != nil {
					return err
				}
			}
			if err := checkRole(env, c, args[0], (*party.Person).CheckIssuer); err != nil {
				return err
			}

			return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
				return endorseStudy(ctx, env, s, args[0], list, f)
			})(c, nil)
		},
	}

	env.AddWait(c)
	flags := c.Flags()
	flags.StringVar(&f.list, "list", "", "your list of members, if it was made in another home")
	flags.BoolVar(&f.again, "again", false, "allow overlaps with studies that you endorsed")
	flags.BoolVar(&f.yes, "yes", false, "agree without being asked")
	return c
}

// endorseView is the JSON of "study endorse".
type endorseView struct {
	Study    *studyView `json:"study"`
	Overlaps []string   `json:"overlaps"`
}

func endorseStudy(
	ctx context.Context, env *cli.Env, s *party.Session, ref string, list []byte, f endorseFlags,
) error {
	st, err := s.Find(ctx, ref)
	if err != nil {
		return err
	}

	review, err := s.Review(ctx, st, list)
	if err != nil {
		return err
	}

	text := review.Text
	for _, overlap := range review.Overlaps {
		text += "Overlap: " + overlap + "\n"
	}

	if _, err := fmt.Fprint(env.Err, text); err != nil {
		return fmt.Errorf("write the study: %w", err)
	}
	if err := review.Err(f.again); err != nil {
		return err
	}
	if err := askConsent(ctx, env, "Endorse?", f.yes); err != nil {
		return err
	}

	if err := s.Endorse(ctx, review, f.again); err != nil {
		return err
	}

	view := endorseView{viewStudy(s, st, nil), append([]string{}, review.Overlaps...)}
	if env.JSON {
		return env.PrintJSON(view)
	}
	return env.Printf("endorsed %s, which is %s\n", view.Study.Ref, display.Plain(view.Study.Status))
}
