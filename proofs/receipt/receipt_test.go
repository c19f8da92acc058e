package receipt_test

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/receipt"
)

// entries returns receipts that differ in every field.
func entries(n int) []*receipt.Entry {
	list := make([]*receipt.Entry, n)
	for i := range list {
		e := &receipt.Entry{People: receipt.Names{
			Salt: receipt.Salt([]byte("nonce"), uint64(i)), Client: abi.Address{1, byte(i)},
			Payer: abi.Address{2, byte(i)}, Note: strings.Repeat("é", i%51),
		}}
		e.Receipt = receipt.Receipt{
			Kind: receipt.Task, Refund: receipt.Refund(i % 7), Done: i%2 == 0, Proven: i%3 == 0,
			Brain: abi.BrainID(i%abi.BrainsMax + 1), AskedMS: int64(i), AnsweredMS: int64(i) + 2,
			EndedMS: int64(i) + 5,
			Task:    abi.TaskID{byte(i)}, Module: abi.Digest{2}, Statement: abi.Digest{3},
			Node: abi.Address{4}, Work: 5, Amount: 100, ToMiner: 80, ToValidators: 8, ToOwner: 10,
			ToFund: 2, Names: e.People.Digest(),
		}
		list[i] = e
	}
	return list
}

func TestCanonicalForm(t *testing.T) {
	for i, e := range entries(60) {
		b := e.Append(nil)
		if got, err := receipt.Parse(b); err != nil || got != e.Receipt {
			t.Fatalf("receipt %d is read as %+v, %v", i, got, err)
		}
		for at := range b {
			changed := bytes.Clone(b)
			changed[at] ^= 1 << (i % 8)
			if got, err := receipt.Parse(changed); err == nil && got == e.Receipt {
				t.Fatalf("byte %d of a receipt says nothing", at)
			}
		}
		names := e.People.Append(nil)
		if got, err := receipt.ParseNames(names); err != nil || got != e.People {
			t.Fatalf("names %d are read as %+v, %v", i, got, err)
		}
		for cut := range names {
			if _, err := receipt.ParseNames(names[:cut]); !errors.Is(err, receipt.ErrFormat) {
				t.Fatalf("%d of %d bytes of names: %v", cut, len(names), err)
			}
		}
	}
}

// TestVector keeps the form of what was given out.
func TestVector(t *testing.T) {
	e := entries(3)[2]
	page := entries(receipt.PageLength)
	for what, c := range map[string]struct{ got, want string }{
		"receipt": {
			abi.SumDigest(e.Append(nil)).String(),
			"sha256:f0dbec0974ccfa05f247c3752a9382186ea831fb8a4986122ab2a68de2ac90b9",
		},
		"names": {
			e.People.Digest().String(),
			"sha256:6080d1efffb7f2db163658a6b68bdb978beac15671d87e602b06443b95579eac",
		},
		"page": {
			abi.SumDigest(receipt.AppendPage(nil, 7, page)).String(),
			"sha256:8180fdc929a8022ccae9a90dd422f09074af0842aa9b179c9cbadab4be4cf16a",
		},
		"names of a page": {
			abi.SumDigest(receipt.AppendPageNames(nil, 7, page)).String(),
			"sha256:f4573300649f136cf80af721ec9c4cb7be110ffd2043f6db8343dd00caeae0a7",
		},
	} {
		if c.got != c.want {
			t.Errorf("%s: %s, want %s", what, c.got, c.want)
		}
	}
}

func TestErasedNamesCannotBeGuessed(t *testing.T) {
	e := entries(5)[4]
	left := e.People.Erase(e.People.Client)
	if left.Has(e.People.Client) || !left.Has(e.People.Payer) || left.Note != "" {
		t.Fatalf("what is left: %+v", left)
	}
	// Whoever guesses right has no salt to check it with.
	left.Client, left.Note, left.Erased = e.People.Client, e.People.Note, false
	if left.Digest() == e.Names {
		t.Error("a guess could be checked")
	}
}

func TestPage(t *testing.T) {
	list := entries(receipt.PageLength)
	receipts := receipt.AppendPage(nil, 7, list)
	names := receipt.AppendPageNames(nil, 7, list)
	got, err := receipt.ParsePage(7, receipts, names)
	if err != nil {
		t.Fatal(err)
	}
	for i := range list {
		if *got[i] != *list[i] {
			t.Fatalf("receipt %d is read as %+v", i, *got[i])
		}
	}
	for what, c := range map[string][2][]byte{
		"another page": {receipt.AppendPage(nil, 8, list), names},
		"other names":  {receipts, receipt.AppendPageNames(nil, 8, list)},
		"a short one":  {receipts[:len(receipts)-1], names},
		"short names":  {receipts, names[:len(names)-1]},
		"more names":   {receipts, append(bytes.Clone(names), 0)},
	} {
		if _, err := receipt.ParsePage(7, c[0], c[1]); !errors.Is(err, receipt.ErrFormat) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, e := range entries(9) {
		f.Add(e.Append(nil))
		f.Add(e.People.Append(nil))
	}
	f.Add([]byte((&receipt.Checkpoint{Cluster: "c", Size: 3, AtMS: 4}).Text()))
	f.Fuzz(func(t *testing.T, b []byte) {
		if r, err := receipt.Parse(b); err == nil && !bytes.Equal(r.Append(nil), b) {
			t.Errorf("a receipt has two forms: %x", b)
		}
		if n, err := receipt.ParseNames(b); err == nil && !bytes.Equal(n.Append(nil), b) {
			t.Errorf("names have two forms: %x", b)
		}
		if c, err := receipt.ParseCheckpoint(string(b)); err == nil && c.Text() != string(b) {
			t.Errorf("a checkpoint has two forms: %q", b)
		}
	})
}

// TestKindsLimitFlags checks that no receipt of calls can claim a proof or a refund.
func TestKindsLimitFlags(t *testing.T) {
	for r, valid := range map[receipt.Receipt]bool{
		{Kind: receipt.Calls}:                                   true,
		{Kind: receipt.Calls, Refund: receipt.NotCovered}:       true,
		{Kind: receipt.Calls, Proven: true}:                     false,
		{Kind: receipt.Calls, Done: true}:                       false,
		{Kind: receipt.Calls, Refund: receipt.RunFailed}:        false,
		{Kind: receipt.Task, Refund: receipt.NotCovered}:        false,
		{Kind: receipt.Contribution}:                            true,
		{Kind: receipt.Contribution, Refund: receipt.Cancelled}: true,
		{Kind: receipt.Contribution, Done: true}:                false,
		{Kind: receipt.StudyPay}:                                true,
		{Kind: receipt.StudyPay, Refund: receipt.Cancelled}:     false,
		{Kind: receipt.Forfeit + 1}:                             false,
	} {
		if _, err := receipt.Parse(r.Append(nil)); (err == nil) != valid {
			t.Errorf("kind %d, refund %d, done %t, proven %t: %v", r.Kind, r.Refund, r.Done, r.Proven, err)
		}
	}
}
