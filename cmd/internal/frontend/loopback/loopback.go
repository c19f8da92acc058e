// Package loopback restricts an HTTP server that handles plaintext to the user's own machine.
//
// Listening on a loopback address is not enough: a web page from any site can make the user's
// browser send requests there, and can point its own host name at the address. A [Guard] rejects
// such requests. Other users of the machine can connect too, so a server must also require a key.
package loopback

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strings"
)

// ErrAddress is returned by [Listen] for an address that it does not accept.
var ErrAddress = errors.New("the address must be 127.0.0.1:PORT, localhost:PORT or [::1]:PORT")

// The errors of [Guard.Check].
var (
	ErrHost      = errors.New("the request names another host than this machine's loopback address")
	ErrProxy     = errors.New("the request passed through a proxy, which could read it")
	ErrOrigin    = errors.New("the request came from a page of another origin")
	ErrCrossSite = errors.New("the browser marked the request as coming from another site")
)

// Listen listens on a loopback address, and returns the listener and its port. Port 0 selects a
// free port.
func Listen(ctx context.Context, address string) (l net.Listener, port string, err error) {
	host, port, err := net.SplitHostPort(address)
	if host == "localhost" {
		host = "127.0.0.1" // a resolver could return any address
	}
	if err != nil || host != "127.0.0.1" && host != "::1" {
		return nil, "", fmt.Errorf("%w, not %q", ErrAddress, address)
	}
	if l, err = new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, port)); err != nil {
		return nil, "", err
	}
	if _, port, err = net.SplitHostPort(l.Addr().String()); err != nil {
		return nil, "", errors.Join(err, l.Close())
	}
	return l, port, nil
}

// Guard describes the addresses under which a server may be called.
type Guard struct {
	// Port is the server's port.
	Port string
	// Names are host names that are accepted in addition to 127.0.0.1, localhost and [::1].
	Names []string
	// Origins are accepted in addition to the server's own.
	Origins []string
}

// Check returns an error unless the request was sent directly to the server's own address, by a
// program or by a page of an accepted origin.
func (g Guard) Check(r *http.Request) error {
	hosts := append([]string{"127.0.0.1", "localhost", "[::1]"}, g.Names...)
	if host, ok := strings.CutSuffix(r.Host, ":"+g.Port); !ok || !slices.Contains(hosts, host) {
		return ErrHost
	}
	for name := range r.Header {
		if name == "Forwarded" || name == "Via" || strings.HasPrefix(name, "X-Forwarded-") {
			return ErrProxy
		}
	}
	origin := r.Header.Get("Origin")
	if origin != "" && slices.Contains(g.Origins, origin) {
		return nil
	}
	if origin != "" && origin != "http://"+r.Host {
		return ErrOrigin
	}
	if http.NewCrossOriginProtection().Check(r) != nil {
		return ErrCrossSite
	}
	return nil
}

// Authorized reports whether the request has key as its bearer token. No request has an empty key.
func Authorized(r *http.Request, key string) bool {
	return key != "" && Equal(BearerToken(r), key)
}

// BearerToken returns the bearer token of a request, or "" if it has none.
func BearerToken(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return ""
	}
	return token
}

// Equal compares two secrets in a time that does not depend on where they differ, or on whether
// their lengths do.
func Equal(a, b string) bool {
	x, y := sha256.Sum256([]byte(a)), sha256.Sum256([]byte(b))
	return subtle.ConstantTimeCompare(x[:], y[:]) == 1
}
