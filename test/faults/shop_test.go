package faults_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"
)

// A shop is three nodes that sell answers for a unit each, used through the command line.
type shop struct {
	*cluster

	monitor *monitor
	dir     string
	admin   user
	// addresses has the address of each node.
	addresses [3]string
}

// A user is a client with a home directory on a host.
type user struct {
	*shop

	host          int
	home, address string
	// first is the node whose address is listed first.
	first int
}

// An outcome is the result of a command.
type outcome struct {
	code           int
	stdout, stderr string
	took           time.Duration
}

// firstClient is the host of a shop's first client. The admin's is the one before.
const firstClient = 4

// newShop starts the nodes, with further flags.
func newShop(t *testing.T, clients int, flags ...string) *shop {
	t.Helper()
	s := &shop{dir: t.TempDir(), cluster: newClusterWithClients(t, 3, 1+clients)}
	s.admin = s.newUser("admin", firstClient-1)
	for i, n := range s.nodes {
		n.more = []string{
			"--admins", s.admin.address, "--seals-of", s.admin.address,
			"--account", s.newUser(fmt.Sprint("operator", i), s.admin.host).address,
		}
		n.more = append(n.more, flags...)
		n.start()
	}
	s.monitor = watch(s.cluster)
	s.admin.must("network", "use", "shared")
	s.admin.must("brain", "register", "sentiment", "--brain", "1", "--activate")
	s.admin.must("brain", "price", "1", "1")
	s.leader()
	return s
}

func (s *shop) newUser(name string, host int) user {
	u := user{shop: s, host: host, home: filepath.Join(s.dir, name)}
	u.address = strings.TrimSpace(u.must("role", "whoami"))
	return u
}

// newBuyer returns a user with units.
func (s *shop) newBuyer(host int) user {
	u := s.newUser(fmt.Sprint("buyer", host), host)
	s.admin.must("role", "grant", u.address, "client")
	s.admin.must("network", "issue", u.address, "1000", "--note", "test")
	return u
}

// leader returns the leader's host, and records the addresses of the nodes.
func (s *shop) leader() (host int) {
	var nodes []struct {
		Address, Endpoint string
		Leader            bool
	}
	s.decode(s.admin.must("cluster", "nodes", "--json"), &nodes)
	for _, n := range nodes {
		for i := range s.nodes {
			if n.Endpoint == endpoint(i) {
				if s.addresses[i] = n.Address; n.Leader {
					host = i
				}
			}
		}
	}
	return host
}

func (s *shop) decode(text string, v any) {
	s.t.Helper()
	if err := json.Unmarshal([]byte(text), v); err != nil {
		s.t.Fatalf("%v: %s", err, text)
	}
}

// homeDir stands for the user's home directory in the arguments of a command.
const homeDir = "$HOME"

// run runs a command with the addresses of all nodes. It may be called from any goroutine.
func (u user) run(args ...string) outcome {
	var urls []string
	for i := range u.nodes {
		urls = append(urls, scheme+"://"+endpoint((u.first+i)%len(u.nodes)))
	}
	ctx, stop := context.WithTimeout(u.t.Context(), 4*patience)
	defer stop()
	cmd := exec.CommandContext(ctx, program(u.t), args...)
	for i, arg := range cmd.Args {
		cmd.Args[i] = strings.Replace(arg, homeDir, u.home, 1)
	}
	cmd.Env = append(cmd.Environ(), "CERBERUS_HOME="+u.home, "CERBERUS_NODE="+strings.Join(urls, ","))
	var stdout, stderr bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = u.dir, &stdout, &stderr
	start := time.Now()
	if err := u.lan.Start(u.host, cmd); err != nil {
		return outcome{code: -1, stderr: err.Error()}
	}
	_ = cmd.Wait() // the exit code is returned
	return outcome{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String(), time.Since(start)}
}

func (u user) must(args ...string) string {
	u.t.Helper()
	o := u.run(args...)
	if o.code != 0 {
		u.t.Fatalf("%v: exit %d: %s%s", args, o.code, o.stdout, o.stderr)
	}
	return o.stdout
}

// hundredths parses an amount of units; an empty one is 0.
func hundredths(amount string) int {
	units, _ := strconv.ParseFloat(amount, 64)
	return int(math.Round(100 * units))
}

// free returns the user's balance in hundredths of a unit.
func (u user) free() int {
	var account struct{ Free string }
	u.decode(u.admin.must("account", u.address, "--json"), &account)
	return hundredths(account.Free)
}

// balances returns the balance of each user.
func balances(users []user) (list []int) {
	for _, u := range users {
		list = append(list, u.free())
	}
	return list
}

func askSentiment() []string {
	return []string{"ask", "sentiment", "a joy from start to end", "--max-price", "1", "--json"}
}

// checkSentiment checks the answer to askSentiment, and returns its printed cost.
func (s *shop) checkSentiment(o outcome) int {
	s.t.Helper()
	if o.code != 0 {
		s.t.Fatalf("exit %d after %v: %s", o.code, o.took, o.stderr)
	}
	var result struct {
		Answer struct{ Label string }
		Price  string
	}
	if s.decode(o.stdout, &result); result.Answer.Label != "positive" {
		s.t.Fatalf("wrong answer: %s", o.stdout)
	}
	return hundredths(result.Price)
}
