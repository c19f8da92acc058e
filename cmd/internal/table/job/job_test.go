package job

import (
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
)

func testKeys() Keys { return deriveKeys([]byte("the secret of the tests")) }

func testSpec() Spec {
	return Spec{
		Input: abi.SumDigest([]byte("rows")), Module: abi.SumDigest([]byte("model")),
		Author: abi.Address{1}, Options: []string{"ab", "c"},
	}
}

func TestNameDependsOnEveryPart(t *testing.T) {
	name := testKeys().Name(testSpec())
	// A different name would make every stored job be paid for again.
	if want := "1726f1e8e3750e647b21adf23078be6e"; name.String() != want {
		t.Errorf("the name is %s, want %s", name, want)
	}
	if deriveKeys([]byte("another identity")).Name(testSpec()) == name {
		t.Error("another identity has the same name")
	}

	for part, change := range map[string]func(*Spec){
		"input":       func(s *Spec) { s.Input[0]++ },
		"module":      func(s *Spec) { s.Module[0]++ },
		"author":      func(s *Spec) { s.Author[0]++ },
		"attest":      func(s *Spec) { s.Open.Attest = client.AttestNone },
		"one node":    func(s *Spec) { s.Open.OneNode = true },
		"development": func(s *Spec) { s.Open.AllowDevelopmentSetup = true },
		"garbling":    func(s *Spec) { s.Open.Garbled = client.GarbledAlways },
		"key use":     func(s *Spec) { s.Open.LimitKeyUse = true },
		"signers":     func(s *Spec) { s.Open.Signers = []abi.Address{{2}} },
		"options":     func(s *Spec) { s.Options = []string{"a", "bc"} },
	} {
		spec := testSpec()
		change(&spec)
		if testKeys().Name(spec) == name {
			t.Errorf("the name does not depend on the %s", part)
		}
	}

	restart := testSpec()
	restart.Open = client.OpenOptions{
		NoLongBlocks: true, Garbled: client.GarbledNever, Payment: client.Payment{MaxPrice: "1"},
	}
	if testKeys().Name(restart) != name {
		t.Error("the name depends on the protocol or the price limit")
	}
}
