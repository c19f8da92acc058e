package client_test

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/list"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// testListSameCalls checks that the calls and their sizes depend only on the number of keys.
func testListSameCalls(t *testing.T, r *listRig) {
	r.publish(t, "calls", 1, list.Alike, 1000)
	c, w := r.wired(t, client.Config{})
	l := openList(t, c, "calls", client.ListOptions{NoDownload: true})
	screen(t, l, "the first question fetches the hint")
	calls := func(names ...string) []string {
		w.mu.Lock()
		w.trail = nil
		w.mu.Unlock()
		s, _ := l.Screen(t.Context(), keysOf(names...))
		w.mu.Lock()
		defer w.mu.Unlock()
		return append(w.trail, fmt.Sprint(s.Questions, " questions"))
	}
	want := calls("Bolt", "Nut", "Screw")
	if !slices.Contains(want, "12 questions") {
		t.Errorf("%q", want)
	}
	for name, keys := range map[string][]string{
		"hits":  {acme, "Akme Trading", "Acme Trading Company"},
		"equal": {"Bolt", "Bolt", "Bolt"},
		"long":  {"Anna Maria Berta", "Juan Pablo Domingo Ruiz de la Vega y Torres", "X"},
	} {
		if got := calls(keys...); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	w.after[cerberusv1connect.LibraryServiceScanProcedure] = changeAnswer(t,
		new(cerberusv1.ScanResponse), func(m *cerberusv1.ScanResponse) { m.Answers[0][0] ^= 0xff })
	if got := calls(acme, "Nut", "Screw"); !slices.Equal(got, want) {
		t.Errorf("changed rows: got %q, want %q", got, want)
	}
}

// testListHangsUp checks that no connection is open while rows are checked and searched. A node
// would learn the duration of that work from the end of the connection.
func testListHangsUp(t *testing.T, r *listRig) {
	r.publish(t, "hangs up", 1, list.Name, 100)
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.cluster.Endpoint(0)})
	proxy.Transport = r.transport()
	var open atomic.Int32
	front := httptest.NewUnstartedServer(proxy)
	front.Config.ConnState = func(_ net.Conn, state http.ConnState) {
		open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
	}
	front.Start()
	defer front.Close()
	for _, o := range []client.ListOptions{{NoDownload: true, OneNode: true}, {}} {
		searches := 0
		c, err := client.New(client.Config{Node: front.URL, OnEvent: func(e client.Event) {
			if e.Phase == "search rows" {
				searches++
				hosttest.Await(t, "the end of all connections", func() bool { return open.Load() == 0 })
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		if expectAnswers(t, screen(t, openList(t, c, "hangs up", o), acme), acmeFound); searches != 1 {
			t.Errorf("%d searches", searches)
		}
	}
}
