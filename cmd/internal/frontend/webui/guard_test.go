package webui

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// clock is one that tests set.
type clock struct{ at time.Time }

func (c *clock) now() time.Time { return c.at }

// newPage returns the page of a client whose node does not exist, at port 8020.
func newPage(t *testing.T) (*Server, *clock) {
	t.Helper()
	at := &clock{time.Unix(1_800_000_000, 0)}
	c, err := client.New(client.Config{Node: "http://127.0.0.1:1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	s, err := New(c, NewGuard("8020", at.now))
	if err != nil {
		t.Fatal(err)
	}
	return s, at
}

// code returns that of the newest link.
func (g *Guard) newCode() string {
	_, code, _ := strings.Cut(g.Invite()[0], "#code=")
	return code
}

// TestGuard asks for a part of the page in every way in which others could.
func TestGuard(t *testing.T) {
	s, _ := newPage(t)
	b, ok := s.guard.enter(s.guard.newCode())
	if !ok {
		t.Fatal("the code does not let anybody in")
	}
	own := http.Header{"Authorization": {"Bearer " + b.key}}
	with := func(name, value string) http.Header {
		h := own.Clone()
		h.Set(name, value)
		return h
	}
	for _, test := range []struct {
		name, host string
		header     http.Header
		method     string
		want       int
	}{
		{"its own page", "127.0.0.1:8020", own, "GET", 200},
		{"by a name below localhost", s.guard.name + ":8020", own, "GET", 200},
		{"by its own origin", "localhost:8020", with("Origin", "http://localhost:8020"), "POST", 200},
		{"no key", "127.0.0.1:8020", nil, "GET", 401},
		{"a wrong key", "127.0.0.1:8020", with("Authorization", "Bearer "+b.id), "GET", 401},
		{"a name that was pointed here", "evil.example:8020", own, "GET", 421},
		{"another name below localhost", "other.localhost:8020", own, "GET", 421},
		{"another port", "127.0.0.1:8021", own, "GET", 421},
		{"another site", "127.0.0.1:8020", with("Sec-Fetch-Site", "cross-site"), "POST", 403},
		{"another port's page", "127.0.0.1:8020", with("Sec-Fetch-Site", "same-site"), "POST", 403},
		{"another origin", "127.0.0.1:8020", with("Origin", "http://localhost:8020"), "GET", 421},
		{"no origin of its own", "127.0.0.1:8020", with("Origin", "null"), "GET", 421},
		{"a proxy", "127.0.0.1:8020", with("X-Forwarded-For", "192.0.2.1"), "GET", 421},
		{"a proxy that says so", "127.0.0.1:8020", with("Forwarded", "for=192.0.2.1"), "GET", 421},
		{"a proxy by its version", "127.0.0.1:8020", with("Via", "1.1 proxy"), "GET", 421},
	} {
		t.Run(test.name, func(t *testing.T) {
			path := "/view/bar"
			if test.method == "POST" {
				path = "/prove"
			}
			r := httptest.NewRequest(test.method, path, nil)
			r.Host, r.Header = test.host, test.header.Clone()
			if r.Header == nil {
				r.Header = http.Header{}
			}
			r.Header.Set("Cerberus-Browser", b.id)
			r.Header.Set("Cerberus-Nonce", "1234")
			w := httptest.NewRecorder()
			s.ServeHTTP(w, r)
			if w.Code != test.want {
				t.Errorf("%d, want %d: %s", w.Code, test.want, w.Body)
			}
			checkHead(t, w.Header())
		})
	}
}

// TestGuardCoversEveryRoute calls each route without the key, and with it from another site.
func TestGuardCoversEveryRoute(t *testing.T) {
	v := newVisitor(t)
	wildcard := regexp.MustCompile(`\{\w+\}`)
	for _, section := range v.server.sections() {
		routes := slices.Concat([]string{"GET /view/" + section.name},
			slices.Collect(maps.Keys(section.calls)), slices.Collect(maps.Keys(section.raw)))
		for _, route := range routes {
			method, path, _ := strings.Cut(wildcard.ReplaceAllString(route, "x"), " ")
			for _, c := range []struct {
				header, value string
				want          int
			}{
				{"Authorization", "Bearer wrong", http.StatusUnauthorized},
				{"Origin", "http://127.0.0.1:81", http.StatusMisdirectedRequest},
			} {
				r := v.formRequest(path, formPart{"file", "a.md", "text"})
				r.Method = method
				r.Header.Set(c.header, c.value)
				if got, _ := v.send(r); got != c.want {
					t.Errorf("%s with %s %s: got %d, want %d", route, c.header, c.value, got, c.want)
				}
			}
		}
	}
}

// checkHead looks for headers that let others in: cookies go to every port of a host.
func checkHead(t *testing.T, head http.Header) {
	t.Helper()
	for name := range head {
		if name == "Set-Cookie" || strings.HasPrefix(name, "Access-Control-") {
			t.Errorf("the answer has the header %s", name)
		}
	}
	if !strings.HasPrefix(head.Get("Content-Security-Policy"), "default-src 'none'; ") {
		t.Errorf("the policy is %q", head.Get("Content-Security-Policy"))
	}
}

// TestCodeWorksOnceAndNotForLong checks that used and expired links are rejected.
func TestCodeWorksOnceAndNotForLong(t *testing.T) {
	s, at := newPage(t)
	first := s.guard.newCode()
	if _, ok := s.guard.enter(first); !ok {
		t.Fatal("a new code does not let anybody in")
	}
	if _, ok := s.guard.enter(first); ok {
		t.Error("a code works twice")
	}
	if _, ok := s.guard.enter(""); ok {
		t.Error("no code is one")
	}
	late := s.guard.newCode()
	at.at = at.at.Add(codeLife + time.Second)
	if _, ok := s.guard.enter(late); ok {
		t.Error("a code works for ever")
	}
	replaced := s.guard.newCode()
	s.guard.newCode()
	if _, ok := s.guard.enter(replaced); ok {
		t.Error("a replaced code works")
	}
}

// TestProgramProvesItself checks the challenge that keeps the key and questions from a process that
// takes over the port.
func TestProgramProvesItself(t *testing.T) {
	s, _ := newPage(t)
	b, _ := s.guard.enter(s.guard.newCode())
	first, ok := s.guard.prove(b.id, "1")
	second, _ := s.guard.prove(b.id, "2")
	if !ok || first == "" || first == second || strings.Contains(first, b.key) {
		t.Errorf("%q and %q prove nothing", first, second)
	}
	if _, ok := s.guard.prove("somebody", "1"); ok {
		t.Error("a proof for a browser that nobody let in")
	}
}
