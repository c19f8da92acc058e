package loopback

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
)

func TestListenOnlyOnLoopback(t *testing.T) {
	// The invalid port keeps these addresses from being bound even if the check fails.
	for _, address := range []string{":-1", "0.0.0.0:-1", "[::]:-1", "127.0.0.1", ""} {
		if _, _, err := Listen(t.Context(), address); !errors.Is(err, ErrAddress) {
			t.Errorf("%q: %v", address, err)
		}
	}
	l, port, err := Listen(t.Context(), "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	if got := l.Addr().String(); got != "127.0.0.1:"+port {
		t.Errorf("it listens on %s, and reports port %s", got, port)
	}
}

func TestCheck(t *testing.T) {
	guard := Guard{Port: "8020", Names: []string{"own.localhost"}}
	for _, c := range []struct {
		host, header, value string
		want                error
	}{
		{"127.0.0.1:8020", "Accept", "*/*", nil},
		{"[::1]:8020", "Accept", "*/*", nil},
		{"own.localhost:8020", "Origin", "http://own.localhost:8020", nil},
		{"other.localhost:8020", "Accept", "*/*", ErrHost},
		{"127.0.0.1:8021", "Accept", "*/*", ErrHost},
		{"127.0.0.1:8020", "X-Forwarded-Host", "other.example", ErrProxy},
		{"127.0.0.1:8020", "Origin", "http://127.0.0.1:8021", ErrOrigin},
		{"127.0.0.1:8020", "Origin", "null", ErrOrigin},
		{"127.0.0.1:8020", "Sec-Fetch-Site", "same-site", ErrCrossSite},
	} {
		r := httptest.NewRequest(http.MethodPost, "/", nil)
		r.Host = c.host
		r.Header.Set(c.header, c.value)
		if err := guard.Check(r); !errors.Is(err, c.want) {
			t.Errorf("%s with %s: %s: got %v, want %v", c.host, c.header, c.value, err, c.want)
		}
	}
}

func TestAuthorized(t *testing.T) {
	for _, c := range []struct {
		header, key string
		want        bool
	}{
		{"Bearer key", "key", true},
		{"bearer key", "key", true},
		{"bearer KEY", "key", false},
		{"Basic key", "key", false},
		{"Bearer keys", "key", false},
		{"key", "key", false},
		{"Bearer ", "", false},
	} {
		r := &http.Request{Header: http.Header{"Authorization": {c.header}}}
		if got := Authorized(r, c.key); got != c.want {
			t.Errorf("%q for the key %q: %t", c.header, c.key, got)
		}
	}
}
