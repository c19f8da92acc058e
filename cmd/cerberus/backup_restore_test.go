package main

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// restoreRig is a node that serves the seals of its admin, and a directory for files and homes.
type restoreRig struct {
	*patient

	dir string
}

func newRestoreRig(t *testing.T) *restoreRig {
	node := hosttest.Start(t, time.Now, func(o *host.Options) { o.Config.SealsOf = o.Config.Admins })
	r := &restoreRig{newPatient(t, node), t.TempDir()}
	r.write("watch.csv", "name\nAcme\n")
	r.do("seal build ./watch.csv --key name=name --out ./watch.list")
	return r
}

func (r *restoreRig) write(name, text string) {
	if err := os.WriteFile(filepath.Join(r.dir, name), []byte(text), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// args splits a command line, in which ./ is the rig's directory.
func (r *restoreRig) args(line string) []string {
	args := strings.Fields(line)
	for i, arg := range args {
		args[i] = strings.Replace(strings.Trim(arg, `"`), "./", r.dir+"/", 1)
	}
	return args
}

// do runs a command line that must succeed, and whose output must match the patterns.
func (r *restoreRig) do(line string, patterns ...string) string {
	r.t.Helper()
	out := r.must(r.args(line)...)
	for _, pattern := range patterns {
		if !regexp.MustCompile(pattern).MatchString(out) {
			r.t.Errorf("cerberus %s: no %q in\n%s", line, pattern, out)
		}
	}
	return strings.TrimSpace(out)
}

// follow runs the command that a text advises after a pattern, with file in the place of FILE.
func (r *restoreRig) follow(text, pattern, file string) string {
	r.t.Helper()
	found := regexp.MustCompile(pattern + ".*?cerberus ([^`\n]+)").FindStringSubmatch(text)
	if found == nil {
		r.t.Fatalf("no advice after %q in\n%s", pattern, text)
	}
	return r.do(strings.Replace(found[1], "FILE", file, 1))
}

func (r *restoreRig) openStudy(name string) {
	r.write(name+".json", fmt.Sprintf(`{"study": 2, "name": %q, "purpose": "A test", "ends": %q,
		"sites": [%q, %q, %q], "columns": [{"name": "ill", "values": ["no", "yes"]}],
		"analyses": [{"count": ["ill"]}]}`, name, time.Now().AddDate(0, 0, 7).Format(time.DateOnly),
		abi.Address{1}, abi.Address{2}, abi.Address{3}))
	r.do("study open ./" + name + ".json")
}

func (r *restoreRig) publishLibrary(text string) {
	r.write("doors.md", "# Doors\n\n"+text)
	r.do("library build ./doors.md --name house --encoder builtin --out ./house.library")
	r.do("library publish ./house.library")
}

// TestRestoreAdvice runs the commands that a restore advises.
func TestRestoreAdvice(t *testing.T) {
	t.Parallel()
	r, former := newRestoreRig(t), abi.Address{1}.String()
	for _, name := range []string{"watch", "renewed", "removed", "untouched"} {
		r.do("seal publish ./watch.list --name " + name)
	}
	r.publishLibrary("The door opens at seven.")
	r.openStudy("heart")
	r.do("role grant " + former + " author")
	r.do("backup save ./backup")

	r.do("seal build ./watch.csv --key name=name --out ./watch.list --new-key")
	r.do("seal publish ./watch.list")
	r.do("seal publish ./watch.list --name later")
	r.do("seal set renewed")
	r.do("seal remove removed")
	r.publishLibrary("The door opens at eight.")
	r.do("study leave heart")
	r.openStudy("lungs")
	r.do("role revoke " + former + " author")
	r.do("network use shared")
	r.do("network issue " + former + " 20")
	r.do("account forget --yes " + abi.Address{2}.String())

	_, preview, _ := r.run(r.args("backup restore ./backup")...)
	if !strings.Contains(preview, "lungs") {
		t.Errorf("the changes do not precede the confirmation:\n%s", preview)
	}
	out := r.do("backup restore ./backup --yes", "balance "+former+` is dropped \(20 units`,
		"receipts dropped: 1", "erasure of names is dropped")
	if strings.Contains(out, "untouched") || strings.Contains(out, "policy") {
		t.Errorf("unchanged records are listed:\n%s", out)
	}
	r.refused("seal publish FILE", "seal", "set", "watch")
	r.refused("seal publish FILE", "seal", "set", "later")
	r.follow(out, "seal watch .* from serial 2 to serial 1", "./watch.list")
	r.follow(out, "seal later .* is dropped", "./watch.list")
	r.follow(out, "seal renewed .* goes back", "")
	r.follow(out, "seal removed .* returns", "")
	r.follow(out, "library house .* from serial 2 to serial 1", "./house.library")
	r.follow(out, "study heart .* goes back", "")
	r.follow(out, "study lungs .* is dropped", "./lungs.json")
	r.follow(out, "role author .* returns", "")
	r.follow(out, "setting network goes back", "")
	for _, name := range []string{"watch", "later", "renewed"} {
		r.do("ask " + name + " Acme")
	}
	r.do("ask house door", "eight")
}

// TestRestoreKeepsSealsPriced checks that a dropped seal does not return for free.
func TestRestoreKeepsSealsPriced(t *testing.T) {
	t.Parallel()
	r := newRestoreRig(t)
	r.do("network use shared")
	r.do("seal publish ./watch.list --name kept --price 0.2")
	r.do("backup save ./backup")
	r.do("seal set kept")
	const publish = "seal publish ./watch.list --allow anybody=5 --price 0.1"
	r.do(publish)
	out := r.do("backup restore ./backup --yes", "seal watch .* --price 0.1 --brain 2",
		"price for slot 2 is dropped")
	r.refused("nothing was published", r.args(publish)...)
	r.refused("no seal", "seal", "show", "watch")
	r.follow(out, "seal kept .* goes back", "")
}

func TestRestoreIntoNewCluster(t *testing.T) {
	t.Parallel()
	r := newRestoreRig(t)
	author, reader := r.nodes[0].Admin.Key.Address(), r.do("role whoami --home ./reader")
	r.do("seal publish ./watch.list --allow " + reader + "=100")
	r.openStudy("heart")
	r.do("backup save ./backup")
	r.do("backup inspect ./backup", "0 libraries, 1 seals, 1 studies")

	r.nodes[0] = hosttest.Start(t, time.Now, func(o *host.Options) {
		o.Config.Admins, o.Config.SealsOf = append(o.Config.Admins, author), []abi.Address{author}
	})
	out := r.do("backup restore ./backup --new-cluster --accept-new", "needs --member")
	r.follow(out, "study heart of "+author.String()+" is dropped", "./heart.json")
	r.follow(out, "clients accept the new cluster", "")
	r.sick(exitFailure, "seals: seal watch cannot be asked: it is not signed[^`]*`[^`]*publish FILE`\n")
	_, refusal, _ := r.run("seal", "set", "watch")
	published := r.follow(refusal, "restored from another cluster", "./watch.list")
	r.do("seal show watch", reader+"=100")
	r.follow(published, "counts that begin at 0", "")
	r.do("ask watch Acme --home ./reader")
	// The old cluster's envelope stays lost until it expires.
	r.sick(exitOK, "blobs: the cluster has no copy of 1 .*replaced versions need no action")
	r.do("doctor --no-question", "0 Brains and 1 seal")
}

// TestExportNamesSeals books questions to two seals that have the same slot in turn.
func TestExportNamesSeals(t *testing.T) {
	slowtest.Only(t)
	t.Parallel()
	r := newRestoreRig(t)
	reader := r.do("role whoami --home ./reader")
	r.do("network use shared")
	r.do("network issue " + reader + " 20")
	sell := func(name string, rows int) {
		r.do("seal publish ./watch.list --allow anybody=9 --price 0.1 --brain 3 --name " + name)
		r.do("ask " + name + " Acme --max-price 1 --home ./reader")
		r.await(func() error {
			if out := r.do("account export"); strings.Count(out, ",calls,") < rows {
				return fmt.Errorf("the session is not booked:\n%s", out)
			}
			return nil
		})
	}
	sell("first", 1)
	r.do("seal remove first")
	sell("second", 2)
	const export = "account export --by brain --home "
	r.do(export+"./reader", "first,1,", "second,1,")
	r.do(export+newPatient(t, r.nodes[0]).home, "first,1,", "second,1,")
	if err := os.Remove(filepath.Join(r.dir, "reader", "seals.lock")); err != nil {
		t.Fatal(err)
	}
	r.do(export+"./reader", "\n3,1,", "second,1,")
}
