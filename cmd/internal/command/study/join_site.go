package study

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study"
)

func joinAsSite(env *cli.Env, c *cobra.Command, f *joinFlags, args []string) error {
	if f.privacyBudget <= 0 || math.IsNaN(f.privacyBudget) || math.IsInf(f.privacyBudget, 0) {
		return usage.Errorf("--privacy-budget must be a positive number")
	}
	if !c.Flags().Changed("privacy-budget") {
		f.privacyBudget = 0
	}

	known, err := party.ReadNames(f.names)
	if err != nil {
		return err
	}
	if err := checkRole(env, c, args[0], (*party.Person).CheckSite); err != nil {
		return err
	}

	// An unknown name may be a member's typing error, or a node's lie.
	switch member, err := actsAsMember(c.Context(), env, args[0]); {
	case err != nil:
		return err
	case member && f.names == "":
		return fmt.Errorf("%w: no study of people called %.100q is open; to join as a site pass "+
			"--names, which tells the node your address", client.ErrRefused, args[0])
	}

	return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
		st, err := s.Find(ctx, args[0])
		if err != nil {
			return err
		}

		var rows *study.Table
		if len(args) == 2 && !st.File.People() { // Prepare refuses a study of people
			rows, err = s.ReadTable(ctx, st, func() (*study.Table, error) {
				return party.ReadTableFile(args[1], &f.table.TableOptions, st.File.ReadTable)
			})
			if err != nil {
				return err
			}
		}

		consent, err := s.Prepare(ctx, st, rows, party.JoinOptions{
			Names: known, Again: f.again, AllowSmallGroups: f.smallGroups,
			OneRowPerPerson: f.oneRowPerPerson, PrivacyBudget: f.privacyBudget,
		})
		if err != nil {
			return err
		}
		if f.dryRun {
			return errors.Join(printDryJoin(env, s, consent, known), consent.Err())
		}

		if _, err := fmt.Fprint(env.Err, consent.Text()); err != nil {
			return fmt.Errorf("write the consent: %w", err)
		}
		if err := consent.Err(); err != nil {
			return err
		}

		given := st.Shared(s.Client.Address()) // then there is nothing left to agree to
		if err := askConsent(ctx, env, "Contribute?", f.yes || given); err != nil {
			return err
		}
		if err := s.Join(ctx, consent, !f.noWait); err != nil {
			return err
		}
		return printJoined(env, s, consent, known)
	})(c, nil)
}

// joinView is the JSON of a site's "study join".
type joinView struct {
	party.Usage

	Study       *studyView `json:"study"`
	SmallGroups []string   `json:"small_groups"`
	Overlaps    []string   `json:"overlaps"`
	// Shared reports whether the site has given its share, which is its last step.
	Shared bool `json:"shared"`
	// Privacy is nil for an exact study.
	Privacy *party.Spending `json:"privacy,omitempty"`
	// Sums are shown only by --dry-run, and have no noise.
	Sums []labelledSum `json:"sums,omitempty"`
}

type labelledSum struct {
	Label string `json:"label"`
	Value string `json:"value"`
}

func viewJoin(s *party.Session, c *party.Consent, known party.Names) *joinView {
	return &joinView{
		Usage: c.Usage, Study: viewStudy(s, c.Study, known), Shared: c.Study.Shared(s.Client.Address()),
		SmallGroups: append([]string{}, c.SmallGroups...), Overlaps: append([]string{}, c.Overlaps...),
		Privacy: c.Spending(),
	}
}

func printDryJoin(env *cli.Env, s *party.Session, c *party.Consent, known party.Names) error {
	view := viewJoin(s, c, known)
	t := cli.NewTable("YOUR SUM", "VALUE")
	if c.Study.File.Private() {
		t = cli.NewTable("YOUR COUNT", "BEFORE NOISE")
	}

	if c.Sums != nil {
		labels := c.Study.File.Labels()
		for i, value := range c.Study.File.Format(c.Sums) {
			view.Sums = append(view.Sums, labelledSum{labels[i], value})
			t.Row(labels[i], value)
		}
	}
	if env.JSON {
		return env.PrintJSON(view)
	}

	if err := env.Printf("%s", c.Text()); err != nil || c.Sums == nil {
		return err
	}
	if err := env.Printf("\n"); err != nil {
		return err
	}
	return t.Print(env)
}

func printJoined(env *cli.Env, s *party.Session, c *party.Consent, known party.Names) error {
	view := viewJoin(s, c, known)
	ref, status := view.Study.Ref, display.Plain(view.Study.Status)
	switch {
	case env.JSON:
		return env.PrintJSON(view)
	case !view.Shared:
		return env.Printf("%s is %s; run this command again to continue\n", ref, status)
	default:
		return env.Printf("you gave your share; %s is %s\n"+
			"read the result with `cerberus study result %[1]s`\n", ref, status)
	}
}
