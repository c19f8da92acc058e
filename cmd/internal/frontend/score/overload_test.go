package score

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/host/hosttest"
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
