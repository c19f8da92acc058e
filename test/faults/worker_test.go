package faults_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/test/faults/lan"
)

// A worker that accepts no connections, and reaches only an HTTP/1.1 proxy, is paid.
func TestWorkerBehindFirewall(t *testing.T) {
	if _, err := exec.LookPath("ip"); err != nil {
		t.Skip("the firewall needs ip from iproute2")
	}
	c := newCluster(t, 2)
	voter, machine := c.nodes[0], c.nodes[1]
	voter.meet, voter.more = nil, []string{"--roles", "voter"}
	voter.start()
	proxy := startProxy(t, voter)
	machine.firewall(proxy)

	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, "identity.key"), c.admin.Marshal(), 0o600); err != nil {
		t.Fatal(err)
	}
	admin := func(args ...string) []byte {
		t.Helper()
		ctx, stop := context.WithTimeout(t.Context(), 3*patience)
		defer stop()
		cmd := exec.CommandContext(ctx, program(t), append(args, "--json", "--quiet", "--home", home,
			"--node", scheme+"://"+endpoint(voter.host))...)
		cmd.Stderr = t.Output()
		out, err := cmd.Output()
		if err != nil {
			t.Fatalf("cerberus %q: %v\n%s", args, err, out)
		}
		return out
	}
	eventually(t, "start the node", voter.as(c.admin).ready)
	key := filepath.Join(home, "lab.key")
	admin("pool", "add", key, "--account", newKey(t).Address().String())
	admin("network", "use", "shared")
	admin("network", "issue", c.admin.Address().String(), "5")
	admin("brain", "register", filepath.Join(filepath.Dir(program(t)), "brains", "digits.wasm"),
		"--brain", "1", "--activate")
	admin("brain", "price", "1", "2")

	mine := exec.Command(program(t), "mine", "--pool", key, "--home", t.TempDir(),
		"--node", "http://"+proxy.String())
	mine.Stdout, mine.Stderr = t.Output(), t.Output()
	if err := c.lan.Start(machine.host, mine); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := errors.Join(mine.Process.Signal(syscall.SIGTERM), mine.Wait()); err != nil {
			t.Errorf("stop the worker: %v", err)
		}
	}()
	var got struct {
		Answer struct{ Label string }
		Pools  []struct{ Earned string }
	}
	answer := admin("ask", "digits", "@../../plugins/digits/testdata/3.pgm", "--max-price", "2",
		"--attest", "none")
	//nolint:musttag // the names match
	err := errors.Join(json.Unmarshal(answer, &got), json.Unmarshal(admin("pool", "list"), &got))
	if err != nil || got.Answer.Label != "3" || len(got.Pools) != 1 || got.Pools[0].Earned != "2" {
		t.Errorf("got %+v, %v; want the label 3, and 2 units earned", got, err)
	}
}

// startProxy starts a reverse proxy for a node, which speaks only HTTP/1.1 on both sides.
func startProxy(t *testing.T, n *node) netip.AddrPort {
	address := netip.AddrPortFrom(lan.Address(lan.Test), 8080)
	listener, err := net.Listen("tcp", address.String())
	if err != nil {
		t.Fatal(err)
	}
	var http1 http.Protocols
	http1.SetHTTP1(true)
	forward := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: scheme, Host: endpoint(n.host)})
	forward.Transport = &http.Transport{
		Protocols: &http1, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
	}
	server := &http.Server{Handler: forward, Protocols: &http1}
	go server.Serve(listener)
	t.Cleanup(func() { server.Close() })
	return address
}

// firewall makes a host drop all packets but those of its connections to one address.
func (n *node) firewall(allowed netip.AddrPort) {
	if _, err := net.Dial("tcp", endpoint(n.host)); !errors.Is(err, syscall.ECONNREFUSED) {
		n.t.Fatalf("connect without a firewall: %v, want a refusal", err)
	}
	cmd := exec.Command("ip", "-batch", "-")
	cmd.Stderr = n.t.Output()
	cmd.Stdin = strings.NewReader(fmt.Sprintf(`rule del pref 0
		rule add pref 1 from %[1]s ipproto tcp sport %[2]d lookup local
		rule add pref 2 to %[1]s ipproto tcp dport %[2]d lookup main
		rule add pref 3 blackhole`, allowed.Addr(), allowed.Port()))
	if err := errors.Join(n.lan.Start(n.host, cmd), cmd.Wait()); err != nil {
		n.t.Fatal(err)
	}
	if _, err := net.DialTimeout("tcp", endpoint(n.host), time.Second); !os.IsTimeout(err) {
		n.t.Fatalf("connect through the firewall: %v, want a timeout", err)
	}
}
