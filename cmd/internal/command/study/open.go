package study

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/design"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/internal/study"
)

const openLong = `Open publishes a study file in the cluster, and prints the name by which the
others join it. It sets the pay of all contributors aside, with the fund's part;
whatever is not paid returns to you.

The key with which you read the result is kept in your --home. Opening the same
file again changes nothing while its study is running. Studies are experimental.`

func newOpen(env *cli.Env) *cobra.Command {
	c := &cobra.Command{
		Use:     "open FILE",
		Short:   "Open a study in the cluster",
		Long:    openLong,
		Example: "  cerberus study open heart.json",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			file, err := design.ReadFinal(args[0])
			if err != nil {
				return err
			}
			if err := noticeUnchecked(env, file); err != nil {
				return err
			}

			return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
				st, err := s.Open(ctx, file.File())
				if err != nil {
					return err
				}
				return printOpened(env, s, st)
			})(c, nil)
		},
	}
	env.AddWait(c)
	return c
}

func printOpened(env *cli.Env, s *party.Session, st *party.Study) error {
	view := viewStudy(s, st, nil)
	if env.JSON {
		return env.PrintJSON(view)
	}
	if err := env.Printf("%s\n", st.Ref()); err != nil {
		return err
	}

	if st.File.Pay > 0 {
		if err := env.NoticeLine(view.Held + " units are set aside"); err != nil {
			return err
		}
	}
	if st.File.People() {
		return env.NoticeLine(fmt.Sprintf("next, the issuer runs `cerberus study endorse %s`, and each "+
			"aggregator `cerberus study aggregate %[1]s`", st.Ref()))
	}

	return env.NoticeLine(fmt.Sprintf(
		"next, each site runs `cerberus study join %s TABLE --names SITES.csv`", st.Ref()))
}

// noticeUnchecked recommends the current version for a study with a logistic regression.
func noticeUnchecked(env *cli.Env, s *study.Study) error {
	if !s.Unchecked() {
		return nil
	}
	return env.NoticeLine(`with "study": 2 in the file, a logistic regression is exact or checked; ` +
		"version 1 cannot tell when it is wrong")
}
