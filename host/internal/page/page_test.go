package page_test

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host/internal/page"
	"github.com/cerberus-host/cerberus/internal/goldentest"
)

// noon is the moment of every test.
var noon = time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)

func atNoon() time.Time { return noon }

// source is a cluster that changes when the test says so.
type source struct {
	status page.Status
	err    error
	calls  int
}

func (s *source) Status(context.Context) (page.Status, error) {
	s.calls++
	return s.status, s.err
}

func newPage(t testing.TB, s *source, now func() time.Time) *page.Page {
	t.Helper()
	p, err := page.New(s, now, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func get(p *page.Page, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, httptest.NewRequest(http.MethodGet, target, http.NoBody))
	return w
}

func address(i byte) abi.Address {
	d := abi.SumDigest([]byte{i})
	return abi.Address(d[:abi.AddressBytes])
}

// ordinary is a cluster on a usual day.
func ordinary() page.Status {
	s := page.Status{
		Cluster: "8f1c3a5e7d9b2046c8e1f3a5b7d90214",
		Self: page.Self{
			Address: address(1), Version: "0.5.0", Role: "follower", Engine: "lattigo", Applied: 184213,
			BlobBytes: 61 << 30, DiskFreeBytes: 312 << 30, DiskFloorBytes: 512 << 20,
		},
		Nodes: []page.Node{
			{
				Address: address(1), Endpoint: "fra1.example.org:7411", Region: "eu-central",
				Voter: true, Miner: true, Alive: true, SpeedMilli: 9870, Running: 2, Owed: 5,
			},
			{
				Address: address(2), Endpoint: "fra2.example.org:7411", Region: "eu-central",
				Voter: true, Miner: true, Validator: true, Leader: true, Alive: true, SpeedMilli: 10_340,
				Running: 1,
			},
			{
				Address: address(3), Endpoint: "10.4.0.17:7411", Voter: true, Validator: true, Alive: true,
			},
			{
				Address: address(4), Endpoint: "gpu.example.net:7411", Region: "us-east", Miner: true,
				Heard: noon.Add(-11 * time.Minute), SpeedMilli: 211_000,
			},
		},
		Brains: []page.Brain{
			{ID: 2, Name: "medical", Version: "1.2.0", Open: 9, Miners: 3, Validators: 2},
			{
				ID: 1, Name: "sentiment", Version: "2.0.1", Kept: []string{"1.0.0", "2.0.0"}, Open: 31,
				Miners: 3, Validators: 2,
			},
			{ID: 3, Name: "churn"},
		},
		Tasks:        page.Tasks{Queued: 12, Running: 3, Proving: 5, Judging: 20, Ended: 48_211},
		Attestations: page.Attestations{Settled: 47_903, Failed: 3, Mismatches: 1, Late: 17},
	}
	states := []string{"queued", "queued", "running", "done", "done", "cancelled"}
	attests := []string{"none", "not asked for", "none", "pending", "settled", "none"}
	for i := range states {
		s.Tasks.Latest = append(s.Tasks.Latest, page.Task{
			ID: abi.TaskID(abi.SumDigest([]byte{9, byte(i)})), Brain: abi.BrainID(1 + i%2),
			State: states[i], Attestation: attests[i], Submitted: noon.Add(-time.Second << (2 * i)),
		})
	}
	return s
}

// hostile is what others could have put into the log, or a node says about itself.
func hostile() page.Status {
	const script = "<script>alert(1)</script>"
	return page.Status{
		Cluster: `"><img src=x onerror=alert(1)>`,
		Self: page.Self{
			Version: script, Role: "</dd></dl>" + script, Engine: "{{.Cluster}}",
			NotReady: "\x1b[31mred\x00 <b>&amp;", DiskFreeBytes: 1, DiskFloorBytes: 2, BlobBytes: -1,
		},
		Nodes: []page.Node{{
			Endpoint: `javascript:alert(1)//" onmouseover="alert(1)`,
			Region:   "eu\u202e<!--\u2066evil", Heard: noon.Add(time.Hour),
		}},
		Brains: []page.Brain{
			{ID: 1, Name: "</style><style>*{display:none}", Version: strings.Repeat("\u0300W", 5000)},
			{
				ID: 2, Name: "\xff\xfe]]>", Version: "' autofocus onfocus='alert(1)",
				Kept: []string{script},
			},
		},
		Tasks: page.Tasks{Latest: []page.Task{{State: script, Attestation: "<a href=/>"}}},
	}
}

// community is that cluster with units and licences.
func community() page.Status {
	s := ordinary()
	s.Self.Workers = 4
	s.Day = page.Day{
		Tasks: 48_211, Proven: 47_903, Median: 412 * time.Millisecond, P95: 2130 * time.Millisecond,
		Refunds: []page.Refund{{Reason: "no node took the task", Tasks: 12}},
	}
	for i := range s.Brains {
		b := &s.Brains[i]
		b.Owner, b.Day, b.Route, b.Price = address(7), s.Day, "burn", "0.05"
	}
	s.Brains[2].Draining, s.Brains[2].Day, s.Brains[2].Price = true, page.Day{}, ""
	s.Brains = append(s.Brains, page.Brain{
		ID: 17, Owner: address(8), Route: "stake", LockedUntil: noon.AddDate(0, 0, 90),
	})
	s.Nodes[0].Measured = noon.Add(-3 * time.Hour)
	s.Network = &page.Network{
		Preset: "community", Books: []page.Sum{
			{Place: "Spendable", Units: "812345.5"},
			{Place: "Staked for Brains", Units: "100000"},
			{Place: "Issued", Units: "912345.5"},
		},
		Account: address(7), Earned: "1204.35", Held: "31.2", Bond: "20", Needed: "19.5",
		Unpaid: "Its bond is too small for further tasks. Wait until its tasks have finished, " +
			"or increase the bond:",
		Command: "cerberus account bond " + address(1).String() + " UNITS",
	}
	return s
}

// TestPages compares whole pages with what somebody looked at.
func TestPages(t *testing.T) {
	for name, status := range map[string]page.Status{
		"ordinary": ordinary(), "hostile": hostile(), "empty": {}, "community": community(),
	} {
		p := newPage(t, &source{status: status}, atNoon)
		for _, path := range page.Paths() {
			t.Run(name+path, func(t *testing.T) {
				file := filepath.Join("testdata", strings.TrimSuffix(name+"-"+path[1:], "-")+".html")
				_, got, _ := strings.Cut(get(p, path).Body.String(), "</style>")
				goldentest.Equal(t, file, got, "Look at the page in a browser.")
			})
		}
	}
}

// TestNothingOfUnits: a cluster without units shows nothing of them.
func TestNothingOfUnits(t *testing.T) {
	p := newPage(t, &source{status: ordinary()}, atNoon)
	for _, path := range page.Paths() {
		_, body, _ := strings.Cut(get(p, path).Body.String(), "</style>")
		for _, word := range []string{"nits", "rice", "icence", "Bond", "arned"} {
			if strings.Contains(body, word) {
				t.Errorf("%s has the word %q", path, word)
			}
		}
	}
}

// TestTextMakesNoMarkup: hostile names bring no element and no attribute along.
func TestTextMakesNoMarkup(t *testing.T) {
	tags := regexp.MustCompile(`<[^>]*>`)
	count := func(status page.Status) (list []string) {
		p, body := newPage(t, &source{status: status}, atNoon), ""
		for _, path := range page.Paths() {
			_, more, _ := strings.Cut(get(p, path).Body.String(), "</style>")
			body += more
		}
		for _, r := range body {
			if r < ' ' && r != '\n' || r == '\u202e' || r == '\u2066' {
				t.Errorf("the page has the character %U", r)
			}
		}
		return tags.FindAllString(body, -1)
	}
	bad := hostile()
	good := hostile()
	good.Cluster, good.Self.Version, good.Self.Role, good.Self.Engine = "a", "a", "a", "a"
	good.Self.NotReady, good.Nodes[0].Endpoint, good.Nodes[0].Region = "a", "a", "a"
	for i := range good.Brains {
		good.Brains[i].Name, good.Brains[i].Version = "a", "a"
	}
	good.Brains[1].Kept[0] = "a"
	good.Tasks.Latest[0].State, good.Tasks.Latest[0].Attestation = "a", "a"
	if got, want := count(bad), count(good); !slices.Equal(got, want) {
		t.Errorf("hostile names change the markup:\n%q\n%q", got, want)
	}
}

// TestPolicy: the browser is to run nothing, load nothing, and use this one style.
func TestPolicy(t *testing.T) {
	w := get(newPage(t, &source{status: hostile()}, atNoon), "/")
	_, style, _ := strings.Cut(w.Body.String(), "<style>")
	style, _, _ = strings.Cut(style, "</style>")
	sum := sha256.Sum256([]byte(style))
	want := fmt.Sprintf("default-src 'none'; style-src 'sha256-%s'; base-uri 'none'; "+
		"form-action 'none'; frame-ancestors 'none'", base64.StdEncoding.EncodeToString(sum[:]))
	if got := w.Header().Get("Content-Security-Policy"); got != want {
		t.Errorf("the policy is %s\ninstead of    %s", got, want)
	}
	if strings.Contains(style, "url(") || strings.Contains(style, "@import") {
		t.Error("the style loads something")
	}
}

func TestHold(t *testing.T) {
	p := newPage(t, &source{status: ordinary()}, atNoon)
	if got := get(p, "/").Header().Get("Refresh"); got != "10" {
		t.Errorf("the page loads itself after %q seconds", got)
	}
	still := get(p, "/?hold")
	if got := still.Header().Get("Refresh"); got != "" {
		t.Errorf("a page that is held still loads itself after %q seconds", got)
	}
	if !strings.Contains(still.Body.String(), `<a href="/">`) {
		t.Error("there is no way back from a page that is held still")
	}
}

// TestReadersShare: many readers are one reading of the state a second.
func TestReadersShare(t *testing.T) {
	now := noon
	s := &source{status: ordinary()}
	p := newPage(t, s, func() time.Time { return now })
	for range 5 {
		for range 10 {
			get(p, "/")
			get(p, "/?hold")
		}
		now = now.Add(time.Second)
	}
	if s.calls != 5 {
		t.Errorf("%d readings in five seconds", s.calls)
	}
	now = now.Add(-time.Hour)
	if get(p, "/"); s.calls != 6 {
		t.Error("after the clock was set back the page is an old one")
	}
}

// TestStateCannotBeRead: the reader learns nothing of why, and the next page is a new attempt.
func TestStateCannotBeRead(t *testing.T) {
	s := &source{err: errors.New("secret path")}
	p := newPage(t, s, atNoon)
	w := get(p, "/")
	if w.Code != http.StatusServiceUnavailable || strings.Contains(w.Body.String(), "secret") ||
		w.Header().Get("Refresh") == "" {
		t.Errorf("%d %v %s", w.Code, w.Header(), w.Body)
	}
	s.err = nil
	if w = get(p, "/"); w.Code != http.StatusOK {
		t.Errorf("%d after the state can be read again", w.Code)
	}
}

// TestLargeCluster: the page stays small, shows the silent nodes and tells of the others.
func TestLargeCluster(t *testing.T) {
	s := page.Status{}
	for i := range 4096 {
		s.Nodes = append(s.Nodes, page.Node{
			Address: abi.Address{byte(i >> 8), byte(i)}, Alive: i != 4000, Endpoint: fmt.Sprint("n", i),
			Leader: i == 0,
		})
	}
	for i := range abi.BrainsMax {
		s.Brains = append(s.Brains, page.Brain{ID: abi.BrainID(1 + i), Name: "b"})
	}
	s.Tasks.Latest = make([]page.Task, 1000)
	body := get(newPage(t, &source{status: s}, atNoon), "/").Body.String()
	for _, want := range []string{
		"4095 of 4096 alive", ">n4000<", "3896 more are not shown", "824 more are not shown",
	} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if len(body) > 256<<10 {
		t.Errorf("the page has %d bytes", len(body))
	}
}

// A new leader has never heard from its crashed predecessor.
func TestSilentNodes(t *testing.T) {
	for want, heard := range map[string]time.Time{
		">silent<": {}, ">silent for 11 min<": noon.Add(-11 * time.Minute),
	} {
		status := page.Status{Nodes: []page.Node{{Address: address(1), Heard: heard}}}
		got := get(newPage(t, &source{status: status}, atNoon), "/").Body.String()
		if !strings.Contains(got, want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

// Only a leader records that a node is silent, so a node that has lost the others still has them
// as alive in its state.
func TestNoOtherNodeIsAliveWithoutALeader(t *testing.T) {
	status := page.Status{
		Self:  page.Self{Address: address(1)},
		Nodes: []page.Node{{Address: address(1), Alive: true}, {Address: address(2), Alive: true}},
	}

	got := get(newPage(t, &source{status: status}, atNoon), "/").Body.String()
	if strings.Count(got, ">alive<") != 1 || strings.Contains(got, "2 of 2") {
		t.Errorf("the page calls another node alive: %s", got)
	}
}
