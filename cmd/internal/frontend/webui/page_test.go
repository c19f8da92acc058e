package webui

import (
	"bytes"
	"html"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
)

// visitor is a browser that was let in.
type visitor struct {
	tb     testing.TB
	server *Server
	key    string
	lang   string
	// next is where the latest call led.
	next string
}

// newVisitor returns a visitor of a page whose client knows no node that answers.
func newVisitor(tb testing.TB) *visitor {
	tb.Helper()
	c, err := client.New(client.Config{Node: "http://127.0.0.1:1", Store: client.NewMemStore()})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(c.Close)
	guard := NewGuard("80", time.Now)
	s, err := New(c, guard)
	if err != nil {
		tb.Fatal(err)
	}
	_, code, _ := strings.Cut(guard.Invite()[0], "code=")
	b, ok := guard.enter(code)
	if !ok {
		tb.Fatal("the code is refused")
	}
	return &visitor{tb: tb, server: s, key: b.key, lang: "en"}
}

// call returns the status and the body of a call, such as "GET /view/ask".
func (v *visitor) call(what string, form url.Values) (int, string) {
	v.tb.Helper()
	method, path, _ := strings.Cut(what, " ")
	r := httptest.NewRequestWithContext(v.tb.Context(), method, "http://127.0.0.1:80"+path,
		strings.NewReader(form.Encode()))
	r.Header.Set("Authorization", "Bearer "+v.key)
	r.Header.Set("Cerberus-Language", v.lang)
	if method == http.MethodPost {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	return v.send(r)
}

// send returns the status and the body of the answer to a request.
func (v *visitor) send(r *http.Request) (int, string) {
	v.tb.Helper()
	w := httptest.NewRecorder()
	v.server.ServeHTTP(w, r)
	body, err := io.ReadAll(w.Result().Body)
	if err != nil {
		v.tb.Fatal(err)
	}
	v.next = w.Header().Get("Cerberus-Next")
	if strings.Contains(string(body), "⟦") || strings.Contains(string(body), "%!") {
		v.tb.Errorf("%s lacks words or values: %s", r.URL.Path, body)
	}
	return w.Code, string(body)
}

var jobPath = regexp.MustCompile(`data-follow="(/jobs/[A-Z0-9]+)"`)

// last returns the final view of a page's job.
func (v *visitor) last(page string) string {
	v.tb.Helper()
	found := jobPath.FindStringSubmatch(page)
	if found == nil {
		_, shown, _ := strings.Cut(page, "<section") // it is over already
		return shown
	}
	_, lines := v.call("GET "+found[1], nil)
	list := strings.Split(strings.TrimSpace(lines), "\n")
	text := strings.NewReplacer(`\u003c`, "<", `\u003e`, ">", `\u0026`, "&", `\"`, `"`, `\n`, "\n")
	return text.Replace(list[len(list)-1])
}

var tag = regexp.MustCompile(`<[^>]*>`)

// plainText returns a page's text without markup.
func plainText(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(tag.ReplaceAllString(page, " "))), " ")
}

// formPart is a field of a multipart form, or a file if it has a file name.
type formPart struct{ name, file, content string }

// formRequest returns a request with a multipart form, as the page's script sends it.
func (v *visitor) formRequest(path string, parts ...formPart) *http.Request {
	v.tb.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for _, p := range parts {
		if p.file == "" {
			_ = form.WriteField(p.name, p.content)
		} else if w, err := form.CreateFormFile(p.name, url.PathEscape(p.file)); err == nil {
			_, _ = io.WriteString(w, p.content)
		}
	}
	_ = form.Close()
	r := httptest.NewRequestWithContext(v.tb.Context(), http.MethodPost, "http://127.0.0.1:80"+path,
		&body)
	r.Header.Set("Content-Type", form.FormDataContentType())
	r.Header.Set("Authorization", "Bearer "+v.key)
	r.Header.Set("Cerberus-Language", v.lang)
	return r
}

// post returns the status and the body of the answer to a multipart form.
func (v *visitor) post(path string, parts ...formPart) (int, string) {
	v.tb.Helper()
	return v.send(v.formRequest(path, parts...))
}
