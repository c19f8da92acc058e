package cli

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// GatewayFlags are the flags of the commands that ask on behalf of a program.
type GatewayFlags struct {
	// Open receives the flags that say how to open a Brain.
	Open client.OpenOptions
	// Budget is the value of --budget, as it was typed.
	Budget string
	attest AttestFlag
	pay    PaymentFlags

	// AllowanceOnly and OnSpend are those of [gateway.Options]. The command sets them.
	AllowanceOnly bool
	OnSpend       func(context.Context)
	// Warn receives the warnings of a call. If it is nil, they go to standard error.
	Warn func(context.Context, gateway.Warning)
	// Confirm, if not nil, replaces Warn, and can refuse a call.
	Confirm func(context.Context, gateway.Estimate) error
}

// Add adds the flags for payment, verification and keys.
func (f *GatewayFlags) Add(env *Env, c *cobra.Command) {
	AddGarbled(c, &f.Open.Garbled)
	AddLimitKeyUse(c, &f.Open.LimitKeyUse)
	AddSigner(c, &f.Open.Signers)
	c.Flags().StringVar(&f.Budget, "budget", "", "units that this process may spend (default 0)")
	f.pay.Add(c)
	AddOutsource(c, &f.Open.Outsource)
	c.Flags().Lookup("max-price").Usage = "price limit per question (default: allowance, or budget)"
	f.attest.Add(c, "", " (default: wait, or else rerun)")
	c.Flags().StringVar(&f.Open.Key, "key", client.DefaultKey, "name of the secret key")
	env.AddRegions(c, &f.Open.Regions)
	AddGuestTime(c, &f.Open.GuestTime)
	env.AddDevelopment(c)
}

// AddAccept adds the flags that widen trust, which a command for agents does not have.
func (f *GatewayFlags) AddAccept(env *Env, c *cobra.Command) {
	env.AddAccept(c)
	c.Flags().BoolVar(&f.Open.OneNode, "one-node", false,
		"accept one node's signature for a sealed Brain or list")
}

// Options checks the flags, and returns the options of a gateway.
func (f *GatewayFlags) Options(env *Env) (o gateway.Options, err error) {
	o = gateway.Options{
		Open: f.Open, Language: UserLanguage(), AllowanceOnly: f.AllowanceOnly, OnSpend: f.OnSpend,
	}
	o.Confirm = func(ctx context.Context, e gateway.Estimate) error {
		if f.Confirm != nil {
			return f.Confirm(ctx, e)
		} else if f.Warn == nil {
			env.printWarnings(e)
			return nil
		}
		for _, w := range e.Warnings {
			f.Warn(ctx, w)
		}
		return nil
	}

	o.Open.AcceptNew = env.AcceptNew
	o.Open.Attest, err = f.attest.Mode()
	if err != nil {
		return o, err
	}

	o.Open.Payment, err = f.pay.Payment()
	if err != nil || f.Budget == "" {
		return o, err
	}

	o.Budget, err = ParseAmount(f.Budget)
	if err != nil {
		return o, fmt.Errorf("--budget: %w", err)
	}
	return o, nil
}

// GatewayConn is a gateway and the client that is closed with it.
type GatewayConn struct {
	*gateway.Gateway

	// Conn has the gateway's client.
	Conn *Conn
}

// OpenGateway makes a gateway for a program. It contacts no node and shows no progress.
func (env *Env) OpenGateway(ctx context.Context, f *GatewayFlags) (*GatewayConn, error) {
	options, err := f.Options(env)
	if err != nil {
		return nil, err
	}
	return env.OpenGatewayWith(ctx, options)
}

// OpenGatewayWith is [Env.OpenGateway] for a command that changes the result of
// [GatewayFlags.Options].
func (env *Env) OpenGatewayWith(
	ctx context.Context, options gateway.Options,
) (*GatewayConn, error) {
	quiet := *env
	quiet.Quiet = true
	conn, err := quiet.Open(ctx)
	if err != nil {
		return nil, err
	}

	gw, err := gateway.New(conn.Client, options)
	if err != nil {
		return nil, errors.Join(err, conn.Shutdown(ctx))
	}
	return &GatewayConn{Gateway: gw, Conn: conn}, nil
}

// Shutdown closes the gateway and its client, also when ctx has ended.
func (conn *GatewayConn) Shutdown(ctx context.Context) error {
	conn.Close(ctx)
	return conn.Conn.Shutdown(ctx)
}
