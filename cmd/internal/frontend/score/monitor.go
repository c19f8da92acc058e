package score

import (
	"math"
	"net/http"
	"strconv"
	"time"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

type metrics struct {
	handler    http.Handler
	latency    *prometheus.HistogramVec
	rows, cost *prometheus.CounterVec
}

func newMetrics(s *Server) *metrics {
	r := prometheus.NewRegistry()
	out := &metrics{
		handler: promhttp.HandlerFor(r, promhttp.HandlerOpts{}),
		latency: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cerberus_serve_call_seconds", Help: "Latency of calls for scores.",
			Buckets: prometheus.ExponentialBuckets(0.01, 2, 16),
		}, []string{"model", "code"}),
		rows: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cerberus_serve_rows_total", Help: "Rows that nodes have answered.",
		}, []string{"model"}),
		cost: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "cerberus_serve_cost_units_total", Help: "Units that were paid for rows.",
		}, []string{"model"}),
	}
	r.MustRegister(out.latency, out.rows, out.cost, collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "cerberus_serve_budget_units", Help: "Units that the server may still spend.",
		}, func() float64 { return units(s.config.Gateway.Budget().Left) }))
	for _, m := range s.models {
		out.rows.WithLabelValues(m.Name)
		out.cost.WithLabelValues(m.Name)
		r.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "cerberus_serve_quota_rows", ConstLabels: prometheus.Labels{"model": m.Name},
			Help: "Rows that the author still allows; NaN if unlimited or unknown.",
		}, func() float64 {
			if _, quota := m.terms(); quota != nil {
				return float64(*quota)
			}
			return math.NaN()
		}))
	}
	return out
}

func (m *metrics) observe(of *model, latency time.Duration, err error) {
	code := "ok"
	if err != nil {
		code = statusOf(err).Code().String()
	}
	m.latency.WithLabelValues(of.Name, code).Observe(latency.Seconds())
}

// units converts an amount, which is empty if it is zero.
func units(amount string) float64 {
	v, _ := strconv.ParseFloat(amount, 64)
	return v
}

// logFailure logs each kind of failure about once a minute. err must not be that of a row.
func (s *Server) logFailure(m *model, message string, err error) {
	e, minute := statusOf(err), s.config.Now().Unix()/60
	last, _ := s.logged.Swap([3]any{m, message, e.Code()}, minute)
	if last != minute && e.Code() != connect.CodeCanceled {
		s.config.Log.Warn(message, "model", m.Name, "code", e.Meta().Get(codeHeader),
			"error", e.Message())
	}
}

// logEvents returns a receiver of events that logs outages and repeated payments.
func (s *Server) logEvents() func(client.Event) {
	waits := gateway.ReportWaits(s.config.Now, func(line string) {
		s.config.Log.Warn("calls are delayed", "cause", line)
	})
	return func(e client.Event) {
		if w, ok := gateway.WarningOf(e); ok {
			s.config.Log.Warn("a warning about a block", "code", w.Code, "text", w.Text)
		}
		waits(e)
	}
}
