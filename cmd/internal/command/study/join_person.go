package study

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

func joinAsPerson(env *cli.Env, c *cobra.Command, f *joinFlags, ref string) error {
	answers, err := parseAnswers(f.answers)
	if err != nil {
		return err
	}
	return withPerson(env, c, func(ctx context.Context, p *party.Person, _ *cli.Conn) error {
		offer, err := p.Offer(ctx, ref)
		if err != nil {
			return err
		}
		if err := offer.Check(answers); err != nil {
			return err
		}
		if f.dryRun {
			return printOffer(env, offer, answers)
		}

		joined, err := hasBallot(ctx, env, offer.ID)
		if err == nil && !joined {
			answers, err = consentAsPerson(ctx, env, offer, answers, f.yes)
		}
		if err != nil {
			return err
		}

		grant, err := p.Join(ctx, offer.ID, answers)
		if err != nil {
			return err
		}
		return printGrant(env, grant)
	})
}

// parseAnswers parses the values of --answer. It returns nil if there are none.
func parseAnswers(flags []string) (answers map[string]string, err error) {
	for _, flag := range flags {
		name, choice, ok := strings.Cut(flag, "=")
		if !ok {
			return nil, usage.Errorf("--answer %.80q is not QUESTION=CHOICE", flag)
		}
		if _, twice := answers[name]; twice {
			return nil, usage.Errorf("--answer names the question %.80q twice", name)
		}
		if answers == nil {
			answers = make(map[string]string)
		}

		answers[name] = choice
	}
	return answers, nil
}

func printOffer(env *cli.Env, offer *party.Offer, answers map[string]string) error {
	if env.JSON {
		return env.PrintJSON(offer)
	}

	text := offer.Consent
	if answers != nil {
		text += "Your answers: " + describeAnswers(offer, answers) + ".\n"
	}
	if err := env.Printf("%s\n", text); err != nil {
		return err
	}

	t := cli.NewTable("QUESTION", "CHOICES", "TEXT")
	for _, q := range offer.Questions {
		t.Row(q.Name, strings.Join(q.Choices, ", "), q.Text)
	}

	return t.Print(env)
}

func printGrant(env *cli.Env, grant *party.Grant) error {
	if env.JSON {
		return env.PrintJSON(grant)
	}
	return env.Printf("%s: %s\n", grant.Ref, grant.Says)
}
