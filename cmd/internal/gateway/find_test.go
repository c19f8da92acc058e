package gateway_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

// transcript collects a node's log or a client's requests.
type transcript struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (r *transcript) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

// take returns the text since the last call.
func (r *transcript) take() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	defer r.text.Reset()
	return r.text.String()
}

// tap records whole requests, and separately their paths and bodies, which have no signature.
type tap struct {
	http.Transport

	whole, calls transcript
}

func (t *tap) RoundTrip(r *http.Request) (*http.Response, error) {
	dump, err := httputil.DumpRequest(r, true)
	if err != nil {
		return nil, err
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	r.Body = io.NopCloser(bytes.NewReader(body))
	_, _ = t.whole.Write(dump)
	_, _ = t.calls.Write(slices.Concat([]byte(r.URL.Path), body, []byte("\n")))
	return t.Transport.RoundTrip(r)
}

// tappedGateway returns a gateway to a node with Brains of the given names and summaries.
func tappedGateway(tb testing.TB, log io.Writer, brains [][2]string) (*gateway.Gateway, *tap) {
	tb.Helper()
	node := hosttest.Start(tb, time.Now, func(o *host.Options) {
		o.Log = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))
	})
	for i, b := range brains {
		m := hosttest.SquareManifest(b[0])
		m.IntendedUse, m.LimitsOfUse = b[1], "Only a test."
		node.Install(uint32(i+1), hosttest.Attach(tb, hosttest.SquareCode(), m))
	}
	wire := new(tap)
	c, err := client.New(client.Config{Node: node.URL, Transport: wire})
	if err != nil {
		tb.Fatal(err)
	}
	g, err := gateway.New(c, gateway.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		g.Close(tb.Context())
		c.Close()
		wire.CloseIdleConnections()
	})
	return g, wire
}

func TestFind(t *testing.T) {
	log := new(transcript)
	g, wire := tappedGateway(t, log, [][2]string{
		{"rent", "Estimates what a flat costs per month."},
		{"breed", "Tells which kind of dog a photo shows."},
		{"tide", "Predicts the level of the sea in a harbour."},
		{"chess", "Says who will win a game."},
		{"bread", "Tells how long a loaf has to bake."},
		{"tide-tables", "Tide: the times of high tide and low tide."},
	})
	all, err := g.Find(t.Context(), gateway.FindRequest{Limit: 100})
	if err != nil || len(all) != 6 || all[0].Name != "bread" || all[5].Name != "tide-tables" {
		t.Fatalf("without words: %+v, %v", all, err)
	}
	wire.calls.take()
	var calls []string
	for words, want := range map[string]string{
		"puppy picture": "breed", "apartment expenses": "rent", "Tide": "tide",
	} {
		got, err := g.Find(t.Context(), gateway.FindRequest{Words: words, Language: "pt-BR"})
		if err != nil || len(got) != gateway.MatchesDefault || got[0].Name != want ||
			got[0].NotFor != "Only a test." || got[0].Price != "0" {
			t.Errorf("%s: %+v, %v", words, got, err)
		}
		calls = append(calls, wire.calls.take())
	}
	if len(slices.Compact(calls)) != 1 || strings.Count(calls[0], "BrainService") != 1 {
		t.Errorf("the calls depend on the words, or list more than once: %q", calls)
	}
	traffic, logged := wire.whole.take(), log.take()
	if !strings.Contains(traffic, "ListBrains") || logged == "" {
		t.Fatal("nothing was recorded")
	}
	for _, word := range []string{"puppy", "picture", "apartment", "expenses", "pt-BR"} {
		if strings.Contains(traffic+logged, word) {
			t.Errorf("the node saw %q", word)
		}
	}
	for _, r := range []gateway.FindRequest{{Limit: -1}, {Words: strings.Repeat("w ", 4000)}} {
		if _, err := g.Find(t.Context(), r); !errors.Is(err, client.ErrUsage) {
			t.Errorf("limit %d, %d bytes: %v", r.Limit, len(r.Words), err)
		}
	}

	d, err := g.Describe(t.Context(), gateway.DescribeRequest{Name: "bread"})
	if err != nil || d.Match != all[0] || d.Task != abi.TaskClassify {
		t.Fatalf("described as %+v, listed as %+v: %v", d, all[0], err)
	}
	if !strings.Contains(wire.calls.take(), "ReadBlob") {
		t.Error("the description is not from the module")
	}
	if text, err := json.Marshal(d); err != nil || bytes.Count(text, []byte("null")) != 1 {
		t.Errorf("only the example may be null: %s, %v", text, err)
	}
}

func TestRankFindsLibrariesByName(t *testing.T) {
	candidates := []gateway.Candidate{
		{Name: "salary", Texts: []string{"Estimates the pay of staff."}},
		{Name: "staff-handbook"},
		{Name: "cooking_recipes"},
	}
	for words, want := range map[string]int{"handbook": 1, "staff hand": 1, "a recipe": 2} {
		if got := gateway.Rank(words, candidates); len(got) != 3 || got[0] != want {
			t.Errorf("%s: %v", words, got)
		}
	}
}

// BenchmarkFind searches a full cluster whose Brains have summaries of 200 bytes.
func BenchmarkFind(b *testing.B) {
	brains := make([][2]string, abi.BrainsMax)
	for i := range brains {
		brains[i] = [2]string{fmt.Sprint("brain-", i), fmt.Sprint("Estimates the rent of a flat in ",
			"district ", i, " from its size, its age and its distance from a station. It was trained on ",
			"last year's offers, and the numbers stay encrypted while they are used.")}
	}
	g, _ := tappedGateway(b, io.Discard, brains)
	for b.Loop() {
		if _, err := g.Find(b.Context(), gateway.FindRequest{Words: "cost of housing"}); err != nil {
			b.Fatal(err)
		}
	}
}
