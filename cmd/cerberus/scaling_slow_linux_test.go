//go:build slow

package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/cmd/internal/billing"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
)

// A chartCluster runs the pods of the Helm chart as processes on loopback.
type chartCluster struct {
	shop

	vendor string
	// ports has the port of each of seven pods.
	ports []string
	nodes []*devNode
}

func newChartCluster(t *testing.T) *chartCluster {
	t.Helper()
	if _, err := exec.LookPath("helm"); err != nil {
		t.Skip("helm is not in PATH")
	}

	c := &chartCluster{shop: shop{t: t, dir: t.TempDir()}}
	var urls []string
	for range 7 {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		c.check(err)
		defer l.Close()
		c.ports = append(c.ports, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
		urls = append(urls, "https://"+l.Addr().String())
	}

	// The buyer knows only the first three nodes.
	c.url = strings.Join(urls[:3], ",")
	c.vendor = c.run("vendor", "role", "whoami")
	c.buyer = c.run("buyer", "role", "whoami")
	return c
}

// render returns the arguments and the environment of the chart's pods.
func (c *chartCluster) render(values string) (args, env []string) {
	const chart = "../../deploy/helm/cerberus"
	helm := exec.CommandContext(c.t.Context(), "helm", "template", "cerberus", chart,
		"--values", chart+"/values-vendor.yaml", "--set-string", "image.tag=1", "--set",
		"image.repository=cerberus,tokenSecret=cerberus-token,external.domain=scores.example.com",
		"--set", "seals.vendor="+c.vendor, "--set", values)
	helm.Stderr = c.t.Output()
	out, err := helm.Output()
	c.check(err)

	for manifests := yaml.NewDecoder(bytes.NewReader(out)); ; {
		var m struct {
			Data map[string]string `yaml:"data"`
			Spec struct {
				Template struct {
					Pod struct {
						Containers []struct {
							Args []string `yaml:"args"`
						} `yaml:"containers"`
					} `yaml:"spec"`
				} `yaml:"template"`
			} `yaml:"spec"`
		}
		err := manifests.Decode(&m)
		if errors.Is(err, io.EOF) {
			return args, env
		}
		c.check(err)

		for name, value := range m.Data {
			env = append(env, name+"="+value)
		}
		for _, container := range m.Spec.Template.Pod.Containers {
			args = container.Args
		}
	}
}

// startPod starts the next pod, with its paths and addresses moved to this machine. As in
// Kubernetes, a pod's name inside the cluster differs from the one that it advertises.
func (c *chartCluster) startPod(values, token string) *devNode {
	i := len(c.nodes)
	moves := []string{
		"/var/lib/cerberus", fmt.Sprint(c.dir, "/pod", i),
		"/etc/cerberus/token/token", token,
		"--listen=:7411", "--listen=127.0.0.1:" + c.ports[i],
		"$(POD_NAME).scores.example.com:7411", "127.0.0.1:" + c.ports[i],
	}
	for pod, port := range c.ports {
		name := fmt.Sprintf("cerberus-%d.cerberus.default.svc.cluster.local:7411", pod)
		moves = append(moves, name, "localhost:"+port)
	}

	args, env := c.render(values)
	for _, list := range [][]string{args, env} {
		for j := range list {
			list[j] = strings.NewReplacer(moves...).Replace(list[j])
			if strings.Contains(list[j], ":7411") {
				c.t.Fatalf("%s is not on loopback", list[j])
			}
		}
	}
	n := launch(c.t, env, args[0], args[1:]...)
	c.nodes = append(c.nodes, n)
	return n
}

// install starts the three founding pods.
func (c *chartCluster) install() {
	token := c.dir + "/founding.token"
	c.run("vendor", "cluster", "token", "--founding", token)
	for range 3 {
		c.startPod("replicas=3", token)
	}
	for _, n := range c.nodes {
		c.check(n.await())
	}
}

// grow adds pods one at a time, until there are seven.
func (c *chartCluster) grow() {
	for n := 4; n <= 7; n++ {
		token := fmt.Sprintf("%s/join-%d.token", c.dir, n)
		c.run("vendor", "cluster", "token", token)
		c.check(c.startPod(fmt.Sprint("founding=false,replicas=", n), token).await())
	}
}

// members returns the value of --member, which the guide takes from the pods.
func (c *chartCluster) members() string {
	var addresses []string
	for _, port := range c.ports[:len(c.nodes)] {
		var status struct {
			Address string `json:"address"`
		}
		c.decode(&status, "vendor", "status", "--node", "https://127.0.0.1:"+port)
		addresses = append(addresses, status.Address)
	}
	return strings.Join(addresses, ",")
}

// decode runs a command with --json.
func (c *chartCluster) decode(result any, home string, args ...string) {
	c.t.Helper()
	c.check(json.Unmarshal([]byte(c.run(home, append(args, "--json")...)), result))
}

// serve starts the buyer's server.
func (c *chartCluster) serve() *exec.Cmd {
	cmd := exec.CommandContext(c.t.Context(), "cerberus", "serve", "risk", "--json",
		"--author", c.vendor, "--max-price=0.01", "--budget=unlimited", "--garbled=always",
		"--listen=127.0.0.1:0", "--predictions=positive")
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+c.dir+"/buyer", "CERBERUS_NODE="+c.url,
		apikeys.Variable+"=key")
	cmd.Stderr = c.t.Output()
	out, err := cmd.StdoutPipe()
	var at struct {
		URL string `json:"url"`
	}
	c.check(errors.Join(err, cmd.Start(), json.NewDecoder(out).Decode(&at)))
	c.at = at.URL
	return cmd
}

// call scores the first patient of the example, and checks the probability.
func (c *chartCluster) call() error {
	req, _ := http.NewRequestWithContext(c.t.Context(), http.MethodPost, c.at+"/invocations",
		strings.NewReader("radius,texture,concavity\n16.41,29.66,0.511"))
	req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"text/csv"}}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}

	body, err := io.ReadAll(resp.Body)
	var got struct {
		Predictions [1]float64 `json:"predictions"`
	}
	err = errors.Join(err, resp.Body.Close(), json.Unmarshal(body, &got))
	if err != nil || math.Abs(got.Predictions[0]-0.874754) > 0.001 {
		return fmt.Errorf("status %d: %s", resp.StatusCode, bytes.TrimSpace(body))
	}
	return nil
}

// keepCalling has two callers make up to limit calls while fn runs, and returns their number.
func (c *chartCluster) keepCalling(limit int, fn func()) int {
	calls, done := make(chan struct{}), make(chan struct{})
	var wg sync.WaitGroup
	for range 2 {
		wg.Go(func() {
			for range calls {
				if err := c.call(); err != nil {
					c.t.Errorf("a call failed: %v", err)
				}
			}
		})
	}

	made := 0
	wg.Go(func() {
		defer close(calls)
		for ; made < limit; made++ {
			select {
			case <-done:
				return
			case <-time.After(50 * time.Millisecond):
				calls <- struct{}{}
			}
		}
	})

	func() {
		defer wg.Wait()
		defer close(done)
		fn()
	}()
	return made
}

// useUp checks that the buyer gets exactly the given number of further rows.
func (c *chartCluster) useUp(rows int) {
	c.t.Helper()
	for i := range rows {
		if err := c.call(); err != nil {
			c.t.Fatalf("row %d of the last %d: %v", i+1, rows, err)
		}
	}
	if err := c.call(); err == nil || !strings.Contains(err.Error(), "quota") {
		c.t.Fatalf("a call beyond the quota: %v", err)
	}
}

// TestScalingGuide follows docs/operate/scale.md from three members to seven, while a buyer calls.
func TestScalingGuide(t *testing.T) {
	const (
		model  = "../../examples/tumour/"
		bought = 2000
		early  = 1000
	)
	c := newChartCluster(t)
	c.install()
	c.run("vendor", "network", "use", "vendor")
	c.run("vendor", "brain", "import", model+"model.onnx", "--data", model+"held-out.csv",
		"--name=risk", "--sealed", "--garbled", "--out", c.dir)
	c.run("vendor", "seal", "publish", c.dir+"/risk.wasm", "--price=0.01", "--member", c.members())
	c.run("vendor", "seal", "sell", "risk", c.buyer, strconv.Itoa(bought), "--order=1001")

	// With spare units, only the quota stops the buyer.
	c.run("vendor", "network", "issue", c.buyer, "100")
	server := c.serve()
	for range early {
		c.check(c.call())
	}

	joining := c.keepCalling(600, c.grow)
	members := c.members()
	var set publish.SealStatus
	changing := c.keepCalling(200, func() {
		c.decode(&set, "vendor", "seal", "set", "risk", "--member", members, "--keep-remainders")
	})
	t.Logf("%d calls while the nodes joined, and %d during seal set", joining, changing)
	left := bought - early - joining
	if r := set.Remainders.Accounts[0]; r.Gain != 0 || int(r.Before) > left || r.After > r.Before ||
		int(r.After) < left-changing {
		t.Errorf("%d rows were left before %d calls, but seal set reports %+v", left, changing, r)
	}

	var books struct {
		Buyers []*billing.Buyer `json:"buyers"`
	}
	c.decode(&books, "vendor", "seal", "reconcile", "risk")
	if b := books.Buyers[0]; b.Quota != bought || int(b.Unused) != left-changing {
		t.Errorf("%d of %d rows are left, but seal reconcile reports %+v", left-changing, bought, b)
	}
	c.useUp(left - changing)

	out := c.run("vendor", "seal", "sell", "risk", c.buyer, "70")
	if !strings.Contains(out, "now 2070") {
		t.Errorf("the second sale: %s", out)
	}
	c.useUp(70)
	c.check(errors.Join(server.Process.Signal(syscall.SIGTERM), server.Wait()))

	var shown publish.SealStatus
	c.decode(&shown, "vendor", "seal", "show", "risk")
	idle := slices.ContainsFunc(shown.Reports, func(r publish.MemberReport) bool {
		return r.Asked[set.Remainders.Accounts[0].Account] == 0
	})
	if len(shown.Reports) != 7 || idle {
		t.Errorf("not all of seven members have answered: %+v", shown.Reports)
	}
	if out := c.run("vendor", "seal", "show", "risk"); !strings.Contains(out, "2070 of 2070 asked") {
		t.Errorf("seal show: %s", out)
	}
}
