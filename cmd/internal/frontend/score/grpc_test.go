package score

import (
	"bytes"
	"context"
	"encoding/binary"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
)

// frames makes a gRPC call with some pairs of headers. It returns the kinds of the response's
// frames, and the fields of the last one.
func (r *rig) frames(path, message string, headers ...string) (string, http.Header) {
	host := strings.TrimPrefix(r.url, "http://")
	conn := must(new(net.Dialer).DialContext(r.t.Context(), "tcp", host))
	defer conn.Close()

	var block bytes.Buffer
	encoder := hpack.NewEncoder(&block)
	headers = append([]string{
		":method", "POST", ":scheme", "http", ":authority", host, ":path", path,
		"content-type", "application/grpc+json", "te", "trailers", "authorization", "Bearer key",
	}, headers...)
	for i := 0; i < len(headers); i += 2 {
		must(0, encoder.WriteField(hpack.HeaderField{Name: headers[i], Value: headers[i+1]}))
	}

	framer := http2.NewFramer(conn, conn)
	framer.ReadMetaHeaders = hpack.NewDecoder(4096, nil)
	must(conn.Write([]byte(http2.ClientPreface)))
	must(0, framer.WriteSettings())
	must(0, framer.WriteHeaders(
		http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes(), EndHeaders: true}))
	prefix := binary.BigEndian.AppendUint32([]byte{0}, uint32(len(message)))
	must(0, framer.WriteData(1, true, append(prefix, message...)))

	var kinds []string
	for {
		frame := must(framer.ReadFrame())
		if frame.Header().StreamID != 1 || frame.Header().Type == http2.FrameWindowUpdate {
			continue
		}
		kinds = append(kinds, frame.Header().Type.String())

		if last, ok := frame.(*http2.MetaHeadersFrame); ok && last.StreamEnded() {
			fields := make(http.Header)
			for _, f := range last.Fields {
				fields.Add(f.Name, f.Value)
			}
			return strings.Join(slices.Compact(kinds[1:]), " "), fields
		}
	}
}

// wantFrames checks the frames after a response's first, and the status, pushback and remedy in its
// last one.
func (r *rig) wantFrames(want, path, message string, headers ...string) {
	r.t.Helper()
	later, last := r.frames(path, message, headers...)
	got := strings.Join(strings.Fields(strings.Join([]string{
		later, last.Get(statusHeader), last.Get(pushbackHeader), last.Get(retryHeader),
	}, " ")), " ")
	if got != want {
		r.t.Errorf("%s %.40s: got %q, want %q, with %v", path, message, got, want, last)
	}
}

func TestUnpaidRefusalsAreTrailersOnly(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.frozen.Store(true)
	r.serve(withPriceLimit("10", "1"), func(c *Config) { c.KeepTrying = true })
	r.wantFrames("14 5000 elsewhere", scorePath, oneRow)

	r.frozen.Store(false)
	<-r.started
	must(0, r.calls.Acquire(t.Context(), callsMax))
	r.wantFrames("8 1000 here", scorePath, oneRow)
	r.calls.Release(callsMax)

	// The handler refuses these.
	must(0, r.rows.Acquire(t.Context(), waitingRowsMax))
	r.wantFrames("8 1000 here", scorePath, oneRow)
	r.rows.Release(waitingRowsMax)
	r.wantFrames("8 elsewhere", scorePath, rowsOf(11))
	r.wantFrames("8 -1 never", scorePath, rowsOf(21))
	r.wantFrames("9 -1 never", proofPath, "{}")
	r.wantPaid(0)

	r.wantFrames("DATA HEADERS 0", scorePath, oneRow)
}

func TestFailureAfterAPaymentIsNotRetried(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.serve(withPriceLimit("30", "1"))
	<-r.started
	r.want(200, "yes", scorePath, oneRow)

	// The member refuses a call that has brought its voucher along.
	r.beforeRun.Store(new(sync.OnceFunc(func() { r.setPrice("2") })))
	r.wantFrames("HEADERS 9 -1 elsewhere", scorePath, oneRow)
	r.wantMetrics(`lost_units_total{model="risk"} 1`)
}

func TestDeadlineEndsTheWaitForTheStart(t *testing.T) {
	t.Parallel()
	opened := make(chan struct{})
	r := newVendor(t)
	r.serve(gateway.Options{Budget: "1"}, func(c *Config) {
		c.AwaitNode = func(context.Context) error {
			r.frozen.Store(true) // Opening the model hangs, which is no obstacle.
			close(opened)
			return nil
		}
	})
	<-opened

	const text = "waited for the server to start"
	r.want(504, text, scorePath, oneRow, "Connect-Timeout-Ms", "20")
	r.want(504, text, proofPath, "{}", "Connect-Timeout-Ms", "20")
	r.want(504, text, "/invocations", "{}", "Connect-Timeout-Ms", "20")
	r.wantFrames("HEADERS 4 -1 here", scorePath, oneRow, "grpc-timeout", "20m")

	r.frozen.Store(false)
	<-r.started
}

func TestTimeoutOf(t *testing.T) {
	for header, want := range map[string]time.Duration{
		"Connect-Timeout-Ms 1500": 1500 * time.Millisecond, "Grpc-Timeout 2M": 2 * time.Minute,
		"Grpc-Timeout 7u": 7 * time.Microsecond, "Grpc-Timeout 99999999H": 0, "Grpc-Timeout 5": 0,
		"Grpc-Timeout S": 0, "Connect-Timeout-Ms -1": 0, "Connect-Timeout-Ms ": 0,
	} {
		name, value, _ := strings.Cut(header, " ")
		if got, ok := timeoutOf(http.Header{name: {value}}); got != want || ok != (want > 0) {
			t.Errorf("%s: got %v, %t", header, got, ok)
		}
	}
}
