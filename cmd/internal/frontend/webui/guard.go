package webui

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/frontend/loopback"
)

const (
	// codeLife is how long the code of a link holds.
	codeLife = 10 * time.Minute
	// browsersMax bounds the browsers that are let in; the oldest goes first.
	browsersMax = 32
	// nonceBytesMax bounds the nonce with which a browser challenges the server.
	nonceBytesMax = 128
)

// policy lets the page load its own files and nothing else. The browser sends no form by itself: it
// would put a question into an address.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; connect-src 'self'; " +
	"img-src 'self' blob:; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types views"

// Guard decides who may use the page. It is safe for concurrent use.
type Guard struct {
	// name is this start's own host, so that no service worker of an earlier page answers for it.
	name, port string
	now        func() time.Time

	mu   sync.Mutex
	code string
	made time.Time
	// browsers are those that were let in, the latest last.
	browsers []browser
	used     time.Time
}

// browser is a browser that was let in: it names itself by the id, and keeps the key.
type browser struct{ id, key string }

// NewGuard returns the guard of a page on a port of this machine.
func NewGuard(port string, now func() time.Time) *Guard {
	return &Guard{
		name: "cerberus-" + strings.ToLower(rand.Text()[:8]) + ".localhost", port: port, now: now,
		used: now(),
	}
}

// Invite returns the links that let one browser in, once, the better one first: not every browser
// knows names below localhost. Earlier links are void.
func (g *Guard) Invite() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.code, g.made = rand.Text(), g.now()
	var links []string
	for _, host := range []string{g.name, "127.0.0.1"} {
		links = append(links, "http://"+host+":"+g.port+"/#code="+g.code)
	}
	return links
}

// Invited reports whether a login link is still valid.
func (g *Guard) Invited() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.valid()
}

func (g *Guard) valid() bool { return g.code != "" && g.now().Sub(g.made) <= codeLife }

// enter lets a browser in that has the code.
func (g *Guard) enter(code string) (browser, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.valid() || !loopback.Equal(code, g.code) {
		return browser{}, false
	}
	g.code = ""
	b := browser{id: rand.Text(), key: rand.Text()}
	if len(g.browsers) == browsersMax {
		g.browsers = slices.Delete(g.browsers, 0, 1)
	}
	g.browsers = append(g.browsers, b)
	return b, true
}

// prove answers a browser that wants to know whether this is still the program that let it in, and
// not another one which took its port.
func (g *Guard) prove(id, nonce string) (string, bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, b := range g.browsers {
		if b.id == id {
			mac := hmac.New(sha256.New, []byte(b.key))
			mac.Write([]byte("cerberus web\n" + nonce))
			return hex.EncodeToString(mac.Sum(nil)), true
		}
	}
	return "", false
}

// Idle returns the time since the page was last used.
func (g *Guard) Idle() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.now().Sub(g.used)
}

// touch resets the idle time.
func (g *Guard) touch() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.used = g.now()
}

// knows reports whether a request has the key of a browser that was let in.
func (g *Guard) knows(r *http.Request) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	known := false
	for _, b := range g.browsers {
		known = loopback.Authorized(r, b.key) || known
	}
	return known
}

// around puts the checks of every request before a handler.
func (g *Guard) around(next http.Handler) http.Handler {
	own := loopback.Guard{Port: g.port, Names: []string{g.name}}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		head := w.Header()
		head.Set("Content-Security-Policy", policy)
		head.Set("Cache-Control", "no-store")
		head.Set("Referrer-Policy", "no-referrer")
		head.Set("X-Content-Type-Options", "nosniff")
		head.Set("Cross-Origin-Opener-Policy", "same-origin")
		head.Set("Cross-Origin-Resource-Policy", "same-origin")
		switch err := own.Check(r); {
		case errors.Is(err, loopback.ErrCrossSite):
			http.Error(w, g.refusal(err), http.StatusForbidden)
		case err != nil:
			http.Error(w, g.refusal(err), http.StatusMisdirectedRequest)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

// refusal explains an error of [loopback.Guard.Check] to the user.
func (g *Guard) refusal(err error) string {
	why := "This request came from another site."
	switch {
	case errors.Is(err, loopback.ErrHost):
		why = "This page is only served at this machine's own address."
	case errors.Is(err, loopback.ErrProxy):
		why = "This page is behind a proxy, which could read what you type."
	}
	return why + " Open http://127.0.0.1:" + g.port + " instead. Through ssh use the same port at " +
		"both ends: ssh -L " + g.port + ":127.0.0.1:" + g.port + " HOST. What you type is then " +
		"encrypted on HOST, not on your computer."
}

// private keeps a handler for browsers that have a key.
func (g *Guard) private(next http.HandlerFunc) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if !g.knows(r) {
			http.Error(w, "This browser has no key.", http.StatusUnauthorized)
			return
		}
		if r.URL.Path != "/view/bar" { // an open page asks for it again and again, by itself
			g.touch()
		}
		next(w, r)
	}
}
