package main

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/cmd/internal/cli"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// publishList publishes the list watch for one member.
func (p *patient) publishList(member int) {
	p.t.Helper()
	dir := p.t.TempDir()
	table, list := filepath.Join(dir, "watch.csv"), filepath.Join(dir, "watch.list")
	if err := os.WriteFile(table, []byte("name,reason\nAcme,fraud\n"), 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.must("list", "build", table, "--key", "name=name", "--value", "reason", "--out", list)
	p.must("seal", "publish", list, "--member", p.nodes[member].Address().String(),
		"--node", p.nodes[member].URL)
}

// The removed node is a seal's only member, and has the only copy of its blobs.
func TestDoctorRemovedMember(t *testing.T) {
	t.Parallel()
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Config.SealsOf = o.Config.Admins
	})
	p := clusterPatient(t, c)
	p.healthy()
	p.must("cluster", "policy", "--blob-copies", "1")
	p.publishList(2)
	p.sick(exitOK, "seals: seal watch has no member to spare", "copies: seal watch would be lost")

	remove := []string{"cluster", "remove", c.Node(2).Address().String()}
	for _, flags := range [][]string{{"--dry-run", "--force"}, nil} {
		_, stderr, code := p.run(append(remove, flags...)...)
		if code != exitOK || !strings.Contains(stderr, "seal watch cannot be asked") ||
			strings.Contains(stderr, "lost every copy") != (flags != nil) {
			t.Fatalf("%v: exit code %d: %s", flags, code, stderr)
		}
	}
	c.Kill(2)
	p.sick(exitFailure, "seals: seal watch cannot be asked.*`cerberus seal set watch --member NODE`")
	p.alerts("CerberusUnavailable", "CerberusAtRisk")
	p.await(func() error {
		if _, stderr, _ := p.run("ask", "watch", "Acme"); !strings.Contains(stderr, "--member NODE") {
			return fmt.Errorf("the error lacks the fix: %s", stderr)
		}
		return nil
	})
	if list, _ := p.doctor("--no-question"); !findingOf(t, list, "blobs").OK {
		t.Errorf("the node did not hand over its blobs: %+v", list)
	}
}

func TestDoctorRefusedSeal(t *testing.T) {
	t.Parallel()
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Config.SealsOf = o.Config.Admins })
	p := newPatient(t, node)
	p.publishList(0)
	p.healthy()
	p.nodes[0] = node.Restart(func(o *host.Options) { o.Config.SealsOf = nil })
	p.sick(exitFailure, "seals: seal watch cannot be asked: member "+p.name(0)+".*--seals-of")
}

// A single node gets a second one, which at first has no room for copies.
func TestDoctorGrownCluster(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	c := hosttest.StartCluster(t, time.Now, 1, func(i int, o *host.Options) {
		o.Setup, o.RepairInterval = hosttest.Setup(t), time.Hour
		if i == 0 {
			o.Config.Expect, o.Config.Join, o.Config.TokenFile = 0, nil, ""
		}
	})
	p := clusterPatient(t, c)
	p.stock()
	p.healthy()
	var full atomic.Bool
	full.Store(true)
	c.Add(func(o *host.Options) {
		o.Config.Roles = []string{config.RoleMiner}
		fillable(&full)(o)
	})
	p.sick(exitFailure,
		"copies: Brain mood has a blob with 1 of 2 copies, library recipes .* the setup")
	p.alerts("CerberusAtRisk")
	full.Store(false)
	p.healthy()
}

// A node comes back behind a firewall that lets only its own calls through.
func TestDoctorUnreachableEndpoint(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	var blocked atomic.Value
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		connect := o.Connect
		o.Connect = func(ctx context.Context, network, endpoint string) (net.Conn, error) {
			if blocked.Load() == endpoint {
				return nil, syscall.ECONNREFUSED
			}
			return connect(ctx, network, endpoint)
		}
	})
	p := clusterPatient(t, c)
	p.healthy()
	c.Stop(2)
	blocked.Store(c.Endpoint(2))
	c.Begin(2, nil)
	p.sick(exitFailure, "links: .* cannot connect to "+p.name(2))
	p.alerts("CerberusLinkDown")
	blocked.Store("")
	p.healthy()
}

// writeCertificate writes a certificate for 90 days, of which some are left, and its key.
func writeCertificate(t *testing.T, file string, daysLeft int) {
	t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	end := time.Now().AddDate(0, 0, daysLeft)
	template := &x509.Certificate{NotBefore: end.AddDate(0, 0, -90), NotAfter: end}
	cert, certErr := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	private, keyErr := x509.MarshalPKCS8PrivateKey(key)
	text := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
	if err := errors.Join(certErr, keyErr, os.WriteFile(file, text, 0o600)); err != nil {
		t.Fatal(err)
	}
}

func TestDoctorCertificate(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tls.pem")
	writeCertificate(t, file, 15)
	p := newPatient(t, hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.TLSCert, o.Config.TLSKey = file, file
	}))
	p.healthy()
	if list, _ := p.doctor("--no-question"); findingOf(t, list, "certificate").Warning {
		t.Errorf("an early warning: %+v", list)
	}
	writeCertificate(t, file, 13)
	p.nodes[0].ReloadCertificate()
	p.sick(exitOK, "certificate: the certificate of "+p.name(0)+" expires at .*--tls-cert")
	p.alerts("CerberusCertificateExpiring")
	writeCertificate(t, file, -1)
	p.nodes[0].ReloadCertificate()
	p.sick(exitFailure, "certificate: the certificate of "+p.name(0)+" expired at")
}

func TestSIGHUPReloadsTheCertificate(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no SIGHUP")
	}
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tls.pem")
	writeCertificate(t, file, -1)
	n := launch(t, nil, "node", "--listen", "127.0.0.1:0", "--data-dir",
		filepath.Join(t.TempDir(), "node"), "--tls-cert", file, "--tls-key", file)
	if err := errors.Join(n.await(), n.cmd.Process.Signal(syscall.SIGHUP)); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	args := []string{"status", "--home", t.TempDir(), "--node", n.URL}
	if code := run(t.Context(), args, cli.Streams{Out: &out, Err: &out}); code != exitOK {
		t.Errorf("exit code %d: %s", code, &out)
	}
	n.stop(t)
	want := regexp.MustCompile("(?s)certificate has expired.*SIGHUP.*reloaded the TLS certificate")
	if !want.MatchString(n.log.String()) {
		t.Errorf("the node's log:\n%s", n.log)
	}
}
