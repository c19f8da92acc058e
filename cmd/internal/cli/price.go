package cli

import (
	"context"
	"fmt"
	"strings"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// OpenBrain opens a Brain through a new gateway.
func (env *Env) OpenBrain(
	ctx context.Context, conn *Conn, ref string, opts client.OpenOptions,
) (*client.Brain, error) {
	if err := env.SetGateway(conn, opts); err != nil {
		return nil, err
	}
	return conn.Gateway.Open(ctx, ref)
}

// SetGateway gives conn a gateway at which a person agrees to prices. The gateway holds nothing
// that needs closing unless it chats.
func (env *Env) SetGateway(conn *Conn, opts client.OpenOptions) (err error) {
	opts.AcceptNew = env.AcceptNew
	conn.Gateway, err = gateway.New(conn.Client, gateway.Options{
		Open: opts, Budget: gateway.Unlimited, Language: UserLanguage(),
		Confirm: func(ctx context.Context, e gateway.Estimate) error {
			if err := env.review(conn, e); err != nil {
				return err
			}
			if b := e.Brain; e.Price == "" || b == nil || b.Sealed() || b.Manifest().IsLanguage() ||
				opts.Outsource {
				return nil // vouchers and bonded pools need no node's bond
			}
			return env.noticeBonds(ctx, conn, e.Price)
		},
	})
	return err
}

// review shows the cost of some questions. It asks a person at the terminal if the price has no
// limit, or if a table cannot be completed. A script is only warned of the latter.
func (env *Env) review(conn *Conn, e gateway.Estimate) error {
	unlimited := e.Price != "" && !e.Limited
	line := estimateLine(e)
	if !unlimited && line == "" && len(e.Warnings) == 0 {
		return nil
	}

	conn.Progress.Done()
	if err := env.NoticeLine(line); err != nil {
		return err
	}

	env.printWarnings(e)
	switch {
	case unlimited:
		return env.askToPay(e.Priced, e.Covered)
	case e.Covered == e.Questions || e.Covered == 0 || !IsTerminal(env.In) || !IsTerminal(env.Err):
		return nil
	}

	yes, err := env.askYes(fmt.Sprintf("Ask the first %d", e.Covered))
	if err == nil && !yes {
		err = fmt.Errorf("%w: you declined, so nothing was sent; the author of %s can raise your quota "+
			"and your balance", client.ErrRefused, display.Plain(e.Name))
	}
	return err
}

// printWarnings writes the warnings of an estimate to standard error. They are about money or
// secrecy, so --quiet does not suppress them.
func (env *Env) printWarnings(e gateway.Estimate) {
	for _, w := range e.Warnings {
		fmt.Fprintln(env.Err, "warning:", display.Plain(w.Text))
	}
}

// estimateLine states the cost of a table and the remaining quota, or returns "".
func estimateLine(e gateway.Estimate) string {
	var parts []string
	if e.Table && e.Price != "" {
		e.Questions -= e.Recorded
		parts = append(parts, fmt.Sprintf("cost: at most %s units, for %s at %s", e.Cost(e.Questions),
			display.Counted(e.Questions, "question"), e.Price))
		if e.Recorded > 0 {
			parts = append(parts, fmt.Sprintf("an earlier run has sent %d more, which are paid for once",
				e.Recorded))
		} else if e.Controls > 0 {
			parts[0] += fmt.Sprintf(", of which %d are controls", e.Controls)
		}
	}

	if text := display.Quota(e.Quota); text != "" {
		parts = append(parts, "quota: "+text)
	}
	return strings.Join(parts, "; ")
}

// askToPay asks a person at the terminal about the price.
func (env *Env) askToPay(p gateway.Priced, questions int) error {
	costs := fmt.Sprintf("a question to %s costs %s units", display.Plain(p.Name),
		display.Plain(p.Price))
	if p.Brain != nil && p.Brain.Manifest().IsLanguage() {
		costs = fmt.Sprintf("each block of %d tokens of %s costs %s units", gateway.BlockTokens,
			display.Plain(p.Name), display.Plain(p.Price))
	} else if questions > 1 {
		costs += fmt.Sprintf(", and %d questions cost %s", questions, p.Cost(questions))
	}

	refuse := func(why string) error {
		return fmt.Errorf("%w: %w: %s; %s", client.ErrRefused, client.ErrPrice, costs, why)
	}
	if !IsTerminal(env.In) {
		return refuse("to accept, rerun with --max-price " + display.Plain(p.Price))
	}

	yes, err := env.askYes(costs + ". Pay")
	if err == nil && !yes {
		err = refuse("you declined, so nothing was sent at that price")
	}
	return err
}

// noticeBonds tells whoever pays for a question that it will wait.
func (env *Env) noticeBonds(ctx context.Context, conn *Conn, price string) error {
	if env.Quiet {
		return nil
	}

	n, err := billing.NodeBonds(ctx, conn.Client)
	if err != nil {
		return err
	}

	why, err := billing.Uncovered(n, price)
	if err != nil || why == "" {
		return err
	}

	conn.Progress.Done()
	if _, err := fmt.Fprintf(env.Err, "the question will wait: %s\n", why); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}
