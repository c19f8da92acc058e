package admin

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/goldentest"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// sampleBooked is the second of three receipts, whose root two of three voters signed.
func sampleBooked(t testing.TB) *Booked {
	t.Helper()
	names := receipt.Names{Client: abi.Address{1}, Payer: abi.Address{2}, Note: "a note"}
	leaf := (&receipt.Receipt{
		Kind: receipt.Task, Done: true, Proven: true, Brain: 7, AskedMS: 1000, EndedMS: 2000, Work: 12,
		Amount: 50_000, ToMiner: 50_000, Names: names.Digest(),
	}).Append(nil)
	tree := &receipt.Tree{}
	for _, l := range [][]byte{{1}, leaf, {2}} {
		tree.Add(l)
	}
	root, err := tree.Root(3)
	if err != nil {
		t.Fatal(err)
	}
	path, err := tree.Prove(1, 3, nil)
	if err != nil {
		t.Fatal(err)
	}
	c := receipt.Checkpoint{Cluster: testCluster, Size: 3, Root: root, AtMS: 3000}
	b := &Booked{
		Format: bookedFormat, Number: 1, Leaf: leaf, Names: names.Append(nil), Path: path,
		Checkpoint: c.Text(),
	}
	for i := range byte(3) {
		key := nodeKey(t, i+1)
		b.Voters = append(b.Voters, key.Address())
		if i > 0 {
			signature := key.Sign(c.SigningDigest())
			b.Signatures = append(b.Signatures, signature[:])
		}
	}
	return b
}

// TestBookedFile: the file of this version stays as it is, and proves what it says to whoever knows
// the voters.
func TestBookedFile(t *testing.T) {
	const sample = "testdata/formats/v1/receipt.json"
	data, err := sampleBooked(t).Encode()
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
	b, err := ParseBooked(data)
	if err != nil || !IsBooked(data) {
		t.Fatal(err)
	}
	v, err := b.Verify(b.Voters)
	if err != nil || v.Receipt.Amount != 50_000 || v.Names == nil || v.Names.Note != "a note" {
		t.Errorf("%+v, %v", v, err)
	}
	for name, change := range map[string]func(b *Booked){
		"another number": func(b *Booked) { b.Number = 0 },
		"another work":   func(b *Booked) { b.Leaf[len(b.Leaf)-80] ^= 1 },
		"another payer":  func(b *Booked) { b.Names[40] ^= 1 },
		"another time":   func(b *Booked) { b.Checkpoint = strings.Replace(b.Checkpoint, "3000", "3001", 1) },
		"a signature":    func(b *Booked) { b.Signatures = b.Signatures[1:] },
		"a short path":   func(b *Booked) { b.Path = b.Path[1:] },
		"other voters":   func(b *Booked) { b.Voters = append(b.Voters, abi.Address{9}, abi.Address{8}) },
	} {
		b := sampleBooked(t)
		change(b)
		if _, err := b.Verify(b.Voters); !errors.Is(err, client.ErrVerification) {
			t.Errorf("%s: %v", name, err)
		}
	}
	later := bytes.Replace(data, []byte("receipt 1"), []byte("receipt 2"), 1)
	if _, err := ParseBooked(later); err == nil {
		t.Error("a later version is read")
	}
}

func FuzzParseBooked(f *testing.F) {
	data, err := sampleBooked(f).Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(`{"format": "cerberus receipt 1"}`))
	f.Fuzz(func(_ *testing.T, data []byte) {
		if b, err := ParseBooked(data); err == nil {
			_, _ = b.Verify(b.Voters)
		}
	})
}

func nodeKey(t testing.TB, b byte) *identity.Key {
	t.Helper()
	k, err := identity.GenerateKey(bytes.NewReader(bytes.Repeat([]byte{b, 7, 9}, 400)))
	if err != nil {
		t.Fatal(err)
	}
	return k
}

const testCluster = "c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1"
