package score

import (
	"fmt"
	"math"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/requesttest"
	"github.com/cerberus-host/cerberus/cmd/internal/gateway"
	scorev1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/score/v1/scorev1connect"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

const (
	proofPath  = scorev1connect.ProofServiceGetProofProcedure
	alice, bob = "Bearer alice-0123456789ab", "Bearer bob-0123456789abcd"
)

func newTrialClient(t *testing.T, node string, store client.Store) *client.Client {
	t.Helper()
	c := must(client.New(client.Config{
		Node: node, Store: store, AllowInsecureParams: true, AllowDevelopmentSetup: true,
	}))
	t.Cleanup(c.Close)
	return c
}

// newProofRig serves the Brain of package requesttest to alice and bob.
func newProofRig(t *testing.T, node string, store client.Store, shareable bool) *rig {
	t.Helper()
	keys := filepath.Join(t.TempDir(), "keys")
	must(0, os.WriteFile(keys, []byte(strings.ReplaceAll(alice+"\n"+bob, "Bearer ", "")), 0o600))

	r := &rig{t: t, buyer: newTrialClient(t, node, store)}
	t.Cleanup(r.transport.CloseIdleConnections)
	r.serve(gateway.Options{Open: client.OpenOptions{Shareable: shareable}}, func(c *Config) {
		c.Names = []string{requesttest.Name}
		c.Keys = must(apikeys.Open(keys))
	})
	<-r.started
	return r
}

// scoreAs scores two rows, and returns the first result.
func (r *rig) scoreAs(caller string, age float64, headers ...string) *scorev1.Result {
	body := fmt.Sprintf(`{"rows":[{"age":%v},{"age":2}]}`, age)
	text := r.want(http.StatusOK, "", scorePath, body, append(headers, "Authorization", caller)...)

	resp := new(scorev1.ScoreResponse)
	must(0, protojson.Unmarshal([]byte(text), resp))
	first, second := resp.GetResults()[0], resp.GetResults()[1]
	if first.GetTask() == "" || first.GetTask() != second.GetTask() {
		r.t.Errorf("the rows of one call have the tasks %q and %q", first.GetTask(), second.GetTask())
	}
	if off := math.Abs(first.GetScores()["age"] - age*age); off > 1e-3 {
		r.t.Errorf("the square of %v is off by %v: %v", age, off, first)
	}
	return first
}

func (r *rig) wantProof(status int, text, caller, token string) string {
	r.t.Helper()
	return r.want(status, text, proofPath, fmt.Sprintf(`{"proofToken":%q}`, token), "Authorization", caller)
}

func TestProofs(t *testing.T) {
	node, store := requesttest.StartProvingNode(t).URL, client.NewMemStore()
	r := newProofRig(t, node, store, true)
	result := r.scoreAs(alice, 1.3, keyHeader, "first")
	token := result.GetProofToken()

	if _, err := time.Parse(time.RFC3339, result.GetProofUntil()); err != nil {
		t.Errorf("the result does not say how long its proof stays: %v", err)
	}

	t.Run("a stranger verifies it, from another replica", func(t *testing.T) {
		resp := new(scorev1.GetProofResponse)
		text := newProofRig(t, node, store, true).wantProof(http.StatusOK, "", alice, token)
		must(0, protojson.Unmarshal([]byte(text), resp))

		stranger := newTrialClient(t, "http://127.0.0.1:1", client.NewMemStore())
		receipt := must(r.buyer.Receipt(must(abi.ParseTaskID(result.GetTask()))))
		must(0, stranger.TrustSetupDigest(receipt.Setup))

		v := must(stranger.Verify(t.Context(), must(client.ParsePack(resp.GetBundle()))))
		if v.Task != result.GetTask() || resp.GetTask() != result.GetTask() {
			t.Errorf("the proof of task %s is for %s, and is said to be for %s", result.GetTask(), v.Task, resp.GetTask())
		}
	})

	t.Run("only the key that asked gets it", func(t *testing.T) {
		r.wantProof(http.StatusForbidden, "not issued to your API key", bob, token)
		r.wantProof(http.StatusUnauthorized, "", "Bearer nobody", token)

		replayed := r.scoreAs(bob, 1.3, keyHeader, "first")
		r.wantProof(http.StatusForbidden, "", bob, replayed.GetProofToken())

		// The tag of bob's own token does not fit the digest of alice's bundle.
		own := r.scoreAs(bob, 1).GetProofToken()
		r.wantProof(http.StatusForbidden, "", bob, token[:43]+own[43:])

		newProofRig(t, node, client.NewMemStore(), true).wantProof(http.StatusForbidden, "", alice, token)
	})

	t.Run("mistakes", func(*testing.T) {
		for _, wrong := range []string{"", token[1:], "!" + token[1:], result.GetTask()} {
			r.wantProof(http.StatusBadRequest, "must be the proofToken", alice, wrong)
		}

		// Failures release their places too.
		unknown := r.proofs.token(abi.Digest{1}, strings.TrimPrefix(alice, "Bearer "))
		for range buildsMax + 1 {
			r.wantProof(http.StatusNotFound, "no longer has this proof", alice, unknown)
		}
	})

	t.Run("exact scores get no token", func(t *testing.T) {
		exact := newProofRig(t, node, store, false)
		if token := exact.scoreAs(alice, 1).GetProofToken(); token != "" {
			t.Errorf("got the token %q", token)
		}
		exact.wantProof(http.StatusBadRequest, "start it with --proofs", alice, token)
	})

	t.Run("a reply without a token is not replayed", func(t *testing.T) {
		plain := newProofRig(t, node, store, false)
		stored := plain.scoreAs(alice, 1, keyHeader, "second")

		proving := newProofRig(t, node, store, true)
		proving.replies = plain.replies
		if got := proving.scoreAs(alice, 1, keyHeader, "second"); got.GetTask() == stored.GetTask() {
			t.Errorf("got the stored result %v", got)
		}
	})

	t.Run("concurrent calls share no task", func(t *testing.T) {
		var tasks sync.Map
		var calls sync.WaitGroup
		for i := range 10 {
			calls.Go(func() {
				if _, shared := tasks.LoadOrStore(r.scoreAs(alice, float64(i)/4).GetTask(), i); shared {
					t.Errorf("call %d has the task of another", i)
				}
			})
		}
		calls.Wait()
	})
}

// A restore installs a snapshot, which the restarted node then loads.
func TestProofsSurviveARestoreAndARestart(t *testing.T) {
	node, store := requesttest.StartProvingNode(t), client.NewMemStore()
	r := newProofRig(t, node.URL, store, true)
	token := r.scoreAs(alice, 1).GetProofToken()
	r.drain()
	r.buyer.Close()

	backup := must(node.Admin.Nodes.CreateBackup(t.Context(), new(cerberusv1.CreateBackupRequest)))
	restore := &cerberusv1.RestoreBackupRequest{Digest: backup.GetDigest()}
	must(node.Admin.Nodes.RestoreBackup(t.Context(), restore))
	node = node.Restart(nil)

	newProofRig(t, node.URL, store, true).wantProof(http.StatusOK, `"bundle"`, alice, token)
}

func TestSealedBrainsHaveNoProofs(t *testing.T) {
	r := newVendor(t)
	_, err := r.buyer.Open(t.Context(), "risk", client.OpenOptions{Shareable: true})
	if err == nil || !strings.Contains(err.Error(), "serve it without --proofs") {
		t.Errorf("got %v", err)
	}
}

func FuzzProofToken(f *testing.F) {
	p := proofs{secret: []byte("secret")}
	valid := p.token(abi.Digest{1}, "key")
	f.Add(valid)
	f.Add(valid[1:] + "\n")

	f.Fuzz(func(t *testing.T, token string) {
		if _, err := p.bundleOf(token, "key"); (err == nil) != (token == valid) {
			t.Errorf("%q: %v", token, err)
		}
	})
}
