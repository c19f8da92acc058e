package gateway_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	"github.com/cerberus-host/cerberus/cmd/internal/table/job"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// cachedRow has the fields of a [gateway.Row] that the tests compare.
type cachedRow struct {
	Index   int    `json:"index"`
	Line    int    `json:"line"`
	Version string `json:"version"`
	Answer  struct {
		Label string  `json:"label"`
		Z     float64 `json:"z"`
	} `json:"answer"`
}

func (r *rig) cachedRows(sheet *gateway.CachedSheet) []cachedRow {
	r.tb.Helper()
	text, err := json.Marshal(sheet)
	r.check(err)

	var decoded struct {
		Rows []cachedRow `json:"rows"`
	}
	r.check(json.Unmarshal(text, &decoded))
	return decoded.Rows
}

func TestCacheContinuesASealedTable(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	b := blindtest.New(t)
	terms := r.terms(2)
	terms.Name = "risk"
	_, err := publish.New(r.admin).PublishSealedBrain(t.Context(), b.Module, b.Model, terms)
	r.check(err)

	cache := gateway.Cache{Dir: t.TempDir(), OnWait: func() {}}
	g := r.gateway(gateway.Options{Budget: "1"})
	rows := gateway.Table{Name: "risk", Data: []byte("x\n1\nmuch\n0.1\n1\n")}
	sheet, err := g.CachedRows(t.Context(), rows, cache)
	wantCode(t, err, client.ProblemNotAsked)
	if len(sheet.Rows) != 3 {
		t.Fatalf("within a quota of 2: %s", sheet.Rows)
	}

	// Two callers continue at once. One of them asks about the last row.
	_, err = publish.New(r.admin).SetSeal(t.Context(), "risk", r.terms(10))
	r.check(err)
	var sheets [2]*gateway.CachedSheet
	var errs [2]error
	var callers sync.WaitGroup
	for i := range sheets {
		callers.Go(func() { sheets[i], errs[i] = g.CachedRows(t.Context(), rows, cache) })
	}
	callers.Wait()

	for i, sheet := range sheets {
		r.check(errs[i])
		got := r.cachedRows(sheet)
		if len(got) != 4 || sheet.Refused != 1 || got[3].Index != 3 || got[3].Line != 5 ||
			got[3].Answer.Label != "yes" || got[1].Answer.Label != "" {
			t.Errorf("caller %d got %+v, with %d refused", i, got, sheet.Refused)
		}
	}
	if cached := sheets[0].Cached + sheets[1].Cached; cached != 3+4 {
		t.Errorf("%d rows came from the cache, want 3 and 4", cached)
	}
	r.wantSpent(g, "0.15")

	files, err := filepath.Glob(filepath.Join(cache.Dir, "*"))
	r.check(err)
	info, err := os.Stat(files[0])
	r.check(err)
	if want := 41 + 4096 + 4*job.RowBytes(b.Manifest.Answer, 0); info.Size() != int64(want) {
		t.Errorf("the file has %d bytes, want %d", info.Size(), want)
	}

	r.check(os.Truncate(files[0], 100))
	sheet, err = g.CachedRows(t.Context(), rows, cache)
	if e := wantCode(t, err, gateway.CodeCacheDamaged); sheet != nil || e.Values["file"] != files[0] {
		t.Errorf("with a damaged file: %+v, %+v", sheet, e)
	}
	r.wantSpent(g, "0.15")
}

func TestCacheServesOnlyTheSameJob(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	cache := gateway.Cache{Dir: t.TempDir()}
	g := r.gateway(gateway.Options{Budget: "1", Open: client.OpenOptions{AcceptNew: true}})
	ask := func(step string, rows gateway.Table, cached int, version string, z float64) {
		t.Helper()
		sheet, err := g.CachedRows(t.Context(), rows, cache)
		r.check(err)
		got := r.cachedRows(sheet)[0]
		if sheet.Cached != cached || got.Version != version || math.Abs(got.Answer.Z-z) > 0.1 {
			t.Errorf("%s: got %+v, and %d rows from the cache", step, got, sheet.Cached)
		}
	}

	rows := gateway.Table{Name: "squares", Data: []byte("a,b\nx,xyz\n")}
	rows.Options.Columns = map[string]string{"text": "a"}
	ask("first call", rows, 0, "1", 1)
	ask("second call", rows, 1, "1", 1)

	rows.Options.Columns = map[string]string{"text": "b"}
	ask("another column", rows, 0, "1", 9)

	rows.Data = []byte("a,b\nx,xy\n")
	ask("another row", rows, 0, "1", 4)

	r.install(1, squares(t, "2"), nil)
	ask("another version", rows, 0, "2", 4)
	r.wantSpent(g, "0.2")
}

// Releases up to 0.8.0 stored unchecked answers under the name of the default mode.
func TestCacheWarnsOfUncheckedRows(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	g := r.gateway(gateway.Options{Budget: "1"})
	rows := gateway.Table{Name: "squares", Data: []byte("text\nab\n")}
	cache := gateway.Cache{Dir: t.TempDir(), OnWait: func() {}}

	_, err := g.CachedRows(t.Context(), rows, cache)
	r.check(err)
	sheet, err := g.CachedRows(t.Context(), rows, cache)
	r.check(err)
	if sheet.Cached != 1 || len(sheet.Warnings) > 0 {
		t.Fatalf("checked rows: %d are cached, with the warnings %q", sheet.Cached, sheet.Warnings)
	}

	files, err := filepath.Glob(filepath.Join(cache.Dir, "*.scores"))
	r.check(err)
	r.check(os.Remove(files[0]))
	name, err := hex.DecodeString(strings.TrimSuffix(filepath.Base(files[0]), ".scores"))
	r.check(err)

	entry, err := job.KeysOf(r.user).Open(t.Context(), cache.Dir, job.Name(name), cache.OnWait)
	r.check(err)
	entry.RowBytes = 1 << 10
	unchecked := bytes.ReplaceAll(sheet.Rows[0], []byte(`"rerun"`), []byte(`"none"`))
	r.check(entry.Append(job.Result{Rows: []json.RawMessage{unchecked}}))
	r.check(entry.Finish())
	entry.Close()

	sheet, err = g.CachedRows(t.Context(), rows, cache)
	r.check(err)
	if sheet.Cached != 1 || !strings.Contains(strings.Join(sheet.Warnings, ""), "without a proof") {
		t.Errorf("unchecked rows: %d are cached, with the warnings %q", sheet.Cached, sheet.Warnings)
	}
}
