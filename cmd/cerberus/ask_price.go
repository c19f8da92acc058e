package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
)

// paymentFlags are the flags of the commands that ask.
type paymentFlags struct{ most, payer string }

func (f *paymentFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.most, "max-price", "",
		"price limit per question (default: allowance, or prompt)")
	c.Flags().StringVar(&f.payer, "payer", "",
		"account that pays, if it gave you an allowance")
}

// addOutsource adds the flag by which a client lets strangers work on its questions.
func addOutsource(c *cobra.Command, outsource *bool) {
	c.Flags().BoolVar(outsource, "outsource", false,
		"let strangers' machines compute priced questions, still encrypted")
}

// payment reads the flags before anything is asked.
func (f *paymentFlags) payment() (p client.Payment, err error) {
	if f.most != "" {
		if p.MaxPrice, err = amount(f.most); err != nil {
			return p, fmt.Errorf("--max-price: %w", err)
		}
	}
	if f.payer != "" {
		if p.Payer, err = abi.ParseAddress(f.payer); err != nil {
			return p, usage.Errorf("--payer: %w", err)
		}
	}
	return p, nil
}

// openBrain opens a Brain through a new gateway.
func (g *globals) openBrain(
	ctx context.Context, o *opened, ref string, opts client.OpenOptions,
) (*client.Brain, error) {
	if err := g.setGateway(o, opts); err != nil {
		return nil, err
	}
	return o.gateway.Open(ctx, ref)
}

// setGateway gives o a gateway at which a person agrees to prices. The gateway holds nothing that
// needs closing unless it chats.
func (g *globals) setGateway(o *opened, opts client.OpenOptions) (err error) {
	opts.AcceptNew = g.accept
	o.gateway, err = gateway.New(o.Client, gateway.Options{
		Open: opts, Budget: gateway.Unlimited, Language: userLanguage(),
		Confirm: func(ctx context.Context, e gateway.Estimate) error {
			if err := g.review(o, e); err != nil {
				return err
			}
			if b := e.Brain; e.Price == "" || b == nil || b.Sealed() || b.Manifest().IsLanguage() ||
				opts.Outsource {
				return nil // vouchers and bonded pools need no node's bond
			}
			return g.noticeBonds(ctx, o, e.Price)
		},
	})
	return err
}

// review shows the cost of some questions. It asks a person at the terminal if the price has no
// limit, or if a table cannot be completed. A script is only warned of the latter.
func (g *globals) review(o *opened, e gateway.Estimate) error {
	unlimited := e.Price != "" && !e.Limited
	line := estimateLine(e)
	if !unlimited && line == "" && len(e.Warnings) == 0 {
		return nil
	}
	o.progress.done()
	if err := g.noticeLine(line); err != nil {
		return err
	}
	g.printWarnings(e)
	switch {
	case unlimited:
		return g.askToPay(e.Priced, e.Covered)
	case e.Covered == e.Questions || e.Covered == 0 || !isTerminal(g.in) || !isTerminal(g.err):
		return nil
	}
	yes, err := g.askYes(fmt.Sprintf("Ask the first %d", e.Covered))
	if err == nil && !yes {
		err = fmt.Errorf("%w: you declined, so nothing was sent; the author of %s can raise your quota "+
			"and your balance", client.ErrRefused, display.Plain(e.Name))
	}
	return err
}

// printWarnings writes the warnings of an estimate to standard error. They are about money or
// secrecy, so --quiet does not suppress them.
func (g *globals) printWarnings(e gateway.Estimate) {
	for _, w := range e.Warnings {
		fmt.Fprintln(g.err, "warning:", display.Plain(w.Text))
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
func (g *globals) askToPay(p gateway.Priced, questions int) error {
	costs := fmt.Sprintf("a question to %s costs %s units", display.Plain(p.Name), display.Plain(p.Price))
	if p.Brain != nil && p.Brain.Manifest().IsLanguage() {
		costs = fmt.Sprintf("each block of %d tokens of %s costs %s units", gateway.BlockTokens,
			display.Plain(p.Name), display.Plain(p.Price))
	} else if questions > 1 {
		costs += fmt.Sprintf(", and %d questions cost %s", questions, p.Cost(questions))
	}
	refuse := func(why string) error {
		return fmt.Errorf("%w: %w: %s; %s", client.ErrRefused, client.ErrPrice, costs, why)
	}
	if !isTerminal(g.in) {
		return refuse("to accept, rerun with --max-price " + display.Plain(p.Price))
	}
	yes, err := g.askYes(costs + ". Pay")
	if err == nil && !yes {
		err = refuse("you declined, so nothing was sent at that price")
	}
	return err
}

// askYes asks a question at the terminal, and reports whether the answer is yes.
func (g *globals) askYes(question string) (bool, error) {
	fmt.Fprintf(g.err, "%s? [y/N] ", question)
	line, err := bufio.NewReader(io.LimitReader(g.in, 1<<10)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return false, fmt.Errorf("read answer: %w", err)
	}
	word := strings.ToLower(strings.TrimSpace(line))
	return word == "y" || word == "yes", nil
}

// costLine says what a question cost, and when that is paid; empty if it cost nothing.
func costLine(r client.Cost, task string) string {
	switch {
	case r.Lost > 0:
		note := "  " + display.LostReplies(r) + "\n"
		r.Lost = 0
		return costLine(r, task) + note
	case r.Price == "":
		return ""
	case r.Refund != "":
		return fmt.Sprintf("  price %s units, given back because %s\n", display.Plain(r.Price), r.Refund)
	case r.Receipt != nil:
		return fmt.Sprintf("  price %s units, paid by %s: receipt %d\n", display.Plain(r.Price), r.Payer,
			*r.Receipt)
	case task == "": // a seal's vouchers
		return fmt.Sprintf("  price %s units, paid by %s\n", display.Plain(r.Price), r.Payer)
	default:
		return fmt.Sprintf("  price %s units of %s: paid when validators accepted the result, and "+
			"given back otherwise;\n  see `cerberus account receipt %s`\n", display.Plain(r.Price), r.Payer, task)
	}
}
