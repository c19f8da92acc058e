package client

import (
	"crypto/rand"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/connection"
	"github.com/cerberus-host/cerberus/client/internal/keyring"
	"github.com/cerberus-host/cerberus/host/identity"
)

// TestAcceptChange: a change that was looked at is accepted, and no other one.
func TestAcceptChange(t *testing.T) {
	c := pinner()
	one, two := abi.SumDigest([]byte("1")), abi.SumDigest([]byte("2"))
	three := abi.SumDigest([]byte("3"))
	node, other := "0x"+strings.Repeat("0a", 20), "0x"+strings.Repeat("0b", 20)
	see := func(cluster string, digest abi.Digest, who string) error {
		return errors.Join(c.conn.PinNode("http://node", who), c.conn.PinCluster(cluster, false),
			c.conn.PinSetup(clusterA, digest, false), c.conn.PinModule(clusterA, "brain", digest, false))
	}
	if err := see(clusterA, one, node); err != nil {
		t.Fatal(err)
	}
	for _, change := range []error{
		c.conn.PinNode("http://node", other), c.conn.PinSetup(clusterA, two, false),
		c.conn.PinModule(clusterA, "brain", two, false), c.conn.PinCluster(clusterB, false),
	} {
		var p Problem
		if !errors.As(change, &p) {
			t.Fatalf("no problem: %v", change)
		}
		if err := c.AcceptChange(p); err != nil {
			t.Errorf("%s: %v", p.Code, err)
		}
		if err := c.AcceptChange(p); !errors.Is(err, ErrChanged) {
			t.Errorf("%s again: %v", p.Code, err)
		}
		p.Values["old"], p.Values["new"] = p.Values["new"], "x"
		if err := c.AcceptChange(p); !errors.Is(err, ErrUsage) {
			t.Errorf("%s to nothing: %v", p.Code, err)
		}
	}
	if err := see(clusterB, two, other); err != nil {
		t.Errorf("accepted: %v", err)
	}
	if err := see(clusterB, three, other); !errors.Is(err, ErrChanged) {
		t.Errorf("a change that nobody looked at: %v", err)
	}
	if err := c.AcceptChange(Problem{Code: ProblemProof}); !errors.Is(err, ErrUsage) {
		t.Errorf("no change: %v", err)
	}
	if l, err := c.Pins(); err != nil || l.Clusters["http://node"] != clusterB {
		t.Errorf("%+v, %v", l, err)
	}
}

func TestParseRef(t *testing.T) {
	zero := "sha256:" + strings.Repeat("0", 64)
	for ref, ok := range map[string]bool{
		"mood": true, "7": true, "1024": true, "mood@" + zero: true,
		"": false, "@" + zero: false, "0": false, "1025": false, "a/b": false, "mood@": false,
		"mood@12": false, "mood@" + strings.ToUpper(zero): false, "a\x1b": false,
		strings.Repeat("a", abi.NameBytesMax+1): false, "99999999999999999999999": true,
	} {
		name, pin, err := parseRef(ref)
		if (err == nil) != ok || err != nil && !errors.Is(err, ErrUsage) {
			t.Errorf("%q: %v", ref, err)
		}
		if err == nil && (pin != nil) != strings.Contains(ref, "@") {
			t.Errorf("%q: name %q, pin %v", ref, name, pin)
		}
	}
}

const (
	clusterA = "aa00000000000000000000000000000000000000000000000000000000000000"
	clusterB = "bb00000000000000000000000000000000000000000000000000000000000000"
)

// pinner returns a client without a sandbox, which calls no node.
func pinner() *Client { return pinnerIn(NewMemStore()) }

func pinnerIn(store Store) *Client {
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		panic(err)
	}

	conn, err := connection.New(connection.Config{
		Env: (&Config{Store: store}).env(key), Node: "http://node",
	})
	if err != nil {
		panic(err)
	}
	return &Client{conn: conn, keyring: keyring.New(&conn.Env, nil)}
}
