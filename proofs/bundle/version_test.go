package bundle_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/proofs/attest"
	"github.com/cerberus-host/cerberus/proofs/bundle"
	proofs "github.com/cerberus-host/cerberus/proofs/identity"
	"github.com/cerberus-host/cerberus/proofs/prooftest"
)

// newTaskOf is a task with a proof of a version, on a committed key set.
func newTaskOf(t testing.TB, v proofs.Version, change func(*attest.Statement)) *task {
	t.Helper()
	return newTaskUnder(t, samplePlan(t, tinyParams(t, 2, 1)), prooftest.Clear(t, openingSize),
		proofs.Options{CommittedKeys: true, Version: v}, change)
}

// TestUnknownVersion: whoever meets a proof of the next release is told what to do.
func TestUnknownVersion(t *testing.T) {
	next := bundle.NewestVersion() + 1
	r := newTaskOf(t, 0, func(s *attest.Statement) { s.Protocol = next.String() })
	err := r.verify(r.copied(t))
	want := fmt.Sprintf("created with proof version %d: use a newer release", next)
	if err == nil || err.Error() != want {
		t.Errorf("error %q, not %q", err, want)
	}
	if !errors.Is(err, proofs.ErrVersion) || bundle.Reason(err) != "statement" {
		t.Errorf("%v counts as %q", err, bundle.Reason(err))
	}
}

// TestNewestVersion: a proof that the task's client cannot check is none for a validator.
func TestNewestVersion(t *testing.T) {
	newest := bundle.NewestVersion()
	r := newTaskOf(t, newest, func(*attest.Statement) {})
	for _, known := range []proofs.Version{0, newest, newest + 1} {
		r.expect.NewestVersion = known
		if err := r.verify(r.bundle); err != nil {
			t.Errorf("for clients that know %d: %v", known, err)
		}
	}
	if newest == 1 {
		return // every client knows version 1
	}
	r.expect.NewestVersion = newest - 1
	err := r.verify(r.bundle)
	if !errors.Is(err, bundle.ErrStatement) || !strings.Contains(err.Error(), "at most") {
		t.Errorf("error %v", err)
	}
}
