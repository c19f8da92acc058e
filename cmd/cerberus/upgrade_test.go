package main

import (
	"crypto/rand"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/abi"
	"github.com/cerberus-host/cerberus/host"
	"github.com/cerberus-host/cerberus/host/hosttest"
	"github.com/cerberus-host/cerberus/host/identity"
	"github.com/cerberus-host/cerberus/internal/slowtest"
	"github.com/cerberus-host/cerberus/raftstore/state"
)

// TestUpgradeScript runs testdata/upgrade against a cluster of three nodes, the last of which
// passes for one with the program before. The client is an admin, and $A1 to $A3 are the nodes'
// addresses.
//
//	stop N     end a node, counted from 1
//	renew N    start it again with the new program
func TestUpgradeScript(t *testing.T) {
	slowtest.Heavy(t)
	home := t.TempDir()
	admin, _, err := identity.LoadOrCreateKey(filepath.Join(home, "identity.key"), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	c := hosttest.StartCluster(t, time.Now, 3, func(i int, o *host.Options) {
		o.Config.Admins = []abi.Address{admin.Address()}
		o.Version, o.AnyPeers = "new", true
		if i == 2 {
			o.Version, o.LevelsBehind = "old", 1
		}
	})
	addresses := func() string {
		var list []string
		for i := range c.Len() {
			list = append(list, c.Node(i).URL)
		}
		return strings.Join(list, ",")
	}
	number := func(ts *testscript.TestScript, args []string) int {
		n, err := strconv.Atoi(strings.Join(args, " "))
		if err != nil || n < 1 || n > c.Len() {
			ts.Fatalf("nodes are numbered 1 to %d", c.Len())
		}
		return n - 1
	}
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "upgrade"), RequireExplicitExec: true, RequireUniqueNames: true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("HOME", e.WorkDir)
			e.Setenv("CERBERUS_HOME", home)
			e.Setenv("CERBERUS_NODE", addresses())
			e.Setenv("OLD", strconv.Itoa(state.Level-1))
			e.Setenv("NEW", strconv.Itoa(state.Level))
			for i := range c.Len() {
				e.Setenv("A"+strconv.Itoa(i+1), c.Node(i).Address().String())
			}
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"exits": cmdExits, "members": cmdMembers, "value": cmdValue, "eventually": cmdEventually,
			"stop": func(ts *testscript.TestScript, _ bool, args []string) { c.Stop(number(ts, args)) },
			"renew": func(ts *testscript.TestScript, _ bool, args []string) {
				c.Restart(number(ts, args), func(o *host.Options) { o.Version, o.LevelsBehind = "new", 0 })
				ts.Setenv("CERBERUS_NODE", addresses())
			},
		},
	})
}
