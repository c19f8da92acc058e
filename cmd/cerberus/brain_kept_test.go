package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/config"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/level"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// buildMood writes the Brain mood as VERSION.wasm, and returns its digest.
func (r *restoreRig) buildMood(version string) string {
	manifest, err := os.ReadFile("testdata/brain/mood/manifest.json")
	if err != nil {
		r.t.Fatal(err)
	}
	r.write("manifest.json", strings.Replace(string(manifest), "1.0.0", version, 1))
	r.do("brain build --manifest ./manifest.json --out ./" + version + ".wasm --module " +
		filepath.Join(brains(r.t).dir, "mood.wasm"))

	module, err := os.ReadFile(filepath.Join(r.dir, version+".wasm"))
	if err != nil {
		r.t.Fatal(err)
	}
	return abi.SumDigest(module).String()
}

// tells runs a command line, and checks its exit code and standard error, which it returns.
func (r *restoreRig) tells(code int, line, pattern string) string {
	r.t.Helper()
	_, stderr, got := r.run(r.args(line)...)
	if got != code || !regexp.MustCompile(pattern).MatchString(stderr) {
		r.t.Fatalf("cerberus %s: want exit code %d and %q, got %d and\n%s", line, code, pattern, got,
			stderr)
	}
	return stderr
}

// serveMood starts a server, and returns a function that expects a text in the reply to a call.
func (r *restoreRig) serveMood() func(want string) {
	cmd := exec.CommandContext(r.t.Context(), "cerberus", "serve", "mood", "--json", "--listen",
		"127.0.0.1:0", "--home", r.home, "--node", r.nodes[0].URL)
	cmd.Env = append(os.Environ(), "CERBERUS_API_KEY=key")

	var log strings.Builder
	cmd.Stderr = io.MultiWriter(&log, r.t.Output())
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() {
		_ = cmd.Wait() // The end of the test kills it.
		if strings.Contains(log.String(), "--garbled") {
			r.t.Error("the server of a public Brain has logged advice for sealed ones")
		}
	})

	var at struct {
		URL string `json:"url"`
	}
	if err := json.NewDecoder(out).Decode(&at); err != nil {
		r.t.Fatal(err)
	}

	return func(want string) {
		r.t.Helper()
		req, _ := http.NewRequestWithContext(r.t.Context(), http.MethodPost, at.URL+"/invocations",
			strings.NewReader("text\na joy\n"))
		req.Header = http.Header{"Authorization": {"Bearer key"}, "Content-Type": {"text/csv"}}
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			r.t.Fatal(err)
		}
		defer func() { _ = resp.Body.Close() }()

		if body, err := io.ReadAll(resp.Body); err != nil || !strings.Contains(string(body), want) {
			r.t.Fatalf("want %q, got status %d: %s, %v", want, resp.StatusCode, body, err)
		}
	}
}

// A pinned server survives an update and a restored backup, and stops when its version is retired.
func TestKeptVersion(t *testing.T) {
	t.Parallel()
	brains(t)
	r := &restoreRig{newPatient(t, hosttest.Start(t, time.Now, nil)), t.TempDir()}
	first, second := r.buildMood("1.0.0"), r.buildMood("2.0.0")

	r.tells(exitUsage, "brain register ./1.0.0.wasm --keep-previous", "needs --activate")
	r.tells(exitOK, "brain register ./1.0.0.wasm --activate", "^$")
	score := r.serveMood()
	score("cheerful")

	update := r.tells(exitOK, "brain register ./2.0.0.wasm --activate --keep-previous",
		"version 1.0.0 .* stays available")
	score("cheerful")
	r.do("brain list", `1.0.0 +kept .* \d{4}-.*Z\n`, "2.0.0 +active")
	r.tells(exitOK, "ask mood joy", "new active version.* pinned 1.0.0 .*brains mood@"+second)
	r.do("brains mood --json --home ./newcomer", second)

	r.do("backup save ./backup")
	r.do("brain retire mood@1.0.0")
	restored := r.do("backup restore ./backup --yes", "kept version mood@1.0.0 is offered again")
	if regexp.MustCompile("goes back|register|missing").MatchString(restored) {
		t.Errorf("the restore gives needless advice:\n%s", restored)
	}
	score("cheerful")

	// A rollback needs no registration.
	r.do("brain activate mood@1.0.0 --keep-previous")
	r.follow(r.do("backup restore ./backup --yes"), "Brain mood goes back.* must activate it", "")
	r.do("brain list", "1.0.0 +active", "2.0.0 +kept .* none known")
	r.tells(exitRefused, "brain retire mood@1.0.0", "Activate another version first")
	r.do("brain activate mood@2.0.0 --keep-previous")

	r.follow(update, "until", "")
	score("which its author does not offer")
	r.tells(exitRefused, "ask mood@"+first+" joy", "does not offer")
	r.tells(exitRefused, "ask mood joy", "retry with --accept-new\n")

	// The advice of the warning brings a withdrawn version back.
	r.do("brains mood --accept-new")
	warning := r.tells(exitOK, "brain register ./1.0.0.wasm --activate --withdraw-previous",
		"warning: version 2.0.0 .* is withdrawn")
	r.follow(warning, "To undo", "./2.0.0.wasm")
	r.do("brain list", "1.0.0 +kept", "2.0.0 +active")

	// So does that of a retirement, for one version or for all.
	warning = r.tells(exitOK, "brain retire mood@1.0.0", "warning: version 1.0.0 .* is retired")
	r.follow(warning, "To undo", "./1.0.0.wasm")
	r.follow(warning, "and then", "")
	r.do("brain list", "1.0.0 +kept", "2.0.0 +active")

	warning = r.tells(exitOK, "brain retire mood", "all its clients.* 1.0.0 .*then of version 2.0.0")
	r.follow(warning, "To undo", "./1.0.0.wasm")
	r.follow(warning, "To undo", "./2.0.0.wasm")
	r.do("brain list", "1.0.0 +kept", "2.0.0 +active")
}

// No route replaces a version with recent tasks until the author has chosen what becomes of it.
func TestReleaseNeedsAChoice(t *testing.T) {
	t.Parallel()
	brains(t)
	r := &restoreRig{newPatient(t, hosttest.Start(t, time.Now, nil)), t.TempDir()}
	first, second := r.buildMood("1.0.0"), r.buildMood("2.0.0")

	// Without tasks, there is nobody to stop.
	r.do("brain register ./2.0.0.wasm --activate")
	r.tells(exitOK, "brain register ./1.0.0.wasm --activate", "2.0.0 .* is withdrawn")
	score := r.serveMood()
	score("cheerful")
	r.do("brain list --json", "last_task")

	const choose = "1.0.0 of mood has recent tasks.*--keep-previous.*--withdraw-previous"
	r.tells(exitRefused, "brain register ./2.0.0.wasm --activate", choose)
	r.pipeRegister("2.0.0.wasm", "", choose)
	if list := r.must("brain", "list", "--json"); strings.Contains(list, second) {
		t.Errorf("a refused release was registered:\n%s", list)
	}

	// The same version stops nobody, and another mistake keeps its own error.
	r.tells(exitOK, "brain register ./1.0.0.wasm --activate", "^$")
	r.tells(exitRefused, "brain activate mood@"+abi.Digest{1}.String(), "has no version")
	r.tells(exitRefused, "brain register "+brains(t).exam.ModulePath+" --brain 1 --activate",
		"needs a free slot")

	r.do("brain register ./2.0.0.wasm")
	r.tells(exitRefused, "brain activate mood@2.0.0", choose)
	r.tells(exitUsage, "brain activate mood@2.0.0 --keep-previous --withdraw-previous", "not both")
	r.pipeRegister("2.0.0.wasm", `,"keep_previous":true,"withdraw_previous":true`, "not both")
	score("cheerful")

	r.pipeRegister("2.0.0.wasm", `,"keep_previous":true`, `"active":true`)
	score("cheerful")

	// The tasks of a kept version do not count for the active one.
	r.tells(exitOK, "brain activate "+first, "2.0.0 .* is withdrawn")
	r.pipeRegister("2.0.0.wasm", `,"withdraw_previous":true`, `"active":true`)
	score("which its author does not offer")
}

// pipeRegister makes the call "register" with further fields, and expects a pattern in the reply.
func (r *restoreRig) pipeRegister(file, fields, pattern string) {
	r.t.Helper()
	cmd := exec.CommandContext(r.t.Context(), "cerberus", "pipe", "--home", r.home, "--node",
		r.nodes[0].URL)
	cmd.Dir = r.dir

	in, inErr := cmd.StdinPipe()
	out, outErr := cmd.StdoutPipe()
	if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
		r.t.Fatal(err)
	}
	defer func() {
		_ = in.Close() // That ends the process.
		_ = cmd.Wait()
	}()

	_, writeErr := fmt.Fprintf(in, `{"id":1,"do":"register","file":%q%s}`+"\n", file, fields)
	reply, readErr := bufio.NewReader(out).ReadString('\n')
	if !regexp.MustCompile(pattern).MatchString(reply) {
		r.t.Fatalf("want %q, got %s (%v)", pattern, reply, errors.Join(writeErr, readErr))
	}
}

// A kept version answers after a start from a snapshot. In a cluster that is made from a backup,
// each version is reported and repaired on its own.
func TestKeptVersionIsRecovered(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	var snapshots string
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.SnapshotEntries, o.SnapshotInterval = 1, 10*time.Millisecond
		snapshots = filepath.Join(o.Config.DataDir, "raft", "snapshots", "*.snapshot")
	})
	r := &restoreRig{newPatient(t, node), t.TempDir()}
	kept, active := r.buildMood("1.0.0"), r.buildMood("2.0.0")
	r.do("brain register ./1.0.0.wasm --activate")
	r.do("brain register ./2.0.0.wasm --activate --keep-previous")

	// The backup is a command, so a snapshot follows it. Of two new ones, the first may have begun
	// before the update.
	for _, backup := range []string{"./earlier", "./backup"} {
		before, _ := filepath.Glob(snapshots)
		r.do("backup save " + backup)
		hosttest.Await(t, "a snapshot", func() bool {
			now, _ := filepath.Glob(snapshots)
			return slices.ContainsFunc(now, func(s string) bool { return !slices.Contains(before, s) })
		})
	}
	r.nodes[0] = node.Restart(nil)
	r.do("ask mood@"+kept+" joy --json", kept)

	r.nodes[0] = hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins = append(o.Config.Admins, node.Admin.Key.Address())
	})
	r.do("backup restore ./backup --new-cluster --accept-new", "Brain mood is missing",
		"Brain mood@1.0.0 is missing")
	r.do("status --accept-new")
	r.do("brain register ./2.0.0.wasm --brain 1")
	r.do("ask mood joy --json", active)

	r.sick(exitFailure, "blobs: Brain mood@1.0.0 has lost.*`cerberus brain retire mood@1.0.0`")
	refusal := r.tells(exitRefused, "ask mood@"+kept+" joy", "mood@1.0.0 needs the blob "+kept)
	r.follow(refusal, "this kept version", "./1.0.0.wasm")
	r.do("ask mood@"+kept+" joy --json", kept)
	r.do("brain list", "1.0.0 +kept", "2.0.0 +active")
}

// On a node that does not mine, a pool's worker runs both versions. Doctor asks the active one, and
// leaves the home's pin alone.
func TestKeptVersionOnAWorker(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Roles = []string{config.RoleVoter, config.RoleValidator}
	})
	r := &restoreRig{newPatient(t, node), t.TempDir()}
	r.do("pool add ./lab.key")
	worker, _ := r.start("waiting for tasks", r.args("mine --pool ./lab.key")...)
	t.Cleanup(func() { _ = worker.Wait() }) // The end of the test kills it.

	kept, active := r.buildMood("1.0.0"), r.buildMood("2.0.0")
	r.do("brain register ./1.0.0.wasm --activate")
	r.do("ask mood joy --json", kept)
	r.do("brain register ./2.0.0.wasm --activate --keep-previous")

	r.do("doctor", "question +mood answered")
	r.do("tasks --all --json", active)
	r.do("ask mood joy --json", kept)
}

// An older node would ignore the new fields, so the client must refuse before it sends them.
func TestKeptVersionsNeedTheirLevel(t *testing.T) {
	t.Parallel()
	node := hosttest.Start(t, time.Now, func(o *host.Options) {
		o.LevelsBehind = state.Level - level.KeptVersions + 1
	})

	p, version := newPatient(t, node), "1@"+abi.Digest{1}.String()
	const fix = "needs level 8: upgrade all nodes and run `cerberus cluster upgrade`"
	p.refused(fix, "brain", "activate", version, "--keep-previous")
	p.refused(fix, "brain", "retire", version)
}
