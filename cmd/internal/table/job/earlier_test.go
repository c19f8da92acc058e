package job

import (
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
)

func limitedSpec() Spec {
	s := testSpec()
	s.Open.LimitKeyUse = true
	return s
}

func openJob(t *testing.T, dir string, s Spec) (_ *Entry, warning string) {
	t.Helper()
	e, warning, err := testKeys().OpenJob(t.Context(), dir, s, func() { t.Error("it is locked") })
	check(t, err)
	t.Cleanup(e.Close)
	return e, warning
}

func TestStricterJobGetsNoWeakerRows(t *testing.T) {
	signed := testSpec()
	signed.Open.Signers = []abi.Address{{2}}

	for _, finish := range []bool{false, true} {
		dir := t.TempDir()
		weak, _ := openJob(t, dir, testSpec())
		check(t, weak.Append(group("weak")))
		if finish {
			check(t, weak.Finish())
		}
		weak.Close()

		for _, s := range []Spec{limitedSpec(), signed} {
			e, warning := openJob(t, dir, s)
			if len(e.Rows) > 0 || warning != "" || e.name == weak.name {
				t.Errorf("%s gets %s, with the warning %q", s.Safeguards(), e.Rows, warning)
			}
		}
	}
}

func TestReleasedJobKeepsItsName(t *testing.T) {
	dir, name := t.TempDir(), testKeys().Name(testSpec())
	released := open(t, dir, name)
	released.Close()

	// A killed first block has left only its journal.
	e, warning := openJob(t, dir, limitedSpec())
	if journal, _ := e.Journal(); journal != name.String() || warning != "" {
		t.Errorf("the journal is %s, with the warning %q", journal, warning)
	}
	check(t, e.write("0", group("released"))) // Unlike Append, this records no safeguards.
	e.Close()

	e, warning = openJob(t, dir, limitedSpec())
	check(t, e.Append(group("new")))
	check(t, e.Finish())

	e, again := openJob(t, dir, limitedSpec())
	wantEntry(t, e, `["released" "new"], 0 refused, finished: true`)
	if !strings.Contains(warning, "--limit-key-use") || again != warning {
		t.Errorf("the warnings are %q and %q", warning, again)
	}
	if _, warning := openJob(t, dir, testSpec()); warning != "" {
		t.Errorf("without the option, the warning is %q", warning)
	}

	signed := limitedSpec()
	signed.Open.Signers = []abi.Address{{2}}
	if e, _ := openJob(t, dir, signed); len(e.Rows) > 0 {
		t.Errorf("a required signer gets %s", e.Rows)
	}
}
