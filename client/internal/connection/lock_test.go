package connection

import (
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client/internal/base"
)

const (
	clusterA = "aa00000000000000000000000000000000000000000000000000000000000000"
	clusterB = "bb00000000000000000000000000000000000000000000000000000000000000"
)

// pinner returns a connection that can do no more than pin.
func pinner() *Conn {
	return &Conn{Addresses: []string{"http://node"}, Env: base.Env{Store: new(base.MemStore)}}
}

func TestPinsHoldUntilAccepted(t *testing.T) {
	one, two := abi.SumDigest([]byte("1")), abi.SumDigest([]byte("2"))
	c := pinner()
	for i, step := range []struct {
		digest  abi.Digest
		cluster string
		accept  bool
		changed bool
	}{
		{one, clusterA, false, false},
		{one, clusterA, false, false},
		{two, clusterA, false, true},
		{one, clusterA, false, false}, // the refusal changed nothing
		{two, clusterB, false, false}, // another cluster has its own pins
		{two, clusterA, true, false},
		{two, clusterA, false, false},
		{one, clusterA, false, true},
	} {
		err := c.PinModule(step.cluster, "brain", step.digest, step.accept)
		if errors.Is(err, base.ErrChanged) != step.changed ||
			errors.Is(err, base.ErrRefused) != step.changed {
			t.Errorf("step %d: %v", i, err)
		}
		if err != nil && !strings.Contains(err.Error(), "--accept-new") {
			t.Errorf("step %d: no way out: %v", i, err)
		}
	}
	// Name and number are different things to type, and so different pins.
	if err := c.PinModule(clusterA, "7", one, false); err != nil {
		t.Error(err)
	}
}

func TestClusterIsPinnedByAddress(t *testing.T) {
	c := pinner()
	for i, step := range []struct {
		cluster         string
		accept, changed bool
	}{
		{clusterA, false, false},
		{clusterA, false, false},
		{clusterB, false, true},
		{clusterB, true, false},
		{clusterB, false, false},
	} {
		err := c.PinCluster(step.cluster, step.accept)
		if errors.Is(err, base.ErrChanged) != step.changed {
			t.Errorf("step %d: %v", i, err)
		}
	}
	other := &Conn{Addresses: []string{"http://another"}, Env: c.Env}
	if err := other.PinCluster(clusterA, false); err != nil {
		t.Errorf("another address: %v", err)
	}
}

func TestDamagedLockIsNoFreshStart(t *testing.T) {
	digest := abi.SumDigest(nil).String()
	for name, text := range map[string]string{
		"empty":           "",
		"half":            `{"clusters":{},"brains":{`,
		"no sections":     `{}`,
		"one section":     `{"clusters":{}}`,
		"null section":    `{"clusters":{},"brains":null}`,
		"unknown section": `{"clusters":{},"brains":{},"other":{}}`,
		"no digest":       `{"clusters":{},"brains":{"a/b":"sha256:12"}}`,
		"upper case":      `{"clusters":{},"brains":{"a/b":"` + strings.ToUpper(digest) + `"}}`,
		"trailing":        `{"clusters":{},"brains":{}} {}`,
		"array":           `[]`,
	} {
		c := pinner()
		if err := c.Store.Write(LockFile, []byte(text)); err != nil {
			t.Fatal(err)
		}
		if err := c.PinModule(clusterA, "b", abi.SumDigest(nil), true); !errors.Is(err, base.ErrStore) {
			t.Errorf("%s: %v", name, err)
		}
		if left, err := c.Store.Read(LockFile); err != nil || string(left) != text {
			t.Errorf("%s: the file was changed: %q, %v", name, left, err)
		}
	}
}

func FuzzReadLock(f *testing.F) {
	f.Add([]byte(`{"clusters":{"http://a":"00"},"brains":{"a/b":"` +
		abi.SumDigest(nil).String() + `"}}`))
	f.Add([]byte(`{"clusters":{},"brains":{"":""}}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		c := pinner()
		if err := c.Store.Write(LockFile, text); err != nil {
			t.Fatal(err)
		}
		l, err := c.readLock()
		if err != nil {
			if !errors.Is(err, base.ErrStore) {
				t.Fatalf("untyped error %v", err)
			}
			return
		}
		// What was read is what is written.
		if err := c.writeLock(l); err != nil {
			t.Fatal(err)
		}
		again, err := c.readLock()
		if err != nil || len(again.Brains) != len(l.Brains) || len(again.Clusters) != len(l.Clusters) {
			t.Fatalf("%v, %v, %v", l, again, err)
		}
	})
}

// TestClusterKeepsItsSetup: a cluster that proved its results goes on doing so, under the
// same setup, until the client accepts otherwise.
func TestClusterKeepsItsSetup(t *testing.T) {
	var none abi.Digest
	one, two := abi.SumDigest([]byte("1")), abi.SumDigest([]byte("2"))
	c := pinner()
	for i, step := range []struct {
		setup           abi.Digest
		accept, changed bool
	}{
		{none, false, false},
		{one, false, false}, // it may begin to prove
		{one, false, false},
		{two, false, true},
		{none, false, true},
		{one, false, false}, // the refusals changed nothing
		{two, true, false},
		{one, false, true},
		{none, true, false},
		{none, false, false},
		{one, false, false},
	} {
		err := c.PinSetup(clusterA, step.setup, step.accept)
		if errors.Is(err, base.ErrChanged) != step.changed ||
			errors.Is(err, base.ErrRefused) != step.changed {
			t.Errorf("step %d: %v", i, err)
		}
		if err != nil && !strings.Contains(err.Error(), "--accept-new") {
			t.Errorf("step %d: no way out: %v", i, err)
		}
	}
	if err := c.PinSetup(clusterB, two, false); err != nil {
		t.Errorf("another cluster: %v", err)
	}
}
