package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// object is a line of the pipe.
type object = map[string]any

// pipeChild is `cerberus pipe` as a child process.
type pipeChild struct {
	t       *testing.T
	in      io.Writer
	replies *json.Decoder
	// events are those of the latest call.
	events []object
}

// startPipe starts a pipe, which must end in order and silently when the test closes its input.
func startPipe(t *testing.T, args ...string) *pipeChild {
	t.Helper()
	// The test's context ends before its cleanup.
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "cerberus",
		append([]string{"pipe"}, args...)...)
	var messages strings.Builder
	cmd.Stderr = &messages
	in, out := startWithPipes(t, cmd)
	t.Cleanup(func() {
		_ = in.Close()
		if err := cmd.Wait(); err != nil || messages.Len() > 0 {
			t.Errorf("the pipe ended with %v: %s", err, &messages)
		}
	})
	return &pipeChild{t: t, in: in, replies: json.NewDecoder(out)}
}

// startWithPipes starts a command and returns the other ends of its input and output, which stay
// open until the test ends.
func startWithPipes(t *testing.T, cmd *exec.Cmd) (in, out *os.File) {
	t.Helper()
	childIn, in, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	out, childOut, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = in.Close(), out.Close() })
	cmd.Stdin, cmd.Stdout = childIn, childOut
	err = cmd.Start()
	_, _ = childIn.Close(), childOut.Close()
	if err != nil {
		t.Fatal(err)
	}
	return in, out
}

// expect makes a call, given without its id, and checks that the reply contains want.
func (p *pipeChild) expect(call, want string) (reply object) {
	p.t.Helper()
	if _, err := fmt.Fprintf(p.in, `{"id":1,%s`+"\n", call[1:]); err != nil {
		p.t.Fatal(err)
	}
	for p.events = nil; ; p.events = append(p.events, reply) {
		reply = nil
		if err := p.replies.Decode(&reply); err != nil {
			p.t.Fatalf("%s: %v", call, err)
		}
		if reply["event"] == nil {
			break
		}
	}
	var subset any
	if err := json.Unmarshal([]byte(want), &subset); err != nil {
		p.t.Fatal(err)
	}
	if !containsJSON(reply, subset) {
		p.t.Errorf("%s\ngot  %v\nwant %s", call, reply, want)
	}
	return reply
}

// containsJSON reports whether got equals want, apart from further members of objects.
func containsJSON(got, want any) bool {
	switch want := want.(type) {
	case object:
		members, ok := got.(object)
		for name, v := range want {
			ok = ok && containsJSON(members[name], v)
		}
		return ok
	case []any:
		list, ok := got.([]any)
		ok = ok && len(list) == len(want)
		for i, v := range want {
			ok = ok && containsJSON(list[i], v)
		}
		return ok
	default:
		return got == want
	}
}

// TestPipeSharedLines replays the lines that the tests of the Python and Node packages replay too.
func TestPipeSharedLines(t *testing.T) {
	slowtest.Only(t)
	lines, err := os.ReadFile("../internal/frontend/pipe/testdata/lines.jsonl")
	if err != nil {
		t.Fatal(err)
	}
	n := launch(t, nil, "dev", "--listen", "127.0.0.1:0", "--setup-dir=")
	if err := n.await(); err != nil {
		t.Fatal(err)
	}
	p := startPipe(t, "--node", n.URL, "--home", t.TempDir())
	for line := range strings.Lines(string(lines)) {
		var l struct {
			Call   json.RawMessage `json:"call"`
			Result json.RawMessage `json:"result"`
			Error  json.RawMessage `json:"error"`
		}
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatal(err)
		}
		if l.Error != nil {
			p.expect(string(l.Call), fmt.Sprintf(`{"error":%s}`, l.Error))
		} else {
			p.expect(string(l.Call), fmt.Sprintf(`{"result":%s}`, l.Result))
		}
	}
}

// TestPipeOutlastsItsNode starts the pipe while the node is down, and restarts the node under it.
func TestPipeOutlastsItsNode(t *testing.T) {
	const (
		ask      = `{"do":"ask","name":"mood","text":"yes"}`
		answered = `{"result":{"answer":{"label":"cheerful"}}}`
		down     = `{"error":{"kind":"unreachable","code":"unreachable"}}`
	)
	home, data, first := t.TempDir(), t.TempDir(), t.TempDir()
	copyBrain(t, "exam", first)
	start := func(address string) *devNode {
		n := launch(t, nil, "dev", "--listen", address, "--data-dir", data, "--home", home,
			"--brains", first, "--setup-dir=")
		if err := n.await(); err != nil {
			t.Fatal(err)
		}
		return n
	}
	n := start("127.0.0.1:0")
	n.stop(t)
	p := startPipe(t, "--node", n.URL, "--home", home)
	p.expect(ask, down)

	n = start(strings.TrimPrefix(n.URL, "http://"))
	p.expect(ask, `{"error":{"code":"unknown_brain"}}`)
	p.expect(`{"do":"register","file":"absent.wasm"}`, `{"error":{"kind":"usage"}}`)
	register := fmt.Sprintf(`{"do":"register","file":%q}`, filepath.Join(brains(t).dir, "mood.wasm"))
	p.expect(register, `{"result":{"brain":2,"name":"mood","active":true}}`)
	p.expect(ask, answered)
	p.expect(`{"do":"ask","name":"mood","text":"{\"other\": \"yes\"}"}`, `{"result":{"brain":"mood"}}`)
	p.expect(`{"do":"rows","name":"exam","table":"exam,first,second\nsquares,99,0\nsquares,1,-2\n"}`,
		`{"result":{"rows":[{"index":0,"error":{}},{"index":1,"answer":{"label":"high"}}]}}`)

	// An empty custom section makes another version of the module.
	next := copyBrain(t, "mood", t.TempDir())
	module, err := os.ReadFile(next)
	if err == nil {
		err = os.WriteFile(next, append(module, 0, 2, 1, 'x'), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	reply := p.expect(fmt.Sprintf(`{"do":"register","file":%q,"withdraw_previous":true}`, next),
		`{"result":{"brain":2}}`)
	result, _ := reply["result"].(object)
	p.expect(ask, fmt.Sprintf(`{"result":{"module":%q}}`, result["module"]))

	n.stop(t)
	p.expect(ask, down)
	start(strings.TrimPrefix(n.URL, "http://"))
	p.expect(ask, answered)
}

// copyBrain copies the files of a test Brain to a directory, and returns the path of the module.
func copyBrain(t *testing.T, name, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(brains(t).dir, name+".*"))
	for _, file := range files {
		var data []byte
		if data, err = os.ReadFile(file); err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(file)), data, 0o600)
		}
		if err != nil {
			break
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Join(dir, name+".wasm")
}

// TestPipeChatsAndSearches asks a chat Brain for free and for a price, and a library.
func TestPipeChatsAndSearches(t *testing.T) {
	const chat = `{"do":"chat","name":"tiny","max_tokens":5,` +
		`"messages":[{"role":"user","content":"hi"}]}`
	n, home, dir := startDevWithReply(t, "yes"), t.TempDir(), t.TempDir()
	key, err := os.ReadFile(filepath.Join(n.DataDir, "dev-admin.key"))
	err = errors.Join(err, os.WriteFile(filepath.Join(home, "identity.key"), key, 0o600),
		os.WriteFile(filepath.Join(dir, "bread.md"), []byte("Knead dough for ten minutes."), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	flags := []string{"--node", n.URL, "--home", home}
	run := func(args ...string) (result object) {
		out, messages, code := execute(t, "", slices.Concat(args, flags, []string{"--json"})...)
		if code != exitOK || json.Unmarshal([]byte(out), &result) != nil {
			t.Fatalf("%v: exit code %d: %s%s", args, code, out, messages)
		}
		return result
	}
	p := startPipe(t, flags...)
	p.expect(chat,
		`{"result":{"text":"yes","options":{"temperature":0.3},"proof":{"state":"checked"}}}`)
	var text strings.Builder
	for _, e := range p.events {
		fmt.Fprint(&text, e["text"])
	}
	if text.String() != "yes" {
		t.Errorf("events %v", p.events)
	}

	library := filepath.Join(t.TempDir(), "recipes.library")
	run("library", "build", dir, "--name", "recipes", "--out", library)
	run("library", "publish", library)
	p.expect(`{"do":"search","name":"recipes","text":"how long is dough kneaded"}`,
		`{"result":{"passages":[{"source":"bread.md"}]}}`)

	run("network", "use", "market")
	run("network", "issue", fmt.Sprint(run("role", "whoami")["address"]), "100")
	run("brain", "price", "3", "0.064")
	p.expect(chat, `{"error":{"kind":"refused","code":"budget"}}`)
	p = startPipe(t, append(flags, "--budget", "50")...)
	p.expect(chat, `{"result":{"text":"yes"},"budget":{"limit":"50"}}`)
	if len(p.events) == 0 || p.events[0]["event"] != "budget" ||
		containsJSON(p.events[0], object{"budget": object{"left": "50"}}) {
		t.Errorf("the first event does not announce a payment: %v", p.events)
	}
}
