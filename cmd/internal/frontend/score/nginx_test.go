package score

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/replies"
	"github.com/cerberus-host/cerberus/cmd/internal/replies/redistest"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/retry"
)

// A balancer is nginx with the configuration of the guide to replicas.
type balancer struct {
	t         *testing.T
	transport *http.Transport
}

// startBalancer starts nginx for two replicas that have the certificate of web.
func startBalancer(t *testing.T, web *httptest.Server, first, second *rig) balancer {
	t.Helper()
	dir := must(os.MkdirTemp("", "nginx")) //nolint:usetesting // A socket needs a short path.
	t.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "public.sock")

	page := string(must(os.ReadFile("../../../../docs/score/replicas.md")))
	_, block, _ := strings.Cut(page, "```nginx\n")
	block, _, _ = strings.Cut(block, "```")
	block = strings.NewReplacer(
		"10.0.0.1:7490", strings.TrimPrefix(first.url, "http://"),
		"10.0.0.2:7490", strings.TrimPrefix(second.url, "http://"),
		"127.0.0.1:7480", "unix:"+filepath.Join(dir, "inner.sock"),
		"listen 443", "listen unix:"+socket, "scoring.internal", "example.com",
	).Replace(block)

	config := "daemon off; master_process off; pid nginx.pid; events {} http { access_log off;"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "scgi", "uwsgi"} {
		config += kind + "_temp_path temp;"
	}

	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
	key := must(x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey))
	for name, content := range map[string][]byte{
		"nginx.conf": []byte(config + block + "}"), "cert.pem": certificate, "ca.pem": certificate,
		"key.pem": pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key}),
	} {
		must(0, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}

	nginx := exec.CommandContext(t.Context(), "nginx", "-p", dir, "-c", "nginx.conf", "-e", "stderr")
	nginx.Stderr = t.Output()
	must(0, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // The end of the test has killed it.

	transport, _ := web.Client().Transport.(*http.Transport)
	transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		ctx, cancel := context.WithTimeout(ctx, hosttest.Patience)
		defer cancel()
		for {
			conn, err := new(net.Dialer).DialContext(ctx, "unix", socket)
			if err == nil || retry.Sleep(ctx, 10*time.Millisecond) != nil {
				return conn, err
			}
		}
	}
	return balancer{t, transport}
}

// post returns the status of a call.
func (b balancer) post(path, body, key string) int {
	req := must(http.NewRequestWithContext(b.t.Context(), http.MethodPost, "https://example.com"+path,
		strings.NewReader(body)))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"application/json"}}
	if key != "" {
		req.Header.Set(keyHeader, key)
	}

	resp, err := b.transport.RoundTrip(req)
	must(0, err)
	defer resp.Body.Close()
	must(io.Copy(io.Discard, resp.Body))
	return resp.StatusCode
}

func TestBalancerOfTheGuide(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("nginx"); err != nil && os.Getenv("CI") != "true" {
		t.Skip("nginx is not installed")
	}
	redis, vendor := redistest.Start(t), newVendor(t)
	web := httptest.NewTLSServer(nil)
	web.Close()

	replica := func(o gateway.Options) *rig {
		store := must(replies.NewRedis(redis.URL, ""))
		t.Cleanup(func() { store.Close() })

		r := &rig{t: t, buyer: vendor.buyer}
		r.serve(o, func(c *Config) {
			c.Replies.Shared = store
			c.TLS = &tls.Config{Certificates: web.TLS.Certificates}
		})
		<-r.started
		return r
	}
	poor, rich := replica(gateway.Options{Budget: "1"}), replica(gateway.Options{Budget: "30"})
	b := startBalancer(t, web, poor, rich)

	// nginx alternates between the replicas, so each gets one of two calls. It keeps so long a body
	// in a file.
	padding := strings.Repeat(" ", 1<<20)
	keys := 0
	wantBoth := func(want int, path, body string) {
		t.Helper()
		for range 2 {
			keys++
			if got := b.post(path, body+padding, strconv.Itoa(keys)); got != want {
				t.Errorf("call %d got the status %d, want %d", keys, got, want)
			}
		}
	}
	wantBoth(200, scorePath, oneRow)
	wantBoth(200, scorePath, oneRow)
	wantBoth(200, "/invocations", `{"inputs":{"x":1}}`)

	// Without a key, a second attempt could pay again.
	statuses := []int{b.post(scorePath, oneRow, ""), b.post(scorePath, oneRow, "")}
	if slices.Sort(statuses); !slices.Equal(statuses, []int{200, 429}) {
		t.Errorf("calls without a key got the statuses %v", statuses)
	}

	// The caller gets the replica's own refusal, and that takes no replica out of service.
	wantBoth(429, scorePath, rowsOf(21))
	wantBoth(200, scorePath, oneRow)

	poor.drain()
	wantBoth(200, scorePath, oneRow)
	rich.wantPaid(11)
}
