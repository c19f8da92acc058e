package offer

import (
	"encoding/hex"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/ingest"
	"github.com/cerberus-host/cerberus/internal/order"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

const (
	// BytesMax bounds the file of an offer.
	BytesMax = 8 << 10

	// The first line of an offer is heading, followed by the format's version.
	heading = "cerberus offer "
	version = "1"
	// label separates the author's signature from all others.
	label = "cerberus offer v1"
)

// The errors of [Parse] for text that is not an intact offer.
var (
	ErrNoOffer = errors.New("it is not an offer")
	ErrChanged = errors.New("the offer was changed after its author had signed it")
)

// An Offer is a vendor's statement about one sale of a sealed Brain.
type Offer struct {
	// Cluster is the cluster's id in hex.
	Cluster string
	// Nodes are the URLs of the vendor's nodes.
	Nodes  []string
	Author abi.Address
	Name   string
	Module abi.Digest
	// Price is that of one question at the time of the sale.
	Price typed.Amount
	Buyer abi.Address
	// Questions is the number that were sold.
	Questions uint64
	// LastDay is the start of the last day on which the offer is valid, in UTC.
	LastDay time.Time
}

// Ref returns the reference that opens the offered version.
func (o *Offer) Ref() string { return o.Name + "@" + o.Module.String() }

// Cost returns the price of all questions of a valid offer.
func (o *Offer) Cost() typed.Amount { return o.Price * typed.Amount(o.Questions) }

// Validate checks the fields. Those that pass have no character that a terminal interprets.
func (o *Offer) Validate() error {
	_, notCluster := abi.ParseDigest("sha256:" + o.Cluster) // An id has the same form.
	_, affordable := order.Times(o.Questions, uint64(o.Price))

	switch {
	case notCluster != nil:
		return errors.New("the cluster's id is not 64 hexadecimal digits")
	case !abi.ValidName(o.Name):
		return errors.New("the name is not valid for a Brain")
	case strings.Trim(o.Name, "0123456789") == "":
		// A node resolves a number to any name, whose pins nobody would have compared.
		return errors.New("the name is a number")
	case o.Author.IsZero() || o.Buyer.IsZero() || o.Module.IsZero():
		return errors.New("the author, the buyer or the module is missing")
	case o.Questions == 0 || !affordable:
		return errors.New("the number of questions is out of range")
	case len(o.Nodes) == 0 || len(o.Nodes) > client.NodesMax:
		return fmt.Errorf("it has %d nodes, not 1 to %d", len(o.Nodes), client.NodesMax)
	}

	for i, url := range o.Nodes {
		if err := CheckURL(url); err != nil {
			return err
		}
		if slices.Contains(o.Nodes[:i], url) {
			return fmt.Errorf("%s is listed twice", url)
		}
	}
	return nil
}

// nodeURL matches a URL with a host name or an IP address, and an optional port.
var nodeURL = regexp.MustCompile(
	`^https://(?:[A-Za-z0-9][A-Za-z0-9._-]{0,252}|\[([0-9A-Fa-f:.]{2,45})\])(?::([0-9]{1,5}))?$`)

// CheckURL returns an error unless an offer may list the URL. It refuses plain HTTP, on which no
// node's identity is pinned.
func CheckURL(url string) error {
	invalid := fmt.Errorf("the node %.80q is not https://HOST or https://HOST:PORT", url)
	match := nodeURL.FindStringSubmatch(url)
	if match == nil {
		return invalid
	}

	ipv6, port := match[1], match[2]
	if ip, _ := netip.ParseAddr(ipv6); ipv6 != "" && !ip.Is6() {
		return invalid
	}
	if n, err := strconv.ParseUint(port, 10, 16); port != "" && (err != nil || n == 0) {
		return invalid
	}
	return nil
}

// Sign returns the text of the offer's file. sign must use the author's key.
func (o *Offer) Sign(sign func(abi.Digest) [identity.SignatureBytes]byte) ([]byte, error) {
	if err := o.Validate(); err != nil {
		return nil, fmt.Errorf("invalid offer: %w", err)
	}
	return o.text(sign(o.digest())), nil
}

// body returns the lines that the author signs.
func (o *Offer) body() []byte {
	b := fmt.Appendf(nil, "%s%s\ncluster %s\n", heading, version, o.Cluster)
	for _, url := range o.Nodes {
		b = fmt.Appendf(b, "node %s\n", url)
	}

	b = fmt.Appendf(b, "author %s\nname %s\nmodule %s\nprice %s\n", o.Author, o.Name, o.Module,
		o.Price)
	return fmt.Appendf(b, "buyer %s\nquestions %d\nlast-day %s\n", o.Buyer, o.Questions,
		o.LastDay.UTC().Format(time.DateOnly))
}

func (o *Offer) digest() abi.Digest { return abi.LabelledDigest(label, o.body()) }

func (o *Offer) text(signature identity.Signature) []byte {
	return fmt.Appendf(o.body(), "signature %x\n", signature[:])
}

// Parse reads the result of [Offer.Sign], and verifies the signature. It tolerates what mail and
// editors do to a text: see [normalise].
func Parse(text []byte) (*Offer, error) {
	if len(text) > BytesMax {
		return nil, ErrNoOffer
	}

	normal := normalise(text)
	if !strings.HasPrefix(normal, heading) {
		return nil, ErrNoOffer
	}

	lines := strings.Split(normal, "\n")
	if found := strings.TrimPrefix(lines[0], heading); found != version {
		return nil, fmt.Errorf("the offer has format %.20q, and this program reads format %s; upgrade "+
			"cerberus", found, version)
	}

	o := new(Offer)
	var signature identity.Signature
	for _, line := range lines[1:] {
		key, value, _ := strings.Cut(line, " ")
		if key == "signature" {
			decoded, _ := hex.DecodeString(value)
			copy(signature[:], decoded)
		} else {
			o.set(key, value)
		}
	}

	// Any line that is malformed, unknown, repeated or out of order makes the texts differ.
	if string(o.text(signature)) != normal+"\n" {
		return nil, ErrChanged
	}
	if signer, err := identity.Recover(o.digest(), signature); err != nil || signer != o.Author {
		return nil, ErrChanged
	}

	if err := o.Validate(); err != nil {
		return nil, fmt.Errorf("invalid offer: %w", err)
	}
	return o, nil
}

// set assigns the field of one line. It ignores errors, because [Parse] compares the text of the
// result with its input.
func (o *Offer) set(key, value string) {
	switch key {
	case "cluster":
		o.Cluster = value
	case "node":
		o.Nodes = append(o.Nodes, value)
	case "author":
		o.Author, _ = abi.ParseAddress(value)
	case "name":
		o.Name = value
	case "module":
		o.Module, _ = abi.ParseDigest(value)
	case "price":
		o.Price, _ = typed.ParseAmount(value)
	case "buyer":
		o.Buyer, _ = abi.ParseAddress(value)
	case "questions":
		o.Questions, _ = strconv.ParseUint(value, 10, 64)
	case "last-day":
		o.LastDay, _ = time.Parse(time.DateOnly, value)
	}
}

// normalise decodes a file, and removes white space around each line and around the text. No field
// begins or ends with any.
func normalise(file []byte) string {
	text, _, err := ingest.Decode(file, "")
	if err != nil {
		text = string(file) // Its first line still tells a damaged offer from another file.
	}

	var normal strings.Builder
	for line := range strings.Lines(text) {
		normal.WriteString(strings.TrimSpace(line) + "\n")
	}
	return strings.TrimSpace(normal.String())
}
