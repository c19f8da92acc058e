package output

import (
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway/csvask"
	"github.com/cerberus-host/cerberus/cmd/internal/safeguard"
)

// continueWith adds some rows to an output, and returns its error or its warnings.
func continueWith(t *testing.T, path string, required safeguard.Set, rows int) string {
	t.Helper()
	r := run("a")
	r.Required = required
	f, err := Open(path, r, input)
	if err != nil {
		return "error: " + err.Error()
	}

	for range rows {
		i := f.Progress().Rows
		err = errors.Join(err, f.Append([]csvask.Answer{{Row: row(i), Result: new(client.Result)}}))
	}
	if err := errors.Join(err, f.Close(false)); err != nil {
		t.Fatal(err)
	}
	return strings.Join(f.Warnings(), "\n")
}

func TestOutputKeepsItsSafeguards(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.csv")
	strict := safeguard.Set{LimitKeyUse: true, Signers: []abi.Address{{1}}}

	for i, step := range []struct {
		required safeguard.Set
		rows     int
		want     string
	}{
		{strict, 1, ""},
		{safeguard.Set{Signers: []abi.Address{{2}}}, 0, "accepted with --signer 0x01"},
		{safeguard.Set{}, 0, ""}, // Reading it takes nothing away.
		{strict, 1, ""},
		{safeguard.Set{LimitKeyUse: true, OneNode: true}, 1, ""},
		{strict, 0, "accepted without --signer; use the same flags"},
		{safeguard.Set{}, 1, "accepted with --one-node; see their column"},
		{safeguard.Set{LimitKeyUse: true}, 0, "accepted without --limit-key-use; before you"},
	} {
		got := continueWith(t, path, step.required, step.rows)
		if !strings.Contains(got, step.want) || step.want == "" && got != "" {
			t.Errorf("step %d: got %q, want %q", i, got, step.want)
		}
	}

	if begun, suitable := Begun(path, safeguard.Set{LimitKeyUse: true}); !begun || suitable {
		t.Errorf("begun: %t, suitable: %t", begun, suitable)
	}
}

func TestReleasedOutputContinuesWithAWarning(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.csv")
	f := extend(t, path, 2)
	f.state.Safeguards = nil
	if err := f.Close(false); err != nil {
		t.Fatal(err)
	}

	limited := safeguard.Set{LimitKeyUse: true}
	if _, suitable := Begun(path, limited); !suitable {
		t.Error("the output is not found")
	}
	for range 2 {
		if got := continueWith(t, path, limited, 1); !strings.HasPrefix(got, "an earlier release") {
			t.Errorf("got %q", got)
		}
	}

	got := continueWith(t, path, safeguard.Set{Signers: []abi.Address{{1}}}, 1)
	if !strings.HasPrefix(got, "error: ") {
		t.Errorf("with a required signer: got %q", got)
	}
}

// Releases up to 0.8.0 recorded their default as the mode of answers that they had not checked.
func TestUncheckedRowsOfADefaultGetAWarning(t *testing.T) {
	for _, name := range []string{"a.csv", "a.tsv", "a.jsonl", "a.parquet"} {
		for _, state := range []string{client.AttestationRerun, client.AttestationNone} {
			path := filepath.Join(t.TempDir(), name)
			f := extend(t, path, 1)

			result := &client.Result{Attestation: client.Attestation{State: state}}
			err := f.Append([]csvask.Answer{{Row: row(1), Result: result}})
			if err := errors.Join(err, f.Close(false)); err != nil {
				t.Fatal(err)
			}

			got := continueWith(t, path, safeguard.Set{}, 0)
			if strings.Contains(got, "without a proof or a rerun") != (state == client.AttestationNone) {
				t.Errorf("%s with the attestation %s: got %q", name, state, got)
			}
			if got := continueWith(t, path, safeguard.Set{Attest: client.AttestNone}, 0); got != "" {
				t.Errorf("%s, continued without a check: got %q", name, got)
			}
		}
	}
}
