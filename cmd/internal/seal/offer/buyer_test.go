package offer

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

// knownBuyer returns a buyer that has accepted an offer, and that offer. Its client has no node.
func knownBuyer(t *testing.T) (Buyer, *File) {
	t.Helper()
	store := client.NewMemStore()
	c, err := client.New(client.Config{Store: store})
	check(t, err)
	t.Cleanup(c.Close)

	o, err := Parse(sample(t))
	check(t, err)

	author := newKey(t)
	o.Author = author.Address()
	o.Buyer = c.Address()
	f := &File{Offer: o, path: "/known.offer", text: signed(*o, author)}

	key := o.Cluster + "/" + o.Name
	check(t, store.Write(f.storeName(), f.text))
	check(t, store.Write("seals.lock", fmt.Appendf(nil, `{%q: {"author": %q}}`, key, o.Author)))
	check(t, store.Write("brains.lock",
		fmt.Appendf(nil, `{"clusters": {}, "brains": {%q: %q}}`, key, o.Module)))
	return Buyer{Client: c, Store: store}, f
}

func wantRefusal(t *testing.T, what string, err error, cause string) {
	t.Helper()
	if (err == nil) != (cause == "") || err != nil && !strings.Contains(err.Error(), cause) {
		t.Errorf("%s: got %v, want %q", what, err, cause)
	}
}

func TestForeignAndExpiredOffersAreRefused(t *testing.T) {
	b, f := knownBuyer(t)
	b.AcceptNew = true
	end := f.LastDay.Add(24 * time.Hour)

	wantRefusal(t, "last second", b.Check(f, end.Add(-time.Second)), "")
	wantRefusal(t, "next day", b.Check(f, end), "expired after 2028-01-05")

	b.Author = abi.Address{1}
	wantRefusal(t, "other author", b.Check(f, f.LastDay), "signed by "+f.Author.String())

	b.Author = f.Author
	f.Buyer = abi.Address{2}
	wantRefusal(t, "other buyer", b.Check(f, f.LastDay), "for the buyer "+f.Buyer.String())
}

func TestOfferCannotReplacePins(t *testing.T) {
	b, known := knownBuyer(t)
	type changes []func(*File)
	author := func(f *File) { f.Author = abi.Address{1} }
	model := func(f *File) { f.Module = abi.Digest{1} }
	name := func(f *File) { f.Name = "other" }
	cluster := func(f *File) { f.Cluster = strings.Repeat("1", 64) }
	path := func(f *File) { f.path = "/other.offer" }

	for _, test := range []struct {
		name    string
		changes changes
		cause   string
	}{
		{"the same", nil, ""},
		{"a kept version", changes{name}, ""},
		{"an unrelated offer", changes{path, name, model, author, cluster}, ""},
		{"model", changes{path, model}, "has the model"},
		{"author", changes{path, author}, "has the author"},
		{"cluster", changes{path, cluster}, "has the cluster"},
		{"model in another cluster", changes{path, cluster, model}, "has the model"},
		{"author in another cluster", changes{path, cluster, model, author}, "has the author"},
		{"renamed by another author", changes{path, name, author}, "has the author"},
		{"renamed in another cluster", changes{path, name, cluster}, "has the cluster"},
		{"a replaced file", changes{name, model, author, cluster}, "has the author"},
	} {
		f := &File{Offer: new(*known.Offer), path: known.path}
		for _, change := range test.changes {
			change(f)
		}
		wantRefusal(t, test.name, b.Check(f, f.LastDay), test.cause)

		accepting := b
		accepting.AcceptNew = true
		wantRefusal(t, test.name+" with --accept-new", accepting.Check(f, f.LastDay), "")
	}

	// A typed author replaces that pin, as it does with a name, and no other.
	author(known)
	b.Author = known.Author
	wantRefusal(t, "typed author", b.Check(known, known.LastDay), "")
	model(known)
	wantRefusal(t, "typed author of another model", b.Check(known, known.LastDay), "has the model")
}
