package worker_test

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/admin"
	"github.com/cerberus-host/cerberus/host/form"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/retry"
	"github.com/cerberus-host/cerberus/proofs/opening"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
	"github.com/cerberus-host/cerberus/proto/gen/cerberus/v1/cerberusv1connect"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestFigures prints the costs of workers, measured with processes of bin/cerberus. After
// `make build`, run it on an idle machine:
//
//	CERBERUS_FIGURES=full go test -count=1 -v -run TestFigures ./cmd/internal/pool/worker
//
// Any other value of the variable selects tiny sizes. The first run generates a setup in bin.
func TestFigures(t *testing.T) {
	questions, proofs, pollers, window := 3, 2, 20, 2*time.Second
	brain := "sentiment"
	switch os.Getenv("CERBERUS_FIGURES") {
	case "":
		t.Skip("set CERBERUS_FIGURES=full to measure workers")
	case "full":
		questions, proofs, pollers, window = 60, 7, 3000, 20*time.Second
		brain = "digits"
	}
	_, err := opening.LoadDevelopment(t.Context(), figuresSetup, 1<<13, nil)
	must(t, err)
	s := startSite(t, "voter")
	t.Run("latency", func(t *testing.T) { s.measureLatency(t, questions) })
	t.Run("idle", func(t *testing.T) { s.measureIdle(t, pollers, window) })
	t.Run("proofs", func(t *testing.T) {
		b := s.install(t, brain, client.AttestWait)
		revokeValidators(t, s.Client)
		one, two := s.proofRate(t, b, 1, proofs), s.proofRate(t, b, 2, proofs)
		t.Logf("proofs of %s a second, without validators: %.3f by one worker with one core, "+
			"%.3f by two, %.2f times as many", brain, one, two, two/one)
	})
}

const (
	repository   = "../../../../"
	figuresSetup = repository + "bin/figures-setup"
)

// A site is a cluster of three processes, with the client of its admin.
type site struct {
	*client.Client

	urls  []string
	nodes []*exec.Cmd
}

// spawn runs cerberus until the test ends.
func spawn(t *testing.T, env []string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), repository+"bin/cerberus",
		append(args, "--home", t.TempDir(), "--setup-dir", figuresSetup)...)
	var log bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = append([]string{}, env...), &log, &log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, cmd.Start())
	t.Cleanup(func() {
		if cmd.Wait(); t.Failed() {
			t.Logf("%s: %s", args[0], log.Bytes()[max(0, log.Len()-1000):])
		}
	})
	return cmd
}

func tempFile(t *testing.T, data []byte) string {
	path := filepath.Join(t.TempDir(), "file")
	must(t, os.WriteFile(path, data, 0o600))
	return path
}

func startSite(t *testing.T, roles string) *site {
	s, endpoints := new(site), make([]string, 3)
	for i := range endpoints {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		must(t, err)
		endpoints[i], s.urls = l.Addr().String(), append(s.urls, "https://"+l.Addr().String())
		l.Close()
	}
	token, err := form.NewToken(rand.Reader)
	must(t, err)
	s.Client, err = client.New(client.Config{
		Node: strings.Join(s.urls, ","), AllowDevelopmentSetup: true,
	})
	must(t, err)
	t.Cleanup(s.Close)
	for _, endpoint := range endpoints {
		s.nodes = append(s.nodes, spawn(t, nil, "node", "--data-dir", t.TempDir(), "--listen", endpoint,
			"--roles", roles, "--admins", s.Address().String(), "--expect", "3", "--open-to-clients=true",
			"--join", strings.Join(endpoints, ","), "--token-file", tempFile(t, []byte(token.Text()))))
	}
	hosttest.Await(t, "the cluster", func() bool {
		status, _ := s.Connect(t.Context(), false)
		return status.GetReady() && status.GetSetup() != nil && status.GetLevel() == state.Level
	})
	// Clients and workers call the first node, which is a follower.
	last := s.status(t, 2)
	if !bytes.Equal(last.GetLeaderAddress(), last.GetNodeAddress()) {
		must(t, admin.New(s.Client).TransferLeadership(t.Context(), abi.Address(last.GetNodeAddress())))
	}
	return s
}

func (s *site) status(t *testing.T, node int) *cerberusv1.GetStatusResponse {
	c, err := client.New(client.Config{Node: s.urls[node]})
	must(t, err)
	defer c.Close()
	must(t, c.WaitReady(t.Context()))
	status, err := c.Connect(t.Context(), false)
	must(t, err)
	return status
}

func (s *site) install(t *testing.T, name string, mode client.AttestMode) *client.Brain {
	id := map[string]abi.BrainID{"sentiment": 1, "digits": 2}[name]
	module, moduleErr := os.ReadFile(repository + "bin/brains/" + name + ".wasm")
	model, err := os.ReadFile(repository + "bin/brains/" + name + ".model")
	must(t, errors.Join(moduleErr, err))
	_, err = admin.New(s.Client).Register(t.Context(), id, module, model)
	must(t, errors.Join(err, admin.New(s.Client).Activate(t.Context(), id, abi.SumDigest(module))))
	c, err := client.New(client.Config{Node: s.urls[0], AllowDevelopmentSetup: true})
	must(t, err)
	t.Cleanup(c.Close)
	b, err := c.Open(t.Context(), name, client.OpenOptions{Attest: mode})
	must(t, err)
	return b
}

func (s *site) admit(t *testing.T) *identity.Key {
	key := hosttest.Key(t)
	must(t, admin.New(s.Client).SetPool(t.Context(), key.Address(), admin.PoolTerms{Miner: true}))
	return key
}

func (s *site) mine(t *testing.T, env ...string) *exec.Cmd {
	return spawn(t, env, "mine", "--node", s.urls[0], "--pool", tempFile(t, s.admit(t).Marshal()))
}

// measureLatency alternates between a cluster whose members mine, and s with one worker.
func (s *site) measureLatency(t *testing.T, questions int) {
	s.mine(t)
	brains := []*client.Brain{
		startSite(t, "voter,miner").install(t, "sentiment", client.AttestNone),
		s.install(t, "sentiment", client.AttestNone),
	}
	var ms [2][]float64
	for n := -1 - questions/10; n < questions; n++ {
		for i, b := range brains {
			r, err := b.Ask(t.Context(), []byte("a joy from start to end"))
			if must(t, err); n >= 0 {
				x := r.Timings // encode and decode are padded to the client's own calibration
				ms[i] = append(ms[i], x.Total-x.Encode-x.Decrypt)
			}
		}
	}
	slices.Sort(ms[0])
	slices.Sort(ms[1])
	member, outside := ms[0][questions/2], ms[1][questions/2]
	t.Logf("sentiment without a proof, median of %d from encryption to download: members %.1f ms, "+
		"worker %.1f ms, added %.1f ms", questions, member, outside, outside-member)
}

// proofRate returns the proofs per second of some new workers, after the first proof of each.
func (s *site) proofRate(t *testing.T, b *client.Brain, workers, each int) (rate float64) {
	request, err := b.SampleRequest()
	must(t, err)
	for range workers * each {
		_, err := b.Submit(t.Context(), request)
		must(t, err)
	}
	for range workers {
		defer s.mine(t, "GOMAXPROCS=1").Process.Kill()
	}
	var tasks []*cerberusv1.Task
	pending := func(task *cerberusv1.Task) bool { return task.GetAttestation().GetProvedMs() == 0 }
	for tasks == nil || slices.ContainsFunc(tasks, pending) {
		must(t, retry.Sleep(t.Context(), time.Second/2))
		tasks, err = s.Tasks(t.Context(), true, workers*each)
		must(t, err)
	}
	times := map[string][]int64{}
	for _, task := range tasks {
		a := task.GetAttestation()
		times[string(a.GetMiner())] = append(times[string(a.GetMiner())], a.GetProvedMs())
	}
	for _, ms := range times {
		rate += 1000 * float64(len(ms)-1) / float64(max(1, slices.Max(ms)-slices.Min(ms)))
	}
	return rate
}

// measureIdle sends the polls of idle workers to the leader, each over its own TLS connection.
func (s *site) measureIdle(t *testing.T, pollers int, window time.Duration) {
	key, cluster, wait := s.admit(t), s.status(t, 2).GetClusterId(), window/2
	ctx := t.Context()
	var answered, failed atomic.Int64
	var work sync.WaitGroup
	t.Cleanup(work.Wait)
	without := s.leaderCores(t, window/4)
	for i := range pollers {
		// A node limits the connections from one address.
		from := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, byte(2+i%8))}}
		base := &http.Transport{
			DialContext: from.DialContext, ForceAttemptHTTP2: true,
			TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		}
		signer := identity.NewTransport(base, key, time.Now, rand.Reader)
		signer.SetCluster(cluster)
		node := cerberusv1connect.NewWorkerServiceClient(&http.Client{Transport: signer}, s.urls[2])
		req := &cerberusv1.PollRequest{Worker: uint64(i), Slots: 1, WaitMs: uint32(wait.Milliseconds())}
		work.Go(func() {
			defer base.CloseIdleConnections()
			pause := wait * time.Duration(i) / time.Duration(pollers)
			for retry.Sleep(ctx, pause) == nil {
				if _, err := node.Poll(ctx, req); err != nil {
					failed.Add(1)
					pause = time.Second
				} else {
					answered.Add(1)
					pause = 0
				}
			}
		})
	}
	must(t, retry.Sleep(ctx, wait*6/5))
	answered.Store(0)
	with := s.leaderCores(t, window)
	t.Logf("the leader takes %.3f cores with %d idle pollers, and %.3f without (%d polls in %s)",
		with, pollers, without, answered.Load(), window)
	if now := s.status(t, 2); !bytes.Equal(now.GetLeaderAddress(), now.GetNodeAddress()) ||
		failed.Load() > 0 {
		t.Errorf("the figure is invalid: the leader changed, or polls failed (%d)", failed.Load())
	}
}

// leaderCores returns the leader's CPU time during a window, as a fraction of the window.
func (s *site) leaderCores(t *testing.T, window time.Duration) float64 {
	seconds := func() float64 {
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", s.nodes[2].Process.Pid))
		must(t, err)
		var user, system float64
		_, err = fmt.Sscan(strings.SplitN(string(stat), " ", 14)[13], &user, &system)
		must(t, err)
		return (user + system) / 100
	}
	before := seconds()
	must(t, retry.Sleep(t.Context(), window))
	return (seconds() - before) / window.Seconds()
}
