package toolchain_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/author/toolchain"
	"github.com/cerberus-host/cerberus/internal/stated/statedtest"
)

func TestCheckStatesOwnError(t *testing.T) {
	for _, kind := range []string{abi.ErrorsBounded, abi.ErrorsSampled, ""} {
		dir, m := t.TempDir(), statedtest.Manifest("share", kind)
		m.Params = "ckks-13"
		module, rows := filepath.Join(dir, "share.wasm"), filepath.Join(dir, "rows.csv")
		write(t, module, string(statedtest.Module(t, m, 0)))
		write(t, rows, "share\n0.1\n0.4\n0.7\n0.99\n")

		var summary toolchain.Summary
		r := check(t, toolchain.CheckOptions{
			Module: module, Data: rows, LabelOptional: true, Request: []byte(`{"share": 0.4}`),
			OnPlan: func(s toolchain.Summary) { summary = s },
		})
		wantText(t, r.Text(), "the Brain's own", "high  share 0.406 ± 0.01",
			"the stated error could change the label")

		// The Brain's error run states no bound for the last row.
		open := []int{3}
		if kind != "" {
			open = append(open, 5)
			wantText(t, r.Text(), "no known bound")
		}
		if !slices.Equal(r.Table.OpenLines, open) {
			t.Errorf("%q: lines %v are open, want %v", kind, r.Table.OpenLines, open)
		}

		if summary.Errors["y"] <= statedtest.OwnError || !summary.Own ||
			summary.Sampled != (kind == abi.ErrorsSampled) {
			t.Errorf("%q: got the summary %+v", kind, summary)
		}
		if summary.Sampled {
			wantText(t, r.Text(), "only sampled")
		}
	}
}

func TestCheckComparesEachElementOfAVector(t *testing.T) {
	dir, m := t.TempDir(), statedtest.Manifest("share", abi.ErrorsBounded)
	m.Params, m.Task, m.Answer.Labels = "ckks-13", abi.TaskRegress, nil
	m.Answer.Lengths = map[string]int{"share": 2}

	module, rows := filepath.Join(dir, "share.wasm"), filepath.Join(dir, "rows.csv")
	write(t, module, string(statedtest.Module(t, m, 0)))
	write(t, rows, `share,label
0.41,"[0.41, 0.41]"
0.41,"[0.41, 0.51]"
0.41,[0.41]
`)

	r := check(t, toolchain.CheckOptions{Module: module, Data: rows})
	wantText(t, r.Text(), "1 of 3 rows pass", "share[1] is 0.41", "has 2 elements, expected 1")
}
