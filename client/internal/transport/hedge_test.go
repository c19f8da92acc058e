package transport

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cerberus-host/cerberus/client/internal/base"
	ctxtime "github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
)

const getStatus = cerberusv1connect.NodeServiceGetStatusProcedure

// slow is a node that answers after a delay.
func slow(d time.Duration) node {
	return func(r *http.Request) (int, error) {
		if ctxtime.Sleep(r.Context(), d) != nil {
			return 0, r.Context().Err()
		}
		return http.StatusOK, nil
	}
}

func TestHedge(t *testing.T) {
	for _, test := range []struct {
		name, procedure string
		nodes           [3]node
		asked, answer   string
		took            time.Duration
	}{
		{"prompt", getStatus, [3]node{slow(hedgeDelay / 2)}, "a", "200 a", hedgeDelay / 2},
		{"one frozen", getStatus, [3]node{frozen, says(200)}, "a b", "200 b", time.Second},
		{
			"two frozen", getStatus,
			[3]node{frozen, frozen, says(200)},
			"a b c", "200 c", 2 * time.Second,
		},
		{"first read", harmless, [3]node{frozen, gone, says(200)}, "a b c", "200 c", time.Second},
		{
			"only a slow one", getStatus,
			[3]node{slow(5 * time.Second), says(503), unreachable},
			"a b c", "200 a", 5 * time.Second,
		},
		{"all frozen", getStatus, [3]node{frozen, frozen, frozen}, "a b c", "", 17 * time.Second},
		{"a slow write", logged, [3]node{slow(time.Minute)}, "a", "200 a", time.Minute},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := &world{nodes: map[string]node{
					"a": test.nodes[0], "b": test.nodes[1], "c": test.nodes[2],
				}}
				begin := time.Now()
				got := newTestFailover(t, w).send(t.Context(), t, test.procedure)
				asked, took := strings.Join(w.asked, " "), time.Since(begin)
				if asked != test.asked || got != test.answer || took != test.took {
					t.Errorf("asked %s, got %q after %s; want %s, %q after %s", asked, got, took, test.asked,
						test.answer, test.took)
				}
			})
		})
	}
}

// TestFrozenNodeIsRemembered runs several commands, each a status and a write, on one store.
func TestFrozenNodeIsRemembered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		env := &base.Env{Store: new(base.MemStore), Now: time.Now}
		command := func(list, want string) {
			t.Helper()
			nodes, err := ParseNodes(list)
			if err != nil {
				t.Fatal(err)
			}
			w := &world{nodes: map[string]node{"a": frozen, "b": says(200), "c": says(200)}}
			f := testFailover{newFailover(env, w, nodes)}
			f.send(t.Context(), t, getStatus)
			f.send(t.Context(), t, logged)
			if asked := strings.Join(w.asked, " "); asked != want {
				t.Errorf("asked %s, want %s", asked, want)
			}
		}
		const list = "http://a,http://b,http://c"
		command(list, "a b b")
		command(list, "b b")
		command("http://c,http://b", "c c")
		<-time.After(detourLifetime)
		command(list, "a b b")
		if err := env.Store.Write(detourName, []byte("{")); err != nil {
			t.Fatal(err)
		}
		command(list, "a b b")
	})
}
