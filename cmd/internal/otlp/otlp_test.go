package otlp

import (
	"compress/gzip"
	"encoding/pem"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	tracev1 "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
)

// setenv replaces all OTEL_ variables. A name without that prefix is a setting of the exporter.
func setenv(t *testing.T, variables ...string) {
	for _, v := range os.Environ() {
		if name, _, _ := strings.Cut(v, "="); strings.HasPrefix(name, "OTEL_") {
			t.Setenv(name, "")
		}
	}
	for _, v := range variables {
		name, value, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "OTEL_") {
			name = "OTEL_EXPORTER_OTLP_" + name
		}
		t.Setenv(name, value)
	}
}

func TestSettings(t *testing.T) {
	const base = "ENDPOINT=http://127.0.0.1:1/base "
	for variables, want := range map[string]string{
		"":                                  ErrOff.Error(),
		"OTEL_TRACES_EXPORTER=otlp":         ErrOff.Error(),
		base + "OTEL_SDK_DISABLED=TRUE":     ErrOff.Error(),
		base + "OTEL_TRACES_EXPORTER=none":  ErrOff.Error(),
		base:                                "http://127.0.0.1:1/base/v1/traces",
		base + "TRACES_ENDPOINT=http://h/x": "http://h/x",
		base + "PROTOCOL=grpc":              "must be http/protobuf",
		base + "PROTOCOL=HTTP/PROTOBUF":     "/v1/traces",
		base + "HEADERS=secret":             "NAME=VALUE",
		base + "TIMEOUT=1s":                 "milliseconds",
		base + "CERTIFICATE=secret":         "PEM file",
		"ENDPOINT=me:secret@host":           "must be a URL",
	} {
		setenv(t, strings.Fields(variables)...)
		var got string
		if u, err := newUploader(nil); err != nil {
			got = err.Error()
		} else {
			got = u.endpoint
		}
		if !strings.HasSuffix(got, want) && !strings.Contains(got, " "+want) ||
			strings.Contains(got, "secret") {
			t.Errorf("%q: got %q, want %q", variables, got, want)
		}
	}
}

// export sends one span and returns the failure that was reported.
func export(t *testing.T) (failure error) {
	provider, err := New(t.Context(), "service", "1", func(err error) { failure = err })
	if err != nil {
		t.Fatal(err)
	}
	_, span := provider.Tracer("test").Start(t.Context(), "work")
	span.End()
	if err := provider.Shutdown(t.Context()); err != nil {
		t.Fatal(err)
	}
	return failure
}

func TestExport(t *testing.T) {
	got := make(chan *tracev1.TracesData, 1)
	collector := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := gzip.NewReader(r.Body)
		if err != nil || r.Header.Get("Authorization") != "Bearer a+b" {
			http.Redirect(w, r, "/elsewhere", http.StatusTemporaryRedirect)
			return
		}
		data, errRead := io.ReadAll(body)
		traces := new(tracev1.TracesData)
		if err := errors.Join(errRead, proto.Unmarshal(data, traces)); err != nil {
			t.Error(err)
		}
		got <- traces
	}))
	defer collector.Close()
	authority := filepath.Join(t.TempDir(), "ca.pem")
	os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{
		Type: "CERTIFICATE", Bytes: collector.Certificate().Raw,
	}), 0o600)
	setenv(t, "ENDPOINT="+collector.URL+"?secret", "CERTIFICATE="+authority, "COMPRESSION=GZIP",
		"HEADERS=authorization=Bearer%20a+b", "OTEL_SERVICE_NAME=renamed")
	if err := export(t); err != nil {
		t.Fatal(err)
	}
	if text := (<-got).String(); !strings.Contains(text, `"renamed"`) ||
		!strings.Contains(text, `"work"`) || strings.Contains(text, "process.") {
		t.Errorf("exported %s", text)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "")
	if err := export(t); err == nil || !strings.Contains(err.Error(), "status 307") {
		t.Errorf("a redirect gave %v", err)
	}
	t.Setenv("OTEL_EXPORTER_OTLP_CERTIFICATE", "")
	if err := export(t); err == nil || strings.Contains(err.Error(), "secret") {
		t.Errorf("an unknown authority gave %v", err)
	}
}

func FuzzParseHeaders(f *testing.F) {
	for _, s := range []string{"a=b, c = d%20e,", "a", "a=%0d%0ab:c", "=", "a=%"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, list string) {
		header, _ := parseHeaders(list)
		for name := range header {
			if name == "" || strings.ContainsAny(name+header.Get(name), "\r\n\x00") {
				t.Errorf("accepted %q", header)
			}
		}
	})
}
