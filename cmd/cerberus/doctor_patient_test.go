package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/alerttest"
)

// patient is a cluster of real nodes in this process, as its admin's command line and Prometheus
// see it.
type patient struct {
	t    *testing.T
	home string
	// nodes are scraped. The command line is given the address of nodes[via] only.
	nodes []*hosttest.Node
	via   int
	// before is the latest scrape of the healthy cluster.
	before alerttest.Scrape
}

func newPatient(t *testing.T, nodes ...*hosttest.Node) *patient {
	t.Helper()
	p := &patient{t: t, home: filepath.Join(t.TempDir(), "home"), nodes: nodes}
	store, err := client.NewDirStore(p.home)
	if err == nil {
		err = client.UseIdentity(store, nodes[0].Admin.Key)
	}
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// clusterPatient is newPatient for all nodes of a cluster.
func clusterPatient(t *testing.T, c *hosttest.Cluster) *patient {
	t.Helper()
	var nodes []*hosttest.Node
	for i := range c.Len() {
		nodes = append(nodes, c.Node(i))
	}
	return newPatient(t, nodes...)
}

// run runs a command line and returns its output and exit code.
func (p *patient) run(args ...string) (stdout, stderr string, code int) {
	var out, errOut bytes.Buffer
	args = slices.Concat([]string{"--home", p.home, "--node", p.nodes[p.via].URL}, args)
	c := exec.CommandContext(p.t.Context(), "cerberus", args...)
	c.Stdout, c.Stderr = &out, &errOut
	if err := c.Run(); c.ProcessState == nil {
		p.t.Fatal(err)
	}
	return out.String(), errOut.String(), c.ProcessState.ExitCode()
}

// must runs a command line that has to succeed.
func (p *patient) must(args ...string) string {
	p.t.Helper()
	stdout, stderr, code := p.run(args...)
	if code != exitOK {
		p.t.Fatalf("cerberus %v: exit code %d\n%s%s", args, code, stdout, stderr)
	}
	return stdout
}

// doctor returns the findings of `cerberus doctor` and its exit code.
func (p *patient) doctor(args ...string) ([]reportedFinding, int) {
	p.t.Helper()
	stdout, stderr, code := p.run(append([]string{"doctor", "--json"}, args...)...)
	var list []reportedFinding
	if err := json.Unmarshal([]byte(stdout), &list); err != nil {
		p.t.Fatalf("%v\n%s%s", err, stdout, stderr)
	}
	return list, code
}

// await runs try until it returns nil, and fails the test if that takes too long.
func (p *patient) await(try func() error) {
	p.t.Helper()
	late := time.After(hosttest.Patience)
	for err := try(); err != nil; err = try() {
		select {
		case <-late:
			p.t.Fatal(err)
		case <-time.After(500 * time.Millisecond):
		}
	}
}

func (p *patient) scrape() alerttest.Scrape {
	var urls []string
	for _, n := range p.nodes {
		urls = append(urls, n.URL)
	}
	return alerttest.Take(p.t.Context(), http.DefaultClient, time.Now, urls...)
}

// healthy waits until doctor exits with 0, and keeps a scrape of that state.
func (p *patient) healthy() {
	p.t.Helper()
	p.await(func() error {
		if list, code := p.doctor("--no-question"); code != exitOK {
			return fmt.Errorf("doctor exits with %d: %+v", code, list)
		}
		p.before = p.scrape()
		return alerttest.Fires(p.t, p.before, p.before)
	})
}

// sick waits until doctor exits with code and reports each of want, a pattern for the line
// "CHECK: DETAIL" of a failed check or a warning.
func (p *patient) sick(code int, want ...string) {
	p.t.Helper()
	p.await(func() error {
		list, got := p.doctor("--no-question")
		var lines string
		for _, k := range list {
			if !k.OK || k.Warning {
				lines += k.Check + ": " + k.Detail + "\n"
			}
		}
		for _, pattern := range want {
			if got != code || !regexp.MustCompile("(?m)^"+pattern).MatchString(lines) {
				return fmt.Errorf("want exit code %d and %q, got %d and\n%s", code, pattern, got, lines)
			}
		}
		p.t.Logf("doctor:\n%s", lines)
		return nil
	})
}

// alerts waits until the nodes' metrics make the named alerts fire.
func (p *patient) alerts(names ...string) {
	p.t.Helper()
	p.await(func() error { return alerttest.Fires(p.t, p.before, p.scrape(), names...) })
}

// name returns a pattern for the way doctor names a node.
func (p *patient) name(i int) string {
	return fmt.Sprintf(`0x%x \(\S+\)`, [20]byte(p.nodes[i].Address()))
}

// readyz returns the status code of a node's readiness probe.
func (p *patient) readyz(i int) int {
	p.t.Helper()
	url := p.nodes[i].URL + "/readyz"
	req, err := http.NewRequestWithContext(p.t.Context(), http.MethodGet, url, nil)
	if err != nil {
		p.t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		p.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	return resp.StatusCode
}

// corruptBlobs flips a bit in every file of a data directory that is named like a blob.
func corruptBlobs(t *testing.T, dataDir string) {
	t.Helper()
	isBlob := regexp.MustCompile(`^[0-9a-f]{60,64}$`).MatchString
	flipped := 0
	err := filepath.WalkDir(filepath.Join(dataDir, "blobs"),
		func(path string, e fs.DirEntry, err error) error {
			if err != nil || e.IsDir() || !isBlob(e.Name()) {
				return err
			}
			data, err := os.ReadFile(path)
			if err != nil {
				return err
			}
			flip(data)
			flipped++
			return os.WriteFile(path, data, 0o600)
		})
	if err != nil || flipped == 0 {
		t.Fatalf("corrupted %d blobs: %v", flipped, err)
	}
}

// reportedFinding is an entry in the output of `cerberus doctor --json`.
type reportedFinding struct {
	Check   string `json:"check"`
	Detail  string `json:"detail"`
	OK      bool   `json:"ok"`
	Warning bool   `json:"warning"`
	Skipped bool   `json:"skipped"`
}
