package score

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/internal/phases"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
)

// wantMetrics checks some lines of /metrics, which are given without their common prefix.
func (r *rig) wantMetrics(lines ...string) {
	r.t.Helper()
	text := r.want(200, "", "/metrics", "")
	for _, line := range lines {
		if !strings.Contains(text, "\ncerberus_serve_"+line+"\n") {
			r.t.Errorf("the metrics lack %s", line)
		}
	}
}

func responses(route, code string, count int) string {
	return fmt.Sprintf("responses_total{code=%q,route=%q} %d", code, route, count)
}

func TestEveryResponseIsCounted(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	// Logs are limited for each minute, and deadlines must lie in the future.
	now := time.Now().Add(time.Hour)
	r.serve(withPriceLimit(gateway.Unlimited, "1"), func(c *Config) {
		c.Now = func() time.Time { return now }
	})
	<-r.started
	r.wantMetrics(responses("score", "unauthenticated", 0), `lost_rows_total{model="risk"} 0`,
		`call_seconds_count{code="unavailable",model="risk"} 0`, `balance_units{model="risk"} 99`,
		`usable_members{model="risk"} 1`, `ready{model="risk"} 1`, "budget_units +Inf")

	for range 3 {
		r.want(401, "", scorePath, oneRow, "Authorization", "Bearer secret")
	}
	r.want(403, "", scorePath, oneRow, "Origin", "secret")
	r.want(404, "", "/secret", "")
	r.want(400, "", scorePath, `{"secret`)
	r.want(200, "input", scorePath, `{"rows":[{"x":"secret"}]}`)
	r.want(413, "", "/invocations", strings.Repeat(" ", bodyBytesMax+1))
	r.want(415, "", "/invocations", "secret", "Content-Type", "text/secret")
	for _, protocol := range []connect.ClientOption{connect.WithGRPC(), connect.WithGRPCWeb()} {
		c := scorev1connect.NewScoreServiceClient(&http.Client{Transport: r}, r.url, protocol)
		if _, err := c.Score(t.Context(), &scorev1.ScoreRequest{Model: "secret"}); err == nil {
			t.Error("an unknown model has answered")
		}
	}

	// A row that only the model refuses must look like an answered one.
	r.beforeRun.Store(new(func() { r.wantMetrics("waiting_calls 1") }))
	r.want(400, "index 0", "/invocations", `{"inputs":{"x":77.77}}`)

	r.models[0].onEvent(client.Event{Phase: phases.Loss, Done: 2, Total: 1_500_000, Detail: "frozen"})
	r.wantMetrics(
		responses("score", "unauthenticated", 3), responses("score", "permission_denied", 1),
		responses("score", "invalid_argument", 2), responses("score", "not_found", 2),
		responses("score", "ok", 0), responses("other", "not_found", 1),
		responses("invocations", "resource_exhausted", 1), responses("invocations", "ok", 1),
		responses("invocations", "invalid_argument", 1),
		`invalid_rows_total{model="risk"} 1`, "waiting_calls 0",
		`lost_rows_total{model="risk"} 2`, `lost_units_total{model="risk"} 1.5`)

	r.drain()
	log := r.log.String()
	if strings.Count(log, "a request failed") != 7 || strings.Contains(log, "secret") ||
		!strings.Contains(log, "model=risk rows=2 units=1.5 cause=frozen") {
		t.Errorf("got the log\n%s", log)
	}
}

func TestAbsentRedisStopsOnlyARollout(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	redis.Kill()
	r := newVendor(t).replica(redis)
	r.wantProbe("/readyz?once", reasonReplies)
	redis.Restart()
	r.wantProbe("/readyz?once", "ok")

	redis.Kill()
	r.wantReadiness(reasonReplies)
	r.wantMetrics("replies_up 0", `ready{model="risk"} 0`)
}

// The rules, the dashboard and the manual name only metrics and label values that the server has,
// and the reference lists all of its metrics.
func TestMonitoringMetricsExist(t *testing.T) {
	t.Parallel()
	text := newRig(t).want(200, "", "/metrics", "")
	root := os.DirFS("../../../..")

	reference := string(must(fs.ReadFile(root, "docs/reference/serve-monitoring.md")))
	for _, m := range regexp.MustCompile(`TYPE (cerberus_\w+)`).FindAllStringSubmatch(text, -1) {
		if !strings.Contains(reference, "`"+m[1]+"`") {
			t.Errorf("the reference lacks %s", m[1])
		}
	}

	selector := regexp.MustCompile(`(cerberus_serve_\w+)(\{[^}]*\})?`)
	exposed := make(map[string]string)
	for _, m := range selector.FindAllStringSubmatch(text, -1) {
		exposed[m[1]] += m[2]
	}

	matcher := regexp.MustCompile(`(\w+)=~?\\?"([\w|]+)`)
	for _, file := range slices.Concat(
		[]string{"deploy/prometheus/serve.yml", "deploy/grafana/serve.json"},
		must(fs.Glob(root, "docs/*.md")), must(fs.Glob(root, "docs/*/*.md")),
	) {
		for _, m := range selector.FindAllStringSubmatch(string(must(fs.ReadFile(root, file))), -1) {
			labels, ok := exposed[m[1]]
			for _, label := range matcher.FindAllStringSubmatch(m[2], -1) {
				for value := range strings.SplitSeq(label[2], "|") {
					ok = ok && strings.Contains(labels, fmt.Sprintf("%s=%q", label[1], value))
				}
			}
			if !ok {
				t.Errorf("%s: the server does not expose %s", file, m[0])
			}
		}
	}
}
