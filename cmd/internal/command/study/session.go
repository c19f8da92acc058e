package study

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/study/party"
)

// withStudies makes a command's body that has a session with a ready node. Its progress is a line
// for each change, also in a pipe, because a study can wait for days.
func withStudies(
	env *cli.Env, body func(ctx context.Context, s *party.Session, args []string) error,
) func(*cobra.Command, []string) error {
	return env.WithClient(func(ctx context.Context, conn *cli.Conn, args []string) error {
		s, err := party.NewSession(conn.Client, env.Home)
		if err != nil {
			return err
		}

		conn.Progress.Pause(true)
		conn.Progress.Done()
		s.Progress = func(text string) { _ = env.NoticeLine(text) } // the study goes on without it
		return body(ctx, s, args)
	})
}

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
	return party.IsMember(ctx, home)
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
	home, err := env.HomeDir()
	if err != nil {
		return false, err
	}
	return party.ActsAsMember(ctx, home, ref)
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

// withReader runs a body that reads the study that ref names. A member reads anonymously, unless
// signed is set.
func withReader(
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
