package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/cmd/internal/frontend/apikeys"
	"github.com/cerberus-host/cerberus/host/hosttest"
)

const tumourExample = "examples/tumour/"

// A rollout is a vendor's three nodes and a buyer, who both follow the guide to updates.
type rollout struct {
	shop

	sealed bool
	// page is the guide, with free ports in place of its own.
	page string
	// keptInUse matches the author's evidence that the old version still gets calls.
	keptInUse *regexp.Regexp

	vendor    string
	endpoints []string
	nodes     [3]*devNode

	old, next *modelVersion
	biopsies  []biopsy
	client    *http.Client
	// nginxAt is the address of nginx, and reloads counts its changes of the route.
	nginxAt string
	reloads int
}

// newRollout starts the nodes, and offers the old version to the buyer.
func newRollout(t *testing.T, sealed bool) *rollout {
	t.Helper()
	r := &rollout{
		shop: shop{t: t, dir: t.TempDir()}, sealed: sealed,
		old: &modelVersion{name: "1.0.0"}, next: &modelVersion{name: "2.0.0", shift: 2.6},
	}
	r.readBiopsies()
	r.createCertificate()

	ports, err := freeEndpoints()
	r.check(err)
	r.nginxAt = ports[2]
	r.page = strings.NewReplacer("127.0.0.1:7490", ports[0], "127.0.0.1:7492", ports[1],
		"listen 443", "listen "+r.nginxAt).Replace(repositoryText(t, updateGuide))

	members := r.startCluster()
	r.importVersion(r.old)
	if sealed {
		r.run("vendor", "seal", "publish", r.dir+"/risk.wasm", "--price=0.01", "--member", members)
		r.run("vendor", "seal", "sell", "risk", r.buyer, "100000")
		r.keptInUse = regexp.MustCompile(r.buyer + ",risk-1,")
	} else {
		r.run("vendor", "brain", "register", r.dir+"/risk.wasm", "--activate")
		r.run("vendor", "role", "grant", r.buyer, "client")
		r.keptInUse = regexp.MustCompile(`1\.0\.0 +kept .* \d{4}-.*Z`)
	}
	return r
}

func (r *rollout) write(name, content string) {
	r.t.Helper()
	r.check(os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o600))
}

func (r *rollout) read(name string) string {
	r.t.Helper()
	content, err := os.ReadFile(filepath.Join(r.dir, name))
	r.check(err)
	return string(content)
}

// await waits until a condition holds. It ends the test once a caller has failed.
func (r *rollout) await(what string, holds func() bool) {
	r.t.Helper()
	for late := time.After(hosttest.Patience); !holds(); {
		if r.t.Failed() {
			r.t.FailNow()
		}
		select {
		case <-late:
			r.t.Fatalf("waited in vain for %s", what)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// startCluster returns the addresses of the nodes, as --member takes them.
func (r *rollout) startCluster() string {
	endpoints, err := freeEndpoints()
	r.check(err)
	r.endpoints = endpoints[:len(r.nodes)]
	r.url = "https://" + strings.Join(r.endpoints, ",https://")

	r.vendor = r.run("vendor", "role", "whoami")
	r.buyer = r.run("buyer", "role", "whoami")
	r.run("vendor", "cluster", "token", "--founding", r.dir+"/token")
	for i := range r.nodes {
		r.startNode(i)
	}

	var members []string
	for _, n := range r.nodes {
		r.check(n.await())
		members = append(members, n.Address)
	}
	return strings.Join(members, ",")
}

func (r *rollout) startNode(i int) {
	owner := []string{"--vendor-address", r.vendor}
	if i == 0 {
		owner = []string{"--vendor", "--home", r.dir + "/vendor"}
	}
	r.nodes[i] = launch(r.t, nil, "node", append(owner, "--data-dir", fmt.Sprint(r.dir, "/node", i),
		"--listen", r.endpoints[i], "--expect=3", "--join", strings.Join(r.endpoints, ","),
		"--token-file", r.dir+"/token")...)
}

// restartLeader kills the leader, and starts it again after meanwhile has returned.
func (r *rollout) restartLeader(meanwhile func()) {
	var status struct {
		Leader string `json:"leader_endpoint"`
	}
	r.check(json.Unmarshal([]byte(r.run("vendor", "status", "--json")), &status))
	i := slices.Index(r.endpoints, status.Leader)
	if i < 0 {
		r.t.Fatalf("the leader %q is none of %q", status.Leader, r.endpoints)
	}

	r.check(r.nodes[i].cmd.Process.Kill())
	_ = r.nodes[i].cmd.Wait() // It was killed.
	meanwhile()

	r.startNode(i)
	r.check(r.nodes[i].await())
}

// readBiopsies reads the example's rows, with the probabilities that scikit-learn gave them.
func (r *rollout) readBiopsies() {
	for _, line := range strings.Fields(repositoryText(r.t, tumourExample+"patients.csv"))[1:] {
		cells := strings.Split(line, ",")
		malignant, err := strconv.ParseFloat(cells[4], 64)
		r.check(err)

		request := fmt.Sprintf(`{"rows": [{"radius": %s, "texture": %s, "concavity": %s}]}`,
			cells[1], cells[2], cells[3])
		r.biopsies = append(r.biopsies, biopsy{request, malignant})
	}
}

// importVersion overwrites risk.wasm and risk.model with a version, and records its digest.
func (r *rollout) importVersion(v *modelVersion) {
	// In the file, the name of this attribute and a tag precede the trees' initial log-odds.
	const attribute = "base_values="
	model := []byte(repositoryText(r.t, tumourExample+"model.onnx"))
	base := model[bytes.Index(model, []byte(attribute))+len(attribute):]
	shifted := math.Float32frombits(binary.LittleEndian.Uint32(base)) + float32(v.shift)
	binary.LittleEndian.PutUint32(base, math.Float32bits(shifted))
	r.write("model.onnx", string(model))

	args := []string{
		"brain", "import", r.dir + "/model.onnx", "--data", "../../" + tumourExample + "held-out.csv",
		"--name=risk", "--version", v.name, "--out", r.dir,
	}
	if r.sealed {
		args = append(args, "--sealed", "--garbled")
	}
	r.run("vendor", args...)
	v.module = abi.SumDigest([]byte(r.read("risk.wasm"))).String()
}

// block returns the first block of code in a language below a heading of the guide.
func (r *rollout) block(heading, language string) string {
	r.t.Helper()
	_, section, _ := strings.Cut(r.page, "# "+heading+"\n")
	return between(r.t, section, "```"+language+"\n", "```")
}

// command prepares a script with a home and the guide's variables. Its nginx is that of the test.
func (r *rollout) command(home, script string) *exec.Cmd {
	const nginx = `nginx() { exec nginx -p "$PWD" -e nginx.log -c nginx.conf "$@"; }`
	cmd := exec.CommandContext(r.t.Context(), "bash", "-euo", "pipefail", "-c", nginx+"\n"+script)
	cmd.Dir, cmd.Stderr = r.dir, r.t.Output()
	cmd.Env = append(os.Environ(), "CERBERUS_HOME="+r.dir+"/"+home, "CERBERUS_NODE="+r.url,
		apikeys.Variable+"=key", "OLD="+r.old.module, "NEW="+r.next.module)

	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = stopWait
	return cmd
}

// shell runs a script, and returns its output.
func (r *rollout) shell(home, script string) string {
	r.t.Helper()
	out, err := r.command(home, script).Output()
	if err != nil {
		r.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// author runs a step of the guide's table for authors, and returns its output.
func (r *rollout) author(step string) string {
	r.t.Helper()
	r.t.Log("the author's step:", step)
	cells := strings.Split(between(r.t, r.page, "\n| "+step+" | ", " |\n"), " | ")
	command := cells[0]
	if r.sealed {
		command = cells[1]
	}
	return r.shell("vendor", strings.Trim(command, "`"))
}

// createCertificate writes the files of the guide for replicas, and has the callers trust them.
func (r *rollout) createCertificate() {
	replicas := repositoryText(r.t, "docs/score/replicas.md")
	r.shell("buyer", "openssl "+between(r.t, replicas, "\nopenssl ", "\n\n")+" 2>/dev/null")
	certificate := r.read("cert.pem")
	r.write("ca.pem", certificate)

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(certificate))
	r.client = &http.Client{Timeout: hosttest.Patience, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: "scoring.internal"},
		// A reload closes idle connections, and a retry would hide a failed call.
		DisableKeepAlives: true,
	}}
}

// serve starts the guide's server for the digest in a variable, and a caller of it.
func (r *rollout) serve(v *modelVersion, variable string) *caller {
	start := `cerberus serve "risk@` + variable
	line := "exec " + start + between(r.t, r.page, start, "\n") + " --json"
	if r.sealed {
		line += " --author " + r.vendor
	} else {
		line += " --attest rerun"
	}

	cmd := r.command("buyer", line)
	out, err := cmd.StdoutPipe()
	r.check(errors.Join(err, cmd.Start()))
	r.t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test stops it.

	var at struct {
		URL string `json:"url"`
	}
	r.check(json.NewDecoder(out).Decode(&at))
	return r.startCaller(at.URL, v)
}

// startNginx starts nginx with the guide's configuration, and a caller of it.
func (r *rollout) startNginx() *caller {
	config := "daemon off; pid nginx.pid; error_log nginx.log notice; events {} http { access_log off;"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		config += fmt.Sprintf("%s_temp_path %[1]s;", kind)
	}
	r.write("nginx.conf", config+r.block("1. Run a server for each version", "nginx")+"}")
	r.write("route.conf", between(r.t, r.page, "at first has the line `", "`"))
	r.write("nginx.log", "")

	cmd := r.command("buyer", "nginx")
	r.check(cmd.Start())
	r.t.Cleanup(func() { _ = cmd.Wait() }) // The end of the test stops it.
	r.await("nginx", func() bool { return strings.Contains(r.read("nginx.log"), "start worker") })
	return r.startCaller("https://"+r.nginxAt, r.old)
}

// route runs a step that reloads nginx, after which only the given versions may answer there.
func (r *rollout) route(front *caller, heading string, versions ...*modelVersion) {
	r.t.Helper()
	r.t.Log("the buyer's step:", heading)
	front.allow(slices.Concat(front.allowed(), versions))
	r.shell("buyer", r.block(heading, "sh"))

	r.reloads++
	r.await("the end of the previous worker of nginx", func() bool {
		return strings.Count(r.read("nginx.log"), "exited with code 0") == r.reloads
	})
	front.allow(versions)
	r.awaitAnswers(front)
}

// A loggedCall is a line of calls.log.
type loggedCall struct {
	Key  string `json:"key"`
	Body string `json:"body"`
}

func (r *rollout) loggedCalls() []loggedCall {
	var calls []loggedCall
	for line := range strings.Lines(r.read("calls.log")) {
		var call loggedCall
		r.check(json.Unmarshal([]byte(line), &call))
		calls = append(calls, call)
	}
	return calls
}
