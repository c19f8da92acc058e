package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
)

//nolint:tparallel // The cases share a home and a file.
func TestAskReadsRequests(t *testing.T) {
	t.Parallel()
	node := requesttest.StartNode(t, "ckks-13")
	dir := t.TempDir()

	askWith := func(t *testing.T, request string, flags ...string) requesttest.Outcome {
		t.Helper()
		args := []string{
			"ask", requesttest.Name, request, "--json", "--attest=none",
			"--node", node.URL, "--home", filepath.Join(dir, "home"),
		}
		var out, log strings.Builder
		if run(t.Context(), append(args, flags...), cli.Streams{Out: &out, Err: &log}) != exitOK {
			return requesttest.Outcome{Refusal: out.String() + log.String()}
		}
		return requesttest.OutcomeOf(t, json.RawMessage(out.String()))
	}
	ask := func(t *testing.T, request string) requesttest.Outcome {
		t.Helper()
		return askWith(t, request)
	}

	t.Run("argument", func(t *testing.T) { requesttest.Run(t, ask) })
	t.Run("JSON Lines", func(t *testing.T) {
		requesttest.Run(t, func(t *testing.T, row string) requesttest.Outcome {
			t.Helper()
			file := filepath.Join(dir, "rows.jsonl")
			if err := os.WriteFile(file, []byte(row+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			return ask(t, "@"+file)
		})
	})
	t.Run("one row of a table", func(t *testing.T) {
		file := filepath.Join(dir, "joined.csv")
		if err := os.WriteFile(file, []byte("age,sex,gender\n1,2,\n1,,2\n"), 0o600); err != nil {
			t.Fatal(err)
		}
		got := askWith(t, "@"+file, "--row=2")
		if !strings.Contains(strings.Join(got.Notices, ""), "gender") {
			t.Errorf("got %+v", got)
		}
	})
	t.Run("table of pandas", func(t *testing.T) {
		for request, want := range map[string]string{
			`{"age":{"0":1},"sex":{"0":2}}`: "orient=",
			`[{"age":NaN}]`:                 "write null",
			`[{"age":1}] [{"age":2}]`:       "one array",
		} {
			if got := ask(t, request); !strings.Contains(got.Refusal, want) {
				t.Errorf("%s: got %+v, want %q", request, got, want)
			}
		}
	})
}
