package score

import (
	"context"
	"errors"
	"math"
	"net/http"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/phases"
	"github.com/cerberus-host/cerberus/proofs/typed"
)

type metrics struct {
	handler http.Handler
	// factory registers further metrics.
	factory promauto.Factory

	latency   *prometheus.HistogramVec
	responses *prometheus.CounterVec
	waiting   prometheus.Gauge
	// These have the label "model".
	rows, cost, invalidRows, lostRows, lostUnits *prometheus.CounterVec
	// abandonedRows also has the label "stored".
	abandonedRows *prometheus.CounterVec
}

// newMetrics returns the metrics that exist before the models are open.
func newMetrics(s *Server) *metrics {
	r := prometheus.NewRegistry()
	r.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	factory := promauto.With(r)

	byModel := func(name, help string) *prometheus.CounterVec {
		v := factory.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{"model"})
		for _, model := range s.names() {
			v.WithLabelValues(model)
		}
		return v
	}
	m := &metrics{
		handler: promhttp.HandlerFor(r, promhttp.HandlerOpts{}),
		factory: factory,
		latency: factory.NewHistogramVec(prometheus.HistogramOpts{
			Name: "cerberus_serve_call_seconds", Help: "Latency of calls for scores.",
			Buckets: prometheus.ExponentialBuckets(0.01, 2, 16),
		}, []string{"model", "code"}),
		responses: factory.NewCounterVec(prometheus.CounterOpts{
			Name: "cerberus_serve_responses_total", Help: "Responses to all requests.",
		}, []string{"route", "code"}),
		waiting: factory.NewGauge(prometheus.GaugeOpts{
			Name: "cerberus_serve_waiting_calls", Help: "Calls for scores that await their response.",
		}),
		rows:        byModel("cerberus_serve_rows_total", "Rows that nodes have answered."),
		cost:        byModel("cerberus_serve_cost_units_total", "Units that were paid for rows."),
		invalidRows: byModel("cerberus_serve_invalid_rows_total", "Rows that violate the schema."),
		lostRows:    byModel("cerberus_serve_lost_rows_total", "Rows whose payment bought no answer."),
		lostUnits:   byModel("cerberus_serve_lost_units_total", "Units that bought no answer."),
	}
	m.initCodes(s.names())
	m.addAbandoned(s.names())

	m.gauge("cerberus_serve_garbled_always", "Whether the server never uses CKKS.", nil, func() float64 {
		if s.onlyGarbles() {
			return 1
		}
		return 0
	})
	m.gauge("cerberus_serve_api_keys", "API keys that the server accepts.", nil,
		func() float64 { return float64(s.config.Keys.Len()) })
	m.gauge("cerberus_serve_api_keys_stale", "Whether reloading the API keys fails.", nil,
		func() float64 {
			if s.config.Keys.Stale() {
				return 1
			}
			return 0
		})
	m.gauge("cerberus_serve_budget_units", "Units that the server may still spend.", nil,
		func() float64 { return units(s.config.Gateway.Budget().Left) })
	m.gauge("cerberus_serve_budget_limit_units", "Units of a full budget.", nil,
		func() float64 { return units(s.config.Gateway.Budget().Limit) })
	for _, name := range s.names() {
		m.gauge("cerberus_serve_ready", "Whether a call could succeed.", prometheus.Labels{"model": name},
			func() float64 {
				if s.checkReady(name) != nil {
					return 0
				}
				return 1
			})
	}
	return m
}

// initCodes starts the series of each outcome at 0, so that rate() sees the first failure.
func (m *metrics) initCodes(models []string) {
	for _, route := range []string{routeScore, routeInvocations, routeHealth, routeOther} {
		m.responses.WithLabelValues(route, codeOK)
		for code := connect.CodeCanceled; code <= connect.CodeUnauthenticated; code++ {
			m.responses.WithLabelValues(route, code.String())
		}
	}

	for _, model := range models {
		m.latency.WithLabelValues(model, codeOK)
		for _, code := range []connect.Code{
			connect.CodeCanceled, connect.CodeInvalidArgument, connect.CodeDeadlineExceeded,
			connect.CodeResourceExhausted, connect.CodeFailedPrecondition, connect.CodeInternal,
			connect.CodeUnavailable,
		} {
			m.latency.WithLabelValues(model, code.String())
		}
	}
}

func (m *metrics) gauge(name, help string, labels prometheus.Labels, value func() float64) {
	m.factory.NewGaugeFunc(prometheus.GaugeOpts{Name: name, Help: help, ConstLabels: labels}, value)
}

// addModel registers the gauges of an open model.
func (m *metrics) addModel(of *model) {
	m.gauge("cerberus_serve_model_info", "The version that is served; always 1.",
		prometheus.Labels{"model": of.Name, "version": of.Version, "module": of.Module},
		func() float64 { return 1 })

	labels := prometheus.Labels{"model": of.Name}
	m.gauge("cerberus_serve_quota_rows",
		"Rows that the responding members still allow; NaN if unlimited or unknown.", labels,
		func() float64 {
			if rows, known := of.reachableQuota(); known {
				return float64(rows)
			}
			return math.NaN()
		})
	m.gauge("cerberus_serve_balance_units",
		"Units that the payer still covers; NaN if free or unknown.", labels, func() float64 {
			if funds := of.lastCondition().funds; funds != "" {
				return units(funds)
			}
			return math.NaN()
		})
	m.gauge("cerberus_serve_usable_members", "Members that can take a call.", labels,
		func() float64 { return float64(of.lastCondition().members) })
	m.gauge("cerberus_serve_seal_expiry_timestamp_seconds",
		"Unix time at which the seal expires; NaN for a public Brain.", labels, func() float64 {
			if expiry := of.lastCondition().expiry; !expiry.IsZero() {
				return float64(expiry.Unix())
			}
			return math.NaN()
		})
}

func (m *metrics) observe(of *model, latency time.Duration, err error) {
	code := codeOK
	if err != nil {
		code = statusOf(err).Code().String()
	}
	m.latency.WithLabelValues(of.Name, code).Observe(latency.Seconds())
}

// units converts an amount, which is empty if it is zero.
func units(amount string) float64 {
	if amount == gateway.Unlimited {
		return math.Inf(1)
	}
	v, _ := strconv.ParseFloat(amount, 64)
	return v
}

// logDue reports whether a kind of message has not been logged in this minute. The number of kinds
// must be bounded.
func (s *Server) logDue(kind ...string) bool {
	minute := s.config.Now().Unix() / 60
	last, _ := s.logged.Swap(strings.Join(kind, "\n"), minute)
	return last != minute
}

// logFailure logs each kind of failure about once a minute. err must not be that of a row.
func (s *Server) logFailure(m *model, message string, err error) {
	e := statusOf(err)
	if e.Code() != connect.CodeCanceled && s.logDue(message, m.Name, e.Code().String()) {
		s.config.Log.Warn(message, "model", m.Name, "code", codeOf(e), "error", e.Message())
	}
}

// reportLoss counts and logs a payment that has bought no answer.
func (s *Server) reportLoss(m *model, rows int64, amount typed.Amount, cause string) {
	s.metrics.lostRows.WithLabelValues(m.Name).Add(float64(rows))
	s.metrics.lostUnits.WithLabelValues(m.Name).Add(units(amount.String()))
	s.config.Log.Warn("a payment bought no answer", "model", m.Name, "rows", rows,
		"units", amount.String(), "cause", cause)
}

// reportLossesOf reports the losses of a call without failover, which only its costs show.
func (s *Server) reportLossesOf(m *model, answers []client.RowAnswer) {
	terms, _ := m.terms()
	price, _ := typed.ParseAmount(terms) // The client has checked it.

	var amount typed.Amount
	for _, a := range answers {
		if errors.Is(a.Err, client.ErrNotAsked) {
			paid, _ := typed.ParseAmount(a.Cost.Price) // It is empty if nothing was paid.
			amount += paid
		} else {
			amount += typed.Amount(a.Cost.Lost) * price
		}
	}

	if amount > 0 && price > 0 {
		rows := (amount + price - 1) / price
		s.reportLoss(m, int64(rows), amount, "a member failed during a call without failover")
	}
}

// workFor returns the context of the questions to a model, which reports their losses.
func (s *Server) workFor(m *model) context.Context {
	return client.WithEvents(s.work(), m.onEvent)
}

// logEvents returns a receiver of a model's events that logs outages and repeated payments.
func (s *Server) logEvents(m *model) func(client.Event) {
	waits := gateway.ReportWaits(s.config.Now, func(line string) {
		s.config.Log.Warn("calls are delayed", "model", m.Name, "cause", line)
	})
	return func(e client.Event) {
		switch e.Phase {
		case phases.Loss:
			s.reportLoss(m, e.Done, typed.Amount(e.Total), e.Detail)
		case phases.Overdue:
			if s.logDue(e.Phase, m.Name) {
				s.config.Log.Warn("a member is overdue", "model", m.Name, "cause", e.Detail)
			}
		case phases.MembersChanged:
			s.config.Log.Warn("the members have changed", "model", m.Name, "text", e.Detail)
		case phases.KeptVersion:
			s.config.Log.Warn("another version is active", "model", m.Name, "text", e.Detail)
		default:
			if w, ok := gateway.WarningOf(e); ok {
				s.config.Log.Warn("a warning about a block", "code", w.Code, "text", w.Text)
			}
			waits(e)
		}
	}
}
