package seller

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/cluster"
	"github.com/cerberus-host/cerberus/cmd/internal/display"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/cmd/internal/usage"
	"github.com/cerberus-host/cerberus/internal/atomicfile"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

// An OfferRequest asks [Sell] to write an offer.
type OfferRequest struct {
	File string
	// Expires is a time on the offer's last day.
	Expires time.Time
	// Own has the nodes that the vendor's home records. Named has the URLs to which the vendor
	// connects, separated by commas. An offer never lists a URL that a node has reported.
	Own   []cluster.OwnNode
	Named string

	// cluster is the cluster's id, which check sets.
	cluster string
}

// check refuses, before anything is sold, a sale whose offer could not be written.
func (r *OfferRequest) check(ctx context.Context, c *client.Client, sale publish.Sale) error {
	status, err := c.Connect(ctx, false)
	if err != nil {
		return err
	}
	r.cluster = hex.EncodeToString(status.GetClusterId())

	s, err := c.Seal(ctx, sale.Seal, client.SealOptions{})
	if err != nil {
		return err
	}
	if s.Kind != client.SealBrain {
		return usage.Errorf("%s is a list, and --offer applies only to sealed Brains", s.Name)
	}

	o := r.offerOf(s, sale)
	if err := o.Validate(); err != nil {
		return usage.Errorf("--offer: %w", err)
	}
	return r.checkFile(o)
}

// checkFile accepts a new file, or an earlier offer to the same buyer.
func (r *OfferRequest) checkFile(o *offer.Offer) error {
	if !offer.IsPath(r.argument()) {
		return usage.Errorf("--offer: clients would take %s for a module; choose another extension",
			display.Plain(r.File))
	}

	if _, err := os.Lstat(r.File); errors.Is(err, fs.ErrNotExist) {
		if _, err := os.Stat(filepath.Dir(r.File)); err != nil {
			return usage.Errorf("--offer: %w", err)
		}
		return nil
	}

	old, err := offer.Read(r.File)
	if err != nil || old.Author != o.Author || old.Name != o.Name || old.Buyer != o.Buyer {
		return usage.Errorf("--offer: %s exists, and is not your offer of %s to this client; choose "+
			"another name", display.Plain(r.File), o.Name)
	}
	return nil
}

// argument returns the offer's name on the command line of a client that has it in its directory.
func (r *OfferRequest) argument() string { return "./" + filepath.Base(r.File) }

func (r *OfferRequest) offerOf(s *client.Seal, sale publish.Sale) *offer.Offer {
	price, _ := typed.ParseAmount(cmp.Or(s.Price, "0")) // The client has checked it.
	return &offer.Offer{
		Cluster: r.cluster, Nodes: r.urls(s), Author: s.Author, Name: s.Name, Module: s.Subject,
		Price: price, Buyer: sale.Client, Questions: sale.Questions,
		LastDay: seal.Day(r.Expires),
	}
}

// urls returns the URLs of the recorded nodes that are members of a seal, or else the named ones.
func (r *OfferRequest) urls(s *client.Seal) []string {
	var urls []string
	add := func(url string) {
		if !slices.Contains(urls, url) { // Several nodes can be behind one proxy.
			urls = append(urls, url)
		}
	}

	for _, n := range r.Own {
		if slices.Contains(s.Members, n.Address) {
			add(n.URL)
		}
	}
	if urls != nil {
		return urls
	}

	// A node that accepts plain HTTP from its own machine has HTTPS on the same port.
	for named := range strings.SplitSeq(r.Named, ",") {
		_, endpoint, _ := strings.Cut(strings.TrimSpace(named), "://")
		add("https://" + strings.TrimSuffix(endpoint, "/"))
	}
	return urls
}

// write writes the offer of a complete sale, and sets the sale's commands.
func (r *OfferRequest) write(c *client.Client, sale *Sale) error {
	s := sale.Seals[0].Seal
	o := r.offerOf(s, sale.Sale)
	text, err := o.Sign(c.Sign)
	if err != nil {
		return err
	}
	if err := atomicfile.Write(r.File, text, 0o644); err != nil {
		return err
	}
	sale.OfferFile = r.File

	if !slices.ContainsFunc(o.Nodes, isRemote) && r.Own == nil {
		sale.Warnings = append(sale.Warnings, fmt.Sprintf("the offer works only on this machine; for a "+
			"client elsewhere, repeat the command with --order %s and the nodes' public URLs in --node",
			display.ShellQuote(sale.Order)))
	}

	flags := ""
	if len(s.Members) == 1 {
		flags = " --one-node"
	}
	sale.setCommands(display.ShellQuote(r.argument()), flags)
	return nil
}

// isRemote reports whether other machines can reach a URL.
func isRemote(node string) bool {
	u, err := url.Parse(node)
	return err == nil && u.Hostname() != "localhost" && !net.ParseIP(u.Hostname()).IsLoopback()
}
