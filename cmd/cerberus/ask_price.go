package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/csvask"
	"github.com/cerberus-host/cerberus/proofs/typed"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// paymentFlags are the flags of the commands that ask.
type paymentFlags struct{ most, payer string }

func (f *paymentFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.most, "max-price", "",
		"price limit per question (default: allowance, or prompt)")
	c.Flags().StringVar(&f.payer, "payer", "",
		"account that pays, if it gave you an allowance")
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

// agree returns the Brain with orders to pay for so many questions, if it has a price and nobody
// objects.
func (g *globals) agree(
	ctx context.Context, o *opened, brain *client.Brain, p client.Payment, questions int,
) (*client.Brain, error) {
	if brain.Price() == "" {
		return brain, nil
	}
	if p.MaxPrice == "" {
		if err := allowed(ctx, o, &p); err != nil {
			return nil, err
		}
	}
	if p.MaxPrice == "" {
		o.progress.done()
		if err := g.askToPay(brain, questions); err != nil {
			return nil, err
		}
		p.MaxPrice = brain.Price()
	}
	if !brain.Manifest().IsLanguage() { // vouchers need no bond
		if err := g.noticeBonds(ctx, o, brain.Price()); err != nil {
			return nil, err
		}
	}
	return brain.Paying(p)
}

// allowed takes price and payer from the client's allowance, if it has one that is meant.
func allowed(ctx context.Context, o *opened, p *client.Payment) error {
	purse, err := o.Account(ctx, p.Payer)
	if err != nil {
		return err
	}
	found := fromAllowances(purse.GetAllowances(), o.Address(), p.Payer)
	switch len(found) {
	case 0:
		return nil
	case 1:
		p.MaxPrice, p.Payer = found[0].MaxPrice, found[0].Payer
		return nil
	}
	return usagef("you have allowances from several accounts; choose one with --payer")
}

// fromAllowances returns what a key may pay with, from one account if that is not zero. Nobody is
// allowed anything of his own: with such an allowance a node could have him agree to any price.
func fromAllowances(list []*cerberusv1.Allowance, self, of abi.Address) []client.Payment {
	var found []client.Payment
	for _, a := range list {
		if string(a.GetSpender()) != string(self[:]) || len(a.GetPayer()) != len(self) ||
			int64(a.GetUntil()) <= time.Now().Unix() {
			continue
		}
		payer := abi.Address(a.GetPayer())
		if payer != self && (of.IsZero() || of == payer) {
			found = append(found, client.Payment{MaxPrice: a.GetMaxPrice(), Payer: payer})
		}
	}
	return found
}

// askToPay asks somebody at the terminal about the price.
func (g *globals) askToPay(brain *client.Brain, questions int) error {
	costs := fmt.Sprintf("a question to %s costs %s units", plain(brain.Name()), plain(brain.Price()))
	if brain.Manifest().IsLanguage() {
		costs = fmt.Sprintf("each block of %d tokens of %s costs %s units", blockTokens,
			plain(brain.Name()), plain(brain.Price()))
	} else if questions > 1 {
		price, err := typed.ParseAmount(brain.Price())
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
		return refuse("to accept, rerun with --max-price " + plain(brain.Price()))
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

// noticePrice tells what the answers to a table's rows cost together.
func (g *globals) noticePrice(answers []csvask.Answer) error {
	sum, answered, paid := billing.Quantity("0"), 0, false
	for _, a := range answers {
		if a.Result != nil {
			answered++
		}
		if a.Result == nil || a.Price == "" { // of rows that share a task one has the price
			continue
		}
		paid = true
		if err := sum.Add(billing.Quantity(a.Price)); err != nil {
			return err
		}
	}
	if !paid || g.quiet {
		return nil
	}
	if _, err := fmt.Fprintf(g.err, "%d answers cost %s units\n", answered, sum); err != nil {
		return fmt.Errorf("write notice: %w", err)
	}
	return nil
}

// costLine says what a question cost, and when that is paid; empty if it cost nothing.
func costLine(r client.Cost, task string) string {
	switch {
	case r.Price == "":
		return ""
	case r.Refund != "":
		return fmt.Sprintf("  price %s units, given back because %s\n", plain(r.Price), r.Refund)
	case r.Receipt != nil:
		return fmt.Sprintf("  price %s units, paid by %s: receipt %d\n", plain(r.Price), r.Payer,
			*r.Receipt)
	default:
		return fmt.Sprintf("  price %s units of %s: paid when validators accepted the result, and "+
			"given back otherwise;\n  see `cerberus account receipt %s`\n", plain(r.Price), r.Payer, task)
	}
}
