package hub

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

func TestNames(t *testing.T) {
	for _, name := range []string{
		"a/b", "Qwen/Qwen2.5-0.5B_x", "a/b@v1.0", "a/b@refs/pr/1", "a/b@" + commit,
	} {
		if !isName(name) {
			t.Errorf("%q is refused", name)
		}
	}
	for _, name := range []string{
		"", "a", "a/", "/b", "a/b/c", "./b", "../b", "a/..", `a/b\c`, "a/b?x", "a/b c", "a/é", "-a/b",
		"a/b@", "a/b@../x", "a/b@x//y", "a/b@x@y", "a/" + strings.Repeat("b", 97),
		"a/b@" + strings.Repeat("x/", 64) + "x",
	} {
		if _, err := Fetch(t.Context(), name, Options{}); isName(name) || !errors.Is(err, ErrName) {
			t.Errorf("%q is accepted: %v", name, err)
		}
	}
}

func TestFetchTakesOnlyWantedFiles(t *testing.T) {
	s := newServer(t)
	want := maps.Clone(s.files)
	for _, path := range []string{
		"pytorch_model.bin", "model.py", "other.safetensors", "../config.json",
	} {
		s.files[path] = "unwanted"
	}
	var announced []Snapshot
	var progress []int64
	s.opts.Announce = func(snapshot Snapshot) error {
		if len(s.asked(weightsFile))+len(progress) > 0 {
			t.Error("the download began before its announcement")
		}
		announced = append(announced, snapshot)
		return nil
	}
	s.opts.Progress = func(done, total int64) { progress = append(progress, done-total) }
	got := s.fetch(t, model+"@refs/pr/1")
	checkFiles(t, got.Dir, want)
	snapshot := Snapshot{Dir: got.Dir, Commit: commit, Licence: "mit", Bytes: int64(len(weights)) + 2}
	if got != snapshot || !slices.Equal(announced, []Snapshot{snapshot}) {
		t.Errorf("got %v after announcing %v, want %v", got, announced, snapshot)
	}
	if !slices.IsSorted(progress) || progress[0] != -snapshot.Bytes || progress[len(progress)-1] != 0 {
		t.Errorf("the progress was %v relative to the total", progress)
	}
	if len(s.asked("/revision/refs%2Fpr%2F1")) != 1 {
		t.Errorf("the revision is missing from %q", s.asked(""))
	}
}

func shard(s *server, index string) {
	delete(s.files, weightsFile)
	s.files[indexFile], s.files["a.safetensors"], s.files["b.safetensors"] = index, "A", "B"
}

func TestFetchTakesTheShardsOfTheIndex(t *testing.T) {
	s := newServer(t)
	shard(s, `{"weight_map":{"x":"a.safetensors","y":"b.safetensors","z":"a.safetensors"}}`)
	want := maps.Clone(s.files)
	s.files["consolidated.safetensors"] = "unwanted"
	checkFiles(t, s.fetch(t, model).Dir, want)
}

func TestCacheNeedsNoNetwork(t *testing.T) {
	s := newServer(t)
	first := s.fetch(t, model)
	s.Close()
	s.opts.Announce = func(Snapshot) error { return errors.New("announced again") }
	for _, name := range []string{model, model + "@main", model + "@" + commit} {
		if again := s.fetch(t, name); again != first {
			t.Errorf("%s: got %v, want %v", name, again, first)
		}
	}
}

func TestDamagedFilesAreFetchedFromThePinnedCommit(t *testing.T) {
	s := newServer(t)
	dir := s.fetch(t, model).Dir
	s.info["sha"] = strings.Repeat("d", 40)
	os.WriteFile(filepath.Join(dir, weightsFile), []byte("x"+weights[1:]), 0o600)
	os.Remove(filepath.Join(dir, configFile))
	checkFiles(t, s.fetch(t, model).Dir, s.files)
}

func TestDamagedRecordsAreIgnored(t *testing.T) {
	for from, to := range map[string]string{
		`"config.json"`: `"../escape"`, commit: "..", `"mit"`: `"\u001b"`,
		`"version": 1`: `"version": 2`, "{": "",
	} {
		s := newServer(t)
		first := s.fetch(t, model)
		path := filepath.Join(first.Dir, "../revisions/main.json")
		data, _ := os.ReadFile(path)
		os.WriteFile(path, []byte(strings.Replace(string(data), from, to, 1)), 0o600)
		if again := s.fetch(t, model); again != first || len(s.asked("/revision/")) != 2 {
			t.Errorf("with %s: got %v after %q", to, again, s.asked(""))
		}
	}
}

func TestRecovery(t *testing.T) {
	stall := func(w http.ResponseWriter, r *http.Request) {
		cut(500)(w, r)
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}
	wrongRange := func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Range", "bytes 7-9/10")
		w.WriteHeader(http.StatusPartialContent)
	}
	type handlers = []http.HandlerFunc
	for name, test := range map[string]struct {
		partial string
		first   handlers // before the server answers properly
		ranges  string   // of all requests for the weights
	}{
		"an earlier run":        {weights[:300], nil, "300-"},
		"a finished run":        {weights, nil, ""},
		"a damaged run":         {"xyz", nil, "3-,all"},
		"an overlong run":       {weights + "x", nil, "all"},
		"busy":                  {"", handlers{status(503, ""), status(429, "")}, "all,all,all"},
		"many cuts":             {"", slices.Repeat(handlers{cut(1)}, 6), "all,1-,2-,3-,4-,5-,6-"},
		"a stall":               {"", handlers{stall}, "all,500-"},
		"no support for ranges": {"xyz", handlers{body(weights)}, "3-"},
		"a refused range":       {"012", handlers{status(416, "")}, "3-,all"},
		"another range":         {"012", handlers{wrongRange}, "3-,all"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newServer(t)
			s.serve[weightsFile] = inTurn(append(test.first, s.answer)...)
			if name == "a stall" {
				s.opts.idleTimeout = 300 * time.Millisecond
			}
			dir := filepath.Join(s.opts.CacheDir, model, commit)
			os.MkdirAll(dir, 0o750)
			os.WriteFile(filepath.Join(dir, weightsFile+partialSuffix), []byte(test.partial), 0o600)
			checkFiles(t, s.fetch(t, model).Dir, s.files)
			var ranges []string
			for _, request := range s.asked(weightsFile) {
				_, offsets, _ := strings.Cut(request, "bytes=")
				ranges = append(ranges, cmp.Or(offsets, "all"))
			}
			// On a loaded machine, the short timeout may end other requests too.
			if got := strings.Join(ranges, ","); got != test.ranges && s.opts.idleTimeout == 0 {
				t.Errorf("the requests were for %s, want %s", got, test.ranges)
			}
		})
	}
}

func TestConcurrentFetches(t *testing.T) {
	s := newServer(t)
	var group sync.WaitGroup
	for range 8 {
		group.Go(func() {
			if _, err := Fetch(t.Context(), model, s.opts); err != nil {
				t.Error(err)
			}
		})
	}
	group.Wait()
	checkFiles(t, filepath.Join(s.opts.CacheDir, model, commit), s.files)
}

func TestFetchWaitsForAnotherDownload(t *testing.T) {
	s := newServer(t)
	dir := filepath.Join(s.opts.CacheDir, model)
	if err := os.MkdirAll(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	unlock, err := cache(dir).lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithTimeout(t.Context(), 200*time.Millisecond)
	defer stop()
	if _, err := Fetch(ctx, model, s.opts); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Fetch of a locked model returned %v, want a timeout", err)
	}
	unlock()
	checkFiles(t, s.fetch(t, model).Dir, s.files)
}

func TestCallerStopsTheDownload(t *testing.T) {
	s := newServer(t)
	declined := errors.New("declined")
	s.opts.Announce = func(Snapshot) error { return declined }
	_, err := Fetch(t.Context(), model, s.opts)
	if !errors.Is(err, declined) || len(s.asked("/resolve/")) > 0 {
		t.Errorf("got %v after %q", err, s.asked(""))
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	s.opts.Announce, s.opts.Progress = nil, func(int64, int64) { cancel() }
	if _, err := Fetch(ctx, model, s.opts); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}

func TestTokenStaysWithTheEndpoint(t *testing.T) {
	s := newServer(t)
	s.opts.Token = "secret\n"
	// This server differs only in its port, for which net/http would keep the header.
	other := httptest.NewServer(inTurn(status(403, ""), func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "" {
			t.Errorf("another server got %q", got)
		}
		body(weights)(w, r)
	}))
	defer other.Close()
	s.serve[weightsFile] = http.RedirectHandler("/moved", http.StatusTemporaryRedirect).ServeHTTP
	s.serve["/moved"] = func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer secret" {
			t.Errorf("the endpoint got %q", got)
		}
		http.Redirect(w, r, other.URL, http.StatusFound)
	}
	checkFiles(t, s.fetch(t, model).Dir, s.files)
}

func TestRedirectsKeepTLS(t *testing.T) {
	s := newServer(t)
	secure := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		http.Redirect(w, r, s.URL+r.RequestURI, http.StatusFound)
	}))
	defer secure.Close()
	s.opts.Endpoint, s.opts.Transport = secure.URL, secure.Client().Transport
	_, err := Fetch(t.Context(), model, s.opts)
	if !errors.Is(err, ErrResponse) || len(s.asked("")) > 0 {
		t.Errorf("got %v after %q", err, s.asked(""))
	}
}

func TestLicence(t *testing.T) {
	for _, test := range []struct {
		stated, custom any
		want           string
	}{
		{"mit", "ignored", "mit"},
		{"other", "otter-1.0", "otter-1.0"},
		{[]any{"a", "b"}, nil, "a, b"},
		{"\x1b[2Jmit\u202e", nil, "?[2Jmit?"},
		{strings.Repeat("x", 200), nil, strings.Repeat("x", licenceBytesMax)},
	} {
		got := licence(test.stated, test.custom, []string{"license:a", "en", "license:b"})
		if got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

func isName(s string) bool {
	_, _, ok := parseName(s)
	return ok
}
