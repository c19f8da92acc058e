package hub

import (
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

type failure struct {
	setUp func(*server)
	cause error
	text  string
}

func serving(suffix string, handler http.HandlerFunc) func(*server) {
	return func(s *server) { s.serve[suffix] = handler }
}

func listing(field string, value any) func(*server) {
	return func(s *server) { s.edit = func(entry map[string]any) { entry[field] = value } }
}

func indexing(name string) func(*server) {
	return func(s *server) { shard(s, `{"weight_map":{"x":"`+name+`"}}`); s.files[name] = "x" }
}

func checkFailures(t *testing.T, failures map[string]failure) {
	for name, test := range failures {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			test.setUp(s)
			_, err := Fetch(t.Context(), model, s.opts)
			if !errors.Is(err, test.cause) || !strings.Contains(err.Error(), test.text) {
				t.Errorf("got %v, want %v with %q", err, test.cause, test.text)
			}
			for _, path := range []string{"revisions", commit + "/" + weightsFile} {
				if _, err := os.Stat(filepath.Join(s.opts.CacheDir, model, path)); err == nil {
					t.Errorf("the cache has %s", path)
				}
			}
		})
	}
}

func TestRefusals(t *testing.T) {
	checkFailures(t, map[string]failure{
		"no model":     {serving("/main", status(404, "")), ErrNotFound, "check the name"},
		"hidden model": {serving("/main", status(401, "")), ErrNotFound, "set HF_TOKEN"},
		"no revision":  {serving("/main", status(404, "RevisionNotFound")), ErrNotFound, "revision"},
		"gated":        {serving(configFile, status(401, "GatedRepo")), ErrDenied, "accept its terms"},
		"masked":       {listing("lfs", map[string]any{"oid": "****"}), ErrDenied, "gated"},
		"wrong token": {
			func(s *server) { s.opts.Token, s.serve["/main"] = "x", status(401, "") },
			ErrDenied, "HF_TOKEN is valid",
		},
		"no config": {func(s *server) { delete(s.files, configFile) }, ErrNotFound, configFile},
		"only a pickle": {
			func(s *server) { delete(s.files, weightsFile); s.files["pytorch_model.bin"] = "x" },
			ErrNoWeights, "convert",
		},
		"large model": {func(s *server) { s.opts.BytesMax = 1000 }, ErrTooLarge, "limit is 1000"},
		"outage":      {serving(weightsFile, status(502, "")), ErrNetwork, "status 502"},
		"no progress": {serving(weightsFile, body("012")), ErrNetwork, "after 3 of 100000 bytes"},
	})
}

func TestHostileHub(t *testing.T) {
	endless := func(w http.ResponseWriter, _ *http.Request) {
		for range 2 * responseBytesMax / len(weights) {
			io.WriteString(w, weights)
		}
	}
	pages := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Link", `<?again>; rel="next"`)
		io.WriteString(w, "[]")
	}
	loop := http.RedirectHandler("/main", http.StatusFound).ServeHTTP
	checkFailures(t, map[string]failure{
		"changed weights":   {serving(weightsFile, body("x"+weights[1:])), ErrCorrupt, weightsFile},
		"changed config":    {serving(configFile, body("[]")), ErrCorrupt, configFile},
		"path as commit":    {func(s *server) { s.info["sha"] = "../../x" }, ErrResponse, "commit"},
		"path as shard":     {indexing("../x.safetensors"), ErrNoWeights, "../x.safetensors"},
		"pickle as shard":   {indexing("x.bin"), ErrNoWeights, "x.bin"},
		"empty index":       {func(s *server) { shard(s, "{}") }, ErrNoWeights, "shards"},
		"no hash":           {listing("oid", ""), ErrResponse, "hash"},
		"negative size":     {listing("size", -1), ErrResponse, "-1 bytes"},
		"large config":      {listing("size", smallBytesMax+1), ErrTooLarge, configFile},
		"a web page":        {serving("/main", body("<html>")), ErrResponse, "JSON"},
		"endless response":  {serving("/main", endless), ErrResponse, "MiB"},
		"endless pages":     {serving(commit, pages), ErrResponse, "pages"},
		"endless redirects": {serving("/main", loop), ErrResponse, "redirects"},
	})
}

func TestNothingIsWrittenBeyondTheListedSize(t *testing.T) {
	s := newServer(t)
	s.serve[weightsFile] = body(weights + weights)
	s.opts.Progress = func(done, total int64) {
		if done > total {
			t.Errorf("%d of %d bytes were written", done, total)
		}
	}
	if _, err := Fetch(t.Context(), model, s.opts); !errors.Is(err, ErrCorrupt) {
		t.Errorf("got %v, want ErrCorrupt", err)
	}
}

func TestHubCannotReplaceARequestedCommit(t *testing.T) {
	s := newServer(t)
	_, err := Fetch(t.Context(), model+"@"+strings.Repeat("d", 40), s.opts)
	if !errors.Is(err, ErrResponse) {
		t.Errorf("got %v, want ErrResponse", err)
	}
}

func TestFullDisk(t *testing.T) {
	s := newServer(t)
	// The callback stands in for a write, since no portable file fails in this way.
	s.opts.Announce = func(Snapshot) error { return &os.PathError{Op: "write", Err: syscall.ENOSPC} }
	_, err := Fetch(t.Context(), model, s.opts)
	if !errors.Is(err, ErrDiskFull) || !strings.Contains(err.Error(), s.opts.CacheDir) {
		t.Errorf("got %v, want ErrDiskFull with the directory", err)
	}
}

func TestInvalidOptions(t *testing.T) {
	for _, opts := range []Options{
		{Endpoint: "127.0.0.1:1"}, {Endpoint: "http://me:secret@127.0.0.1:1"}, {Token: "secret\r\nX: y"},
	} {
		_, err := newClient(opts)
		if err == nil || !strings.Contains(err.Error(), "HF_") || strings.Contains(err.Error(), "secret") {
			t.Errorf("%+v: got %v", opts, err)
		}
	}
}

// replies answers the request for a revision and for a listing from memory.
type replies struct{ info, listing string }

func (r replies) RoundTrip(request *http.Request) (*http.Response, error) {
	content := r.listing
	if strings.Contains(request.URL.Path, "/revision/") {
		content = r.info
	}
	body := io.NopCloser(strings.NewReader(content))
	return &http.Response{StatusCode: http.StatusOK, Body: body, Request: request}, nil
}

func FuzzResolve(f *testing.F) {
	entry := `{"type":"file","size":2,"oid":"` + commit + `","path":`
	f.Add(`{"sha":"`+commit+`","tags":["license:mit"]}`,
		`[`+entry+`"config.json"},`+entry+`"model.safetensors"}]`)
	f.Fuzz(func(t *testing.T, info, listing string) {
		c, _ := newClient(Options{Endpoint: "http://127.0.0.1:1", Transport: replies{info, listing}, retryDelay: 1})
		call := &fetch{client: c, cache: cache(t.TempDir()), repository: model}
		r, err := call.resolve(t.Context(), "main")
		if err != nil {
			return
		}
		for _, file := range r.Files {
			if !filepath.IsLocal(r.Commit) || !filepath.IsLocal(file.Path) || file.Size < 0 {
				t.Fatalf("%+v of %q would be downloaded", file, r.Commit)
			}
		}
	})
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestFailFast(t *testing.T) {
	for name, fail := range map[string]func(*http.Request) error{
		"refused": func(*http.Request) error { return syscall.ECONNREFUSED },
		"silent":  func(r *http.Request) error { <-r.Context().Done(); return r.Context().Err() },
	} {
		s, requests := newServer(t), 0
		s.opts.FailFast, s.opts.firstTimeout = true, time.Millisecond
		s.opts.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
			requests++
			return nil, fail(r)
		})
		if _, err := Fetch(t.Context(), "a/b", s.opts); !errors.Is(err, ErrOffline) || requests != 1 {
			t.Errorf("%s: got %v after %d requests, want ErrOffline after one", name, err, requests)
		}
	}
}

// Once the hub has answered, a failure is no reason to do without the model.
func TestFailFastRetriesAfterAResponse(t *testing.T) {
	s, requests := newServer(t), 0
	s.opts.FailFast, s.opts.firstTimeout = true, time.Hour
	s.opts.Transport = roundTripper(func(r *http.Request) (*http.Response, error) {
		if requests++; requests == 2 {
			return nil, syscall.ECONNRESET
		}
		return http.DefaultTransport.RoundTrip(r)
	})
	s.fetch(t, model)
}

func TestOfflineUsesOnlyTheCache(t *testing.T) {
	s := newServer(t)
	offline := s.opts
	offline.Offline = true
	_, err := Fetch(t.Context(), model, offline)
	if !errors.Is(err, ErrOffline) || len(s.asked("")) > 0 {
		t.Errorf("got %v after the requests %q", err, s.asked(""))
	}
	want := s.fetch(t, model)
	if got, err := Fetch(t.Context(), model, offline); err != nil || got != want {
		t.Errorf("got %v and %v, want %v", got, err, want)
	}
}

func TestRateLimit(t *testing.T) {
	for limit, want := range map[string]time.Duration{
		`"api";r=0;t=55`:                     55 * time.Second,
		`"pages";r=9;t=1, "api"; r=0; t=200`: 200 * time.Second,
		`"api";r=0;t=99999999999999999999`:   300 * time.Second,
		"":                                   20 * time.Second,
	} {
		synctest.Test(t, func(t *testing.T) {
			start, said := time.Now(), ""
			_, err := Fetch(t.Context(), model, Options{
				CacheDir: t.TempDir(), Notice: func(s string) { said = s },
				Transport: roundTripper(func(r *http.Request) (*http.Response, error) {
					return &http.Response{
						StatusCode: http.StatusTooManyRequests, Request: r, Body: http.NoBody,
						Header: http.Header{"Ratelimit": {limit}, "Retry-After": {"20"}},
					}, nil
				}),
			})
			got := time.Since(start) / (attemptsMax - 1)
			if got != want || !strings.Contains(said, want.String()) {
				t.Errorf("%s: waited %v and said %q, want %v", limit, got, said, want)
			}
			if !errors.Is(err, errRateLimit) || !strings.Contains(err.Error(), "HF_TOKEN") {
				t.Errorf("%s: error %v", limit, err)
			}
		})
	}
}
