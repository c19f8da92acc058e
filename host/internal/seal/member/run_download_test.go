package member

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"runtime"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal/garble"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

func TestDownloadLifetime(t *testing.T) {
	const broken = -1 // The response with the second part breaks off.
	answer := make([]byte, garble.PartBytes+1)

	for _, c := range []struct {
		parts []int
		want  time.Duration
	}{
		{nil, FirstPartTimeout},
		{[]int{0}, NextPartTimeout},
		{[]int{0, 1}, 0},
		{[]int{0, 255}, 0},
		{[]int{1, 0, 1}, 0},
		{[]int{0, broken}, NextPartTimeout},
		{[]int{0, broken, 1}, 0},
		{[]int{0, 0, 0, 0}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			dropped := make(chan struct{})
			d := newDownload(answer, nil, func() { close(dropped) })
			for _, i := range c.parts {
				if i == broken {
					d.sending.Lock()
					d.finishPart(1, false)
					continue
				}
				must(d.part(t.Context(), i))
			}

			<-dropped
			_, err := d.part(t.Context(), 0)
			if time.Since(start) != c.want || !errors.Is(err, errDropped) {
				t.Errorf("parts %v: dropped after %v with %v, want %v", c.parts, time.Since(start), err, c.want)
			}
		})
	}
}

func TestIdleOnlineAnswerYieldsItsMemory(t *testing.T) {
	for contendedAfter, want := range map[time.Duration]time.Duration{
		0: ContendedTimeout, 58 * time.Second: time.Minute, time.Hour: NextPartTimeout,
	} {
		synctest.Test(t, func(t *testing.T) {
			start := time.Now()
			contended := func() bool { return time.Since(start) >= contendedAfter }
			dropped := make(chan struct{})
			d := newDownload(make([]byte, garble.PartBytes+1), contended, func() { close(dropped) })
			must(d.part(t.Context(), 0))

			<-dropped
			if time.Since(start) != want {
				t.Errorf("dropped after %v, want %v", time.Since(start), want)
			}
		})
	}
}

// The memory holds one answer, so each caller must finish before the next one is counted.
func TestGarbledPartsDisplaceNothing(t *testing.T) {
	w := newGarbledWorld(t, twoParts)
	m := w.members[0]
	long := &run{account: alice(), multipart: true}
	m.runs.start(long, func(context.Context) (outcome, error) {
		return outcome{answer: []byte{1}}, nil
	})
	<-long.done

	var callers sync.WaitGroup
	for key := range uint64(accountRunsMax + 1) {
		callers.Go(func() {
			req, rows := w.hide(key)
			first := must(w.run(0, w.seal, req))
			m.runs.shrink()
			req.Part = 1
			second := must(w.run(0, w.seal, req))

			if !bytes.Equal(first.GetNonce(), second.GetNonce()) {
				t.Error("the answer was computed again")
			}
			w.score(rows[0], key, slices.Concat(first.GetAnswer(), second.GetAnswer()))
		})
	}
	callers.Wait()

	if len(m.runs.runs) != 1 || m.runs.runs[long.id] != long {
		t.Errorf("the table has %d runs, want only the long block", len(m.runs.runs))
	}
}

// A loopback serves the first member of a world with the node's server.
type loopback struct {
	*Member

	t      testing.TB
	url    string
	client *http.Client
	// skew is added to the server's clock. It becomes writeSkew once Run has returned.
	skew, writeSkew atomic.Int64
}

func (l *loopback) Run(
	ctx context.Context, req *cerberusv1.RunRequest,
) (*cerberusv1.RunResponse, error) {
	defer l.skew.Store(l.writeSkew.Load())
	return l.Member.Run(ctx, req)
}

func newLoopback(w *garbledWorld, http2 bool) *loopback {
	type accountKey struct{}
	l := &loopback{Member: w.members[0], t: w.t}
	handler := must(api.New(api.Config{
		Member: l,
		Authenticate: func(next http.Handler) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				account := abi.Address{byte(must(strconv.Atoi(r.Header.Get("Account"))))}
				next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), accountKey{}, account)))
			})
		},
		Caller: func(ctx context.Context) api.Caller {
			return w.caller(ctx.Value(accountKey{}).(abi.Address))
		},
	}))

	server := api.NewServer(handler, func() time.Time {
		return time.Now().Add(time.Duration(l.skew.Load()))
	})
	// Small buffers keep the kernel and the client from absorbing a response.
	const bufferBytes = 128 << 10
	server.ConnState = func(c net.Conn, _ http.ConnState) {
		c.(*net.TCPConn).SetWriteBuffer(bufferBytes)
	}
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go server.Serve(listener)
	w.t.Cleanup(func() { server.Close() })

	protocols := new(http.Protocols)
	protocols.SetHTTP1(!http2)
	protocols.SetUnencryptedHTTP2(http2)
	l.client = &http.Client{Transport: &http.Transport{
		Protocols: protocols, DisableKeepAlives: true,
		HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: bufferBytes},
	}}
	l.url = "http://" + listener.Addr().String() + cerberusv1connect.MemberServiceRunProcedure
	return l
}

// post sends a request of an account, and reads only the header of the response.
func (l *loopback) post(account int, req *cerberusv1.RunRequest) (*http.Response, error) {
	body := bytes.NewReader(must(proto.Marshal(req)))
	r := must(http.NewRequestWithContext(l.t.Context(), http.MethodPost, l.url, body))
	r.Header.Set("Content-Type", "application/proto")
	r.Header.Set("Account", strconv.Itoa(account))
	return l.client.Do(r)
}

// call is post, and reads the response.
func (l *loopback) call(account int, req *cerberusv1.RunRequest) *cerberusv1.RunResponse {
	resp, err := l.post(account, req)
	must(0, err)
	defer resp.Body.Close()

	var body bytes.Buffer
	must(body.ReadFrom(resp.Body))
	message := new(cerberusv1.RunResponse)
	if proto.Unmarshal(body.Bytes(), message) != nil || resp.Uncompressed {
		l.t.Errorf("got %s (compressed: %t): %.200q", resp.Status, resp.Uncompressed, body.Bytes())
	}
	return message
}

// await polls a condition.
func await(t *testing.T, event string, happened func() bool) {
	t.Helper()
	patience := time.After(2 * time.Minute)
	for !happened() {
		select {
		case <-patience:
			t.Fatalf("timed out waiting for %s", event)
		case <-time.After(time.Millisecond):
		}
	}
}

// liveHeap returns the size of the heap without garbage and pooled buffers.
func liveHeap() int64 {
	runtime.GC()
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

func TestStalledGarbledReaders(t *testing.T) {
	for _, http2 := range []bool{false, true} {
		t.Run(fmt.Sprint("http2=", http2), func(t *testing.T) { testStalledReaders(t, http2) })
	}
}

// testStalledReaders leaves room for one call of each account, and for four in all.
func testStalledReaders(t *testing.T, http2 bool) {
	w := newGarbledWorld(t, largeAnswer)
	callBytes := garbledCallBytes(w.face, 1)
	w.setMemory(GarbledAccountShare * callBytes)
	l := newLoopback(w, http2)
	fresh := func() *cerberusv1.RunRequest {
		req, _ := w.hide(5)
		return req
	}
	expectPending := func(name string, account int, req *cerberusv1.RunRequest) {
		before := l.Stats()
		req.WaitMs = 50
		req.Redeem = true // The call leaves the queue with its response.
		if !l.call(account, req).GetPending() || l.Stats() != before {
			t.Fatalf("%s did not wait: the figures went from %+v to %+v", name, before, l.Stats())
		}
	}

	l.call(1, fresh())
	heap := liveHeap()

	var last *http.Response
	var lastRequest *cerberusv1.RunRequest
	for account := 1; account <= 4; account++ {
		lastRequest = fresh()
		last = must(l.post(account, lastRequest)) //nolint:bodyclose // The test's context closes it.
		expectPending("a second call", account, fresh())
		expectPending("a repetition", account, proto.CloneOf(lastRequest))
	}
	expectPending("a fifth account", 5, fresh())

	grown := liveHeap() - heap
	t.Logf("4 answers of %d bytes hold %d, and reserve %d", w.face.AnswerBytes(), grown, 4*callBytes)
	if grown > 4*callBytes || l.Stats().GarbledReserved != 4*callBytes {
		t.Errorf("the heap grew by %d bytes, with %+v", grown, l.Stats())
	}

	// A reader that comes back gets its answer, which makes room for another account.
	last.Body.Close()
	if len(l.call(4, lastRequest).GetAnswer()) == 0 || len(l.call(5, fresh()).GetAnswer()) == 0 {
		t.Error("an answer is missing")
	}

	// With a short deadline, the server cuts a stalled reader off, and stops holding its answer.
	lastRequest = fresh()
	for range responsesPerPart {
		impatient := newLoopback(w, http2)
		impatient.writeSkew.Store(int64(100*time.Millisecond - time.Minute))
		impatient.post(6, lastRequest) //nolint:bodyclose // The test's context closes it.
	}
	await(t, "the deadline", func() bool { return l.Stats().GarbledReserved <= 3*callBytes })
}

// The cores are taken until all callers have arrived.
func TestGarbledCallersAreQueued(t *testing.T) {
	const callers = 100
	w := newGarbledWorld(t, smallAnswer)
	l := newLoopback(w, false)
	callBytes := garbledCallBytes(w.face, 1)
	l.runner.budget = newBudget(8*callBytes, 2*callBytes)
	freeCores := must(l.runner.cores.acquire(t.Context(), alice(), l.runner.cores.size))

	var group sync.WaitGroup
	for i := range uint64(callers) {
		group.Go(func() {
			req, rows := w.hide(i % 64)
			w.score(rows[0], i%64, l.call(1, req).GetAnswer())
		})
	}
	await(t, "the callers", func() bool {
		stats := l.Stats()
		return stats.GarbledWaiting == callers-2 && stats.Questions == 2 || stats.Questions > 2
	})
	if stats := l.Stats(); stats.Questions > 2 || stats.GarbledSent > 0 {
		t.Errorf("without a core or memory: %+v", stats)
	}

	freeCores()
	group.Wait()
	if stats := l.Stats(); stats.Questions != callers || stats.Refused > 0 {
		t.Errorf("at the end: %+v", stats)
	}
}

func TestGarbledMemoryIsFlat(t *testing.T) {
	slowtest.Only(t)
	w := newGarbledWorld(t, smallAnswer)
	l := newLoopback(w, true)
	l.client.Transport.(*http.Transport).DisableKeepAlives = false
	for _, m := range w.members {
		m.store.db.NoSync = true
	}

	heapAfter := func(rows int) int64 {
		for range rows {
			req, _ := w.hide(5)
			w.cosign(req, l.call(1, req))
		}
		return liveHeap()
	}
	early := heapAfter(1000)
	late := heapAfter(19_000)

	t.Logf("the heap has %d bytes after 1,000 rows, and %d after 20,000", early, late)
	if late > early+256<<10 {
		t.Error("the heap grows")
	}
}
