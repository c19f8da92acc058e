package pool

import (
	"reflect"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
)

func TestDigestsCoverEveryArgument(t *testing.T) {
	var none abi.Digest
	one, base := abi.Digest{1}, &Job{}
	named := func(name string, d abi.Digest) []attest.NamedDigest {
		return []attest.NamedDigest{{Name: name, Digest: d}}
	}
	digests := []abi.Digest{
		Consent("a", abi.Address{}), Consent("b", abi.Address{}), Consent("a", abi.Address{1}),
		base.Result(named("a", none)), base.Result(named("b", none)), base.Result(named("a", one)),
		Run(none, abi.Address{}, 0), Run(one, abi.Address{}, 0), Run(none, abi.Address{1}, 0),
		Run(none, abi.Address{}, 1), base.Claim("a", 0), base.Claim("b", 0), base.Claim("a", 1),
		base.Claim("a", 0, none), base.Claim("a", 0, none, one), base.Claim("a", 0, one, none),
	}
	jobs := []Job{
		{Task: abi.TaskID{1}},
		{Module: one},
		{Program: one},
		{Plan: one},
		{KeySet: one},
		{Setup: one},
		{Args: abi.Args{{Name: "a", Value: "b"}}},
		{Inputs: named("a", one)},
		{Client: abi.Address{1}},
		{ProofVersion: 1},
	}
	if n := reflect.TypeFor[Job]().NumField(); n != len(jobs) {
		t.Errorf("the test changes %d of a Job's %d fields", len(jobs), n)
	}
	for _, j := range jobs {
		digests = append(digests, j.Claim("a", 0))
	}
	seen := map[abi.Digest]int{}
	for i, d := range digests {
		if first, ok := seen[d]; ok {
			t.Errorf("digests %d and %d are equal", first, i)
		}
		seen[d] = i
	}
}
