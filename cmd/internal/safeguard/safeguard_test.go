package safeguard_test

import (
	"encoding/json"
	"reflect"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

type options = client.OpenOptions

func of(o options) safeguard.Set { return safeguard.Of(o, true) }

func signers(numbers ...byte) (o options) {
	for _, n := range numbers {
		o.Signers = append(o.Signers, abi.Address{n})
	}
	return o
}

// TestEveryOptionIsClassified makes the author of a new option decide whether it belongs in Of.
func TestEveryOptionIsClassified(t *testing.T) {
	classified := []string{
		"Attest", "AllowDevelopmentSetup", "OneNode", "Garbled", "LimitKeyUse", "Signers",
		// These only decide whether the current version or seal is opened.
		"AcceptNew", "Author", "TwoSigners",
		// A server keeps such replies under another name.
		"Shareable",
		// A server records its absence as Confidential.
		"Isolated",
		// These decide where and how a question is sent, which a stored result no longer needs.
		"Key", "Regions", "GuestTime", "Payment", "Outsource", "NoLongBlocks",
		// This decides only what is kept of a task after its check.
		"Ephemeral",
	}
	for field := range reflect.TypeFor[options]().Fields() {
		if !slices.Contains(classified, field.Name) {
			t.Errorf("does the option %s make a result safe?", field.Name)
		}
	}
}

func TestStricterClientIsRefused(t *testing.T) {
	always := options{Garbled: client.GarbledAlways}
	for want, c := range map[string]struct{ weak, strict options }{
		"with --one-node":                          {weak: options{OneNode: true}},
		"with --attest=none":                       {weak: options{Attest: client.AttestNone}},
		"with --allow-development-setup":           {weak: options{AllowDevelopmentSetup: true}},
		"without --limit-key-use":                  {strict: options{LimitKeyUse: true}},
		"without --garbled=always":                 {options{LimitKeyUse: true}, always},
		"without --signer":                         {strict: signers(1)},
		"with --signer " + abi.Address{2}.String(): {signers(1, 2), signers(1)},
	} {
		weak, strict := of(c.weak), of(c.strict)
		for _, stored := range []safeguard.Set{weak, weak.Merge(strict), strict.Merge(weak)} {
			if got := stored.Lacks(strict); got != want || stored.Lacks(weak) != "" {
				t.Errorf("%+v lacks %q and %q, want only %q", stored, got, stored.Lacks(weak), want)
			}
		}
		if strict.Lacks(weak) != "" || strict.Lacks(strict) != "" || strict.String() == weak.String() {
			t.Errorf("%s: %q does not serve %q, or has its name", want, strict, weak)
		}
	}
}

func TestReleasedResultsHaveNoSigner(t *testing.T) {
	limited, signed := of(options{LimitKeyUse: true}), of(signers(1))
	if s := limited.Stored(nil); s.Lacks(limited) != "" || s.Doubt(limited) == "" {
		t.Errorf("%+v lacks %q, with the doubt %q", s, s.Lacks(limited), s.Doubt(limited))
	}
	if signed.Stored(nil).Lacks(signed) == "" {
		t.Error("a result without a record has a signer")
	}
}

func TestStoredForms(t *testing.T) {
	o := signers(2, 1, 2)
	o.LimitKeyUse = true
	const zeros = "00000000000000000000000000000000000000"

	want := "attest= one-node=false development=false limit-key-use signer=01" + zeros +
		" signer=02" + zeros
	if got := of(o).String(); got != want {
		t.Errorf("the text is %q, want %q", got, want)
	}

	const sample = `{"attest":"none","development":true,"one_node":true,"only_garbled":true,` +
		`"limit_key_use":true,"signers":["0x01` + zeros + `"],"assumed":true}`
	var got safeguard.Set
	all := safeguard.Set{
		Attest: client.AttestNone, Development: true, OneNode: true, OnlyGarbled: true,
		LimitKeyUse: true, Signers: []abi.Address{{1}}, Assumed: true,
	}
	if err := json.Unmarshal([]byte(sample), &got); err != nil || !reflect.DeepEqual(got, all) {
		t.Errorf("the sample is %#v: %v", got, err)
	}
}
