package hub

import (
	"crypto/sha1"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

const model = "otter/tiny"

var (
	commit  = strings.Repeat("c0", 20)
	weights = strings.Repeat("0123456789", 10_000)
)

// A server imitates the hub for one model.
type server struct {
	*httptest.Server
	opts Options

	mu    sync.Mutex
	files map[string]string
	info  map[string]any
	// edit changes an entry of the listing.
	edit func(entry map[string]any)
	// serve replaces the handler for the paths that end in its keys.
	serve    map[string]http.HandlerFunc
	requests []string // each one's path and range
}

func newServer(t *testing.T) *server {
	s := &server{
		files: map[string]string{configFile: "{}", "1_Pooling/config.json": "", weightsFile: weights},
		info:  map[string]any{"sha": commit, "cardData": map[string]any{"license": "mit"}},
		edit:  func(map[string]any) {},
		serve: map[string]http.HandlerFunc{},
	}
	s.Server = httptest.NewServer(s)
	t.Cleanup(s.Close)
	s.opts = Options{CacheDir: t.TempDir(), Endpoint: s.URL + "/", retryDelay: time.Microsecond}
	return s
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.requests = append(s.requests, strings.TrimSpace(r.URL.EscapedPath()+" "+r.Header.Get("Range")))
	s.mu.Unlock()
	for suffix, handler := range s.serve {
		if strings.HasSuffix(r.URL.Path, suffix) {
			handler(w, r)
			return
		}
	}
	s.answer(w, r)
}

// answer responds as the hub does.
func (s *server) answer(w http.ResponseWriter, r *http.Request) {
	content, isFile := s.files[strings.TrimPrefix(r.URL.Path, "/"+model+"/resolve/"+commit+"/")]
	switch {
	case strings.HasPrefix(r.URL.Path, "/api/models/"+model+"/revision/"):
		writeJSON(w, s.info)
	case r.URL.Path == "/api/models/"+model+"/tree/"+commit:
		s.list(w, r)
	case isFile:
		http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
	default:
		http.NotFound(w, r)
	}
}

// list writes one file on each page.
func (s *server) list(w http.ResponseWriter, r *http.Request) {
	page, _ := strconv.Atoi(r.FormValue("cursor"))
	if page+1 < len(s.files) {
		w.Header().Set("Link", fmt.Sprintf(`<http://127.0.0.1:1/x?cursor=%d>; rel="next"`, page+1))
	}
	path := slices.Sorted(maps.Keys(s.files))[page]
	content := s.files[path]
	blob := sha1.Sum(fmt.Appendf(nil, "blob %d\x00%s", len(content), content))
	entry := map[string]any{
		"type": "file", "path": path, "size": len(content), "oid": hex.EncodeToString(blob[:]),
	}
	if strings.HasSuffix(path, ".safetensors") {
		entry["oid"] = strings.Repeat("0", 40)
		entry["lfs"] = map[string]any{"oid": fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
	}
	s.edit(entry)
	writeJSON(w, []any{entry})
}

func writeJSON(w http.ResponseWriter, v any) {
	if err := json.NewEncoder(w).Encode(v); err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// asked returns the requests so far that contain part.
func (s *server) asked(part string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.requests), func(r string) bool {
		return !strings.Contains(r, part)
	})
}

func (s *server) fetch(t *testing.T, name string) Snapshot {
	t.Helper()
	snapshot, err := Fetch(t.Context(), name, s.opts)
	if err != nil {
		t.Fatal(err)
	}
	return snapshot
}

// checkFiles fails unless dir holds exactly the given files.
func checkFiles(t *testing.T, dir string, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(os.DirFS(dir), path)
		got[path] = string(data)
		return err
	})
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("the snapshot has %.20q (%v), want %.20q", got, err, want)
	}
}

func status(code int, errorCode string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("X-Error-Code", errorCode)
		w.WriteHeader(code)
	}
}

func body(content string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte(content)) }
}

// inTurn uses each handler for one request, and the last one for all later requests.
func inTurn(handlers ...http.HandlerFunc) http.HandlerFunc {
	var calls atomic.Int64
	return func(w http.ResponseWriter, r *http.Request) {
		handlers[min(int(calls.Add(1)), len(handlers))-1](w, r)
	}
}

// cut sends the weights from the requested offset on, but drops the connection after count bytes.
func cut(count int) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		offset := 0
		if _, err := fmt.Sscanf(r.Header.Get("Range"), "bytes=%d-", &offset); err == nil {
			w.Header().Set("Content-Range",
				fmt.Sprintf("bytes %d-%d/%d", offset, len(weights)-1, len(weights)))
		}
		w.Header().Set("Content-Length", strconv.Itoa(len(weights)-offset))
		if offset > 0 {
			w.WriteHeader(http.StatusPartialContent)
		}
		w.Write([]byte(weights[offset:min(offset+count, len(weights))]))
	}
}
