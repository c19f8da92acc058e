package quotetest

import (
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/seal/quote"
)

// A Vendor makes quotes without a node.
type Vendor struct {
	*Model

	Author  *identity.Key
	Members []*identity.Key
	Module  abi.Digest
}

// NewVendor returns a vendor with new keys for its author and two members.
func NewVendor(tb testing.TB, model *Model, module abi.Digest) *Vendor {
	tb.Helper()
	return &Vendor{
		Model: model, Module: module, Author: NewKey(tb),
		Members: []*identity.Key{NewKey(tb), NewKey(tb)},
	}
}

// NewKey returns a new identity.
func NewKey(tb testing.TB) *identity.Key {
	tb.Helper()
	key, err := identity.GenerateKey(rand.Reader)
	if err != nil {
		tb.Fatal(err)
	}
	return key
}

// Seal returns the text of the vendor's record. It has no envelope.
func (v *Vendor) Seal() string {
	var members []abi.Address
	for _, key := range v.Members {
		members = append(members, key.Address())
	}
	slices.SortFunc(members, seal.CompareAddresses)

	author := v.Author.Address()
	text := fmt.Sprintf("cerberus seal 1\ncluster test\nname risk\nkind brain\nauthor 0x%x\n"+
		"serial 1\ndate 2027-01-05\nlast-day 2027-02-05\n", author[:])
	for _, member := range members {
		text += fmt.Sprintf("member 0x%x\n", member[:])
	}
	text += fmt.Sprintf("subject %x\nenvelope %064x\n", v.Module[:], 0)

	signature := v.Author.Sign(sha256.Sum256([]byte(text)))
	return text + fmt.Sprintf("signature %x\n", signature[:])
}

// Quote returns a scored quote that all members have signed. The caller adds its request and the
// rest of its result.
func (v *Vendor) Quote(tb testing.TB, keys []uint64) *quote.Quote {
	tb.Helper()
	q := &quote.Quote{
		Context: quote.Context{Model: "risk"}, Author: v.Author.Address(), Module: v.Module, Keys: keys,
		Result: quote.Result{Status: quote.Scored},
	}
	_, _ = rand.Read(q.Seed[:]) // It never fails.

	var err error
	if q.Answer, _, err = v.Answer(v.Face.Hide(keys, q.Seed).Question()); err != nil {
		tb.Fatal(err)
	}
	v.Sign(q, v.Members...)
	return q
}

// Sign replaces the signatures of a quote with those of some keys, under the vendor's seal.
func (v *Vendor) Sign(q *quote.Quote, keys ...*identity.Key) {
	record := v.Seal()
	question := v.Face.Hide(q.Keys, q.Seed).Question()

	q.Signatures = nil
	for _, key := range keys {
		value := Sign(key, sha256.Sum256([]byte(record)), question, q.Answer)
		q.Signatures = append(q.Signatures, quote.Signature{Seal: record, Value: value})
	}
}
