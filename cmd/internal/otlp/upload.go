package otlp

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	tracev1 "go.opentelemetry.io/proto/otlp/trace/v1"
	"golang.org/x/net/http/httpguts"
	"google.golang.org/protobuf/proto"
)

// responseBytesMax bounds the part of a response that is read.
const responseBytesMax = 64 << 10

// uploader implements otlptrace.Client for OTLP over HTTP.
type uploader struct {
	endpoint string
	header   http.Header
	client   *http.Client
	failed   func(error)
	// timeout bounds all attempts at one batch together; 0 means no limit.
	timeout time.Duration
}

func newUploader(failed func(error)) (*uploader, error) {
	address, err := endpoint()
	if err != nil {
		return nil, err
	}
	header, errHeader := parseHeaders(setting("HEADERS"))
	limit, errTimeout := timeout()
	secure, errTLS := tlsConfig()
	if err := errors.Join(errHeader, errTimeout, errTLS); err != nil {
		return nil, err
	}
	header.Set("Content-Type", "application/x-protobuf")
	if strings.EqualFold(setting("COMPRESSION"), "gzip") {
		header.Set("Content-Encoding", "gzip")
	}
	client := &http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: secure},
		// A redirect would carry the headers to another server.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return &uploader{
		endpoint: address, header: header, client: client, failed: failed, timeout: limit,
	}, nil
}

// parseHeaders parses a comma-separated list of NAME=VALUE with percent-encoded values.
func parseHeaders(list string) (http.Header, error) {
	header := make(http.Header)
	for item := range strings.SplitSeq(list, ",") {
		if strings.TrimSpace(item) == "" {
			continue
		}
		name, encoded, found := strings.Cut(item, "=")
		name = strings.TrimSpace(name)
		value, err := url.PathUnescape(strings.TrimSpace(encoded))
		if !found || err != nil || !httpguts.ValidHeaderFieldName(name) ||
			!httpguts.ValidHeaderFieldValue(value) {
			return nil, errors.New("OTEL_EXPORTER_OTLP_HEADERS must be a list of NAME=VALUE")
		}
		header.Set(name, value)
	}
	return header, nil
}

func tlsConfig() (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12}
	if name := setting("CERTIFICATE"); name != "" {
		pem, err := os.ReadFile(name)
		if cfg.RootCAs = x509.NewCertPool(); err != nil || !cfg.RootCAs.AppendCertsFromPEM(pem) {
			return nil, errors.New("OTEL_EXPORTER_OTLP_CERTIFICATE must name a readable PEM file")
		}
	}
	if name := setting("CLIENT_CERTIFICATE"); name != "" {
		pair, err := tls.LoadX509KeyPair(name, setting("CLIENT_KEY"))
		if err != nil {
			return nil, errors.New("OTEL_EXPORTER_OTLP_CLIENT_CERTIFICATE and " +
				"OTEL_EXPORTER_OTLP_CLIENT_KEY must name the PEM files of a key pair")
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}

// Start implements otlptrace.Client.
func (*uploader) Start(context.Context) error { return nil }

// Stop implements otlptrace.Client.
func (u *uploader) Stop(context.Context) error {
	u.client.CloseIdleConnections()
	return nil
}

// UploadTraces implements otlptrace.Client. It reports failures itself, because the SDK would pass
// them to a global handler that bypasses the program's log.
func (u *uploader) UploadTraces(ctx context.Context, spans []*tracev1.ResourceSpans) error {
	if err := u.post(ctx, spans); err != nil {
		if withURL, ok := errors.AsType[*url.Error](err); ok {
			err = withURL.Err
		}
		u.failed(err)
	}
	return nil
}

func (u *uploader) post(ctx context.Context, spans []*tracev1.ResourceSpans) error {
	// TracesData has the encoding of ExportTraceServiceRequest, whose package imports gRPC.
	body, err := proto.Marshal(&tracev1.TracesData{ResourceSpans: spans})
	if err != nil {
		return err
	}
	if u.header.Get("Content-Encoding") == "gzip" {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		_, err := w.Write(body)
		if err := errors.Join(err, w.Close()); err != nil {
			return err
		}
		body = packed.Bytes()
	}
	if u.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, u.timeout)
		defer cancel()
	}
	for attempt := 1; ; attempt++ {
		err := u.send(ctx, body)
		status, ok := errors.AsType[*statusError](err)
		if !ok || attempt == attemptsMax || !status.backOff(ctx, attempt) {
			return err
		}
	}
}

// send makes one request.
func (u *uploader) send(ctx context.Context, body []byte) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, u.endpoint, bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header = u.header.Clone()
	resp, err := u.client.Do(req)
	if err != nil {
		return err
	}
	answer, err := io.ReadAll(io.LimitReader(resp.Body, responseBytesMax))
	err = errors.Join(err, resp.Body.Close())
	if resp.StatusCode/100 != 2 {
		return &statusError{code: resp.StatusCode, header: resp.Header}
	}
	return errors.Join(err, rejectedSpans(answer))
}
