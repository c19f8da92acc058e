package identity

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/cerberus-host/cerberus/abi"
)

// ExpiryAheadMax bounds how far ahead of the node's clock a request may expire. It limits how long
// a captured request is usable, and how long a nonce has to be remembered.
const ExpiryAheadMax = 10 * time.Minute

// Caller is the verified signer of a request, with the nonce and expiry that make the request
// unique.
type Caller struct {
	Address  abi.Address
	Nonce    Nonce
	ExpiryMS int64
}

type callerKey struct{}

// WithCaller returns a context that carries a verified caller.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// CallerFrom returns the caller that [Verifier.Wrap] or [WithCaller] put into the context;
// ok is false for an anonymous request.
func CallerFrom(ctx context.Context) (c Caller, ok bool) {
	c, ok = ctx.Value(callerKey{}).(Caller)
	return c, ok
}

// Call is a client's signed call as it was received. Another node can verify it again with
// [Call.Verify]; the leader does so before it proposes a command forwarded in the client's name.
type Call struct {
	// Procedure is the path of the URL, ContentType the header of that name.
	Procedure, ContentType string
	// Body is the body as it was sent. It must not be modified.
	Body []byte
	// Signature is the value of the header [Header].
	Signature string
}

type callKey struct{}

// WithCall returns a context that carries a signed call.
func WithCall(ctx context.Context, c Call) context.Context {
	return context.WithValue(ctx, callKey{}, c)
}

// CallFrom returns the call that [Verifier.Wrap] or [WithCall] put into the context; ok is false
// for an anonymous request, and for work that no client requested.
func CallFrom(ctx context.Context) (c Call, ok bool) {
	c, ok = ctx.Value(callKey{}).(Call)
	return c, ok
}

// Verify returns who signed the call for the cluster with that id. It does not look at the
// expiry: log time decides about that when the call's command is applied. It returns
// [ErrHeader] or [ErrSignature].
func (c Call) Verify(cluster []byte) (Caller, error) {
	signed, err := ParseSigned(c.Signature)
	if err != nil {
		return Caller{}, err
	}
	return c.signer(signed, cluster)
}

func (c Call) signer(signed Signed, cluster []byte) (Caller, error) {
	address, err := Recover(Request{
		Procedure: c.Procedure, ContentType: c.ContentType, Body: abi.SumDigest(c.Body),
		Cluster: cluster, Nonce: signed.Nonce, ExpiryMS: signed.ExpiryMS,
	}.Digest(), signed.Signature)
	if err != nil {
		return Caller{}, err
	}
	return Caller{Address: address, Nonce: signed.Nonce, ExpiryMS: signed.ExpiryMS}, nil
}

// Verifier checks signed requests. Every field is required. It is safe for concurrent use.
type Verifier struct {
	// Cluster returns the id of the cluster that requests must be signed for; empty while
	// the node does not know it, and then every signed request is refused.
	Cluster func() []byte
	// Now is the clock that expiries are compared with.
	Now func() time.Time
	// BodyBytesMax bounds the body of a signed request.
	BodyBytesMax int64
	// Refuse answers a request that was refused with one of this package's errors.
	Refuse func(w http.ResponseWriter, r *http.Request, err error)
}

// Wrap returns a handler that hands requests with a valid signature to next, with the
// caller and the [Call] in their context and the body as it was signed; anonymous requests
// pass as they are. Others are refused before anything decodes them.
func (v *Verifier) Wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		values := r.Header.Values(Header)
		if len(values) == 0 {
			next.ServeHTTP(w, r)
			return
		}
		caller, call, err := v.verify(r, values)
		if err != nil {
			v.Refuse(w, r, err)
			return
		}
		signed := r.WithContext(WithCall(WithCaller(r.Context(), caller), call))
		signed.Body = io.NopCloser(bytes.NewReader(call.Body))
		signed.ContentLength = int64(len(call.Body))
		next.ServeHTTP(w, signed)
	})
}

func (v *Verifier) verify(r *http.Request, values []string) (Caller, Call, error) {
	if len(values) != 1 {
		return Caller{}, Call{}, fmt.Errorf("%w: it occurs %d times", ErrHeader, len(values))
	}
	// The signature covers the path and the body, and nothing of a query.
	if r.Method != http.MethodPost || r.URL.RawQuery != "" {
		return Caller{}, Call{}, fmt.Errorf("%w: only POST requests without a query are signed",
			ErrHeader)
	}
	signed, err := ParseSigned(values[0])
	if err != nil {
		return Caller{}, Call{}, err
	}
	if err := v.checkExpiry(signed.ExpiryMS); err != nil {
		return Caller{}, Call{}, err
	}
	cluster := v.Cluster()
	if len(cluster) == 0 {
		return Caller{}, Call{}, ErrNoCluster
	}
	body, err := readBody(r, v.BodyBytesMax)
	if err != nil {
		return Caller{}, Call{}, err
	}
	call := Call{
		Procedure: r.URL.Path, ContentType: r.Header.Get("Content-Type"), Body: body,
		Signature: values[0],
	}
	caller, err := call.signer(signed, cluster)
	return caller, call, err
}

func (v *Verifier) checkExpiry(expiryMS int64) error {
	left := expiryMS - v.Now().UnixMilli()
	switch {
	case left < 0:
		return fmt.Errorf("%w: %d ms ago by the node's clock", ErrExpired, -left)
	case left > ExpiryAheadMax.Milliseconds():
		return fmt.Errorf("%w: it expires %d ms ahead of the node's clock, at most %d are accepted",
			ErrExpired, left, ExpiryAheadMax.Milliseconds())
	}
	return nil
}
