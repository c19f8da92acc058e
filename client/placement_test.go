package client

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/proofs/attest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

func nodeKey(t testing.TB, b byte) *identity.Key {
	t.Helper()
	k, err := identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{b, 7, 9}, 400)))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

const testCluster = "c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1"

// word is what a node says about a blob; change, if not nil, changes it before it is signed.
func word(
	t testing.TB, node byte, d abi.Digest, change func(*attest.Holding),
) *cerberusv1.Holding {
	t.Helper()
	key := nodeKey(t, node)
	at := func(ms int64, why string) attest.Change {
		return attest.Change{Moment: attest.Moment{LogMS: ms, ClockMS: ms + 3}, Why: why}
	}
	h := &attest.Holding{
		Cluster: testCluster, Node: key.Address(), Region: "eu-1", Blob: d,
		Written: attest.Moment{LogMS: 9000, ClockMS: 9001},
		Stays: []attest.Stay{
			{Came: at(1000, "upload"), Went: at(2000, "forgotten")}, {Came: at(3000, "run")},
		},
	}
	if change != nil {
		change(h)
	}
	sig := key.Sign(h.SigningDigest())
	self := key.Address()
	return &cerberusv1.Holding{Node: self[:], Digest: d[:], Text: h.Bytes(), Signature: sig[:]}
}

// TestPlacementChecksEveryWord: a node's word counts only if the node signed it about this blob
// in this cluster; a bad one costs no other.
func TestPlacementChecksEveryWord(t *testing.T) {
	d := abi.SumDigest([]byte("in"))
	good := word(t, 1, d, nil)
	for name, bad := range map[string]*cerberusv1.Holding{
		"another blob": word(t, 2, d, func(h *attest.Holding) {
			h.Blob = abi.SumDigest([]byte("out"))
		}),
		"another cluster": word(t, 2, d, func(h *attest.Holding) {
			h.Cluster = strings.Repeat("c2", 32)
		}),
		"another node's key": word(t, 2, d, func(h *attest.Holding) {
			h.Node = nodeKey(t, 3).Address()
		}),
		"for another node": {
			Node: good.GetNode(), Digest: d[:], Text: word(t, 2, d, nil).GetText(),
			Signature: word(t, 2, d, nil).GetSignature(),
		},
		"no signature":   {Node: good.GetNode(), Digest: d[:], Text: good.GetText()},
		"no word at all": {Node: good.GetNode(), Digest: d[:]},
		"missing":        {Node: good.GetNode(), Digest: d[:], Missing: "it sleeps\x1b"},
	} {
		p, err := newPlacement(testCluster, "", []PlacedBlob{{Name: "input x", Digest: d}},
			[]*cerberusv1.Holding{good, bad})
		if err != nil || len(p.Blobs) != 1 || len(p.Blobs[0].Holdings) != 2 {
			t.Fatalf("%s: %+v, %v", name, p, err)
		}
		first, second := p.Blobs[0].Holdings[0], p.Blobs[0].Holdings[1]
		if first.State != "present" || first.Region != "eu-1" || len(first.Stays) != 2 {
			t.Errorf("%s: the good word became %+v", name, first)
		}
		if second.State != HoldingUnknown || second.Missing == "" || second.Region != "" ||
			strings.Contains(second.Missing, "\x1b") ||
			!slices.Equal(p.Silent(), []abi.Address{second.Node}) {
			t.Errorf("%s: %+v, silent %v", name, second, p.Silent())
		}
	}
	if _, err := newPlacement(testCluster, "", nil, []*cerberusv1.Holding{
		{Node: []byte{1}, Digest: d[:]},
	}); !errors.Is(err, ErrVerification) {
		t.Errorf("a node without an address: %v", err)
	}
}

func samplePlacement(t testing.TB) *Placement {
	t.Helper()
	in, set := abi.SumDigest([]byte("in")), abi.SumDigest([]byte("set"))
	away := nodeKey(t, 2).Address()
	p, err := newPlacement(testCluster, strings.Repeat("07", 32), []PlacedBlob{
		{Name: "input x", Digest: in}, {Name: "key set", Digest: set},
	}, []*cerberusv1.Holding{
		word(t, 1, in, nil),
		{Node: away[:], Digest: in[:], Missing: "the node gave no word"},
		word(t, 3, in, func(h *attest.Holding) { h.Region, h.Stays = "", nil }),
	})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// TestPlacementFile: the file of this version stays as it is, is read back whole, and says
// nothing beside what was signed.
func TestPlacementFile(t *testing.T) {
	const sample = "testdata/formats/v1/placement.json"
	data, err := samplePlacement(t).Encode()
	if err != nil {
		t.Fatal(err)
	}
	if goldentest.Missing(sample) {
		if err := os.WriteFile(sample, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(sample)
	if err != nil || !bytes.Equal(data, want) {
		t.Errorf("the format changed: %v\n%s", err, data)
	}
	if !IsPlacement(data) || IsPlacement([]byte("{}")) {
		t.Error("a placement is not recognised")
	}
	if p, err := ParsePlacement(data); err != nil || p.Blobs[0].Holdings[2].State != "absent" {
		t.Errorf("%+v, %v", p, err)
	}
	for name, change := range map[string][2]string{
		"a region":       {`"region_declared": "eu-1"`, `"region_declared": "us-1"`},
		"a state":        {`"state": "present"`, `"state": "deleted"`},
		"a time":         {`"came_ms": 1000`, `"came_ms": 1001`},
		"a signed text":  {`came 1000`, `came 1001`},
		"the cluster":    {testCluster, strings.Repeat("c2", 32)},
		"the version":    {placementFormat, placementKind + "2"},
		"an extra field": {`"format"`, `"more": 1, "format"`},
		"the layout":     {"\n  ", "\n "},
		"no signature":   {`"signature": "`, `"signature": "x`},
		"an end":         {"\n}\n", "\n}\n{}"},
	} {
		changed := bytes.Replace(data, []byte(change[0]), []byte(change[1]), 1)
		if bytes.Equal(changed, data) {
			t.Fatalf("%s: nothing changed", name)
		}
		if _, err := ParsePlacement(changed); !errors.Is(err, ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func FuzzParsePlacement(f *testing.F) {
	data, err := samplePlacement(f).Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(`{"format": "cerberus placement 1", "blobs": [{"holdings": [{}]}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := ParsePlacement(data)
		if err != nil {
			return
		}
		again, err := p.Encode()
		if err != nil || !bytes.Equal(again, data) {
			t.Fatalf("accepted a file that is not canonical: %v", err)
		}
	})
}

// keeperNode has key sets and remembers which were revoked.
type keeperNode struct {
	cerberusv1connect.UnimplementedBlobServiceHandler
	statusNode

	t       *testing.T
	revoked []string
}

func (n *keeperNode) RevokeBlob(
	_ context.Context, req *cerberusv1.RevokeBlobRequest,
) (*cerberusv1.RevokeBlobResponse, error) {
	n.revoked = append(n.revoked, hex.EncodeToString(req.GetDigest()))
	return &cerberusv1.RevokeBlobResponse{Holdings: []*cerberusv1.Holding{
		word(n.t, 1, abi.Digest(req.GetDigest()), nil),
	}}, nil
}

// TestRevokeKeys: all key sets of the named key are revoked, no other, and no damaged one.
func TestRevokeKeys(t *testing.T) {
	n := &keeperNode{t: t}
	id, err := hex.DecodeString(testCluster)
	if err != nil {
		t.Fatal(err)
	}
	n.status = &cerberusv1.GetStatusResponse{Ready: true, ClusterId: id}
	mux := http.NewServeMux()
	mux.Handle(cerberusv1connect.NewNodeServiceHandler(n))
	mux.Handle(cerberusv1connect.NewBlobServiceHandler(n))
	c := dial(t, mux)
	if _, err := c.RevokeKeys(t.Context(), DefaultKey, "ckks-13"); !errors.Is(err, ErrUsage) {
		t.Errorf("a key that is not there: %v", err)
	}
	if err := c.NewKey(DefaultKey, "ckks-13"); err != nil {
		t.Fatal(err)
	}
	digests := make(map[string]string)
	for _, name := range []string{
		"default/ckks-13-a", "default/ckks-13-b", "default/ckks-14-a", "other/ckks-13-a",
	} {
		d := abi.SumDigest([]byte(name))
		digests[name] = hex.EncodeToString(d[:])
		if err := c.conn.Store.Write("keysets/"+name, append([]byte(name), d[:]...)); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.conn.Store.Write("keysets/default/ckks-13-c", []byte("damaged")); err != nil {
		t.Fatal(err)
	}
	p, err := c.RevokeKeys(t.Context(), DefaultKey, "ckks-13")
	want := []string{digests["default/ckks-13-a"], digests["default/ckks-13-b"]}
	if err != nil || !slices.Equal(slices.Sorted(slices.Values(n.revoked)),
		slices.Sorted(slices.Values(want))) {
		t.Fatalf("revoked %v, want %v, %v", n.revoked, want, err)
	}
	for _, b := range p.Blobs {
		if len(b.Holdings) != 1 || b.Holdings[0].State != "present" {
			t.Errorf("%+v", b)
		}
	}
}
