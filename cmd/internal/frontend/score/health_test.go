package score

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const grpcHealthPath = "/grpc.health.v1.Health/Check"

// wantProbe waits until a probe without the key gives "ok" or the code of a reason.
func (r *rig) wantProbe(path, code string) {
	r.t.Helper()
	ctx := r.t.Context()
	for end := time.Now().Add(hosttest.Patience); ; _ = retry.Sleep(ctx, 20*time.Millisecond) {
		req := must(http.NewRequestWithContext(ctx, http.MethodGet, r.monitorURL+path, nil))
		resp, err := r.transport.RoundTrip(req)
		must(0, err)
		text := string(must(io.ReadAll(resp.Body)))
		must(0, resp.Body.Close())

		if strings.ContainsAny(text, "0123456789") {
			r.t.Errorf("%s reveals an amount or an address: %s", path, text)
		}
		if strings.HasPrefix(text, code) && (resp.StatusCode == http.StatusOK) == (code == "ok") {
			return
		}
		if time.Now().After(end) {
			r.t.Errorf("%s: got %s %s, want %s; the cause is %v", path, resp.Status, text, code,
				r.checkReady(""))
			return
		}
	}
}

// wantReadiness checks /readyz of a server that has been ready, that /readyz?replica agrees unless
// the cause is shared, and that the other probes succeed.
func (r *rig) wantReadiness(code string) {
	r.t.Helper()
	r.refresh(r.t.Context(), r.models[0], 0)
	r.checkPayment(r.t.Context(), r.models[0])
	r.wantProbe("/readyz", code)

	shared := []string{
		"ok", "too_few_units", quotaUsedUp, reasonReplies, reasonRepliesFull, gateway.CodeDiskFull,
		gateway.CodeStorageQuota,
	}
	own, status := code, "NOT_SERVING"
	if slices.Contains(shared, code) {
		own, status = "ok", "STATUS_SERVING"
	}
	r.wantProbe("/readyz?replica", own)
	r.want(200, status, grpcHealthPath, `{"service":"readyz-replica"}`)

	for _, path := range []string{"/ping", "/livez", "/readyz?once"} {
		r.want(200, "", path, "", "Authorization", "")
	}
	for _, service := range []string{"", "livez", "readyz-once"} {
		r.want(200, "STATUS_SERVING", grpcHealthPath, fmt.Sprintf(`{"service":%q}`, service))
	}
}

func (r *rig) setPrice(price string) {
	must(publish.New(r.author).SetSeal(r.t.Context(), "risk", publish.SealTerms{Price: price}))
}

func withPriceLimit(budget, limit string) gateway.Options {
	return gateway.Options{
		Budget: budget, Failover: true,
		Open: client.OpenOptions{Payment: client.Payment{MaxPrice: limit}},
	}
}

func TestStartWithFrozenVendor(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.frozen.Store(true)
	r.serve(withPriceLimit("1", "1"))

	r.wantProbe("/livez", "ok")
	r.want(503, "check --node", scorePath, oneRow)
	r.want(503, "TEMPORARILY_UNAVAILABLE", "/invocations", `{"inputs":{"x":1}}`)
	r.wantRemedy("elsewhere 5", 1)
	r.want(200, "NOT_SERVING", grpcHealthPath, "{}")
	r.want(200, `cerberus_serve_ready{model="risk"} 0`, "/metrics", "")
	for _, path := range []string{"/ping", "/readyz", "/readyz?once", "/readyz?replica"} {
		r.wantProbe(path, reasonUnreachable)
	}

	r.frozen.Store(false)
	<-r.started
	r.wantReadiness("ok")
	r.want(200, "yes", scorePath, oneRow)
	r.want(503, "budget of 1", "/models/risk/readyz", "")
	r.want(200, "NOT_SERVING", grpcHealthPath, `{"service":"readyz"}`)
	r.wantReadiness(gateway.CodeBudget)
}

func TestKeepTryingOutlastsARefusal(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.serve(withPriceLimit("0.5", "1"), func(c *Config) { c.KeepTrying = true })
	r.wantProbe("/readyz?once", gateway.CodeBudget)
	r.want(503, "budget of 0.5", scorePath, oneRow)

	r.setPrice("0.25")
	<-r.started
	r.want(200, `"0.25"`, scorePath, oneRow)

	_, err := r.buyer.Open(t.Context(), "risk@sha256:"+strings.Repeat("1", 64), client.OpenOptions{})
	if err == nil || reasonOf(err).code != reasonWithdrawn {
		t.Errorf("a version that is not offered does not count as withdrawn: %v", err)
	}
}

func TestExpiredSealIsNotReady(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	later := int64(time.Until(r.models[0].lastCondition().expiry) + time.Minute)
	r.skew.Store(later)
	r.nodeSkew.Store(later)
	r.wantReadiness("seal_expired")
}

func TestOutageGrace(t *testing.T) {
	var c condition
	start := time.Unix(1e9, 0)
	for _, step := range []struct {
		second      int
		found, want error
	}{
		{0, client.ErrUnreachable, client.ErrUnreachable},
		{1, nil, nil},
		{2, client.ErrUnreachable, nil},
		{11, client.ErrUnreachable, nil},
		{12, client.ErrUnreachable, client.ErrUnreachable},
		{13, nil, nil},
		{14, client.ErrUnreachable, nil},
		{15, client.ErrRefused, client.ErrRefused},
		{16, client.ErrUnreachable, client.ErrUnreachable},
	} {
		now := start.Add(time.Duration(step.second) * time.Second)
		c.setNodes(now, step.found)
		if got := cmp.Or(c.faults(now)...); !errors.Is(got, step.want) {
			t.Errorf("second %d: got %v, want %v", step.second, got, step.want)
		}
	}
}

func TestReadiness(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	openToClients := func(open bool) {
		must(admin.New(r.author).SetPolicy(t.Context(),
			&cerberusv1.SetPolicyRequest{OpenToClients: &open}))
	}

	r.allow(0)
	r.serve(withPriceLimit(gateway.Unlimited, "100"))
	r.want(200, "", "/ping", "")
	r.wantProbe("/readyz?once", quotaUsedUp)
	r.wantProbe("/readyz?replica", quotaUsedUp)
	r.allow(20)
	r.wantReadiness("ok")

	openToClients(false)
	r.wantReadiness("permission_denied")
	openToClients(true)
	r.wantReadiness("ok")

	r.setPrice("101")
	r.wantReadiness(client.ProblemPrice)
	r.setPrice("100")
	r.wantReadiness("too_few_units")
	r.setPrice("1")
	r.wantReadiness("ok")

	r.skew.Store(int64(time.Hour))
	r.wantReadiness("signature_expired")
	r.skew.Store(0)
	r.wantReadiness("ok")

	r.frozen.Store(true)
	r.refresh(t.Context(), r.models[0], 0)
	r.skipped.Add(int64(outageGrace))
	r.wantProbe("/readyz", reasonUnreachable)
	r.wantProbe("/readyz?once", "ok")
	r.wantProbe("/readyz?replica", "ok")
	r.frozen.Store(false)
	r.wantReadiness("ok")

	must(publish.New(r.author).RemoveSeal(t.Context(), "risk"))
	r.wantReadiness(reasonWithdrawn)
	r.wantPaid(0)
}

func TestSharedFaultHidesNoOwnFault(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.allow(1)
	r.serve(withPriceLimit("1", "1"))
	<-r.started

	r.want(200, "yes", scorePath, oneRow)
	r.wantProbe("/readyz", quotaUsedUp)
	r.wantProbe("/readyz?replica", gateway.CodeBudget)
	r.want(503, gateway.CodeBudget, "/models/risk/readyz?replica", "")
}

func TestFullRedisIsNotReady(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	r := newVendor(t).replica(redis)
	r.wantProbe("/readyz?once", "ok")

	redis.Client.ConfigSet(t.Context(), "maxmemory", "1")
	r.wantReadiness(reasonRepliesFull)
	r.wantMetrics("replies_up 0", `ready{model="risk"} 0`)
	r.wantRemedy("here 5", 1, keyHeader, "k")

	// This replica's password is now wrong, which is no outage.
	redis.Client.ConfigSet(t.Context(), "requirepass", "sesame")
	redis.Client.ClientKillByFilter(t.Context(), "type", "normal")
	r.wantProbe("/readyz?replica", reasonReplies)
}
