package main

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
)

// cmdServed repeats a GET request until it succeeds, and prints the body of the reply.
func cmdServed(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: served URL")
	}

	reply := awaitReply(ts, args[0], func(r recordedReply) bool { return r.Status == http.StatusOK })
	ts.Stdout().Write(reply.Body)
}

// cmdProbe repeats a GET request until its reply has the given Cerberus-Error, or none, and prints
// a [recordedReply] whose body is the reply's text.
func cmdProbe(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) == 1 {
		args = append(args, "")
	}
	if neg || len(args) != 2 {
		ts.Fatalf("usage: probe URL [ERROR]")
	}

	reply := awaitReply(ts, args[0], func(r recordedReply) bool {
		return r.Headers["cerberus-error"] == args[1]
	})

	text, err := json.Marshal(string(reply.Body))
	ts.Check(err)
	reply.Body = text
	ts.Check(json.NewEncoder(ts.Stdout()).Encode(reply))
}

// awaitReply repeats a GET request until its reply is the wanted one.
func awaitReply(
	ts *testscript.TestScript, url string, wanted func(recordedReply) bool,
) recordedReply {
	req, err := http.NewRequest(http.MethodGet, url, nil)
	ts.Check(err)

	deadline := time.After(startWait)
	for {
		reply, err := sendWithKey(ts, req)
		if err == nil && wanted(reply) {
			return reply
		}

		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			ts.Fatalf("status %d after %s: %v", reply.Status, startWait, err)
		}
	}
}

// cmdRedis starts a Redis server with the keys of a dump.
func cmdRedis(ts *testscript.TestScript, neg bool, args []string) {
	nodes, ok := ts.Value(nodesKey{}).(*scriptNodes)
	if neg || !ok || len(args) != 1 {
		ts.Fatalf("usage: redis FILE")
	}
	// The server outlives the script's directory, so it gets its own.
	dir := nodes.tb.TempDir()
	ts.Check(os.WriteFile(filepath.Join(dir, "dump.rdb"), []byte(ts.ReadFile(args[0])), 0o600))

	server := redistest.Start(nodes.tb, "--dir", dir, "--appendonly", "no")
	ts.Setenv("REDIS", server.URL)
}

// cmdCall posts a request to the server at URL, with NAME as its idempotency key, and prints
// a [recordedReply]. Unless the path, content type and body are given, they are those of NAME in
// serve/calls.tsv. In a body, \n stands for a newline.
func cmdCall(ts *testscript.TestScript, neg bool, args []string) {
	if len(args) == 2 {
		for line := range strings.SplitSeq(ts.ReadFile("serve/calls.tsv"), "\n") {
			if fields := strings.Split(line, "\t"); fields[0] == args[1] {
				args = append(args, fields[1:]...)
			}
		}
	}
	if neg || len(args) < 5 {
		ts.Fatalf("usage: call URL NAME [PATH TYPE BODY [HEADER:VALUE…]]")
	}

	body := strings.NewReader(strings.ReplaceAll(args[4], `\n`, "\n"))
	req, err := http.NewRequest(http.MethodPost, args[0]+"/"+args[2], body)
	ts.Check(err)
	req.Header.Set("Idempotency-Key", args[1])
	req.Header.Set("Content-Type", args[3])
	for _, header := range args[5:] {
		name, value, _ := strings.Cut(header, ":")
		req.Header.Set(name, value)
	}

	reply, err := sendWithKey(ts, req)
	ts.Check(err)
	ts.Check(json.NewEncoder(ts.Stdout()).Encode(reply))
}

// A recordedReply is an HTTP response as the archives store it, with header names in lower case.
type recordedReply struct {
	Status  int               `json:"status"`
	Headers map[string]string `json:"headers"`
	Body    json.RawMessage   `json:"body"`
}

// sendWithKey sends a request with the script's API key.
func sendWithKey(ts *testscript.TestScript, req *http.Request) (recordedReply, error) {
	req.Header.Set("Authorization", "Bearer "+ts.Getenv("CERBERUS_API_KEY"))
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return recordedReply{}, err
	}
	defer resp.Body.Close()

	reply := recordedReply{Status: resp.StatusCode, Headers: make(map[string]string)}
	for name := range resp.Header {
		reply.Headers[strings.ToLower(name)] = resp.Header.Get(name)
	}
	reply.Body, err = io.ReadAll(resp.Body)
	return reply, err
}
