package client_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	w "github.com/cerberus-host/cerberus/host/wasmtest"
)

// signalLengthMax returns the longest text whose signal fits into the sandbox's own gas limit.
func signalLengthMax(phase string) int {
	if phase == "decode" {
		return 10
	}
	return 13
}

// BenchmarkTimingSignal counts the delays that a node can tell apart, if a hostile module works
// twice as long for each further letter of a text. Each iteration asks every length in a new home.
func BenchmarkTimingSignal(b *testing.B) {
	for _, phase := range []string{"encode", "decode"} {
		b.Run(phase, func(b *testing.B) {
			node := startNode(b)
			node.Install(1, signallingGuest(b, phase))
			watcher := watchCalls(b, node.URL)

			delays := make([][]time.Duration, signalLengthMax(phase))
			for b.Loop() {
				for i := range delays {
					texts := []string{"a", strings.Repeat("a", i+1)}
					if phase == "decode" { // It shows in the time of the next question.
						texts = append(texts, "a")
					}
					delays[i] = append(delays[i], watcher.pauseBeforeLast(b, texts))
				}
			}

			distinct, longest := 0, time.Duration(0)
			for i, samples := range delays {
				slices.Sort(samples)
				b.Logf("%d letters: %v", i+1, samples)
				if samples[0] > longest {
					distinct++
					longest = samples[len(samples)-1]
				}
			}
			b.ReportMetric(float64(distinct), "delays")
		})
	}
}

// signallingGuest returns a module whose encode or decode signals the length of a text.
func signallingGuest(tb testing.TB, phase string) []byte {
	tb.Helper()
	const (
		atScratch          = 1024
		get, set           = "\x20\x00", "\x21\x00"
		load, store        = "\x2b\x03\x00", "\x39\x03\x00" // of an f64
		sqrt, quarter      = "\x9f", "\x44\x00\x00\x00\x00\x00\x00\xd0\x3f"
		toFloat, toInteger = "\xb7", "\x9e\xaa"
		multiply, divide   = "\xa2", "\xa3"
		below, shift, sub  = "\x49", "\x74", "\x6b"
		opElse             = "\x05"
	)
	repeat := func(times, body []byte) []byte {
		return w.Cat(times, []byte(set+"\x03\x40"), body, []byte(get), w.I32Const(1),
			[]byte(sub+"\x22\x00\x0d\x00"+opEnd))
	}

	// The compiler removes this code, so during calibration it raises only the gas limit.
	ballast := repeat(w.I32Const(300_000), w.Repeat(then(w.I32Const(0), opDrop), 1000))
	roots := then(w.Repeat(w.I32Const(atLarge), 2), load+strings.Repeat(sqrt, 8)+store)
	work := repeat(then(w.I32Const(4096), get+shift), roots)

	// The local has the length, which in calibration is 0 or large.
	signal := w.Cat([]byte(get), w.I32Const(1), []byte(sub), w.I32Const(signalLengthMax(phase)),
		[]byte(below+opIf), work, []byte(opElse), ballast, []byte(opEnd))

	// The input is a quarter of the length, and the result is its square.
	encode := w.Cat(w.I32Const(atText), w.I32Const(4), w.I32Const(0), w.I32Const(0), w.Call(callText),
		[]byte(set), w.I32Const(atScratch), []byte(get+toFloat+quarter+multiply+store),
		then(put(atX, 0, atScratch, 1), opDrop))
	decode := w.Cat(w.I32Const(atY), w.I32Const(1), w.I32Const(atScratch), w.I32Const(4),
		w.Call(callResult), []byte(opDrop), w.I32Const(atScratch),
		[]byte(load+sqrt+quarter+divide+toInteger+set))

	if phase == "encode" {
		encode = w.Cat(encode, signal)
	} else {
		decode = w.Cat(decode, signal)
	}

	square := w.Cat(inputX(), inputX(), w.Call(callMul))
	return guestWith(tb, hosttest.SquareManifest("signal"), encode, square, decode)
}

// A callWatcher is a proxy that notes when calls reach a node.
type callWatcher struct {
	url string

	mu       sync.Mutex
	arrivals []time.Time
	replies  []time.Time
}

func watchCalls(tb testing.TB, node string) *callWatcher {
	tb.Helper()
	target, err := url.Parse(node)
	if err != nil {
		tb.Fatal(err)
	}

	watcher := new(callWatcher)
	note := func(times *[]time.Time) {
		watcher.mu.Lock()
		defer watcher.mu.Unlock()
		*times = append(*times, time.Now())
	}

	proxy := httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(out http.ResponseWriter, r *http.Request) {
		note(&watcher.arrivals)
		defer note(&watcher.replies)
		proxy.ServeHTTP(out, r)
	}))
	tb.Cleanup(server.Close)

	watcher.url = server.URL
	return watcher
}

// pauseBeforeLast asks some texts back to back, in a new home and by the real clock. It returns the
// time for which the node heard nothing before the last one.
func (c *callWatcher) pauseBeforeLast(tb testing.TB, texts []string) time.Duration {
	tb.Helper()
	asker, err := client.New(client.Config{
		Node: c.url, Store: client.NewMemStore(), AllowInsecureParams: true,
	})
	if err != nil {
		tb.Fatal(err)
	}
	defer asker.Close()

	brain, err := asker.Open(tb.Context(), "signal", client.OpenOptions{})
	if err != nil {
		tb.Fatal(err)
	}

	var lastAsked time.Time
	for _, text := range texts {
		lastAsked = time.Now()
		if _, err := brain.Ask(tb.Context(), []byte(text)); err != nil {
			tb.Fatal(err)
		}
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	first := slices.IndexFunc(c.arrivals, lastAsked.Before)
	next := slices.IndexFunc(c.replies, c.arrivals[first].Before)
	return c.arrivals[first].Sub(c.replies[next-1]).Round(100 * time.Microsecond)
}
