package cli

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// An Offer is a vendor's offer that a command line has in the place of a name.
type Offer struct {
	*offer.File

	command *cobra.Command
	// author and acceptNew are the values of those flags.
	author    abi.Address
	acceptNew bool
}

// ReadOffer reads an offer, restricts opts to it, and makes its nodes those of the command unless
// --node was passed. The caller must call [Offer.Check] and [Offer.Accept] before it opens the
// Brain.
func (env *Env) ReadOffer(c *cobra.Command, path string, opts *client.OpenOptions) (*Offer, error) {
	file, err := offer.Read(path)
	if err != nil {
		return nil, err
	}

	o := &Offer{File: file, command: c, author: opts.Author, acceptNew: env.AcceptNew}
	if !c.Flags().Changed("node") {
		env.Node = strings.Join(file.Nodes, ",")
	}

	opts.Author = file.Author

	// A seal under a new name has no history of members that could demand the second signature.
	opts.TwoSigners = true
	return o, nil
}

// Check is [offer.Buyer.Check] for the user. It also refuses a price if a limit is missing.
func (o *Offer) Check(conn *Conn) error {
	if err := o.buyer(conn).Check(o.File, time.Now()); err != nil {
		return err
	}

	// Given limits are compared with the cluster's price, which can have fallen since the offer.
	if o.lacks("max-price") || o.lacks("budget") {
		return o.checkLimits(o.Price)
	}
	return nil
}

// Accept is [offer.Buyer.Accept] for the user. It returns a warning if the price has changed since
// the offer, and otherwise "".
func (o *Offer) Accept(ctx context.Context, conn *Conn) (warning string, _ error) {
	s, err := o.buyer(conn).Accept(ctx, o.File)
	if err != nil {
		return "", err
	}

	price, _ := typed.ParseAmount(cmp.Or(s.Price, "0")) // The client has checked it.
	if price != o.Price {
		warning = fmt.Sprintf("a question to %s now costs %s units, not %s as in the offer", o.Name,
			price, o.Price)
	}

	// An offer that understates the price must not spare the user the limits.
	return warning, o.checkLimits(price)
}

func (o *Offer) buyer(conn *Conn) offer.Buyer {
	return offer.Buyer{
		Client: conn.Client, Store: conn.Store, Author: o.author, AcceptNew: o.acceptNew,
	}
}

// lacks reports whether the command has a flag to which the user has given no value.
func (o *Offer) lacks(name string) bool {
	flag := o.command.Flag(name)
	return flag != nil && flag.Value.String() == ""
}

// checkLimits refuses a price unless the user has typed limits that cover it. The offer's figures
// appear only in the advice, so that whoever can write the file cannot spend more.
func (o *Offer) checkLimits(price typed.Amount) error {
	if price == 0 {
		return nil
	}

	limit, err := ParseTypedAmount(cmp.Or(o.command.Flag("max-price").Value.String(), "0"))
	if err != nil {
		return fmt.Errorf("--max-price: %w", err)
	}

	var missing []string
	if limit < price {
		missing = append(missing, "--max-price", price.String())
	}
	if o.lacks("budget") {
		missing = append(missing, "--budget", max(o.Cost(), price).String())
	}
	if missing == nil {
		return nil
	}

	return fmt.Errorf("%w: %w: a question to %s costs %s units, and an offer cannot set your limits; "+
		"to accept the price, run:\n  %s", client.ErrRefused, client.ErrPrice, o.Name, price,
		commandWith(o.command.Context(), missing))
}

// commandWith returns the running command with further flags, which override earlier ones.
func commandWith(ctx context.Context, flags []string) string {
	args, _ := ctx.Value(argsKey{}).([]string)
	end := slices.Index(args, "--")
	if end < 0 {
		end = len(args)
	}

	command := "cerberus"
	for _, arg := range slices.Concat(args[:end], flags, args[end:]) {
		command += " " + cmp.Or(display.ShellQuote(display.Plain(arg)), "''")
	}
	return command
}

// NoticeOfferName tells the user if a Brain's name is also that of an offer's file. That cannot
// wait for an error, because the command would first wait for the default node.
func (env *Env) NoticeOfferName(name string) error {
	// Reading a pipe could block.
	info, absent := os.Stat(name)
	if !abi.ValidName(name) || absent != nil || !info.Mode().IsRegular() {
		return nil //nolint:nilerr // Most names are no file.
	}
	if _, invalid := offer.Read(name); invalid != nil {
		return nil //nolint:nilerr // It is some other file.
	}

	return env.NoticeLine(fmt.Sprintf("%s is taken for a name; to use the offer in that file, write %s",
		name, display.ShellQuote("./"+name)))
}
