package study

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

const showLong = `Show describes a study: its purpose, what it releases, and the steps that each
site or aggregator has taken. It verifies their signatures, and refuses a study
whose parties, end or pay in the log differ from its file. Studies are
experimental.`

func newShow(env *cli.Env) *cobra.Command {
	var namesFile string
	var file, signed bool
	c := &cobra.Command{
		Use:   "show NAME[@DIGEST]",
		Short: "Describe a study and its progress",
		Long:  showLong,
		Example: "  cerberus study show heart-2027 --names sites.csv\n" +
			"  cerberus study show heart-2027 --file",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			known, err := party.ReadNames(namesFile)
			if err != nil {
				return err
			}
			return withReader(env, c, args[0], signed, func(ctx context.Context, s *party.Session) error {
				st, err := s.Find(ctx, args[0])
				switch {
				case err != nil:
					return err
				case file:
					return env.Printf("%s", st.File.File())
				default:
					return printStudy(env, viewStudy(s, st, known))
				}
			})
		},
	}

	env.AddWait(c)
	addNames(c, &namesFile)
	c.Flags().BoolVar(&file, "file", false, "print the study's file")
	c.Flags().BoolVar(&signed, "signed", false, "ask under your address, even with a member key")
	return c
}

func printStudy(env *cli.Env, v *studyView) error {
	if env.JSON {
		return env.PrintJSON(v)
	}

	var b strings.Builder
	line := func(label string, value any) {
		fmt.Fprintf(&b, "  %-9s %s\n", label, display.Plain(fmt.Sprint(value)))
	}
	fmt.Fprintf(&b, "%s: %s\n", v.Ref, v.Purpose)
	line("status", v.Status)
	line("owner", v.Owner)
	line("ends", v.Ends.Format(time.RFC3339))
	line("pay", v.Pay+" units for each contributor")
	line("releases", strings.Join(v.Releases, "; "))
	t := cli.NewTable("SITE", "NAME", "ACCEPTED", "CONTRIBUTED", "SHARE")
	if v.Kind == "people" {
		line("issuer", v.Issuer)
		for _, c := range v.file.Columns {
			if c.Question != "" {
				line("question", c.Name+": "+c.Question)
			}
		}
		line("ballots", v.Contributions)
		line("minimum", fmt.Sprint(v.file.Minimum, " ballots, or there is no result"))
		t = cli.NewTable("AGGREGATOR", "NAME", "ACCEPTED", "CHECKED", "SHARE")
	}

	word := map[bool]string{true: "yes", false: "no"}
	for _, p := range v.Parties {
		name := cmp.Or(p.Name, "-")
		if p.You {
			name = "you"
		}
		t.Row(p.Address, name, word[p.Accepted], word[p.Contributed || p.Checked], word[p.Shared])
	}

	if err := env.Printf("%s\n", b.String()); err != nil {
		return err
	}
	return t.Print(env)
}
