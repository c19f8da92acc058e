package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
)

//nolint:tparallel // The cases share a home and a file.
func TestAskReadsRequests(t *testing.T) {
	t.Parallel()
	node := requesttest.StartNode(t, "ckks-13")
	dir := t.TempDir()

	ask := func(t *testing.T, request string) requesttest.Outcome {
		t.Helper()
		args := []string{
			"ask", requesttest.Name, request, "--json", "--attest=none",
			"--node", node.URL, "--home", filepath.Join(dir, "home"),
		}
		var out, log strings.Builder
		if run(t.Context(), args, streams{out: &out, err: &log}) != exitOK {
			return requesttest.Outcome{Refusal: out.String() + log.String()}
		}
		return requesttest.OutcomeOf(t, json.RawMessage(out.String()))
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
}
