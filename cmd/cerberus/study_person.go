package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/study"
)

// withPerson runs body for the home's person. Unlike [globals.withClient], it does not even wait
// for the node under the home's identity, which would name the sender of the next ballot.
func (g *globals) withPerson(
	c *cobra.Command, body func(context.Context, *party.Person, *opened) error,
) (err error) {
	ctx := c.Context()
	o, err := g.open(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, o.close(ctx)) }()
	anonymous, err := o.WithIdentity(nil)
	if err != nil {
		return err
	}
	err = g.await(ctx, &opened{Client: anonymous, progress: o.progress})
	anonymous.Close()
	if err != nil {
		return err
	}
	o.progress.pause(true)
	o.progress.done()
	p, err := party.NewPerson(o.Client, g.home)
	if err != nil {
		return err
	}
	p.Progress = func(text string) { _ = g.noticeLine(text) } // the ballot does not depend on it
	return body(ctx, p, o)
}

// isMember reports whether the home has a member key. It calls no node.
func (g *globals) isMember(ctx context.Context) (bool, error) {
	home, err := g.homeDir()
	if err != nil {
		return false, err
	}
	issuers, err := party.Issuers(ctx, home)
	return len(issuers) > 0, err
}

// hasBallot reports whether the home has a ballot for the study that ref names. It calls no node.
func (g *globals) hasBallot(ctx context.Context, ref string) (bool, error) {
	home, err := g.homeDir()
	if err != nil {
		return false, err
	}
	return party.HasBallot(ctx, home, ref)
}

// actsAsMember reports whether the home has a member key and is no site of the study that ref
// names. It calls no node, so a node cannot make a member sign with the home's identity.
func (g *globals) actsAsMember(ctx context.Context, ref string) (bool, error) {
	if member, err := g.isMember(ctx); !member || err != nil {
		return false, err
	}
	store, err := party.OpenStore(g.home)
	if err != nil {
		return false, err
	}
	site, err := store.JoinedAsSite(ctx, ref)
	return !site, err
}

// checkRole runs an anonymous check of the user's role in a study, if the home has a member key.
// Commands call it before they sign with the home's identity.
func (g *globals) checkRole(
	c *cobra.Command, ref string, check func(*party.Person, context.Context, string) error,
) error {
	if member, err := g.isMember(c.Context()); !member || err != nil {
		return err
	}
	return g.withPerson(c, func(ctx context.Context, p *party.Person, _ *opened) error {
		return check(p, ctx, ref)
	})
}

// readStudy runs a body that reads the study that ref names. A member reads anonymously, unless
// signed is set.
func (g *globals) readStudy(
	c *cobra.Command, ref string, signed bool, body func(context.Context, *party.Session) error,
) error {
	member, err := g.actsAsMember(c.Context(), ref)
	if err != nil {
		return err
	}
	if !member || signed {
		return g.withStudies(func(ctx context.Context, s *party.Session, _ []string) error {
			return body(ctx, s)
		})(c, nil)
	}
	err = g.withPerson(c, func(ctx context.Context, p *party.Person, _ *opened) error {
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
func (g *globals) joinWithoutTable(c *cobra.Command, f *joinFlags, ref string) error {
	member, err := g.isMember(c.Context())
	if err != nil {
		return err
	}
	store, err := party.OpenStore(g.home)
	if err != nil {
		return err
	}
	site, err := store.JoinedAsSite(c.Context(), ref)
	if err != nil {
		return err
	}
	if !site || len(f.answers) > 0 {
		err := g.joinAsPerson(c, f, ref)
		if member || len(f.answers) > 0 || !errors.Is(err, party.ErrUnknown) {
			return err
		}
	}
	return g.joinAsSite(c, f, []string{ref})
}

func (g *globals) joinAsPerson(c *cobra.Command, f *joinFlags, ref string) error {
	answers, err := parseStudyAnswers(f.answers)
	if err != nil {
		return err
	}
	return g.withPerson(c, func(ctx context.Context, p *party.Person, _ *opened) error {
		offer, err := p.Offer(ctx, ref)
		if err != nil {
			return err
		}
		if err := offer.Check(answers); err != nil {
			return err
		}
		if f.dryRun {
			return g.printOffer(offer, answers)
		}
		joined, err := g.hasBallot(ctx, offer.ID)
		if err == nil && !joined {
			answers, err = g.consentAsPerson(ctx, offer, answers, f.yes)
		}
		if err != nil {
			return err
		}
		grant, err := p.Join(ctx, offer.ID, answers)
		if err != nil {
			return err
		}
		return g.printGrant(grant)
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
func (g *globals) consentAsPerson(
	ctx context.Context, offer *party.Offer, answers map[string]string, yes bool,
) (map[string]string, error) {
	if answers == nil && yes {
		return nil, usage.Errorf("--yes needs at least one --answer, because a ballot cannot change; " +
			"--dry-run lists the questions")
	}
	if _, err := fmt.Fprint(g.err, offer.Consent); err != nil {
		return nil, fmt.Errorf("write the consent: %w", err)
	}
	if answers == nil {
		answers = make(map[string]string)
		for _, q := range offer.Questions {
			choice, err := g.askStudyQuestion(ctx, offer, q)
			if err != nil {
				return nil, err
			}
			answers[q.Name] = choice
		}
	}
	fmt.Fprintf(g.err, "Your answers: %s.\n", describeAnswers(offer, answers))
	return answers, g.askConsent(ctx, "Contribute?", yes)
}

// askStudyQuestion asks one question until it gets a valid choice.
func (g *globals) askStudyQuestion(
	ctx context.Context, offer *party.Offer, q party.Question,
) (string, error) {
	for {
		fmt.Fprintf(g.err, "%s [%s; Enter for %s] ", q.Text, strings.Join(q.Choices, ", "),
			study.NoAnswer)
		line, err := readUnbufferedLine(ctx, g.in)
		if err != nil || !isTerminal(g.in) {
			fmt.Fprintln(g.err)
		}
		if errors.Is(err, io.EOF) {
			return "", usage.Errorf("the input ended before the answer to %s, so nothing was sent; a script "+
				"can answer with --answer %[1]s=CHOICE", q.Name)
		}
		if err != nil {
			return "", err
		}
		choice := strings.TrimSpace(line)
		invalid := offer.Check(map[string]string{q.Name: choice})
		if invalid == nil || !isTerminal(g.in) {
			return choice, invalid
		}
		fmt.Fprintln(g.err, display.Plain(invalid.Error()))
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

func (g *globals) printOffer(offer *party.Offer, answers map[string]string) error {
	if g.json {
		return g.printJSON(offer)
	}
	text := offer.Consent
	if answers != nil {
		text += "Your answers: " + describeAnswers(offer, answers) + ".\n"
	}
	if err := g.printf("%s\n", text); err != nil {
		return err
	}
	t := newTable("QUESTION", "CHOICES", "TEXT")
	for _, q := range offer.Questions {
		t.row(q.Name, strings.Join(q.Choices, ", "), q.Text)
	}
	return t.print(g)
}

func (g *globals) printGrant(grant *party.Grant) error {
	if g.json {
		return g.printJSON(grant)
	}
	return g.printf("%s: %s\n", grant.Ref, grant.Says)
}

func (g *globals) leaveAsPerson(c *cobra.Command, ref string, yes bool) error {
	joined, err := g.hasBallot(c.Context(), ref)
	if joined {
		err = g.confirmLeave(c.Context(), "your ballot will not be counted or paid, and you cannot "+
			"join "+ref+" again", yes)
	}
	if err != nil {
		return err
	}
	return g.withPerson(c, func(ctx context.Context, p *party.Person, _ *opened) error {
		grant, err := p.Leave(ctx, ref)
		if err != nil {
			return err
		}
		return g.printGrant(grant)
	})
}

// personView is the JSON of a member's "study list".
type personView struct {
	Offers []*party.Offer `json:"offers"`
	Grants []*party.Grant `json:"grants"`
}

func (g *globals) listAsPerson(c *cobra.Command) error {
	return g.withPerson(c, func(ctx context.Context, p *party.Person, _ *opened) error {
		offers, err := p.Offers(ctx)
		if err != nil {
			return err
		}
		grants, err := p.Grants(ctx)
		switch {
		case err != nil:
			return err
		case g.json:
			return g.printJSON(personView{
				Offers: append([]*party.Offer{}, offers...), Grants: append([]*party.Grant{}, grants...),
			})
		case len(offers)+len(grants) == 0:
			return g.noticeLine("no open study fits your member keys; --all lists all studies, " +
				"and tells the node your address")
		}
		return g.printPersonStudies(offers, grants)
	})
}

func (g *globals) printPersonStudies(offers []*party.Offer, grants []*party.Grant) error {
	t := newTable("STUDY", "BALLOT", "ENDS", "PAY", "EARNED", "UNCOLLECTED", "PURPOSE")
	for _, o := range offers {
		t.row(o.Ref, "you can join", o.Ends.Format(time.RFC3339), o.Pay, "-", "-", o.Purpose)
	}
	var notes string
	for _, x := range grants {
		t.row(x.Ref, strings.ReplaceAll(string(x.State), "_", " "), x.Ends.Format(time.RFC3339), x.Pay,
			x.Earned, x.Uncollected, x.Purpose)
		switch x.State {
		case party.GrantSent, party.GrantCounted, party.GrantWithdrawn, party.GrantFailed:
		default:
			notes += x.Ref + ": " + x.Says + "\n"
		}
	}
	if err := t.print(g); err != nil {
		return err
	}
	return g.printf("%s", notes)
}
