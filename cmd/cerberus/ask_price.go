package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/proofs/typed"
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
			return p, usagef("--payer: %w", err)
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
		Confirm: func(ctx context.Context, b gateway.Priced, questions int, limited bool) error {
			if !limited {
				o.progress.done()
				if err := g.askToPay(b, questions); err != nil {
					return err
				}
			}
			if b.Brain == nil || b.Brain.Sealed() || b.Brain.Manifest().IsLanguage() || opts.Outsource {
				return nil // vouchers and bonded pools need no node's bond
			}
			return g.noticeBonds(ctx, o, b.Price)
		},
	})
	return err
}

// askToPay asks somebody at the terminal about the price.
func (g *globals) askToPay(p gateway.Priced, questions int) error {
	costs := fmt.Sprintf("a question to %s costs %s units", plain(p.Name), plain(p.Price))
	if p.Brain != nil && p.Brain.Manifest().IsLanguage() {
		costs = fmt.Sprintf("each block of %d tokens of %s costs %s units", blockTokens,
			plain(p.Name), plain(p.Price))
	} else if questions > 1 {
		price, err := typed.ParseAmount(p.Price)
		if err != nil {
			return fmt.Errorf("%w: invalid price: %w", client.ErrVerification, err)
		}
		costs += fmt.Sprintf(", and %d questions cost %s", questions, price*typed.Amount(questions))
	}
	refuse := func(why string) error {
		return fmt.Errorf("%w: %w: %s; %s", client.ErrRefused, client.ErrPrice, costs, why)
	}
	in, ok := g.in.(*os.File)
	if !ok || !term.IsTerminal(int(in.Fd())) {
		return refuse("to accept, rerun with --max-price " + plain(p.Price))
	}
	fmt.Fprintf(g.err, "%s. Pay? [y/N] ", costs)
	line, err := bufio.NewReader(io.LimitReader(in, 1<<10)).ReadString('\n')
	if err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("read answer: %w", err)
	}
	if word := strings.ToLower(strings.TrimSpace(line)); word != "y" && word != "yes" {
		return refuse("you declined, so nothing was sent")
	}
	return nil
}

// lostText explains the part of a cost that bought no answer.
func lostText(c client.Cost) string {
	return "the reply to " + counted(c.Lost, "question") + " was lost, and its member stayed away; " +
		"the cost and the quota include that call, because the member may have counted it"
}

// costLine says what a question cost, and when that is paid; empty if it cost nothing.
func costLine(r client.Cost, task string) string {
	switch {
	case r.Lost > 0:
		note := "  " + lostText(r) + "\n"
		r.Lost = 0
		return costLine(r, task) + note
	case r.Price == "":
		return ""
	case r.Refund != "":
		return fmt.Sprintf("  price %s units, given back because %s\n", plain(r.Price), r.Refund)
	case r.Receipt != nil:
		return fmt.Sprintf("  price %s units, paid by %s: receipt %d\n", plain(r.Price), r.Payer,
			*r.Receipt)
	case task == "": // a seal's vouchers
		return fmt.Sprintf("  price %s units, paid by %s\n", plain(r.Price), r.Payer)
	default:
		return fmt.Sprintf("  price %s units of %s: paid when validators accepted the result, and "+
			"given back otherwise;\n  see `cerberus account receipt %s`\n", plain(r.Price), r.Payer, task)
	}
}
