package webui

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/keybackup"
)

// bodyBytesMax bounds a form's body, including an image or a table. It is below 32 MiB, so net/http
// keeps the whole form in memory.
const bodyBytesMax = 24 << 20

// viewLife is how long a view waits for a node that does not answer.
const viewLife = 30 * time.Second

// Server is the page. It is safe for concurrent use.
type Server struct {
	// life ends when the server closes. Nothing else cancels a chat Brain's answer.
	life context.Context //nolint:containedctx // answers outlive requests and jobs
	end  context.CancelFunc

	client *client.Client
	// gateway returns the gateway through which the page asks.
	gateway func() *gateway.Gateway
	guard   *Guard
	words   words
	html    map[string]*template.Template
	mux     http.Handler
	jobs    jobs
	heart   heart
	ask     asking
	chat    chatPage
	memory  memoryLimit
	library libraryPage
	drafts  *draftPage
	tasks   taskKeeper
	keys    keysPage
	units   treasury
	pending pendingActs
	brains  brainKeeper
	studies studiesPage
	// These fields of [Options] must be set before the first call of gateway.
	outsource, noLongBlocks, limitKeyUse bool
	signers                              []abi.Address
	garbled                              client.GarbledMode
}

// section is an entry of the bar at the top, with all that belongs to it.
type section struct {
	// name is in the path of its view, /view/NAME, and NAME.entry is its text in the bar.
	name string
	show handler
	// there tells whether the bar has the entry; nil for always.
	there func(pulse) bool
	// calls maps patterns, such as "POST /keys/remove", to the handlers of forms and buttons.
	calls map[string]handler
	// raw are calls that take an upload, or answer with something else than a part of the page.
	raw map[string]http.HandlerFunc
}

// sections are those of the page, in the order of the bar.
func (s *Server) sections() []section {
	return []section{
		{name: "home", show: s.showHome},
		s.askSection(),
		s.chatSection(),
		s.librarySection(),
		s.studiesSection(),
		s.tasksSection(),
		s.brainsSection(),
		s.networkSection(),
		s.keysSection(),
	}
}

// handler answers a call with a part of the page. An error is shown in plain words.
type handler func(v *visit) (part, error)

// visit is a call of a browser that has a key.
type visit struct {
	*http.Request

	// lang is the reader's language.
	lang string
}

// part is something to show: a template and its data.
type part struct {
	template string
	data     any
	// status is 0 for 200. A form that comes back with its faults has 422.
	status int
	// next is the view that the page goes on to, such as "#/tasks"; then the template may be empty.
	next string
}

// New returns the page of a client. The caller must call [Server.Close].
func New(c *client.Client, guard *Guard) (*Server, error) {
	w, err := readWords()
	if err != nil {
		return nil, err
	}
	html, err := templates(w)
	if err != nil {
		return nil, err
	}
	s := &Server{client: c, guard: guard, words: w, html: html, tasks: c, units: admin.New(c)}
	if s.heart.anonymous, err = c.WithIdentity(nil); err != nil {
		return nil, err
	}
	s.gateway = sync.OnceValue(func() *gateway.Gateway {
		g, _ := gateway.New(s.client, gateway.Options{ // they are valid
			Budget: gateway.Unlimited,
			Open: client.OpenOptions{
				Outsource: s.outsource, NoLongBlocks: s.noLongBlocks, LimitKeyUse: s.limitKeyUse,
				Garbled: s.garbled, Signers: s.signers,
			},
		})
		return g
	})
	s.library.shelf, s.drafts = &librarian{Client: c, gateway: s.gateway}, newDraftPage(admin.New(c))
	s.keys.pins, s.keys.work = c, keybackup.Work
	s.brains = brainReader{s}
	s.chat = chatPage{open: s.openChat, conversations: make(map[string]*conversation)}
	s.life, s.end = context.WithCancel(context.Background())
	mux := http.NewServeMux()
	for path, kind := range map[string]string{
		"/{$}": "text/html", "/app.js": "text/javascript", "/ask.js": "text/javascript",
		"/chat.js": "text/javascript", "/library.js": "text/javascript", "/style.css": "text/css",
		"/icon.svg": "image/svg+xml",
	} {
		body, err := static(path)
		if err != nil {
			return nil, err
		}
		mux.HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind+"; charset=utf-8")
			_, _ = w.Write(body)
		})
	}
	mux.HandleFunc("POST /enter", s.enter)
	mux.HandleFunc("POST /prove", s.prove)
	mux.HandleFunc("GET /view/bar", guard.private(s.page(s.bar)))
	mux.HandleFunc("GET /jobs/{id}", guard.private(s.followJob))
	mux.HandleFunc("DELETE /jobs/{id}", guard.private(s.stopJob))
	for _, part := range s.sections() {
		mux.HandleFunc("GET /view/"+part.name, guard.private(s.page(part.show)))
		for path, call := range part.calls {
			mux.HandleFunc(path, guard.private(s.page(call)))
		}
		for path, call := range part.raw {
			mux.HandleFunc(path, guard.private(call))
		}
	}
	s.mux = guard.around(mux)
	return s, nil
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.mux.ServeHTTP(w, r) }

// Close removes uploaded documents, cancels a chat answer that is being computed, and asks the
// nodes to book the work.
func (s *Server) Close() error {
	s.drafts.close()
	s.end()
	s.heart.anonymous.Close()
	return s.gateway().ChatSlot().Close(context.Background())
}

// Idle returns the time since the page was last used, or 0 if a job is running or unseen.
func (s *Server) Idle() time.Duration {
	if s.jobs.open() {
		s.guard.touch()
	}
	return s.guard.Idle()
}

// static returns one of the files that are the same for everybody, and that hold nothing private.
// The style is made of those of the pages.
func static(path string) ([]byte, error) {
	pattern := "files/shell" + path
	switch path {
	case "/{$}":
		pattern = "files/shell/index.html"
	case "/style.css":
		pattern = "files/style/*.css"
	}
	names, err := fs.Glob(files, pattern)
	if err != nil {
		return nil, fmt.Errorf("list the files of the page: %w", err)
	}
	var all []byte
	for _, name := range names {
		raw, err := files.ReadFile(name)
		if err != nil {
			return nil, fmt.Errorf("read the files of the page: %w", err)
		}
		all = append(all, raw...)
	}
	return all, nil
}

// enter changes the code of a link for a key, once.
func (s *Server) enter(w http.ResponseWriter, r *http.Request) {
	b, ok := s.guard.enter(r.Header.Get("Cerberus-Code"))
	if !ok {
		http.Error(w, "This link has been used or has expired.", http.StatusUnauthorized)
		return
	}
	writeJSON(w, map[string]string{"id": b.id, "key": b.key})
}

// prove shows a browser that this is the program which let it in.
func (s *Server) prove(w http.ResponseWriter, r *http.Request) {
	nonce := r.Header.Get("Cerberus-Nonce")
	proof, ok := s.guard.prove(r.Header.Get("Cerberus-Browser"), nonce)
	if !ok || nonce == "" || len(nonce) > nonceBytesMax {
		http.Error(w, "This browser has no key.", http.StatusUnauthorized)
		return
	}
	writeJSON(w, map[string]string{"proof": proof})
}

func writeJSON(w http.ResponseWriter, v map[string]string) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(v) //nolint:errchkjson // a browser that is gone needs no answer
}

// page renders a handler's result or error.
func (s *Server) page(h handler) http.HandlerFunc { return s.limitedPage(bodyBytesMax, h) }

// limitedPage is page for requests of at most limit bytes.
func (s *Server) limitedPage(limit int64, h handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		r.Body = http.MaxBytesReader(w, r.Body, limit)
		if r.Method == http.MethodGet { // slower work runs as a job
			ctx, stop := context.WithTimeout(r.Context(), viewLife)
			defer stop()
			r = r.WithContext(ctx)
		}
		v := &visit{r, language(r)}
		p, err := h(v)
		if err != nil {
			p = part{template: "trouble", data: s.explain(v.lang, err)}
		}
		if p.next != "" {
			w.Header().Set("Cerberus-Next", p.next)
		}
		body, err := s.render(v.lang, p.template, p.data)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.WriteHeader(max(p.status, http.StatusOK))
		_, _ = w.Write(body)
	}
}

func (s *Server) render(lang, name string, data any) ([]byte, error) {
	if name == "" {
		return nil, nil
	}
	var b bytes.Buffer
	if err := s.html[lang].ExecuteTemplate(&b, name, data); err != nil {
		return nil, fmt.Errorf("render %s: %w", name, err)
	}
	return b.Bytes(), nil
}
