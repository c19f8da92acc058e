package score

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"golang.org/x/sync/semaphore"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
)

// remedyAt returns the status of a request, and its Cerberus-Retry and Retry-After in one string.
func (r *rig) remedyAt(path, contentType, body string, headers ...string) (int, string) {
	payload := []byte(body)
	if strings.Contains(contentType, "grpc") {
		payload = append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(body))), body...)
	}

	req := must(http.NewRequestWithContext(r.t.Context(), http.MethodPost, r.url+path,
		bytes.NewReader(payload)))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {contentType}}
	for i := 0; i+1 < len(headers); i += 2 {
		req.Header.Set(headers[i], headers[i+1])
	}

	resp, err := r.transport.RoundTrip(req)
	must(0, err)
	defer resp.Body.Close()
	must(io.Copy(io.Discard, resp.Body))

	values := append(resp.Header.Values(retryHeader), resp.Header.Values("Retry-After")...)
	return resp.StatusCode, strings.Join(values, " ")
}

// wantRemedy checks the remedy for a call with some rows in each protocol.
func (r *rig) wantRemedy(want string, rows int, headers ...string) {
	r.t.Helper()
	for _, protocol := range []string{"json", "grpc+json", "grpc-web+json"} {
		_, got := r.remedyAt(scorePath, "application/"+protocol, rowsOf(rows), headers...)
		if got != want {
			r.t.Errorf("%s: got the remedy %q, want %q", protocol, got, want)
		}
	}

	_, got := r.remedyAt("/invocations", "text/csv", "x"+strings.Repeat("\n1", rows), headers...)
	if got != want {
		r.t.Errorf("MLflow: got the remedy %q, want %q", got, want)
	}
}

func TestRemedies(t *testing.T) {
	t.Parallel()
	r := newVendor(t)
	r.serve(withPriceLimit("10", "1"))
	<-r.started

	r.wantRemedy("never", 1, "Authorization", "Bearer kex")
	r.wantRemedy("never", bodyBytesMax/2)
	r.wantRemedy("never", 21)     // It exceeds the quota.
	r.wantRemedy("elsewhere", 11) // It exceeds the budget.

	for _, limit := range []struct {
		*semaphore.Weighted

		size int64
	}{{r.calls, callsMax}, {r.rows, waitingRowsMax}, {r.bytes, waitingBytesMax}} {
		must(0, limit.Acquire(t.Context(), limit.size))
		r.wantRemedy("here 1", 1)
		limit.Release(limit.size)
	}

	r.setPrice("2")
	r.wantRemedy("elsewhere", 1)
	r.setPrice("1")
	must(publish.New(r.author).RemoveSeal(t.Context(), "risk"))
	r.wantRemedy("elsewhere", 1)
}

func TestRemedyHidesRefusedAndWithheldRows(t *testing.T) {
	t.Parallel()
	check := func(r *rig, x string, wantStatus int) {
		t.Helper()
		status, got := r.remedyAt("/invocations", "text/csv", "x\n"+x)
		if status != wantStatus || got != "never" {
			t.Errorf("%s: got %d with the remedy %q, want %d with never", x, status, got, wantStatus)
		}
	}

	r := newRig(t)
	check(r, "0.5", http.StatusOK)
	check(r, "77.77", http.StatusBadRequest)

	r = newRigFor(t, client.GarbledAlways, blindtest.WithGarbled(t, 2))
	r.beforeRun.Store(new(func() {}))
	r.damaging.Store(true)
	check(r, "0", http.StatusBadRequest)
}

// The status of scores that are no probabilities is 500, and depends on those scores.
func TestRemedyIgnoresTheStatusOfAnAnswer(t *testing.T) {
	m := &model{Description: &gateway.Description{Classes: []string{"a", "b"}}}
	response := httptest.NewRecorder()
	w := &remedyWriter{recorder: &recorder{ResponseWriter: response, model: new(model)}}
	m.writePredictions(w, Probabilities, []*scorev1.Result{{}}, nil)

	got := response.Header().Get(retryHeader)
	if response.Code != http.StatusInternalServerError || got != "never" {
		t.Errorf("got %d with the remedy %q", response.Code, got)
	}
}

func TestRefusalsOfNodes(t *testing.T) {
	for _, c := range []struct {
		reason string
		status connect.Code
		remedy remedy
		shared bool
	}{
		{"busy", connect.CodeResourceExhausted, awaitRoom, true},
		{"session_limit", connect.CodeResourceExhausted, awaitRecovery, true},
		{"allowance_spent", connect.CodeResourceExhausted, giveUp, true},
		{"loss_limit", connect.CodeResourceExhausted, tryElsewhere, false},
		{"price_rose", connect.CodeFailedPrecondition, tryElsewhere, false},
		{"sealed_brain_failed", connect.CodeFailedPrecondition, giveUp, false},
	} {
		err := fmt.Errorf("%w: %w", client.ErrRefused, &client.RPCError{Code: c.status, Reason: c.reason})
		if remedyOf(err) != c.remedy || isShared(err) != c.shared {
			t.Errorf("%s: got the remedy %d, and shared is %t", c.reason, remedyOf(err), isShared(err))
		}
	}
}
