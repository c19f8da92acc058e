package main

import (
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// TestWholeFormula takes a score of whole points from its sources to the front ends.
func TestWholeFormula(t *testing.T) {
	slowtest.Only(t)
	home := t.TempDir()
	node := launch(t, []string{"CERBERUS_HOME=" + home}, "dev", "--listen", "127.0.0.1:0",
		"--data-dir", filepath.Join(t.TempDir(), "node"), "--brains", brains(t).dir)
	if err := node.await(); err != nil {
		node.stop(t)
		t.Fatalf("start node: %v\n%s", err, node.log)
	}

	f := &formulaTrial{
		workshop: workshop{t: t, home: home, node: node.URL},
		formula:  &formula{name: "triage", sources: formulaBrains + "triage"},
	}
	f.build()
	f.has(strings.Join(f.built.Warnings, "\n"), `the number "bmi" depends on no decrypted value`)
	f.run(exitOK, "brain check "+f.built.ModulePath)
	f.run(exitOK, "brain register --activate "+f.built.ModulePath)

	f.askTies()

	call := f.serve()
	f.has(call("Describe", `{}`), "integer")
	for members, want := range map[string]string{
		`"falls":2.5`:                "must be a whole number",
		`"falls":true`:               "must be a number, not true or false",
		`"falls":1,"body":[70,true]`: "body[1]",
	} {
		f.has(call("Score", `{"rows":[{"fever":true,"confused":false,`+members+`}]}`), want)

		request := filepath.Join(t.TempDir(), "request.json")
		f.must(os.WriteFile(request, []byte(`{"fever":true,"confused":false,`+members+`}`), 0o600))
		f.run(exitUsage, "ask triage @"+request, want)
	}

	f.run(exitUsage, "ask triage fever=yes confused=no falls=2.5", "must be a whole number")
	f.run(exitUsage, "ask triage fever=yes confused=no falls=true", "falls must be a number")
}

// askTies asks a table in which every row has as many points as the limit.
func (f *formulaTrial) askTies() {
	const rows = 20
	requests := []string{
		`{"fever":false,"confused":true,"falls":0}`,
		`{"fever":true,"confused":false,"falls":2}`,
		`{"fever":false,"confused":false,"falls":3}`,
	}

	var exact int
	f.must(f.open(client.AttestWait).AskStream(f.t.Context(), client.Stream{
		Count: rows, Together: true,
		Rows: func(yield func(client.Row, error) bool) {
			for i := range rows {
				if !yield(client.Row{Line: i + 1, Request: []byte(requests[i%len(requests)])}, nil) {
					return
				}
			}
		},
		OnAnswers: func(answers []client.RowAnswer) error {
			for _, a := range answers {
				if a.Err != nil {
					return a.Err
				}

				answer, stated := a.Result.Answer, a.Result.Precision
				points, _ := answer.Get("points")
				floor, _ := answer.Get("floor")
				settled := answer.Label == "admit" && stated.Label == client.LabelSettled
				if settled && points == 3 && floor == 3 && stated.Numbers["points"] == 0 {
					exact++
				}
			}
			return nil
		},
	}))

	if exact != rows {
		f.t.Errorf("%d of %d rows have exactly 3 points and a settled label", exact, rows)
	}
}

// serve starts a scoring server, and returns a function that calls one of its methods.
func (f *formulaTrial) serve() func(method, message string) string {
	cmd := exec.CommandContext(f.t.Context(), "cerberus", "serve", f.built.Name, "--json",
		"--listen", "127.0.0.1:0", "--home", f.home, "--node", f.node)
	cmd.Env = append(os.Environ(), "CERBERUS_API_KEY=key")

	out, err := cmd.StdoutPipe()
	f.must(err)
	f.must(cmd.Start())
	f.t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test kills it.

	var server struct {
		URL string `json:"url"`
	}
	f.must(json.NewDecoder(out).Decode(&server))

	return func(method, message string) string {
		request, err := http.NewRequestWithContext(f.t.Context(), http.MethodPost,
			server.URL+"/cerberus.score.v1.ScoreService/"+method, strings.NewReader(message))
		f.must(err)
		request.Header.Set("Authorization", "Bearer key")
		request.Header.Set("Content-Type", "application/json")

		response, err := http.DefaultClient.Do(request)
		f.must(err)
		defer func() { _ = response.Body.Close() }()

		body, err := io.ReadAll(response.Body)
		f.must(err)
		return string(body)
	}
}
