package score

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

func TestQueueTimeoutRefusesOnlyUnsentCalls(t *testing.T) {
	const calls = 20 // This is the whole quota, and more than can run at once.
	r := newVendor(t)
	r.serve(gateway.Options{Budget: "20"}, func(c *Config) { c.QueueTimeout = time.Millisecond })
	<-r.started

	// The member is frozen until a call has been refused.
	frozen, thaw := context.WithTimeout(t.Context(), hosttest.Patience)
	defer thaw()
	r.beforeRun.Store(new(func() { <-frozen.Done() }))

	service := scorev1connect.NewScoreServiceClient(&http.Client{Transport: r}, r.url)
	req := new(scorev1.ScoreRequest)
	must(0, protojson.Unmarshal([]byte(oneRow), req))

	var callers sync.WaitGroup
	for i := range calls {
		callers.Go(func() {
			ctx, info := connect.NewClientContext(t.Context())
			info.RequestHeader().Set(keyHeader, strconv.Itoa(i))
			_, err := service.Score(ctx, req)
			if err == nil {
				return
			}

			thaw()
			if connect.CodeOf(err) != connect.CodeResourceExhausted ||
				!strings.Contains(err.Error(), "--queue-timeout of 1ms") {
				t.Error(err)
			}
		})
	}
	callers.Wait()
	if !errors.Is(frozen.Err(), context.Canceled) {
		t.Error("no call was refused")
	}

	// The refused calls have used no key, quota or budget, and the others were finished.
	for i := range calls {
		r.want(200, "yes", scorePath, oneRow, keyHeader, strconv.Itoa(i))
	}
	r.drain()
	r.wantPaid(calls)
}

func TestQueueTimeoutCoversTheWaitForReading(t *testing.T) {
	r := newVendor(t)
	r.serve(gateway.Options{Budget: "1"}, func(c *Config) { c.QueueTimeout = time.Millisecond })
	<-r.started

	must(0, r.reading.Acquire(t.Context(), readingMax))
	r.want(429, "--queue-timeout of 1ms", scorePath, oneRow)

	r.reading.Release(readingMax)
	r.want(200, "yes", scorePath, oneRow)
	r.drain()
	r.wantPaid(1)
}

func TestOutlineLeavesTheBody(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.serve(gateway.Options{Budget: "1"})
	<-r.started

	for _, c := range []struct {
		body, key string
		// rows is 0 for a call that must be read.
		rows int
	}{
		{body: `{"rows": [{"x": "}{"}, {"x": {"y": []}}, {}]}`, rows: 3},
		{body: oneRow, key: "stored"},
		{body: `{"model": "absent", "rows": [{}]}`},
		{body: `{"rows": [{}, `},
		{body: `{"rows": [{"x": "` + strings.Repeat("0", bodyBytesMax) + `"}]}`},
	} {
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, scorePath,
			strings.NewReader(c.body))
		request.Header.Set("Content-Type", "application/json")
		request.Header.Set(keyHeader, c.key)

		got, ok := r.outline(request)
		if ok != (c.rows > 0) || ok && got.count != c.rows {
			t.Errorf("%.50s: got %d rows and %v, want %d", c.body, got.count, ok, c.rows)
		}
		if body := must(io.ReadAll(request.Body)); string(body) != c.body {
			t.Errorf("%.50s: the handler would get %d of %d bytes", c.body, len(body), len(c.body))
		}
	}
}

// hangUp sends some rows, and leaves when the member gets the first of them. It returns when the
// server has finished the call.
func (r *rig) hangUp(rows int, key string) {
	ctx, leave := context.WithCancel(r.t.Context())
	defer leave()

	r.beforeRun.Store(new(sync.OnceFunc(func() {
		leave()
		r.awaitMetric("waiting_calls 0")
	})))
	r.call(ctx, `{"rows":[`+strings.Repeat(`{"x":0},`, rows-1)+`{"x":0}]}`, key)

	must(0, r.rows.Acquire(r.t.Context(), waitingRowsMax))
	r.rows.Release(waitingRowsMax)
}

// awaitMetric waits until the metrics have a line.
func (r *rig) awaitMetric(line string) {
	ctx, cancel := context.WithTimeout(r.t.Context(), hosttest.Patience)
	defer cancel()

	for !strings.Contains(r.want(200, "", "/metrics", ""), "cerberus_serve_"+line+"\n") {
		if retry.Sleep(ctx, time.Millisecond) != nil {
			r.t.Errorf("the metrics lack %s", line)
			return
		}
	}
}

func TestAbandonedCallIsNotPaidFurther(t *testing.T) {
	t.Parallel()
	for _, failover := range []bool{true, false} {
		r := newVendor(t) // Its Brain has no blocks, so each row has its own payment.
		r.serve(gateway.Options{Budget: "30", Failover: failover})
		<-r.started

		r.hangUp(5, "")
		r.hangUp(3, "key")
		r.wantMetrics(`abandoned_rows_total{model="risk",stored="false"} 1`,
			`abandoned_rows_total{model="risk",stored="true"} 3`,
			`lost_rows_total{model="risk"} 0`, "budget_units 26")

		r.drain()
		r.wantPaid(4)
	}
}

func TestAbandonedRowsCountWhateverTheirAnswers(t *testing.T) {
	t.Parallel()
	r := newRigFor(t, client.GarbledAlways, blindtest.WithGarbled(t, 2))

	r.damaging.Store(true)
	r.want(200, "", "/ping", "")
	r.beforeRun.Store(new(func() {}))
	r.want(200, client.ProblemWithheld, scorePath, `{"rows":[{"x":0}]}`)
	r.wantMetrics(`abandoned_rows_total{model="risk",stored="false"} 0`)

	r.hangUp(1, "")
	r.wantMetrics(`abandoned_rows_total{model="risk",stored="false"} 1`)
}

func TestCallerLeavesDuringAnOutage(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.serve(gateway.Options{Budget: "30"})
	<-r.started

	// The call has started, but cannot reach the member.
	r.frozen.Store(true)
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	var caller sync.WaitGroup
	caller.Go(func() {
		_, _ = r.answer(ctx, call{model: r.models[0]}, []client.Row{{Request: []byte(`{"x":0.5}`)}})
	})
	r.awaitMetric("budget_units 29")

	leave()
	r.frozen.Store(false)
	caller.Wait()
	r.wantMetrics("budget_units 30")
	r.drain()
	r.wantPaid(0)
}

// A hopeless context has a deadline that no call can meet, but never ends.
type hopeless struct{ context.Context }

func (hopeless) Deadline() (time.Time, bool) { return time.Unix(1, 0), true }

func TestDeadlineRefusesOnlyCallsWithoutKeys(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	ctx, rows := hopeless{t.Context()}, []client.Row{{Request: []byte(`{"x":0.5}`)}}

	_, err := r.answer(ctx, call{model: r.models[0]}, rows)
	if connect.CodeOf(err) != connect.CodeResourceExhausted || codeOf(err) != "busy" {
		t.Errorf("a call without a key got %v", err)
	}
	if _, err := r.answer(ctx, call{model: r.models[0], key: "key"}, rows); err != nil {
		t.Errorf("a call with a key got %v", err)
	}
	r.wantPaid(1)
}
