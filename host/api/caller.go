package api

import (
	"context"
	"encoding/hex"
	"net/http"
	"strings"

	"github.com/cerberus-host/cerberus/abi"
)

// TypedHeader is the header with a caller's signature over the typed data that goes with a call:
// 130 hexadecimal digits. The signature of the request is for the node that takes it; this one
// stands in the log, where every replica checks it.
const TypedHeader = "Cerberus-Typed-Signature"

// typedSignatureBytes is the length of a signature.
const typedSignatureBytes = 65

// Caller identifies the signer of a request. The zero value is an anonymous caller.
type Caller struct {
	Address abi.Address
	// Nonce and ExpiryMS make the request unique; see package identity.
	Nonce    []byte
	ExpiryMS int64
	// Remote is the network address that the request came from, maybe a proxy's.
	Remote string
	// Typed is the unverified signature from the header [TypedHeader], or empty if there is none.
	Typed []byte
}

// Anonymous reports whether the request was unsigned.
func (c Caller) Anonymous() bool { return c.Address.IsZero() }

type callerKey struct{}

// WithCaller returns the context of a request of caller.
func WithCaller(ctx context.Context, caller Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, caller)
}

// CallerFrom returns the verified caller of a request. A service sees an anonymous one only in the
// calls that need no signature.
func CallerFrom(ctx context.Context) Caller {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	return caller
}

// identify puts the caller of an authenticated request into its context.
func (cfg Config) identify(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		caller := cfg.Caller(r.Context())
		caller.Remote = r.RemoteAddr
		caller.Typed = typedSignature(r.Header.Get(TypedHeader))

		next.ServeHTTP(w, r.WithContext(WithCaller(r.Context(), caller)))
	})
}

// typedSignature reads the header. What is no signature is none: the log refuses the command where
// it needs one.
func typedSignature(value string) []byte {
	digits := strings.TrimPrefix(value, "0x") // as wallets write it
	if len(digits) != hex.EncodedLen(typedSignatureBytes) {
		return nil
	}
	b, err := hex.DecodeString(digits)
	if err != nil {
		return nil
	}
	return b
}
