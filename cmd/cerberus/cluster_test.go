package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/cerberus-host/cerberus/internal/slowtest"
)

// endpointsMax is how many nodes a script can have.
const endpointsMax = 4

// TestClusterScripts runs testdata/cluster: scripts that make a cluster of processes as an
// operator does. They have the environment and commands of [TestScripts], without a node. $E1 to
// $E4 are endpoints that nobody uses, $N1 to $N4 the URLs of the nodes there, and
//
//	node N [FLAG…]     start `cerberus node` at $EN, with its data in node-N
//	ready N…           wait until nodes take tasks; $AN is then the address of node N
//	halt N, crash N    end a node, in order or not
func TestClusterScripts(t *testing.T) {
	slowtest.Heavy(t)
	built := brains(t)
	testscript.Run(t, testscript.Params{
		Dir:                 filepath.Join("testdata", "cluster"),
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Condition:           slowCondition,
		Setup: func(e *testscript.Env) error {
			e.Setenv("BRAINS", built.dir)
			return clusterSetup(t, e)
		},
		Cmds: clusterCommands(),
	})
}

// clusterSetup gives a script its environment and nodes to start.
func clusterSetup(t *testing.T, e *testscript.Env) error {
	e.Setenv("HOME", e.WorkDir)
	e.Setenv("CERBERUS_HOME", filepath.Join(e.WorkDir, "store"))
	endpoints, err := freeEndpoints()
	for i, endpoint := range endpoints {
		e.Setenv(fmt.Sprintf("E%d", i+1), endpoint)
		e.Setenv(fmt.Sprintf("N%d", i+1), "http://"+endpoint)
	}
	e.Values[nodesKey{}] = &scriptNodes{tb: t, running: make(map[string]*devNode)}
	return err
}

func clusterCommands() map[string]func(*testscript.TestScript, bool, []string) {
	return map[string]func(*testscript.TestScript, bool, []string){
		"exits": cmdExits, "members": cmdMembers, "value": cmdValue, "keep": cmdKeep,
		"eventually": cmdEventually, "node": cmdNode, "ready": cmdReady, "halt": cmdHalt,
		"crash": cmdCrash,
	}
}

// portsTried counts the ports that scripts have looked at.
var portsTried atomic.Int64

// freeEndpoints finds ports that the system gives to nobody who does not ask for them by
// number: nodes have to know where the others will be before any of them is there.
func freeEndpoints() ([]string, error) {
	const first, ports, perProcess = 20000, 10000, 64
	var free []string
	for range ports {
		n := os.Getpid()*perProcess + int(portsTried.Add(1))
		endpoint := fmt.Sprintf("127.0.0.1:%d", first+n%ports)
		l, err := net.Listen("tcp", endpoint)
		if err != nil {
			continue
		}
		if err := l.Close(); err != nil {
			return nil, err
		}
		if free = append(free, endpoint); len(free) == endpointsMax {
			return free, nil
		}
	}
	return nil, fmt.Errorf("%d of %d ports are free", len(free), ports)
}

// nodesKey is where a script's nodes are kept.
type nodesKey struct{}

type scriptNodes struct {
	tb      testing.TB
	running map[string]*devNode
}

func nodesOf(ts *testscript.TestScript, neg bool, args []string) *scriptNodes {
	nodes, ok := ts.Value(nodesKey{}).(*scriptNodes)
	if neg || !ok || len(args) < 1 {
		ts.Fatalf("usage: node N [FLAG…], ready N…, halt N, crash N")
	}
	if n, err := strconv.Atoi(args[0]); err != nil || n < 1 || n > endpointsMax {
		ts.Fatalf("nodes are numbered 1 to %d", endpointsMax)
	}
	return nodes
}

func cmdNode(ts *testscript.TestScript, neg bool, args []string) {
	nodes, n := nodesOf(ts, neg, args), args[0]
	nodes.running[n] = launch(nodes.tb, nil, "node", append([]string{
		"--listen", ts.Getenv("E" + n), "--data-dir", ts.MkAbs("node-" + n),
	}, args[1:]...)...)
}

func cmdReady(ts *testscript.TestScript, neg bool, args []string) {
	nodes := nodesOf(ts, neg, args)
	for _, n := range args {
		node := nodes.running[n]
		if node == nil {
			ts.Fatalf("node %s does not run", n)
		}
		if err := node.await(); err != nil {
			node.stop(nodes.tb)
			ts.Fatalf("node %s: %v\n%s", n, err, node.log)
		}
		ts.Setenv("A"+n, node.Address)
	}
}

func cmdHalt(ts *testscript.TestScript, neg bool, args []string) {
	nodes := nodesOf(ts, neg, args)
	nodes.running[args[0]].stop(nodes.tb)
}

func cmdCrash(ts *testscript.TestScript, neg bool, args []string) {
	node := nodesOf(ts, neg, args).running[args[0]]
	if err := node.cmd.Process.Kill(); err != nil {
		ts.Fatalf("%v", err)
	}
	_ = node.cmd.Wait() // it was killed
}
