package study

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study"
)

// withPerson runs body for the home's person. Unlike [cli.Env.WithClient], it does not even wait
// for the node under the home's identity, which would name the sender of the next ballot.
func withPerson(
	env *cli.Env, c *cobra.Command, body func(context.Context, *party.Person, *cli.Conn) error,
) (err error) {
	ctx := c.Context()
	conn, err := env.Open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Shutdown(ctx)) }()

	anonymous, err := conn.WithIdentity(nil)
	if err != nil {
		return err
	}

	err = env.Await(ctx, &cli.Conn{Client: anonymous, Progress: conn.Progress})
	anonymous.Close()
	if err != nil {
		return err
	}

	conn.Progress.Pause(true)
	conn.Progress.Done()
	p, err := party.NewPerson(conn.Client, env.Home)
	if err != nil {
		return err
	}

	p.Progress = func(text string) { _ = env.NoticeLine(text) } // the ballot does not depend on it
	return body(ctx, p, conn)
}

// isMember reports whether the home has a member key. It calls no node.
func isMember(ctx context.Context, env *cli.Env) (bool, error) {
	home, err := env.HomeDir()
	if err != nil {
		return false, err
	}
	issuers, err := party.Issuers(ctx, home)
	return len(issuers) > 0, err
}

// hasBallot reports whether the home has a ballot for the study that ref names. It calls no node.
func hasBallot(ctx context.Context, env *cli.Env, ref string) (bool, error) {
	home, err := env.HomeDir()
	if err != nil {
		return false, err
	}
	return party.HasBallot(ctx, home, ref)
}

// actsAsMember reports whether the home has a member key and is no site of the study that ref
// names. It calls no node, so a node cannot make a member sign with the home's identity.
func actsAsMember(ctx context.Context, env *cli.Env, ref string) (bool, error) {
	if member, err := isMember(ctx, env); !member || err != nil {
		return false, err
	}
	store, err := party.OpenStore(env.Home)
	if err != nil {
		return false, err
	}
	site, err := store.JoinedAsSite(ctx, ref)
	return !site, err
}

// checkRole runs an anonymous check of the user's role in a study, if the home has a member key.
// Commands call it before they sign with the home's identity.
func checkRole(
	env *cli.Env, c *cobra.Command, ref string,
	check func(*party.Person, context.Context, string) error,
) error {
	if member, err := isMember(c.Context(), env); !member || err != nil {
		return err
	}
	return withPerson(env, c, func(ctx context.Context, p *party.Person, _ *cli.Conn) error {
		return check(p, ctx, ref)
	})
}

// loadStudy runs a body that reads the study that ref names. A member reads anonymously, unless
// signed is set.
func loadStudy(
	env *cli.Env, c *cobra.Command, ref string, signed bool,
	body func(context.Context, *party.Session) error,
) error {
	member, err := actsAsMember(c.Context(), env, ref)
	if err != nil {
		return err
	}

	if !member || signed {
		return withStudies(env, func(ctx context.Context, s *party.Session, _ []string) error {
			return body(ctx, s)
		})(c, nil)
	}

	err = withPerson(env, c, func(ctx context.Context, p *party.Person, _ *cli.Conn) error {
		return p.Read(func(s *party.Session) error { return body(ctx, s) })
	})
	if errors.Is(err, party.ErrUnknown) {
		return fmt.Errorf("%w: the cluster has no study of people called %.100q; for a study of sites "+
			"pass --signed, which tells the node your address", client.ErrRefused, ref)
	}
	return err
}

// joinWithoutTable continues a site's contribution, or joins as a person. It decides before any
// call is signed with a member's identity.
func joinWithoutTable(env *cli.Env, c *cobra.Command, f *joinFlags, ref string) error {
	member, err := isMember(c.Context(), env)
	if err != nil {
		return err
	}

	store, err := party.OpenStore(env.Home)
	if err != nil {
		return err
	}

	site, err := store.JoinedAsSite(c.Context(), ref)
	if err != nil {
		return err
	}

	if !site || len(f.answers) > 0 {
		err := joinAsPerson(env, c, f, ref)
		if member || len(f.answers) > 0 || !errors.Is(err, party.ErrUnknown) {
			return err
		}
	}
	return joinAsSite(env, c, f, []string{ref})
}

func joinAsPerson(env *cli.Env, c *cobra.Command, f *joinFlags, ref string) error {
	answers, err := parseStudyAnswers(f.answers)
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

// parseStudyAnswers parses the values of --answer. It returns nil if there are none.
func parseStudyAnswers(flags []string) (answers map[string]string, err error) {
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

// consentAsPerson shows the consent text, asks the questions unless there are answers, and returns
// the answers if the person agrees.
func consentAsPerson(
	ctx context.Context, env *cli.Env, offer *party.Offer, answers map[string]string, yes bool,
) (map[string]string, error) {
	if answers == nil && yes {
		return nil, usage.Errorf("--yes needs at least one --answer, because a ballot cannot change; " +
			"--dry-run lists the questions")
	}
	if _, err := fmt.Fprint(env.Err, offer.Consent); err != nil {
		return nil, fmt.Errorf("write the consent: %w", err)
	}

	if answers == nil {
		answers = make(map[string]string)
		for _, q := range offer.Questions {
			choice, err := askStudyQuestion(ctx, env, offer, q)
			if err != nil {
				return nil, err
			}
			answers[q.Name] = choice
		}
	}

	fmt.Fprintf(env.Err, "Your answers: %s.\n", describeAnswers(offer, answers))
	return answers, askConsent(ctx, env, "Contribute?", yes)
}

// askStudyQuestion asks one question until it gets a valid choice.
func askStudyQuestion(
	ctx context.Context, env *cli.Env, offer *party.Offer, q party.Question,
) (string, error) {
	for {
		fmt.Fprintf(env.Err, "%s [%s; Enter for %s] ", q.Text, strings.Join(q.Choices, ", "),
			study.NoAnswer)
		line, err := readUnbufferedLine(ctx, env.In)
		if err != nil || !cli.IsTerminal(env.In) {
			fmt.Fprintln(env.Err)
		}
		if errors.Is(err, io.EOF) {
			return "",
				usage.Errorf("the input ended before the answer to %s, so nothing was sent; a script "+
					"can answer with --answer %[1]s=CHOICE", q.Name)
		}

		if err != nil {
			return "", err
		}

		choice := strings.TrimSpace(line)
		invalid := offer.Check(map[string]string{q.Name: choice})
		if invalid == nil || !cli.IsTerminal(env.In) {
			return choice, invalid
		}

		fmt.Fprintln(env.Err, display.Plain(invalid.Error()))
	}
}

// readUnbufferedLine reads one line, and leaves the rest of the input for the next question.
func readUnbufferedLine(ctx context.Context, in io.Reader) (string, error) {
	const lineBytesMax = 1 << 10
	var line []byte
	done := make(chan error, 1)
	go func() {
		var b [1]byte
		for len(line) < lineBytesMax {
			if _, err := io.ReadFull(in, b[:]); err != nil || b[0] == '\n' {
				done <- err
				return
			}
			line = append(line, b[0])
		}
		done <- usage.Errorf("the answer is longer than %d bytes", lineBytesMax)
	}()

	select {
	case err := <-done:
		return string(line), err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

func describeAnswers(offer *party.Offer, answers map[string]string) string {
	texts := make([]string, len(offer.Questions))
	for i, q := range offer.Questions {
		texts[i] = q.Name + ": " + offer.Choice(q, answers[q.Name])
	}
	return strings.Join(texts, "; ")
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
