package party

import (
	"bytes"
	"io"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// A rig is a cluster of real nodes in the test's process, under the rules of a market.
type rig struct {
	t       *testing.T
	cluster *hosttest.Cluster
	// admin has units, and the admin role.
	admin *Session
	// ahead is added to the clocks of all nodes and users.
	ahead atomic.Int64
}

func startRig(t *testing.T, nodes int) *rig {
	t.Helper()
	r := &rig{t: t}
	home := t.TempDir()
	operator := r.sessionWith(home, client.Config{Node: "http://127.0.0.1:1"}).Client.Address()
	r.cluster = hosttest.StartCluster(t, r.now, nodes, func(_ int, o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, operator)
		o.Heartbeat = 0 // a test kills the leader
	})
	r.admin = r.session(home, nil)
	r.cluster.Await("the level of studies", func() bool {
		status, err := r.admin.Client.Connect(t.Context(), false)
		return err == nil && status.GetLevel() >= level.Studies
	})
	must(t, admin.New(r.admin.Client).SetNetwork(t.Context(), &cerberusv1.Terms{
		PaidOn:     cerberusv1.PaidOn_PAID_ON_RESULT,
		MinerShare: 60, OwnerShare: 30, FundShare: 10, Transfers: true,
	}))
	_, err := admin.New(r.admin.Client).IssueUnits(t.Context(),
		&cerberusv1.IssueUnitsRequest{To: operator[:], Amount: "100000", Note: "test"})
	must(t, err)
	return r
}

func (r *rig) now() time.Time { return time.Now().Add(time.Duration(r.ahead.Load())) }

// advance moves the clocks of all nodes and users ahead.
func (r *rig) advance(d time.Duration) { r.ahead.Add(int64(d)) }

// user returns a session with a new home and address.
func (r *rig) user() *Session { return r.session(r.t.TempDir(), nil) }

// session returns a session on a home, as a new process would have it. A proxy that is not nil
// carries its calls.
func (r *rig) session(home string, via proxy) *Session {
	r.t.Helper()
	cfg := r.config()
	if direct := cfg.Transport; via != nil {
		cfg.Transport = roundTripper(func(req *http.Request) (*http.Response, error) {
			return via(req, direct)
		})
	}
	return r.sessionWith(home, cfg)
}

// config names all nodes, with a transport that reaches nothing else.
func (r *rig) config() client.Config {
	var nodes []string
	for i := range r.cluster.Len() {
		nodes = append(nodes, "http://"+r.cluster.Endpoint(i))
	}
	transport := &http.Transport{DialContext: r.cluster.Connect}
	r.t.Cleanup(transport.CloseIdleConnections)
	return client.Config{Node: strings.Join(nodes, ","), Transport: transport, Now: r.now}
}

func (r *rig) sessionWith(home string, cfg client.Config) *Session {
	r.t.Helper()
	store, err := client.NewDirStore(home)
	must(r.t, err)
	cfg.Store = store
	c, err := client.New(cfg)
	must(r.t, err)
	r.t.Cleanup(c.Close)
	s, err := NewSession(c, home)
	must(r.t, err)
	s.Now = r.now
	return s
}

// A proxy stands between a client and the nodes.
type proxy func(req *http.Request, next http.RoundTripper) (*http.Response, error)

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(req *http.Request) (*http.Response, error) { return f(req) }

// lie returns a proxy that changes the answers to one method.
func lie[M any, P interface {
	*M
	proto.Message
}](method string, change func(P)) proxy {
	return func(req *http.Request, next http.RoundTripper) (*http.Response, error) {
		req = req.Clone(req.Context())
		req.Header.Set("Accept-Encoding", "identity")
		resp, err := next.RoundTrip(req)
		if err != nil || resp.StatusCode != http.StatusOK || path.Base(req.URL.Path) != method {
			return resp, err
		}
		original := resp.Body
		defer func() { _ = original.Close() }()
		body, err := io.ReadAll(original)
		if err != nil {
			return nil, err
		}
		m := P(new(M))
		if err := proto.Unmarshal(body, m); err != nil {
			return nil, err
		}
		change(m)
		body, err = proto.Marshal(m)
		resp.Body, resp.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
		return resp, err
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
