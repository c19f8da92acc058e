// Package otlp sets up OpenTelemetry's SDK from the standard OTEL_ environment variables.
//
// The SDK samples and batches the spans, and the official exporter converts them. Only the HTTP
// request is made here, because the official transport, otlptracehttp, links all of gRPC.
package otlp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
)

// ErrOff is returned by [New] when the environment does not ask for traces.
var ErrOff = errors.New("tracing is off")

const timeoutDefault = 10 * time.Second

// New returns a provider that exports to the endpoint in the environment. There is no default
// endpoint. failed is called, from any goroutine, when spans are dropped. No error quotes a
// variable's value, which may hold credentials.
func New(
	ctx context.Context, service, version string, failed func(error),
) (*sdktrace.TracerProvider, error) {
	up, err := newUploader(failed)
	if err != nil {
		return nil, err
	}
	// The process detectors are left out: a command line can hold a request.
	about, err := resource.New(ctx, resource.WithAttributes(
		attribute.String("service.name", service), attribute.String("service.version", version),
	), resource.WithTelemetrySDK(), resource.WithFromEnv())
	if err != nil {
		return nil, errors.New("OTEL_RESOURCE_ATTRIBUTES must be a list of KEY=VALUE")
	}
	exporter, err := otlptrace.New(ctx, up)
	if err != nil {
		return nil, fmt.Errorf("start the exporter: %w", err)
	}
	return sdktrace.NewTracerProvider(
		sdktrace.WithBatcher(exporter), sdktrace.WithResource(about),
	), nil
}

// setting returns an exporter setting. The variable for traces overrides the general one.
func setting(name string) string {
	return strings.TrimSpace(cmp.Or(os.Getenv("OTEL_EXPORTER_OTLP_TRACES_"+name),
		os.Getenv("OTEL_EXPORTER_OTLP_"+name)))
}

// endpoint returns the URL to post spans to, or [ErrOff].
func endpoint() (string, error) {
	exporters := strings.ToLower(cmp.Or(os.Getenv("OTEL_TRACES_EXPORTER"), "otlp"))
	if setting("ENDPOINT") == "" || strings.EqualFold(os.Getenv("OTEL_SDK_DISABLED"), "true") ||
		!strings.Contains(exporters, "otlp") {
		return "", ErrOff
	}
	if p := setting("PROTOCOL"); p != "" && !strings.EqualFold(p, "http/protobuf") {
		return "", errors.New("OTEL_EXPORTER_OTLP_PROTOCOL must be http/protobuf, which collectors " +
			"usually serve on port 4318")
	}
	u, err := url.Parse(setting("ENDPOINT"))
	if err != nil || u.Host == "" || (u.Scheme != "http" && u.Scheme != "https") {
		return "", errors.New("OTEL_EXPORTER_OTLP_ENDPOINT must be a URL such as http://HOST:4318")
	}
	if os.Getenv("OTEL_EXPORTER_OTLP_TRACES_ENDPOINT") == "" {
		u = u.JoinPath("v1/traces")
	}
	return u.String(), nil
}

func timeout() (time.Duration, error) {
	text := setting("TIMEOUT")
	if text == "" {
		return timeoutDefault, nil
	}
	ms, err := strconv.ParseUint(text, 10, 31)
	if err != nil {
		return 0, errors.New("OTEL_EXPORTER_OTLP_TIMEOUT must be a number of milliseconds")
	}
	return time.Duration(ms) * time.Millisecond, nil
}
