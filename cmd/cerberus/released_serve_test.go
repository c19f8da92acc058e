package main

import (
	"encoding/json"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdServed repeats a GET request until it succeeds, and prints the body of the reply.
func cmdServed(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: served URL")
	}
	req, err := http.NewRequest(http.MethodGet, args[0], nil)
	ts.Check(err)

	deadline := time.After(startWait)
	for {
		reply, err := sendWithKey(ts, req)
		if err == nil && reply.Status == http.StatusOK {
			ts.Stdout().Write(reply.Body)
			return
		}

		select {
		case <-time.After(100 * time.Millisecond):
		case <-deadline:
			ts.Fatalf("status %d after %s: %v", reply.Status, startWait, err)
		}
	}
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
	if neg || len(args) != 5 {
		ts.Fatalf("usage: call URL NAME [PATH TYPE BODY]")
	}

	body := strings.NewReader(strings.ReplaceAll(args[4], `\n`, "\n"))
	req, err := http.NewRequest(http.MethodPost, args[0]+"/"+args[2], body)
	ts.Check(err)
	req.Header.Set("Idempotency-Key", args[1])
	req.Header.Set("Content-Type", args[3])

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
