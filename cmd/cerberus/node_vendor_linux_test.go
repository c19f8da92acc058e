package main

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/client"
	"github.com/cerberus-host/cerberus/client/publish"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/internal/seal/blind/blindtest"
)

// publishEarlier publishes seals 45 days ago, and returns the data directory of their stopped node.
// "ending" has two days left, and "risk" and "kept" have expired.
func publishEarlier(t *testing.T, home string) (dir string) {
	t.Helper()
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	then := func() time.Time { return time.Now().AddDate(0, 0, -45) }
	store, err := client.NewDirStore(home)
	check(err)
	open := func(url string) *client.Client {
		c, err := client.New(client.Config{Node: url, Store: store, Now: then})
		check(err)
		t.Cleanup(func() { c.Close() })
		return c
	}
	author := open("http://127.0.0.1:1").Address()
	n := hosttest.Start(t, then, func(o *host.Options) {
		o.Config.Admins, o.Config.SealsOf = append(o.Config.Admins, author), []abi.Address{author}
		dir = o.Config.DataDir
	})
	c, b := open(n.URL), blindtest.New(t)
	for name, valid := range map[string]time.Duration{"risk": 0, "ending": 47 * 24 * time.Hour} {
		_, err := publish.New(c).PublishSealedBrain(t.Context(), b.Module, b.Model,
			publish.SealTerms{Name: name, Valid: valid})
		check(err)
	}
	check(publish.New(c).KeepSeal(t.Context(), "risk", "kept"))
	check(n.Close())
	return dir
}

func TestVendorRenewsItsSeals(t *testing.T) {
	home := t.TempDir()
	dir := publishEarlier(t, home)
	start := func(home string) *devNode {
		n := launch(t, []string{"CERBERUS_HOME=" + home}, "node", "--vendor", "--listen", "127.0.0.1:0",
			"--data-dir", dir)
		if err := n.await(); err != nil {
			n.stop(t)
			t.Fatalf("start node: %v\n%s", err, n.log)
		}
		return n
	}
	const foreign = "this home is not the cluster's"
	n := start(home)
	show := func(name string) string {
		out, _ := exec.CommandContext(t.Context(), "cerberus", "seal", "show", name, "--home", home,
			"--node", n.URL).CombinedOutput()
		return string(out)
	}
	for end := time.Now().Add(hosttest.Patience); time.Now().Before(end); {
		if strings.Contains(show("risk"), "serial 2 of") { // the last name
			break
		}
	}
	for name, serial := range map[string]string{"risk": "2", "kept": "3", "ending": "1"} {
		if out := show(name); !strings.Contains(out, "serial "+serial+" of") ||
			!strings.Contains(out, "  confirmed") {
			t.Errorf("want a confirmed serial %s:\n%s", serial, out)
		}
	}
	if n.stop(t); strings.Contains(n.log.String(), foreign) {
		t.Errorf("with the right home:\n%s", n.log)
	}
	n = start(t.TempDir())
	if n.stop(t); !strings.Contains(n.log.String(), foreign) {
		t.Errorf("with a new home:\n%s", n.log)
	}
}
