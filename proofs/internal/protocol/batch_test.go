package protocol_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/consensys/gnark-crypto/ecc/bn254/fr"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
)

// TestBatchShape: a proof has a place in its batch, and a path and a claim for each level of it.
// Neither version of proofs passes for the other.
func TestBatchShape(t *testing.T) {
	sh := smallShape(t, 16, identity.Options{Version: identity.Batched})
	single := smallShape(t, 16, identity.Options{})
	for name, change := range map[string]func(b *protocol.Place){
		"too deep":         func(b *protocol.Place) { b.Depth = protocol.DepthMax + 1 },
		"a level more":     func(b *protocol.Place) { b.Depth++ },
		"a negative depth": func(b *protocol.Place) { b.Depth = -1 },
		"no such place":    func(b *protocol.Place) { b.Leaf = 4 },
		"a negative place": func(b *protocol.Place) { b.Leaf = -1 },
		"no path for x":    func(b *protocol.Place) { b.Paths = b.Paths[1:] },
		"a path more":      func(b *protocol.Place) { b.Paths = append(b.Paths, b.Paths[0]) },
		"a shorter path":   func(b *protocol.Place) { b.Paths[1] = b.Paths[1][:1] },
		"a longer path": func(b *protocol.Place) {
			b.Paths[1] = append(b.Paths[1], [32]byte{})
		},
		"a product less": func(b *protocol.Place) { b.Products = b.Products[1:] },
		"a product more": func(b *protocol.Place) {
			b.Products = append(b.Products, b.Products[0])
		},
		"no batch in it all": func(b *protocol.Place) { *b = protocol.Place{} },
	} {
		p := anyProof(sh)
		change(&p.Place)
		if _, err := p.Encode(sh); !errors.Is(err, protocol.ErrEncoding) {
			t.Errorf("%s: error %v", name, err)
		}
	}
	p := anyProof(sh)
	data, err := p.Encode(sh)
	if err != nil {
		t.Fatal(err)
	}
	const head = len("cerberus proof 2\n")
	for name, change := range map[string]func(b []byte){
		"a level more":  func(b []byte) { b[head]++ },
		"a level less":  func(b []byte) { b[head]--; b[head+1] = 0 },
		"too deep":      func(b []byte) { b[head] = protocol.DepthMax + 1 },
		"no such place": func(b []byte) { b[head+1] = 4 },
		"version 1":     func(b []byte) { b[head-2] = '1' },
	} {
		changed := bytes.Clone(data)
		change(changed)
		for _, shape := range []*protocol.Shape{sh, single} {
			if _, err := protocol.Decode(shape, changed); !errors.Is(err, protocol.ErrEncoding) {
				t.Errorf("%s: error %v", name, err)
			}
		}
	}
	if _, err := p.Encode(single); !errors.Is(err, protocol.ErrEncoding) {
		t.Errorf("a batch in version 1: error %v", err)
	}
}

// TestCommonChallenges: those that enter the public vector come from the batch, the others are the
// task's own. All depend on the depth of the batch.
func TestCommonChallenges(t *testing.T) {
	sh := smallShape(t, 16, identity.Options{Version: identity.Batched})
	const rounds = 2
	challenges := func(depth int, root byte) (out []string, asked int) {
		s := protocol.NewBatchSession(sh, abi.Digest{1}, abi.Digest{2}, depth,
			func([32]byte) [32]byte { asked++; return [32]byte{root, byte(asked)} })
		add := func(x any) { out = append(out, fmt.Sprint(x)) }
		add(s.Wires(nil, nil))
		add(s.ProjectionSeed(nil))
		add(s.Projections(nil))
		add(s.H(nil))
		rho, tau := s.Claims(nil)
		add(rho)
		add(tau)
		for range rounds {
			add(s.SumCheck([2]fr.Element{}))
		}
		add(s.Last())
		return out, asked
	}
	common := []int{1, 3, 4, 6, 7, 8}
	want, asked := challenges(1, 1)
	if asked != sh.Common()-sh.Rounds+rounds {
		t.Errorf("the batch was asked for %d challenges", asked)
	}
	deeper, _ := challenges(2, 1)
	other, _ := challenges(1, 2)
	for i := range want {
		if (deeper[i] == want[i]) != slices.Contains(common, i) {
			t.Errorf("challenge %d in a deeper batch, changed: %t", i, deeper[i] != want[i])
		}
		if (other[i] == want[i]) != (i == 0) {
			t.Errorf("challenge %d with another batch, changed: %t", i, other[i] != want[i])
		}
	}
}

// TestWeights: the weight of a claim depends on everything that it must not be chosen for.
func TestWeights(t *testing.T) {
	g := generator()
	value := scalars(2, 1)
	left, right := protocol.Product{C: g, S: value[0]}, protocol.Product{C: g, S: value[1]}
	_, first := protocol.JoinProducts([32]byte{}, 0, &left, &right)
	double := g
	double.Double(&double)
	for name, other := range map[string]struct {
		last        [32]byte
		level       int
		left, right protocol.Product
	}{
		"last challenge": {last: [32]byte{1}, left: left, right: right},
		"level":          {level: 1, left: left, right: right},
		"order":          {left: right, right: left},
		"left point":     {left: protocol.Product{C: double, S: left.S}, right: right},
		"right value":    {left: left, right: left},
	} {
		_, got := protocol.JoinProducts(other.last, other.level, &other.left, &other.right)
		if got.Equal(&first) {
			t.Errorf("the weight does not depend on the %s", name)
		}
	}
}

// TestProjectionsAreKept: what a batch shares is given for the same seed, length and rho alone.
func TestProjectionsAreKept(t *testing.T) {
	var kept protocol.Projections
	for _, c := range []struct {
		seed byte
		n    int
		rho  uint64
	}{{1, 16, 2}, {1, 16, 2}, {1, 16, 3}, {2, 16, 3}, {2, 32, 3}} {
		seed, rho := [32]byte{c.seed}, fr.NewElement(c.rho)
		got := kept.New(seed, c.n).Powers(rho)
		if !slices.Equal(got, protocol.NewProjection(seed, c.n).Powers(rho)) {
			t.Errorf("%+v: another vector", c)
		}
		clear(got)
	}
}
