package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/seal/offer"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// A market is a directory with the home "vendor" and its buyers' homes, and a cluster of three
// nodes. The vendor's home records two of them, under other URLs than the cluster reports.
type market struct {
	dir     string
	vendor  *client.Client
	members []abi.Address
	urls    []string
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newMarket(t *testing.T) *market {
	t.Helper()
	// Clients try the endpoints that the cluster reports, so those must be real.
	reported, err := freeEndpoints()
	mustSucceed(t, err)

	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Connect = nil
		o.Config.Listen = reported[i]
		o.Config.Advertise = reported[i]
		o.Config.Join = reported[:3]
		o.Config.SealsOf = o.Config.Admins
	})
	m := &market{dir: t.TempDir()}

	var records []string
	for i := range 2 {
		m.members = append(m.members, c.Node(i).Address())
		m.urls = append(m.urls, strings.Replace(c.Node(i).URL, "http://127.0.0.1", "https://localhost", 1))
		records = append(records, fmt.Sprintf(`{"address": %q, "url": %q}`, m.members[i], m.urls[i]))
	}

	store, err := client.NewDirStore(filepath.Join(m.dir, "vendor"))
	mustSucceed(t, err)
	mustSucceed(t, client.UseIdentity(store, c.Node(0).Admin.Key))
	mustSucceed(t, store.Write("own-nodes.json",
		fmt.Appendf(nil, `{"format": 1, "nodes": [%s]}`, strings.Join(records, ","))))

	m.vendor = m.client(t, "vendor")
	m.run(t, exitOK, "", "network use vendor --home vendor --node "+m.nodes())
	return m
}

// nodes returns the recorded URLs as a value for --node.
func (m *market) nodes() string { return strings.Join(m.urls, ",") }

func (m *market) client(t *testing.T, home string) *client.Client {
	t.Helper()
	store, err := client.NewDirStore(filepath.Join(m.dir, home))
	mustSucceed(t, err)

	c, err := client.New(client.Config{Node: m.nodes(), Store: store})
	mustSucceed(t, err)
	t.Cleanup(c.Close)
	return c
}

// run runs a command line, by default as the buyer, and returns its output, which must have want.
func (m *market) run(t *testing.T, code int, want, line string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), hosttest.Patience)
	defer cancel()

	c := exec.CommandContext(ctx, "cerberus", shellWords(line)...)
	c.Dir = m.dir
	c.Env = append(os.Environ(), "CERBERUS_HOME=buyer", "CERBERUS_NODE=")
	out, _ := c.CombinedOutput()
	if got := c.ProcessState.ExitCode(); got != code || !strings.Contains(string(out), want) {
		t.Fatalf("%s: exit code %d, want %d and %q:\n%s", line, got, code, want, out)
	}
	return string(out)
}

// publish seals a new model as "risk".
func (m *market) publish(t *testing.T, flags string) {
	t.Helper()
	b := blindtest.New(t, blindtest.WithGarbled(t, 2))
	mustSucceed(t, os.WriteFile(filepath.Join(m.dir, "risk.wasm"), b.Module, 0o600))
	mustSucceed(t, os.WriteFile(filepath.Join(m.dir, "risk.model"), b.Model, 0o600))
	m.run(t, exitOK, "", "seal publish risk.wasm --model risk.model --name risk --home vendor "+flags)
}

// resign writes a changed copy of risk.offer with the vendor's signature.
func (m *market) resign(t *testing.T, file string, change func(*offer.Offer)) {
	t.Helper()
	f, err := offer.Read(filepath.Join(m.dir, "risk.offer"))
	mustSucceed(t, err)

	change(f.Offer)
	text, err := f.Sign(m.vendor.Sign)
	mustSucceed(t, err)
	mustSucceed(t, os.WriteFile(filepath.Join(m.dir, file), text, 0o600))
}

const (
	offerRequest = ` '{"x": 0}' --garbled=always`
	offerAsk     = "ask ./risk.offer" + offerRequest + " --max-price 0.01"
	offerServe   = "serve --listen 127.0.0.1:0 "
)

// TestOffer has steps that build on each other.
func TestOffer(t *testing.T) {
	m := newMarket(t)
	sell := fmt.Sprintf("seal sell risk %s 100 --order 1 --home vendor", m.client(t, "buyer").Address())

	for _, step := range []struct {
		name string
		run  func(t *testing.T, sell string)
	}{
		{"the nodes are the recorded ones", m.usesRecordedNodes},
		{"the buyer types the limits", m.needsLimits},
		{"bad offers are refused", m.refusesBadOffers},
		{"a file shadows no name", m.shadowsNoName},
		{"the buyer chooses its signer", m.keepsTheSigner},
		{"a renamed module needs two signers", m.needsTwoSigners},
		{"a new model needs consent", m.needsConsent},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, sell) }) {
			return
		}
	}
}

func (m *market) usesRecordedNodes(t *testing.T, sell string) {
	m.run(t, exitUsage, "records no nodes", "seal publish risk.wasm --own-nodes")
	m.publish(t, "--own-nodes --price 0.01")

	s, err := m.vendor.Seal(t.Context(), "risk", client.SealOptions{})
	mustSucceed(t, err)
	if len(s.Members) != 2 || !slices.Contains(s.Members, m.members[0]) ||
		!slices.Contains(s.Members, m.members[1]) {
		t.Errorf("the members are %v, want %v", s.Members, m.members)
	}

	m.run(t, exitUsage, "is not your offer", sell+" --offer risk.model")
	out := m.run(t, exitOK, "\n  cerberus serve ./risk.offer --max-price 0.01 --budget 1\n",
		sell+" --offer risk.offer")
	if !strings.HasPrefix(out, "sold 100") {
		t.Errorf("the refused command has sold:\n%s", out)
	}

	f, err := offer.Read(filepath.Join(m.dir, "risk.offer"))
	mustSucceed(t, err)
	if !slices.Equal(f.Nodes, m.urls) {
		t.Errorf("the offer lists %v, want %v", f.Nodes, m.urls)
	}
}

func (m *market) needsLimits(t *testing.T, _ string) {
	m.run(t, exitRefused, "./risk.offer --max-price 0.01 --budget 1\n", offerServe+"./risk.offer")
	if pins, err := m.client(t, "buyer").Pins(); err != nil || len(pins.Clusters) > 0 {
		t.Errorf("the refused command has contacted a node: %v, %v", pins, err)
	}

	out := m.run(t, exitRefused, "cannot set your limits",
		"ask ./risk.offer --max-price 0.001"+offerRequest)
	_, advised, _ := strings.Cut(strings.TrimSpace(out), "\n  cerberus ")
	m.run(t, exitOK, "the word of 2 members", advised)

	m.resign(t, "dear.offer", func(o *offer.Offer) { o.Price *= 2 })
	m.run(t, exitOK, "now costs 0.01 units, not 0.02",
		"ask ./dear.offer --max-price 0.01"+offerRequest)

	m.resign(t, "free.offer", func(o *offer.Offer) { o.Price = 0 })
	m.run(t, exitRefused, "cannot set your limits", "ask ./free.offer"+offerRequest)
	m.run(t, exitRefused, "--budget 9 --max-price 0.01\n", offerServe+"./free.offer --budget 9")
}

func (m *market) refusesBadOffers(t *testing.T, _ string) {
	text, err := os.ReadFile(filepath.Join(m.dir, "risk.offer"))
	mustSucceed(t, err)
	changed := strings.Replace(string(text), "questions 100", "questions 900", 1)
	mustSucceed(t, os.WriteFile(filepath.Join(m.dir, "changed.offer"), []byte(changed), 0o600))

	m.resign(t, "expired.offer", func(o *offer.Offer) { o.LastDay = time.Now().AddDate(0, 0, -2) })
	m.resign(t, "cluster.offer", func(o *offer.Offer) { o.Cluster = strings.Repeat("1", 64) })

	for _, command := range []string{"ask ", offerServe + "--budget 1 "} {
		command += "--max-price 0.01 "
		request := ""
		if strings.HasPrefix(command, "ask") {
			request = offerRequest
		}

		m.run(t, exitVerification, "was changed", command+"./changed.offer"+request)
		m.run(t, exitRefused, "expired after", command+"./expired.offer"+request)
		m.run(t, exitRefused, "is for the buyer", command+"--home other ./risk.offer"+request)
		m.run(t, exitRefused, "is for cluster", command+"--accept-new ./cluster.offer"+request)
	}
	m.run(t, exitUsage, "only argument", offerServe+"./risk.offer risk")
}

func (m *market) shadowsNoName(t *testing.T, _ string) {
	m.resign(t, "risk", func(o *offer.Offer) { o.Buyer = abi.Address{1} })
	flags := offerRequest + " --max-price 0.01 --node " + m.nodes()

	m.run(t, exitOK, "the word of 2 members", "ask risk"+flags)
	m.run(t, exitRefused, "write ./risk.offer", "ask risk.offer"+flags)
}

// needsTwoSigners moves the module to a name with one member, while the buyer has it open.
func (m *market) needsTwoSigners(t *testing.T, _ string) {
	f, err := offer.Read(filepath.Join(m.dir, "risk.offer"))
	mustSucceed(t, err)

	open, err := m.client(t, "buyer").Open(t.Context(), f.Ref(), client.OpenOptions{
		TwoSigners: true, Garbled: client.GarbledAlways, Payment: client.Payment{MaxPrice: "0.01"},
	})
	mustSucceed(t, err)

	m.publish(t, "--own-nodes --keep-previous old")
	_, err = publish.New(m.vendor).SetSeal(t.Context(), "old",
		publish.SealTerms{Members: m.members[:1]})
	mustSucceed(t, err)

	_, err = open.Ask(t.Context(), []byte(`{"x": 0}`))
	if err == nil || !strings.Contains(err.Error(), "--one-node") {
		t.Errorf("the open Brain: got %v", err)
	}

	m.resign(t, "old.offer", func(o *offer.Offer) { o.Name = "old" })
	m.run(t, exitRefused, "--one-node", "ask ./old.offer --max-price 0.01"+offerRequest)
	m.run(t, exitRefused, "--one-node", offerServe+"./old.offer --max-price 0.01 --budget 1")
	m.run(t, exitOK, "the word of 1 member", offerAsk+" --one-node")
}

// needsConsent uses a replica's home, whose pins only an offer has written.
func (m *market) needsConsent(t *testing.T, sell string) {
	const replica = " --home replica --identity buyer/identity.key"
	m.run(t, exitOK, "", offerAsk+" --one-node"+replica)

	m.run(t, exitOK, "nothing has changed", sell+" --offer new.offer")
	m.run(t, exitRefused, "has the model", "ask ./new.offer --max-price 0.01"+offerRequest+replica)

	m.resign(t, "risk.offer", func(o *offer.Offer) { o.Name, o.Module = "other", abi.Digest{1} })
	m.run(t, exitRefused, "has the model", offerAsk+replica)

	mustSucceed(t, os.Rename(filepath.Join(m.dir, "new.offer"), filepath.Join(m.dir, "risk.offer")))
	m.run(t, exitOK, "the word of 2 members", offerAsk+replica+" --accept-new")
	m.run(t, exitOK, "the word of 2 members", offerAsk+replica)
}

func TestVendorHomeMustFit(t *testing.T) {
	t.Parallel()
	m := &market{dir: t.TempDir()}
	m.run(t, exitOK, "", "role whoami --home vendor")

	const node = "node --data-dir data --listen 127.0.0.1:0 --vendor-home "
	m.run(t, exitUsage, "where the vendor's home is", node+"absent")
	m.run(t, exitUsage, "but your --home is buyer", node+"vendor --vendor")
	m.run(t, exitUsage, "but vendor_address is",
		node+"vendor --vendor-address "+abi.Address{1}.String())
}
