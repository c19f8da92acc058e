package main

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
	open   client.OpenOptions
	attest attestFlag
	pay    paymentFlags
	budget string
	// allowanceOnly and onSpend are those of [gateway.Options]. The command sets them.
	allowanceOnly bool
	onSpend       func(context.Context)
	// warn receives the warnings of a call. If it is nil, they go to standard error.
	warn func(context.Context, gateway.Warning)
	// confirm, if not nil, replaces warn, and can refuse a call.
	confirm func(context.Context, gateway.Estimate) error
}

func (f *GatewayFlags) add(env *Env, c *cobra.Command) {
	addGarbled(c, &f.open.Garbled)
	addLimitKeyUse(c, &f.open.LimitKeyUse)
	c.Flags().StringVar(&f.budget, "budget", "", "units that this process may spend (default 0)")
	f.pay.add(c)
	addOutsource(c, &f.open.Outsource)
	c.Flags().Lookup("max-price").Usage = "price limit per question (default: allowance, or budget)"
	f.attest.add(c, "", " (default: wait if available)")
	c.Flags().StringVar(&f.open.Key, "key", client.DefaultKey, "name of the secret key")
	env.addRegions(c, &f.open.Regions)
	addGuestTime(c, &f.open.GuestTime)
	env.addDevelopment(c)
}

// addAccept adds the flags that widen trust, which a command for agents does not have.
func (f *GatewayFlags) addAccept(env *Env, c *cobra.Command) {
	env.addAccept(c)
	c.Flags().BoolVar(&f.open.OneNode, "one-node", false,
		"accept one node's signature for a sealed Brain or list")
}

func (f *GatewayFlags) options(env *Env) (o gateway.Options, err error) {
	o = gateway.Options{
		Open: f.open, Language: userLanguage(), AllowanceOnly: f.allowanceOnly, OnSpend: f.onSpend,
	}
	o.Confirm = func(ctx context.Context, e gateway.Estimate) error {
		if f.confirm != nil {
			return f.confirm(ctx, e)
		} else if f.warn == nil {
			env.printWarnings(e)
			return nil
		}
		for _, w := range e.Warnings {
			f.warn(ctx, w)
		}
		return nil
	}
	o.Open.AcceptNew = env.AcceptNew
	if o.Open.Attest, err = f.attest.mode(); err != nil {
		return o, err
	}
	if o.Open.Payment, err = f.pay.payment(); err != nil || f.budget == "" {
		return o, err
	}
	if o.Budget, err = ParseAmount(f.budget); err != nil {
		return o, fmt.Errorf("--budget: %w", err)
	}
	return o, nil
}

// GatewayConn is a gateway and the client that is closed with it.
type GatewayConn struct {
	*gateway.Gateway

	Conn *Conn
}

// openGateway makes a gateway for a program. It contacts no node and shows no progress.
func (env *Env) openGateway(ctx context.Context, f *GatewayFlags) (*GatewayConn, error) {
	options, err := f.options(env)
	if err != nil {
		return nil, err
	}
	return env.openGatewayWith(ctx, options)
}

func (env *Env) openGatewayWith(
	ctx context.Context, options gateway.Options,
) (*GatewayConn, error) {
	quiet := *env
	quiet.quiet = true
	conn, err := quiet.open(ctx)
	if err != nil {
		return nil, err
	}
	gw, err := gateway.New(conn.Client, options)
	if err != nil {
		return nil, errors.Join(err, conn.close(ctx))
	}
	return &GatewayConn{gw, conn}, nil
}

// close closes the gateway and its client, also when ctx has ended.
func (conn *GatewayConn) close(ctx context.Context) error {
	conn.Close(ctx)
	return conn.Conn.close(ctx)
}
