package score

import (
	"bufio"
	"context"
	"fmt"
	"math"
	"net"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/abi/about"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// replica starts a further server of the rig's buyer, with its replies in Redis.
func (r *rig) replica(redis *redistest.Server) *rig { return r.replicaFor(redis, "") }

func (r *rig) replicaFor(redis *redistest.Server, mode client.GarbledMode) *rig {
	return r.replicaWith(redis, client.OpenOptions{Garbled: mode})
}

func (r *rig) replicaWith(redis *redistest.Server, open client.OpenOptions) *rig {
	store := must(replies.NewRedis(redis.URL, ""))
	r.t.Cleanup(func() { store.Close() })

	other := &rig{t: r.t, buyer: r.buyer}
	options := gateway.Options{Budget: "30", Open: open}
	other.serve(options, func(c *Config) { c.Replies.Shared = store })
	r.t.Cleanup(other.transport.CloseIdleConnections)
	<-other.started
	return other
}

func TestReplicasShareReplies(t *testing.T) {
	r, redis := newVendor(t), redistest.Start(t)
	redis.Kill()
	a, b := r.replica(redis), r.replica(redis)
	a.want(503, "store of replies", scorePath, oneRow, keyHeader, "k")
	a.want(200, "cerberus_serve_replies_up 0\n", "/metrics", "")
	a.want(200, "yes", scorePath, oneRow)
	redis.Restart()

	var calls sync.WaitGroup
	answers := make([]string, 7)
	for i := range 6 {
		replica := []*rig{a, b}[i%2]
		calls.Go(func() { answers[i] = replica.want(200, "yes", scorePath, oneRow, keyHeader, "k") })
	}
	calls.Wait()
	a.drain()
	a = r.replica(redis)
	answers[6] = a.want(200, "yes", scorePath, oneRow, keyHeader, `"k"`)
	if len(slices.Compact(answers)) != 1 {
		t.Errorf("one key got the answers %q", answers)
	}
	a.want(422, "another request", "/invocations", `{"inputs":{"x":1}}`, keyHeader, "k")

	b.want(200, "yes", scorePath, oneRow, keyHeader, "other")
	names := redis.Client.Keys(t.Context(), "*").Val()
	first, second := redis.Client.Get(t.Context(), names[0]), redis.Client.Get(t.Context(), names[1])
	redis.Client.MSet(t.Context(), names[0], second.Val(), names[1], first.Val())
	b.want(500, "not authentic", scorePath, oneRow, keyHeader, "k")
	b.wantPaid(3)
}

// commandSizes returns the length of each argument of each command that Redis receives during f,
// except for the periodic ones.
func commandSizes(t *testing.T, redis *redistest.Server, f func()) (sizes []string) {
	conn := must(new(net.Dialer).DialContext(t.Context(), "tcp", redis.Client.Options().Addr))
	defer conn.Close()
	fmt.Fprint(conn, "MONITOR\r\n")
	lines := bufio.NewReader(conn)
	must(lines.ReadString('\n'))

	f()
	redis.Client.Echo(t.Context(), "the end")

	argument := regexp.MustCompile(`"(\\.|[^"\\])*"`)
	skipped := regexp.MustCompile(` lua\]|reply:0{64}|SETRANGE|\] "(info|hello|client)"`)
	for {
		line := must(lines.ReadString('\n'))
		if strings.Contains(line, `"the end"`) {
			return sizes
		}
		if strings.Contains(line, "sha256:") || strings.Contains(line, "applicant") {
			t.Errorf("Redis has seen plaintext: %s", line)
		}
		if skipped.MatchString(line) {
			continue
		}

		var lengths []int
		for _, quoted := range argument.FindAllString(line, -1) {
			lengths = append(lengths, len(must(strconv.Unquote(quoted))))
		}
		sizes = append(sizes, fmt.Sprint(lengths))
	}
}

func withAdvisoryRange(b *blindtest.Brain) {
	const source = `{"about":1,"languages":{"en":{"inputs":{
		"x":{"min":-0.6,"max":0.6,"advisory":true}}}}}`
	b.Languages = must(about.Parse([]byte(source))).Languages
}

func TestRedisLearnsNoResult(t *testing.T) {
	vendor, redis := newVendor(t, withAdvisoryRange), redistest.Start(t)
	r := vendor.replica(redis)

	var first []string
	for x, want := range map[string]string{
		"0.5": `"yes"`, "-0.5": "score", "0.9": "usual range", "77.77": "error",
	} {
		got := commandSizes(t, redis, func() {
			for range 2 {
				r.want(200, want, scorePath, `{"rows":[{"x":`+x+`}]}`, keyHeader, "applicant"+x)
			}
		})
		if first == nil {
			first = got
		}
		if len(got) == 0 || !slices.Equal(got, first) {
			t.Errorf("x = %s caused the commands %v, and another row %v", x, got, first)
		}
	}

	// Notices that exceed their room follow from the request.
	m, request := r.models[0], []byte(`{"x":0.9}`)
	result := &scorev1.Result{Module: m.Module, Label: "yes", Notices: m.brain.Notices(request)}
	codec := resultCodec{m, proto.Size(result) - 1, true}
	encoded := codec.encode(proto.CloneOf(result), request)
	got := must(codec.decode(encoded, request))
	if len(encoded) > codec.limit || !proto.Equal(got, result) {
		t.Errorf("got %v in %d bytes, want %v", got, len(encoded), result)
	}
}

func TestDefaultMemoryHoldsAnHour(t *testing.T) {
	r := newRig(t)
	request := replies.Request{Rows: gateway.BatchRowsMax, RowBytes: r.models[0].resultBytes(false)}

	const rowsPerSecond = 450
	for i := range rowsPerSecond * 3600 / request.Rows {
		request.Key = strconv.Itoa(i)
		must(r.replies.Do(t.Context(), request, answerFirst))
	}
	r.want(200, "yes", scorePath, oneRow, keyHeader, "a")

	r.fillReplies()
	r.want(429, "--replies-memory-bytes", scorePath, oneRow, keyHeader, "b")
	r.want(200, "yes", scorePath, oneRow, keyHeader, "a")
	r.skipped.Add(int64(replies.Life))
	r.want(200, "yes", scorePath, oneRow, keyHeader, "b")
	r.wantPaid(2)

	r.drain()
	if !strings.Contains(r.log.String(), "the store of replies is full") {
		t.Errorf("the log is %s", &r.log)
	}
}

func answerFirst([]int) [][]byte { return [][]byte{{1}} }

// fillReplies stores ever smaller entries until none fits.
func (r *rig) fillReplies() {
	for request := (replies.Request{Rows: 4096, RowBytes: 256}); request.Rows > 0; {
		request.Key += "x"
		if _, err := r.replies.Do(r.t.Context(), request, answerFirst); err != nil {
			request.Rows /= 2
		}
	}
}

func TestDeadline(t *testing.T) {
	vendor, redis := newVendor(t), redistest.Start(t)
	r := vendor.replica(redis)
	sent, noteSent := context.WithCancel(t.Context())
	thawed, thaw := context.WithCancel(t.Context())
	vendor.beforeRun.Store(new(func() {
		noteSent()
		<-thawed.Done()
	}))

	// A deadline can pass before the row is sent, which costs nothing.
	for sent.Err() == nil {
		r.want(504, "deadline_exceeded", scorePath, oneRow, keyHeader, "k", "Connect-Timeout-Ms", "100")
	}
	r.want(504, "deadline_exceeded", scorePath, oneRow, keyHeader, "k", "Connect-Timeout-Ms", "50")
	if r.rows.TryAcquire(waitingRowsMax) {
		r.rows.Release(waitingRowsMax)
		t.Error("the row no longer counts as in progress")
	}

	// The row stays frozen until the shutdown waits for all rows, or has ended.
	go func() {
		for r.work().Err() == nil && r.rows.TryAcquire(1) {
			r.rows.Release(1)
			_ = retry.Sleep(t.Context(), time.Millisecond)
		}
		thaw()
	}()
	r.drain()

	vendor.beforeRun.Store(new(func() { t.Error("the row was sent again") }))
	vendor.replica(redis).want(200, "yes", scorePath, oneRow, keyHeader, "k")
	r.wantPaid(1)
}

func TestTruncate(t *testing.T) {
	long := strings.Repeat("é", 300)
	reasons := slices.Repeat([]*scorev1.Reason{{Word: "word", Effect: 1}}, 100)
	for limit := 150; limit < 600; limit++ {
		refusal := &scorev1.Result{Error: &scorev1.RowError{Code: "declined", Message: long}}
		answer := &scorev1.Result{
			Scores: map[string]float64{"y": math.Pi}, Notices: []string{"first", long},
			Why: &scorev1.Explanation{Reasons: reasons},
		}
		for _, r := range []*scorev1.Result{refusal, answer} {
			if !truncate(r, limit) || len(must(proto.Marshal(r))) > limit {
				t.Fatalf("%v exceeds %d bytes", r, limit)
			}
		}
		if answer.GetScores()["y"] != math.Pi || !slices.Contains(answer.GetNotices(), truncatedNotice) {
			t.Fatalf("got %v", answer)
		}
	}
}

func TestQuotedKeys(t *testing.T) {
	for value, want := range map[string]string{
		`a`: `a`, `"a"`: `a`, `"a";b=1`: `a`, `"a\"\\"`: `a"\`, `""`: `""`, `"a`: `"a`, `"\a"`: `"\a"`,
	} {
		if got := idempotencyKey(http.Header{keyHeader: {value}}); got != want {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
}
