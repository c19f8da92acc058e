package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	sdk "github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
)

// agentReply has the members of a tool's result that the test reads.
type agentReply struct {
	Status string `json:"status"`
	Code   string `json:"code"`
	Module string `json:"module"`
}

// startAgent starts `cerberus mcp`, and returns a function that calls its tools. The SDK's client
// fails on any output that is not protocol.
func startAgent(t *testing.T, flags ...string) func(string, map[string]any) agentReply {
	t.Helper()
	server := exec.CommandContext(t.Context(), "cerberus", append([]string{"mcp"}, flags...)...)
	session, err := sdk.NewClient(&sdk.Implementation{Name: "test"}, nil).
		Connect(t.Context(), &sdk.CommandTransport{Command: server}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = session.Close() })
	return func(tool string, arguments map[string]any) (r agentReply) {
		t.Helper()
		for r.Status == "" || r.Status == "still_running" {
			result, err := session.CallTool(t.Context(),
				&sdk.CallToolParams{Name: tool, Arguments: arguments})
			if err != nil {
				t.Fatal(err)
			}
			data, err := json.Marshal(result.StructuredContent)
			if err != nil || json.Unmarshal(data, &r) != nil || r.Status == "" {
				t.Fatalf("%s: result %s: %v", tool, data, err)
			}
			t.Logf("%s: %s", tool, data)
		}
		return r
	}
}

// TestMCP checks payment and pins against a real node. `make test-mcp` adds proofs and libraries.
func TestMCP(t *testing.T) {
	user, agent := filepath.Join(t.TempDir(), "user"), filepath.Join(t.TempDir(), "agent")
	node := startDev(t, "CERBERUS_HOME="+user)
	cerberus := func(home string, args ...string) string {
		t.Helper()
		var out, log strings.Builder
		args = append(args, "--home", home, "--node", node.URL)
		if run(t.Context(), args, cli.Streams{
			In: strings.NewReader(""), Out: &out, Err: &log,
		}) != exitOK {
			t.Fatalf("%q: %s", args, &log)
		}
		return strings.TrimSpace(out.String())
	}
	number := ""
	for _, b := range node.Brains {
		if b.Name == "mood" {
			number = strconv.Itoa(int(b.Number))
		}
	}
	address := cerberus(agent, "role", "whoami")
	cerberus(user, "network", "use", "shared")
	cerberus(user, "network", "issue", cerberus(user, "role", "whoami"), "1", "--note", "user")
	cerberus(user, "network", "issue", address, "1", "--note", "agent")
	cerberus(user, "brain", "price", number, "0.05")

	call := startAgent(t, "--home", agent, "--node", node.URL, "--budget", "1", "--max-price", "1")
	module := call("describe", map[string]any{"name": "mood"}).Module
	ask := func(text, want string) {
		t.Helper()
		r := call("ask", map[string]any{
			"name": "mood", "module": module, "request": map[string]any{"text": text},
		})
		if r.Code != want {
			t.Errorf("%s: got the code %q, want %q", text, r.Code, want)
		}
	}
	ask("not from the key's own units", "allowance")
	cerberus(user, "account", "allow", address, "--monthly", "0.10")
	ask("yes", "")
	ask("yes", "")
	ask("123", "declined") // the Brain wants letters, and is paid all the same
	ask("123", "declined")
	ask("one too many", "allowance")
	if got := cerberus(user, "account", "--json"); !strings.Contains(got, `"free": "0.9"`) {
		t.Errorf("the user should have paid for two questions: %s", got)
	}

	checkLibraryWarning(t, agent, node.URL)

	const customSection = "\x00\x04\x03new"
	old, err := os.ReadFile(filepath.Join(brains(t).dir, "mood.wasm"))
	changed := filepath.Join(t.TempDir(), "mood.wasm")
	if err != nil || os.WriteFile(changed, append(old, customSection...), 0o600) != nil {
		t.Fatal("cannot write the changed module: ", err)
	}
	cerberus(user, "brain", "register", changed, "--brain", number, "--activate",
		"--withdraw-previous")
	cerberus(user, "account", "allow", address, "--monthly", "1")
	ask("the old module", "module_mismatch")
	module = call("describe", map[string]any{"name": "mood"}).Module
	ask("the new module", "brain_changed")
}

// checkLibraryWarning checks that the server reports a misspelt library while it waits for calls.
func checkLibraryWarning(t *testing.T, home, node string) {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), startWait)
	defer stop()

	server := exec.CommandContext(ctx, "cerberus", "mcp", "--home", home, "--node", node,
		"--library", "hanbdook")
	calls, callsErr := server.StdinPipe()
	log, logErr := server.StderrPipe()
	if err := errors.Join(callsErr, logErr, server.Start()); err != nil {
		t.Fatal(err)
	}

	warned := false
	for lines := bufio.NewScanner(log); !warned && lines.Scan(); {
		warned = strings.Contains(lines.Text(), `no library "hanbdook"`)
	}

	if err := errors.Join(calls.Close(), server.Wait()); err != nil || !warned {
		t.Errorf("warned of a misspelt library: %v; the server ended with %v", warned, err)
	}
}
