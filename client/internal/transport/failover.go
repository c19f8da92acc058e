package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const (
	// DialTimeout is the dial timeout when there are several nodes.
	DialTimeout = 5 * time.Second
	// PingInterval is how long a connection may be silent. It is then closed, unless the node answers
	// a ping within pingTimeout.
	PingInterval = 2 * time.Second
	pingTimeout  = 6 * time.Second
	// ShortCallTimeout is the response timeout of short calls. It exceeds a node's wait for a new
	// leader.
	ShortCallTimeout = 15 * time.Second
)

// failover sends requests to one of several nodes of a cluster. It uses a node until that is
// unreachable, drops the connection or reports itself unavailable, and then retries the request at
// the next node immediately. This is safe because writes are signed, and the log applies a signed
// request only once, however many nodes receive it.
type failover struct {
	next  http.RoundTripper
	nodes []*url.URL
	// learned is nil unless [Cluster.LearnVoters] was called.
	learned atomic.Pointer[learnedVoters]
	// timeout bounds the wait for the start of the response to a short call.
	timeout time.Duration
	// current counts the failovers so far, which determines the node in use.
	current atomic.Uint32
	closed  atomic.Bool
	// answered reports whether any node has answered a hedged request.
	answered atomic.Bool
	// remember, if not nil, is called with the node to ask first because an earlier one is silent.
	remember func(*url.URL)
	// watchdog may be nil.
	watchdog *watchdog
}

// close refuses later requests and closes the idle connections, except those of a transport that
// the caller supplied.
func (f *failover) close() {
	f.closed.Store(true)
	f.closeIdle()
	if f.learned.Load() != nil {
		f.learn(nil)
	}
}

func (f *failover) closeIdle() {
	if own, ok := f.next.(routes); ok {
		own.closeIdle()
	}
}

// RoundTrip implements http.RoundTripper.
func (f *failover) RoundTrip(r *http.Request) (*http.Response, error) {
	if f.closed.Load() {
		// A request that Close interrupted may still cancel its task.
		if r.URL.Path != cerberusv1connect.TaskServiceCancelTaskProcedure {
			if r.Body != nil {
				_ = r.Body.Close()
			}
			return nil, &base.LocalError{Cause: base.ErrClosed}
		}

		r = r.Clone(r.Context())
		r.Close = true // nothing else would close the connection
	}

	if !f.several() {
		return f.askOnly(r)
	}

	body, err := readBody(r)
	if err != nil {
		return nil, err
	}
	if f.hedges(r.URL.Path) {
		return f.hedge(r, body)
	}

	var refusal *http.Response // the latest response of an unavailable node
	for range f.all() {
		at := f.current.Load()
		var resp *http.Response
		resp, err = f.ask(at, r, body)
		if f.remember != nil && base.SilentPeer(err) {
			f.remember(f.node(at + 1))
		}
		if r.Context().Err() != nil || err == nil && !triesNext(r.URL.Path, resp.StatusCode) {
			discard(refusal)
			return resp, err
		}

		f.leave(at)
		if err == nil {
			discard(refusal)
			refusal = resp
		}
		if !base.Unsent(err) && unrepeatable(r.URL.Path) {
			break
		}
	}

	if refusal != nil { // A response explains more than a failed connection.
		return refusal, nil
	}
	return nil, err
}

// askOnly sends a request to the only node. The watchdog covers dialing a member and uploading to
// it. Whether to abandon a paid call is the decision of its caller.
func (f *failover) askOnly(r *http.Request) (*http.Response, error) {
	var w *watchdog
	if r.URL.Path == cerberusv1connect.NodeServiceGetStatusProcedure ||
		strings.HasPrefix(r.URL.Path, "/"+cerberusv1connect.BlobServiceName+"/") {
		w = f.watchdog
	}

	resp, err := w.roundTrip(f.next, r)
	if err == nil {
		resp.Body = &cancelBody{resp.Body, func() {}}
	}
	return resp, err
}

// unavailable reports whether a node suggested trying another, or a proxy could not reach the node.
func unavailable(status int) bool {
	return status == http.StatusBadGateway || status == http.StatusServiceUnavailable ||
		status == http.StatusGatewayTimeout
}

// triesNext reports whether another node may succeed after a response with a status. A worker's
// stake depends on its fetches and reports, so they move on after more kinds of failure.
func triesNext(procedure string, status int) bool {
	switch procedure {
	case cerberusv1connect.WorkerServiceFetchProcedure:
		return status != http.StatusOK
	case cerberusv1connect.WorkerServiceReportProcedure:
		return status >= http.StatusInternalServerError
	}
	return unavailable(status)
}

// discard closes an unneeded response, which may be nil.
func discard(resp *http.Response) {
	if resp != nil {
		_ = resp.Body.Close()
	}
}

// ask sends a request to the node in use after at failovers. Short calls time out early, because a
// frozen node accepts connections but never responds.
func (f *failover) ask(at uint32, r *http.Request, body []byte) (*http.Response, error) {
	node, transport := f.route(at)
	ctx, stop := context.WithCancel(r.Context())
	out := r.Clone(ctx)
	out.URL.Scheme = node.Scheme
	out.URL.Host = node.Host
	out.Host = ""
	if body != nil {
		out.Body = io.NopCloser(bytes.NewReader(body))
	}

	var late atomic.Bool
	if f.timeout > 0 &&
		(isShort(r.URL.Path) || r.URL.Path == cerberusv1connect.WorkerServicePollProcedure) {
		timer := time.AfterFunc(f.timeout, func() {
			late.Store(true)
			stop()
		})
		defer timer.Stop()
	}

	resp, err := f.watchdog.roundTrip(transport, out)
	if err != nil {
		stop()
		if late.Load() {
			err = fmt.Errorf("%s accepted the request but did not respond within %s", node, f.timeout)
		}
		return nil, err
	}

	resp.Body = &cancelBody{resp.Body, stop}
	return resp, nil
}

// cancelBody cancels a request's context when the response body is closed.
type cancelBody struct {
	io.ReadCloser

	end func()
}

// Read implements io.Reader. It marks a failed ping as a network error, which Connect would report
// as a malformed response.
func (b *cancelBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if !base.Disconnected(err) && base.SilentPeer(err) {
		err = &net.OpError{Op: "read", Net: "tcp", Err: err}
	}
	return n, err
}

// Close implements io.Closer.
func (b *cancelBody) Close() error {
	defer b.end()
	return b.ReadCloser.Close()
}

// node returns the node in use after the given number of failovers.
func (f *failover) node(left uint32) *url.URL {
	node, _ := f.route(left)
	return node
}

// several reports whether there is another node to go to.
func (f *failover) several() bool { return len(f.all()) > 1 }

// leave advances to the next node, unless another request already has.
func (f *failover) leave(at uint32) { f.current.CompareAndSwap(at, at+1) }

// unrepeatable reports whether a procedure is unsafe to repeat, because it acts on the whole
// cluster outside the log.
func unrepeatable(procedure string) bool {
	return procedure == cerberusv1connect.NodeServiceTransferLeadershipProcedure ||
		procedure == cerberusv1connect.NodeServiceRestoreBackupProcedure
}

// isShort reports whether a node can answer a call from its copy of the cluster's state.
func isShort(procedure string) bool {
	switch procedure {
	case cerberusv1connect.NodeServiceGetStatusProcedure,
		cerberusv1connect.NodeServiceListNodesProcedure,
		cerberusv1connect.NodeServiceListRolesProcedure,
		cerberusv1connect.BlobServiceStatBlobProcedure,
		cerberusv1connect.BrainServiceListBrainsProcedure,
		cerberusv1connect.BrainServiceGetBrainProcedure,
		cerberusv1connect.ExamServiceListExamsProcedure,
		cerberusv1connect.StudyServiceListStudiesProcedure,
		cerberusv1connect.StudyServiceGetStudyProcedure,
		cerberusv1connect.TaskServiceGetTaskProcedure,
		cerberusv1connect.TaskServiceWatchTaskProcedure, // its first answer is the task as it is
		cerberusv1connect.TaskServiceListTasksProcedure:
		return true
	default:
		return false
	}
}

// readBody reads and closes the body of a request; nil if it has none. Requests of this
// client are bounded messages.
func readBody(r *http.Request) ([]byte, error) {
	if r.Body == nil {
		return nil, nil
	}
	body, err := io.ReadAll(r.Body)
	if err := errors.Join(err, r.Body.Close()); err != nil {
		return nil, fmt.Errorf("read request: %w", err)
	}
	return body, nil
}
