package client_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/compileonce"
	"github.com/cerberus-host/cerberus/internal/language/languagetest"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	"github.com/cerberus-host/cerberus/internal/study/protocol"
	"github.com/cerberus-host/cerberus/library"
	"github.com/cerberus-host/cerberus/plugins"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// TestMain skips the examples that start a node under `make test`. They cannot skip themselves.
// `make test-heavy` runs the examples of each package that has heavy tests.
func TestMain(m *testing.M) {
	if os.Getenv("CERBERUS_QUICK") != "" {
		if err := flag.Set("test.skip", "^Example."); err != nil {
			panic(err)
		}
	}
	os.Exit(compileonce.Main(m))
}

// exampleTB lets examples call test helpers. It implements only the methods that those use, and
// panics on failure.
type exampleTB struct {
	testing.TB

	cleanups []func()
}

func (*exampleTB) Helper()                           {}
func (*exampleTB) Context() context.Context          { return context.Background() }
func (*exampleTB) Fatal(args ...any)                 { panic(fmt.Sprint(args...)) }
func (*exampleTB) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (*exampleTB) Errorf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (tb *exampleTB) Cleanup(f func())               { tb.cleanups = append(tb.cleanups, f) }

func (tb *exampleTB) TempDir() string {
	dir, err := os.MkdirTemp("", "example")
	tb.check(err)
	tb.Cleanup(func() { tb.check(os.RemoveAll(dir)) })
	return dir
}

func (tb *exampleTB) check(err error) {
	if err != nil {
		tb.Fatal(err)
	}
}

// exampleNode is a single-node cluster in this process, without a proving setup.
type exampleNode struct {
	tb   *exampleTB
	node *hosttest.Node
	url  string
	// author is an admin whose seals the node serves, and key is its identity.
	author *client.Client
	key    *client.IdentityKey
}

func startExampleNode() *exampleNode {
	tb := new(exampleTB)
	key := hosttest.Key(tb)
	node := hosttest.Start(tb, time.Now, func(o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, key.Address())
		o.Config.SealsOf = []abi.Address{key.Address()}
	})
	store := client.NewMemStore()
	tb.check(client.UseIdentity(store, key))
	author, err := client.New(client.Config{Node: node.URL, Store: store, AllowInsecureParams: true})
	tb.check(err)
	tb.Cleanup(author.Close)
	hosttest.Await(tb, "the level of seals", func() bool {
		status, err := author.Connect(tb.Context(), false)
		return err == nil && status.GetLevel() >= level.Seals
	})
	return &exampleNode{tb: tb, node: node, url: node.URL, author: author, key: key}
}

func (n *exampleNode) stop() {
	for _, cleanup := range slices.Backward(n.tb.cleanups) {
		cleanup()
	}
}

func (n *exampleNode) install(module, model []byte) {
	n.node.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, model)
	n.node.Install(1, module)
}

// serveSentiment installs the shipped Brain "sentiment".
func (n *exampleNode) serveSentiment() {
	brains, err := plugins.Shipped()
	n.tb.check(err)
	for _, b := range brains {
		if b.Name == "sentiment" {
			n.install(b.Module, b.Model)
		}
	}
}

// serveChatModel installs the language Brain "tiny".
func (n *exampleNode) serveChatModel() {
	n.install(languagetest.Build(n.tb, languagetest.Options{Reply: "Paris.", Context: 256}))
}

// serveHandbook publishes the library "handbook".
func (n *exampleNode) serveHandbook() {
	c, err := library.Build(n.tb.Context(), []library.Passage{
		{Title: "Vacation", Source: "vacation.md", Text: "Employees get 30 days of vacation a year."},
		{Title: "Travel", Source: "travel.md", Text: "Train tickets are refunded within a month."},
		{Title: "Laptops", Source: "laptops.md", Text: "Report a stolen laptop to the help desk."},
	}, library.Options{Name: "handbook"})
	n.tb.check(err)
	publishLibrary(n.tb, n.node.Admin, c)
}

// serveWatchList publishes the sealed list "watch" and returns its author.
func (n *exampleNode) serveWatchList() abi.Address {
	key := list.NewSecretKey()
	_, data := watchList(n.tb, list.Options{
		Name: "watch", Edition: 1, Key: key, Keys: []list.Column{{Name: "name", Rule: list.Name}},
	})
	_, err := publish.New(n.author).PublishList(n.tb.Context(), bytes.NewReader(data),
		int64(len(data)),
		key.Bytes(), publish.SealTerms{Anybody: new(uint64(10))})
	n.tb.check(err)
	return n.author.Address()
}

// serveSealedBrain publishes the sealed Brain "risk" and returns its author.
func (n *exampleNode) serveSealedBrain() abi.Address {
	b := blindtest.New(n.tb, blindtest.WithBlock(n.tb))
	_, err := publish.New(n.author).PublishSealedBrain(n.tb.Context(), b.Module, b.Model,
		publish.SealTerms{Anybody: new(uint64(2))})
	n.tb.check(err)
	return n.author.Address()
}

// draftStudy returns the owner of the study "heart" and the signed request that opens it.
func (n *exampleNode) draftStudy() (*client.Client, *cerberusv1.OpenStudyRequest) {
	status, err := n.author.Connect(n.tb.Context(), false)
	n.tb.check(err)
	site := func() string { return hosttest.Key(n.tb).Address().String() }
	file := fmt.Appendf(nil, `{
		"study": 1, "name": "heart", "purpose": "An example", "sites": [%q, %q, %q], "ends": %q,
		"columns": [{"name": "ill", "values": ["no", "yes"]}], "analyses": [{"count": ["ill"]}]
	}`, site(), site(), site(), time.Now().Add(time.Hour).UTC().Format(time.RFC3339))
	cluster := hex.EncodeToString(status.GetClusterId())
	study, err := protocol.Open(n.key, cluster, file, protocol.NewKey())
	n.tb.check(err)
	o := &study.Opening
	terms := &cerberusv1.StudyTerms{Name: o.Name, EndsMs: o.EndsMS, Minimum: o.Minimum, Most: o.Most}
	for _, a := range o.Aggregators {
		terms.Aggregators = append(terms.Aggregators, a[:])
	}
	return n.author, &cerberusv1.OpenStudyRequest{
		File: file, Nonce: o.Nonce, ReaderKey: o.ReaderKey, Terms: terms, Signature: o.Signature[:],
	}
}
