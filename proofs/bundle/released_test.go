package bundle_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	proofs "github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/internal/protocol"
	"github.com/cerberus-host/cerberus/proofs/keyset"
	"github.com/cerberus-host/cerberus/proofs/opening"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// The files that a version of the proofs made when it was released. They are written once and
// never again: users have such files.
const (
	verifyingFile   = "setup.vk"
	provingFile     = "setup.pk"
	commitmentsFile = "keys.cksc"
	bundleFile      = "bundle.cbat"
	// bytesFile says what is made without blinding, and so has the same bytes every time.
	bytesFile = "bytes.txt"
)

const releasedFolder = "testdata/released"

// eachReleased calls f for every version that has files.
func eachReleased(t *testing.T, f func(t *testing.T, v proofs.Version)) {
	t.Helper()
	folders, err := os.ReadDir(releasedFolder)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range folders {
		number, err := strconv.Atoi(e.Name())
		if err != nil {
			t.Fatal(err)
		}
		t.Run(e.Name(), func(t *testing.T) { f(t, proofs.Version(number)) })
	}
}

// releasedTask is the task of the files, under a setup.
func releasedTask(t testing.TB, v proofs.Version, setup opening.Prover) *task {
	t.Helper()
	c := samplePlan(t, tinyParams(t, 2, 1))
	return newTaskUnder(t, c, setup, proofs.Options{CommittedKeys: true, Version: v},
		func(s *attest.Statement) { s.Squeezer = "cerberus-squeeze/4" })
}

// describe tells all bytes of a task: its statement, and digests of the rest. The last challenge
// of the transcript depends on every item in it.
func describe(t testing.TB, r *task) string {
	t.Helper()
	return fmt.Sprintf("%skey commitments %s\nproof %s\ntranscript %s\nbundle %s\n",
		r.bundle.Statement.Bytes(), abi.SumDigest(r.materials.KeyCommitments.Bytes()),
		abi.SumDigest(r.bundle.Proof), lastChallenge(t, r), abi.SumDigest(encoded(t, r.bundle)))
}

// lastChallenge puts a proof into a transcript, as a verifier does.
func lastChallenge(t testing.TB, r *task) string {
	t.Helper()
	setup := r.materials.Setup
	system, err := proofs.Build(r.materials.Compiled.Plan,
		proofs.Options{CommittedKeys: true, Version: r.materials.KeyCommitments.Version()})
	if err != nil {
		t.Fatal(err)
	}
	shape, err := protocol.NewShape(system, setup.Size(), setup.OpeningBytes())
	if err != nil {
		t.Fatal(err)
	}
	proof, err := protocol.Decode(shape, r.bundle.Proof)
	if err != nil {
		t.Fatal(err)
	}
	keys, err := r.materials.KeyCommitments.For(system, setup)
	if err != nil {
		t.Fatal(err)
	}
	session := protocol.NewSession(shape, r.bundle.Statement.Digest(), setup.Digest())
	session.Wires(keys, proof.Wires)
	session.Quotients(proof.Quotients)
	session.Projections(proof.Projections)
	session.H(proof.H)
	session.Claims(proof.Claims)
	var last string
	for _, round := range proof.SumCheck {
		x := session.SumCheck(round)
		last = x.Text(16)
	}
	return last
}

func readReleased(t testing.TB, v proofs.Version, name string) []byte {
	t.Helper()
	data, err := os.ReadFile(filepath.Join(releasedFolder, fmt.Sprint(v.Number()), name))
	if err != nil {
		t.Fatal(err)
	}
	return data
}

// TestReleasedVersionBytes: the bytes that a released version makes never change.
func TestReleasedVersionBytes(t *testing.T) {
	eachReleased(t, func(t *testing.T, v proofs.Version) {
		want := string(readReleased(t, v, bytesFile))
		prooftest.EachPath(t, func(t *testing.T) {
			t.Helper()
			got := describe(t, releasedTask(t, v, prooftest.Clear(t, openingSize)))
			if got != want {
				t.Errorf("this is made now:\n%s\nand this was released:\n%s", got, want)
			}
		})
	})
}

// TestReleasedVersionFiles: setup, key commitments and bundle that a release made are good for
// ever, and so is the setup for new proofs. If an update of gnark turns this red, it has another
// encoding or another proof system.
func TestReleasedVersionFiles(t *testing.T) {
	allow := bundle.Policy{AllowDevelopmentSetup: true}
	eachReleased(t, func(t *testing.T, v proofs.Version) {
		setup, err := opening.ReadSetup(readReleased(t, v, verifyingFile),
			bytes.NewReader(readReleased(t, v, provingFile)))
		if err != nil {
			t.Fatal(err)
		}
		r := releasedTask(t, bundle.NewestVersion(), setup)
		_, err = bundle.Verify(t.Context(), r.bundle, r.expect, r.materials, allow)
		if err != nil {
			t.Errorf("a new bundle under the old setup: %v", err)
		}
		old, err := bundle.Parse(readReleased(t, v, bundleFile))
		if err != nil {
			t.Fatal(err)
		}
		r.materials.KeyCommitments = releasedKeys(t, r, readReleased(t, v, commitmentsFile))
		if _, err := bundle.Verify(t.Context(), old, r.expect, r.materials, allow); err != nil {
			t.Errorf("the old bundle: %v", err)
		}
	})
}

// releasedKeys checks old commitments to the task's key set.
func releasedKeys(t testing.TB, r *task, data []byte) *keyset.Checked {
	t.Helper()
	made, err := keyset.Parse(data)
	if err != nil {
		t.Fatal(err)
	}
	checked, err := made.Check(t.Context(), r.keys, r.materials.KeySet, r.materials.Setup)
	if err != nil {
		t.Fatal(err)
	}
	return checked
}
