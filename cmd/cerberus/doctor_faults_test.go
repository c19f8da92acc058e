package main

import (
	"net"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	cerberusv1 "github.com/cerberus-host/cerberus/proto/gen/cerberus/v1"
)

// The tests in this file inject a fault into real nodes, and check that doctor names it and the
// next command. Those that call patient.alerts also check the alert rules, if promtool is in PATH.

// TestSetTimeFromAWrongClock checks that an admin's slow clock does not raise the cluster's level.
func TestSetTimeFromAWrongClock(t *testing.T) {
	ahead := func() time.Time { return time.Now().Add(90 * time.Second) }
	n := hosttest.Start(t, ahead, nil)
	_, stderr, code := newPatient(t, n).run("cluster", "set-time", "--no-backup")
	if code != exitRefused || !strings.Contains(stderr, "behind the cluster's; compare them") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// fillable returns an option under which a node's disk is full while the flag is set.
func fillable(full *atomic.Bool) func(*host.Options) {
	return func(o *host.Options) {
		o.FreeBytes = func() (int64, error) {
			if full.Load() {
				return o.Config.DiskFloorBytes - 1, nil
			}
			return 1 << 40, nil
		}
	}
}

func TestDoctorFullDisk(t *testing.T) {
	t.Parallel()
	var full atomic.Bool
	p := newPatient(t, hosttest.Start(t, time.Now, fillable(&full)))
	p.healthy()
	full.Store(true)
	if got := p.readyz(0); got != http.StatusServiceUnavailable {
		t.Errorf("/readyz answers %d on a full disk", got)
	}
	p.sick(exitFailure, "disk: "+p.name(0)+" has 1 MB free.*--task-retention.*`df -h`",
		"ready: .*the disk is full.*`cerberus backup save FILE`")
	p.alerts("CerberusDiskLow", "CerberusNodeNotReady")
	// Commands wait for a ready node, and must not wait for this one.
	p.must("cluster", "nodes")
	if out := p.must("status"); !strings.Contains(out, "takes no tasks: the disk is full") {
		t.Errorf("status:\n%s", out)
	}
	full.Store(false)
	if got := p.readyz(0); got != http.StatusOK {
		t.Errorf("/readyz answers %d with space on the disk", got)
	}
}

func TestDoctorFullQuota(t *testing.T) {
	t.Parallel()
	n := hosttest.Start(t, time.Now, nil)
	p, user := newPatient(t, n), n.Stranger()
	user.Upload(cerberusv1.BlobKind_BLOB_KIND_CIPHERTEXT, make([]byte, 1e6))

	p.must("cluster", "policy", "--blob-bytes-per-owner-max", "1100000")
	// It is another account's, so doctor only warns.
	p.sick(0, "quota: "+user.Key.Address().String()+" stores 1.0 MB of its quota of 1.1 MB; "+
		"tasks.*--blob-bytes-per-owner-max.*--task-retention")
}

func TestDoctorFailingBackups(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "not a directory")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	p := newPatient(t, hosttest.Start(t, time.Now, func(o *host.Options) { o.Config.BackupTo = file }))
	p.sick(exitFailure, "backups: .*"+p.name(0)+".*`cerberus backup save FILE`")
}

// Doctor is given one node's address, and the faults are on the others.
func TestDoctorExaminesEveryNode(t *testing.T) {
	t.Parallel()
	var full [3]atomic.Bool
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) { fillable(&full[i])(o) })
	p := clusterPatient(t, c)
	p.healthy()

	full[1].Store(true)
	p.sick(exitFailure, "disk: "+p.name(1), "ready: "+p.name(1)+" takes no tasks: the disk is full")
	p.alerts("CerberusDiskLow", "CerberusNodeNotReady")
	full[1].Store(false)

	c.Isolate(2)
	p.sick(exitFailure, "nodes: silent: "+p.name(2)+".*network.*`cerberus node`",
		"voters: 2 of 3 voters are alive")
	p.alerts("CerberusNodeSilent", "CerberusNodeNotReady")
	c.Kill(2)
	p.alerts("CerberusNodeSilent", "CerberusNodeDown")

	c.Kill(1)
	p.sick(exitUnreachable, "ready: .*no majority.*`cerberus cluster recover --help`")
	p.alerts("CerberusNoLeader", "CerberusNodeNotReady", "CerberusNodeDown")
}

func TestDoctorFrozenAddress(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	// The kernel completes connections to a frozen process, and nothing answers on them.
	frozen, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = frozen.Close() }()
	p := newPatient(t, hosttest.Start(t, time.Now, nil))
	list, code := p.doctor("--node", "http://"+frozen.Addr().String()+","+p.nodes[0].URL)
	address, nodes := findingOf(t, list, "address"), findingOf(t, list, "nodes")
	if code != exitUnreachable || !nodes.OK || !regexp.MustCompile(
		frozen.Addr().String()+".*frozen.*`cerberus node`").MatchString(address.Detail) {
		t.Errorf("exit code %d: %+v", code, list)
	}
}

func findingOf(t *testing.T, list []reportedFinding, check string) reportedFinding {
	t.Helper()
	for _, k := range list {
		if k.Check == check {
			return k
		}
	}
	t.Fatalf("no check %q in %+v", check, list)
	return reportedFinding{}
}

func TestDoctorSetups(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	c := hosttest.StartCluster(t, time.Now, 3, func(_ int, o *host.Options) {
		o.Setup = hosttest.Setup(t)
	})
	p := clusterPatient(t, c)
	p.healthy()
	c.Stop(1)
	c.Restart(1, func(o *host.Options) { o.Setup = nil })
	c.Stop(2)
	c.Restart(2, func(o *host.Options) { o.Setup = hosttest.AnotherSetup(t) })

	p.sick(exitFailure, "setup: .*"+p.name(1)+" has no setup",
		"setup: .*"+p.name(2)+" has another setup.*`cerberus node --setup-dir DIR`")
	p.alerts("CerberusSetupMismatch")
	listing := p.must("cluster", "nodes")
	for i, want := range []struct{ column, status string }{
		{"same", "do not trust\n  proofs"},
		{"none", "this node has no setup"},
		{"different", "this node has another setup"},
	} {
		if !regexp.MustCompile("(?m)" + c.Endpoint(i) + ".* " + want.column + "$").MatchString(listing) {
			t.Errorf("the setup of node %d is not %q:\n%s", i, want.column, listing)
		}
		if out := p.must("status", "--node", c.Node(i).URL); !strings.Contains(out, want.status) {
			t.Errorf("the status of node %d lacks %q:\n%s", i, want.status, out)
		}
	}
}

// stock registers the Brain mood and publishes the library recipes, and returns the library's file.
func (p *patient) stock() string {
	p.t.Helper()
	p.must("brain", "register", brains(p.t).mood.ModulePath, "--brain", "2", "--activate")
	docs, file := p.t.TempDir(), filepath.Join(p.t.TempDir(), "recipes.library")
	text := []byte("# Bread\n\nKnead the dough for ten minutes.\n")
	if err := os.WriteFile(filepath.Join(docs, "bread.md"), text, 0o600); err != nil {
		p.t.Fatal(err)
	}
	p.must("library", "build", docs, "--name", "recipes", "--out", file)
	p.must("library", "publish", file)
	return file
}

// Patterns for the advice about the lost blobs of patient.stock.
const (
	registerMood = "owner 0x[0-9a-f]{40} or an admin must register the same module again: " +
		"`cerberus brain register mood.wasm --brain 2`"
	publishRecipes = "author 0x[0-9a-f]{40} must publish it again: `cerberus library publish FILE`"
)

// refused checks that a command line is refused with a message that matches a pattern.
func (p *patient) refused(pattern string, args ...string) {
	p.t.Helper()
	_, stderr, code := p.run(args...)
	if code != exitRefused || !regexp.MustCompile(pattern).MatchString(stderr) {
		p.t.Errorf("cerberus %v: want %q, got exit code %d and\n%s", args, pattern, code, stderr)
	}
}

func TestDoctorLostBlobs(t *testing.T) {
	t.Parallel()
	var dir string
	node := hosttest.Start(t, time.Now, func(o *host.Options) { dir = o.Config.DataDir })
	p := newPatient(t, node)
	library := p.stock()
	p.must("ask", "mood", "a joy")
	p.healthy()

	p.nodes[0] = node.Restart(func(*host.Options) { corruptBlobs(t, dir) })
	p.sick(exitFailure, "blobs: .*Brain mood has lost every copy.*"+registerMood,
		"blobs: .*library recipes has lost every copy.*"+publishRecipes,
		"corruption: .* on "+p.name(0)+"; check the disk")
	p.alerts("CerberusUnavailable", "CerberusBlobsLost", "CerberusBlobsDamaged")
	if p.scrape()[`cerberus_blobs_lost_total{job="cerberus",instance="0"}`] == 0 {
		t.Error("no blob is counted as lost")
	}
	p.refused(registerMood, "ask", "mood", "a joy")
	p.refused(publishRecipes, "ask", "recipes", "dough")
	// A client that has not cached the module fails at the download.
	newPatient(t, p.nodes[0]).refused(registerMood, "ask", "mood", "a joy")

	p.must("brain", "register", brains(t).mood.ModulePath, "--brain", "2")
	p.must("library", "publish", library)
	p.must("doctor")
	p.must("ask", "mood", "a joy")
	p.must("ask", "recipes", "dough")
}

func TestDoctorAfterRestore(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	lost := newPatient(t, hosttest.Start(t, time.Now, nil))
	library := lost.stock()
	lost.must("network", "use", "shared")
	lost.must("brain", "price", "2", "0.05")
	backup := filepath.Join(t.TempDir(), "cluster.backup")
	lost.must("backup", "save", backup)

	p := newPatient(t, hosttest.Start(t, time.Now, nil))
	p.healthy()
	p.must("backup", "restore", backup, "--new-cluster", "--yes")
	p.sick(exitFailure, "blobs: .*"+registerMood, "blobs: .*"+publishRecipes,
		`restore: .*admin commands are rejected until 20\S+Z.*wait`)
	p.alerts("CerberusUnavailable", "CerberusPricesPaused")

	p.must("brain", "register", brains(t).mood.ModulePath, "--brain", "2")
	lost.must("library", "publish", library, "--node", p.nodes[0].URL, "--accept-new")
	if list, _ := p.doctor(); !findingOf(t, list, "blobs").OK {
		t.Errorf("after following the advice: %+v", list)
	}
}
