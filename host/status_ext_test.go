package host_test

import (
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host/hosttest"
)

// TestStatusPageIsServed beside the API, at its own paths alone.
func TestStatusPageIsServed(t *testing.T) {
	n := hosttest.Start(t, time.Now, nil)
	for path, want := range map[string]string{
		"/": n.Address().String(), "/?hold": "Updates are paused", "/brains": "No Brain is registered",
		"/node": "<dt>Running tasks</dt><dd>0 of ",
	} {
		resp, err := http.Get(n.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != http.StatusOK || !strings.Contains(string(body), want) {
			t.Errorf("GET %s: %s %s", path, resp.Status, body)
		}
	}
	resp, err := http.Get(n.URL + "/nothing")
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusNotFound {
		t.Errorf("GET /nothing: %s", resp.Status)
	}
}
