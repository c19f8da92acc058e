package host_test

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/api"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	raftlogv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/raftlog/v1"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// registrations passes a client's registrations to a function, and all other calls to the node.
type registrations func(*http.Request) (*http.Response, error)

func (f registrations) RoundTrip(r *http.Request) (*http.Response, error) {
	if strings.HasSuffix(r.URL.Path, "/RegisterModule") {
		return f(r)
	}
	return http.DefaultTransport.RoundTrip(r)
}

// registrar returns a client with the author role.
func registrar(t *testing.T, n *hosttest.Node, via http.RoundTripper) *admin.Client {
	t.Helper()
	c, err := client.New(client.Config{Node: n.URL, Transport: via})
	succeed(t, err)
	t.Cleanup(func() { c.Close() })

	address := c.Address()
	_, err = n.Admin.Nodes.SetRole(t.Context(), &cerberusv1.SetRoleRequest{
		Address: address[:], Role: cerberusv1.Role_ROLE_AUTHOR, Grant: true,
	})
	succeed(t, err)
	return admin.New(c)
}

// registerAtOnce has one author for each name register without a number. No registration reaches
// the node before all are ready. It returns the sorted numbers, with 0 for each refusal.
func registerAtOnce(t *testing.T, n *hosttest.Node, names ...string) (numbers []uint32, _ error) {
	t.Helper()
	var ready, done sync.WaitGroup
	ready.Add(len(names))

	var mu sync.Mutex
	var refusals error
	for _, name := range names {
		arrive := sync.OnceFunc(ready.Done)
		author := registrar(t, n, registrations(func(r *http.Request) (*http.Response, error) {
			arrive()
			ready.Wait()
			return http.DefaultTransport.RoundTrip(r)
		}))

		module := hosttest.Square(t, name)
		done.Go(func() {
			defer arrive()
			version, err := author.Register(t.Context(), 0, module, nil)
			if err == nil {
				err = author.Activate(t.Context(), abi.BrainID(version.GetBrain()), abi.SumDigest(module))
			}

			mu.Lock()
			defer mu.Unlock()
			numbers, refusals = append(numbers, version.GetBrain()), errors.Join(refusals, err)
		})
	}
	done.Wait()

	slices.Sort(numbers)
	return numbers, refusals
}

func TestConcurrentRegistrations(t *testing.T) {
	t.Parallel()
	for at, refusal := range map[uint32]string{
		level.ChosenNumbers: "give yours another name", level.ChosenNumbers - 1: "belongs to",
	} {
		n := hosttest.Start(t, time.Now, func(o *host.Options) { o.LevelsBehind = state.Level - at })

		numbers, err := registerAtOnce(t, n, "a", "b", "c", "d")
		if err != nil || !slices.Equal(numbers, []uint32{1, 2, 3, 4}) {
			t.Errorf("level %d: four names get %v: %v", at, numbers, err)
		}

		numbers, err = registerAtOnce(t, n, "same", "same")
		if !slices.Equal(numbers, []uint32{0, 5}) || !strings.Contains(fmt.Sprint(err), refusal) {
			t.Errorf("level %d: two authors of one name get %v: %v", at, numbers, err)
		}

		if at < level.ChosenNumbers {
			want(t, "no number", register(t, n.Admin, 0, hosttest.Square(t, "e")), api.Unsupported, "")
		}
	}
}

func TestRepeatedRegistrationKeepsItsNumber(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)

	calls := 0
	author := registrar(t, n, registrations(func(r *http.Request) (*http.Response, error) {
		resp, err := http.DefaultTransport.RoundTrip(r)
		calls++
		if calls > 1 || err != nil {
			return resp, err
		}
		return nil, errors.Join(io.ErrUnexpectedEOF, resp.Body.Close())
	}))

	module := hosttest.Square(t, "a")
	version, err := author.Register(t.Context(), 0, module, nil)
	if calls == 1 && err != nil { // A client of a local node leaves the retry to its caller.
		version, err = author.Register(t.Context(), 0, module, nil)
	}
	succeed(t, err)

	brains, _, err := author.Slots(t.Context())
	succeed(t, err)
	if calls != 2 || version.GetBrain() != 1 || len(brains) != 1 || len(brains[0].GetVersions()) != 1 {
		t.Errorf("%d calls give number %d, and leave %v", calls, version.GetBrain(), brains)
	}
}

// A full table refuses a new name before its module is checked, and still takes a new version.
func TestRegistrationInAFullTable(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	n.Install(abi.BrainsMax, hosttest.Square(t, "last"))

	author := n.Admin.Key.Address()
	blob := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODULE, hosttest.Square(t, "filler"))
	model := n.Admin.Upload(cerberusv1.BlobKind_BLOB_KIND_MODEL, []byte("model"))

	const each = 33 // It divides the number of the other slots.
	var group sync.WaitGroup
	for i := range (abi.BrainsMax - 1) / each {
		group.Go(func() {
			for j := range each {
				if err := host.Signed(t.Context(), n.Node, n.Admin.Key, &raftlogv1.RegisterModule{
					Name: fmt.Sprintf("b%d-%d", i, j), ModuleDigest: blob[:], ManifestDigest: blob[:],
					ModelDigest: model[:], Params: abi.ParamsMasked, Author: author[:],
				}); err != nil {
					t.Error(err)
				}
			}
		})
	}
	group.Wait()

	broken := hosttest.Attach(t, hosttest.EmptyCode(), hosttest.SquareManifest("new"))
	want(t, "a new name", register(t, n.Admin, 0, broken), "brain_limit", "brain")

	update := manifest("last", func(m *abi.Manifest) { m.Version = "2" })
	succeed(t, register(t, n.Admin, 0, hosttest.Attach(t, hosttest.SquareCode(), update)))
}
