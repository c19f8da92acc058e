package study

import (
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/design"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study"
	"github.com/cerberus-host/cerberus/internal/study/privacy"
)

const newLong = `New drafts a study file with the columns of an example table: a count of each
choice, the mean of each number, and a regression of the last column on the
others, within sites and across them. Edit the purpose, the ranges and the
analyses, and rehearse the file with "cerberus study try". It needs no node,
and is experimental.

An opened study's file is public. The draft omits columns that look like
identifiers or free text, but lists the values of each choice in the example,
except those of fewer than three rows. New names whatever it omits, and each
mark such as NA or None that it takes for a missing value.

With --epsilon, the study is differentially private: it counts each pair of
columns with noise, and its result yields a synthetic table. Numbers are cut at
the example's quartiles, or kept apart if at most 16 differ, so the example must
be public or made up.

With --members, it drafts a study of people for a list from "cerberus study
members", with room for a ballot from each member.`

func newNew(env *cli.Env) *cobra.Command {
	var (
		table              tableFlags
		like, members      string
		sites, aggregators []string
		epsilon            float64
	)

	c := &cobra.Command{
		Use:   "new FILE (--like TABLE | --members LIST)",
		Short: "Draft a study file from a table or a list of members",
		Long:  newLong,
		Example: "  cerberus study new heart.json --like example.csv\n" +
			"  cerberus study new census.json --like example.csv --epsilon 1\n" +
			"  cerberus study new heart.json --like example.xlsx \\\n" +
			"    --site 0x7d…11 --site 0x31…aa --site 0x5c…0e\n" +
			"  cerberus study new vote.json --members club.members \\\n" +
			"    --aggregator 0x7d…11 --aggregator 0x31…aa",
		Args: cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			addresses, err := parseSites(sites)
			if err != nil {
				return err
			}

			d := design.NewDraft(args[0], time.Now())
			d.Sites = addresses
			d.Epsilon = epsilon

			valid := epsilon >= privacy.EpsilonMin && epsilon <= privacy.EpsilonMax && members == ""
			switch {
			case c.Flags().Changed("epsilon") && !valid:
				return usage.Errorf("--epsilon takes a number from %v to %v, and applies only with --like",
					privacy.EpsilonMin, privacy.EpsilonMax)
			case members != "" && like == "" && sites == nil:
				return draftPoll(env, d, args[0], members, aggregators)
			case members != "" || aggregators != nil:
				return usage.Errorf("use --members and --aggregator for people, or --like and --site for sites")
			}

			return draftStudy(env, d, args[0], like, &table)
		},
	}

	c.Flags().StringVar(&like, "like", "", "example `table` with the study's columns")
	c.Flags().StringSliceVar(&sites, "site", nil, "`address` of a site; repeat it for all, 3 to 32")
	c.Flags().StringVar(&members, "members", "", "issuer's `list`, for a study of people")
	c.Flags().StringSliceVar(&aggregators, "aggregator", nil,
		"`address` of an aggregator; repeat it for all, 2 to 7")
	c.Flags().Float64Var(&epsilon, "epsilon", 0, "make the study private: 0.1 (most noise) to 10")
	table.add(c)
	return c
}

// parseSites parses the values of --site. It returns nil if there are none.
func parseSites(texts []string) (sites []abi.Address, err error) {
	for _, text := range texts {
		site, err := abi.ParseAddress(text)
		if err != nil {
			return nil, usage.Errorf("--site: %w", err)
		}
		if slices.Contains(sites, site) {
			return nil, usage.Errorf("--site names %s twice", site)
		}
		sites = append(sites, site)
	}

	if n := len(sites); n > 0 && n < study.SitesMin || n > study.SitesMax {
		return nil, usage.Errorf("a study has %d to %d sites, but --site names %d",
			study.SitesMin, study.SitesMax, n)
	}
	return sites, nil
}

func draftStudy(env *cli.Env, d study.Draft, path, like string, table *tableFlags) error {
	if like == "" {
		return usage.Errorf("give --like a table with the study's columns; a few invented rows are " +
			"enough; for a study of people, give --members")
	}

	omitted, notes, err := design.WriteLike(d, path, like, &table.TableOptions)
	if err != nil {
		return err
	}
	if env.JSON {
		return env.PrintJSON(draftView{path, append([]string{}, omitted...), notes})
	}

	text := fmt.Sprintf("Wrote %s.\n", path)
	for _, note := range notes {
		text += display.Plain(note) + "\n"
	}

	edit := "purpose, ranges and analyses"
	if d.Epsilon > 0 {
		edit = "purpose, values and cuts"
	}
	if d.Sites == nil {
		edit = "sites, " + edit
	}
	return env.Printf("%sEdit its %s, and rehearse it:\n  cerberus study try %s %s\n",
		text, edit, path, like)
}

// draftView is the JSON of "study new".
type draftView struct {
	File    string   `json:"file"`
	Omitted []string `json:"omitted"`
	Notes   []string `json:"notes,omitempty"`
}

func draftPoll(env *cli.Env, d study.Draft, path, members string, aggregators []string) error {
	poll, err := design.NewPoll(d, members, aggregators)
	if err != nil {
		return err
	}

	home, err := env.HomeDir()
	if err != nil {
		return err
	}
	if err := poll.Write(home, path); err != nil {
		return err
	}

	if env.JSON {
		return env.PrintJSON(draftView{path, []string{}, nil})
	}

	edit := ""
	if aggregators == nil {
		edit = "aggregators, "
	}
	return env.Printf("Wrote %s.\nEdit its %spurpose, questions, minimum and end, and open it:\n"+
		"  cerberus study open %[1]s\n", path, edit)
}
