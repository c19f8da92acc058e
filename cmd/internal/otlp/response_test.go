package otlp

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
)

// partialResponse rejects 3 spans with the message "old".
const partialResponse = "\x0a\x07\x08\x03\x12\x03old"

// scripted is a collector that answers with a list of statuses, and repeats the last.
type scripted struct {
	statuses         []int
	retryAfter, body string
	calls            int
}

func (s *scripted) RoundTrip(*http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	w.Header().Set("Retry-After", s.retryAfter)
	w.Header().Set("Date", "Thu, 31 Dec 2099 23:59:00 GMT")
	w.WriteHeader(s.statuses[min(s.calls, len(s.statuses)-1)])
	w.WriteString(s.body)
	s.calls++
	return w.Result(), nil
}

func TestResponses(t *testing.T) {
	setenv(t, "ENDPOINT=http://127.0.0.1:1")
	for _, c := range []struct {
		collector scripted
		calls     int
		want      string
	}{
		{scripted{statuses: []int{429, 502, 503, 504, 200}}, 5, "<nil>"},
		{scripted{statuses: []int{503}}, attemptsMax, "status 503"},
		{scripted{statuses: []int{500}}, 1, "status 500"},
		{scripted{statuses: []int{429}, retryAfter: "6"}, 2, "status 429"},
		{scripted{statuses: []int{429}, retryAfter: "Fri, 01 Jan 2100 00:00:00 GMT"}, 1, "status 429"},
		{scripted{statuses: []int{200}, body: partialResponse}, 1, `rejected 3 spans: "old"`},
		{scripted{statuses: []int{200}, body: "\x0a\x00"}, 1, "<nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			u, err := newUploader(nil)
			if err != nil {
				t.Fatal(err)
			}
			u.client.Transport = &c.collector
			got := fmt.Sprint(u.post(t.Context(), nil))
			if !strings.Contains(got, c.want) || c.collector.calls != c.calls {
				t.Errorf("%+v: got %s, want %s after %d calls", c.collector, got, c.want, c.calls)
			}
		})
	}
}

func FuzzRejectedSpans(f *testing.F) {
	f.Add([]byte(partialResponse))
	for _, s := range []string{partialResponse[:5], "{}", "\x0a\x05\x08\x01\x12\x01\n"} {
		f.Add([]byte(s))
	}
	f.Fuzz(func(t *testing.T, response []byte) {
		if err := rejectedSpans(response); err != nil && strings.ContainsAny(err.Error(), "\n\x1b") {
			t.Errorf("the warning has control characters: %q", err)
		}
	})
}
