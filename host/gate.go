package host

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/internal/seal"
	"github.com/cerberus-host/cerberus/internal/startup"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

// heldBodyBytesMax bounds the bodies that are read before their requests wait.
const heldBodyBytesMax = 16 << 10

// holdRequests makes requests wait at the gate of a node that is being prepared. They wait outside
// the API's limit on calls in flight, so that they cannot crowd out the preparation's own calls.
func (n *Node) holdRequests(next http.Handler) http.Handler {
	if n.gate == nil {
		return next
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		free := n.gate.Complete() || n.gate.IsOwnPass(r.Header.Get(startup.Header)) ||
			r.URL.Path == "/livez" || r.URL.Path == "/metrics"
		if free {
			next.ServeHTTP(w, r)
			return
		}

		// The server must keep its own body in its own request.
		r = r.WithContext(r.Context())
		if err := n.waitAtGate(w, r); err != nil {
			n.releaseWithError(w, r, err)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// waitAtGate returns nil when a request may be served.
func (n *Node) waitAtGate(w http.ResponseWriter, r *http.Request) error {
	body := readAhead(r)
	if body == nil {
		// The time in which the body must arrive would run out during the wait.
		_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	}

	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	defer context.AfterFunc(n.serving, cancel)()

	if err := n.gate.WaitOpen(ctx); err != nil {
		return err
	}
	if r.Header.Get(startup.Header) == startup.EarlyPass && n.servesEarly(r, body) {
		return nil
	}
	return n.gate.WaitComplete(ctx)
}

// readAhead returns a short body and leaves it readable, or returns nil. A server of HTTP/1 notices
// that a client has left only after the body was read.
func readAhead(r *http.Request) []byte {
	if r.ContentLength < 0 || r.ContentLength > heldBodyBytesMax {
		return nil
	}

	rest := r.Body
	body, err := io.ReadAll(rest)
	r.Body = struct {
		io.Reader
		io.Closer
	}{io.MultiReader(bytes.NewReader(body), rest), rest}
	if err != nil {
		return nil // The handler finds the body incomplete, too.
	}
	return body
}

// servesEarly reports whether a call belongs to the work with seals, and neither depends on the
// preparation nor could disturb it. Every call that is not listed here waits.
func (n *Node) servesEarly(r *http.Request, body []byte) bool {
	decode := func(m proto.Message) bool {
		return body != nil && r.Header.Get("Content-Type") == "application/proto" &&
			proto.Unmarshal(body, m) == nil
	}

	switch r.URL.Path {
	case cerberusv1connect.NodeServiceGetStatusProcedure,
		cerberusv1connect.NodeServiceListNodesProcedure,
		cerberusv1connect.SealServiceGetSealProcedure,
		cerberusv1connect.SealServiceListSealsProcedure:
		return true

	case cerberusv1connect.BrainServiceGetBrainProcedure:
		// A client looks for a public Brain before it looks for a seal of the same name.
		req := new(cerberusv1.GetBrainRequest)
		return decode(req) && req.GetName() != "" && !n.gate.Reserves(req.GetName())

	case cerberusv1connect.SealServicePublishSealProcedure:
		// A seal must take neither the slot nor the name of a Brain that is still to come.
		req := new(cerberusv1.PublishSealRequest)
		if !decode(req) || req.GetBrain() != 0 || req.GetAnyBrain() {
			return false
		}
		record, err := seal.Parse(req.GetRecord())
		return err == nil && !n.gate.Reserves(record.Name)
	}

	service := path.Dir(r.URL.Path)
	return service == "/"+cerberusv1connect.BlobServiceName ||
		service == "/"+cerberusv1connect.MemberServiceName
}

// releaseWithError answers a request whose wait was in vain.
func (n *Node) releaseWithError(w http.ResponseWriter, r *http.Request, cause error) {
	refusal := api.Refuse(api.NotReady, "", "%s", ErrStopping)
	if errors.Is(cause, startup.ErrFailed) {
		// Clients repeat a call that gets NotReady, but this node will not come back by itself.
		refusal = api.Refuse(api.Internal, "", "%s; see its output", cause)
	}

	if err := api.WriteError(w, r, refusal); err != nil {
		n.opts.Log.DebugContext(r.Context(), "writing the response failed", "error", err)
	}
}
