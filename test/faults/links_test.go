package faults_test

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

// A linkFault blocks the port on links between the leader L and the followers F and G.
type linkFault struct {
	// links has a word for each link: "FL" means that F cannot connect to L.
	links string
	// notReady is the node whose readiness probe must fail, if there is one.
	notReady string
}

func linkFaults() []linkFault {
	return []linkFault{
		{"FL GL", "L"},
		{"LF GF", "F"},
		{"FL FG", "F"},
		{"LF LG", "L"},
		{"LF", "F"},
		{"LG", "G"},
		{"FL", "F"},
		{"GL", "G"},
		{"FG", ""},
		{"GF", ""},
	}
}

// block blocks links, and returns the host of each letter.
func (s *shop) block(links string) map[byte]int {
	leader := s.leader()
	hosts := map[byte]int{'L': leader, 'F': (leader + 1) % 3, 'G': (leader + 2) % 3}
	for link := range strings.FieldsSeq(links) {
		s.lan.Block(hosts[link[0]], hosts[link[1]], port)
	}
	return hosts
}

func (s *shop) get(host int, path string) (status int, body string) {
	s.t.Helper()
	req, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet,
		s.monitor.urls[host]+path, nil)
	if err != nil {
		s.t.Fatal(err)
	}
	resp, err := s.monitor.http.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return resp.StatusCode, string(text)
}

// term returns the highest raft term of any node.
func (s *shop) term() (term int) {
	for host := range s.nodes {
		_, metrics := s.get(host, "/metrics")
		found := regexp.MustCompile(`\ncerberus_raft_term (\d+)`).FindStringSubmatch(metrics)
		n, _ := strconv.Atoi(found[1])
		term = max(term, n)
	}
	return term
}

// seesLinks waits until doctor and an alert name every blocked link.
func (s *shop) seesLinks(links string, hosts map[byte]int) {
	s.t.Helper()
	for link := range strings.FieldsSeq(links) {
		s.monitor.sees(s.nodes[hosts[link[1]]], symptom{
			"links .*" + endpoint(hosts[link[0]]) + `\) cannot connect to [^;]*NODE`,
			[]string{"CerberusLinkDown"},
		})
	}
}

// While two nodes can connect to each other, questions are answered and charged once, and the
// operator is told which link has failed. With -short, the seed chooses one fault.
func TestLinksBetweenNodes(t *testing.T) {
	s := newShop(t, 1)
	u := s.newBuyer(firstClient)
	balance := u.free()
	ask := func() time.Duration {
		o := u.run(askSentiment()...)
		balance -= s.checkSentiment(o)
		return o.took.Round(100 * time.Millisecond)
	}
	ask()
	faults := linkFaults()
	if testing.Short() {
		faults = faults[(setting(t, "CERBERUS_FAULTS_SEED", 1)-1)%len(faults):][:1]
	}
	for _, f := range faults {
		usual, term := ask(), s.term()
		hosts := s.block(f.links)
		u.first = hosts[(f.notReady + f.links)[0]]
		first := ask()
		s.seesLinks(f.links, hosts)
		s.monitor.await(func() error {
			if out, _ := s.monitor.doctor(); strings.Contains(out, "survives the loss") ||
				strings.Contains(out, "restart it") {
				return fmt.Errorf("%s: doctor misleads:\n%s", f.links, out)
			}
			leader := s.leader()
			for letter, host := range hosts {
				// The third node can lead both ends of a single link.
				cutOff := f.notReady == string(letter) && (len(f.links) > 2 || leader == hosts['L'])
				if status, body := s.get(host, "/readyz"); cutOff && status == http.StatusOK {
					return fmt.Errorf("%s: /readyz of %c: %s", f.links, letter, body)
				}
			}
			return nil
		})
		t.Logf("figure: %-5s blocked: answer after %v, a later one %v (usually %v), %d elections",
			f.links, first, ask(), usual, s.term()-term)

		s.lan.Heal()
		for _, node := range s.addresses {
			s.admin.must("cluster", "unban", node)
		}
		s.monitor.awaitHealth()
		victim := s.nodes[s.pick(len(s.nodes))]
		victim.kill()
		ask()
		if free := u.free(); free != balance {
			t.Fatalf("%s: the balance is %d hundredths, but the printed costs leave %d",
				f.links, free, balance)
		}
		if !testing.Short() {
			victim.start()
			s.monitor.awaitHealth()
		}
	}
}

// In a ring of one-way links every node can win an election, and none can serve the others.
func TestRingOfLinksKeepsItsLeader(t *testing.T) {
	const ring = "LF FG GL"
	s := newShop(t, 0)
	s.seesLinks(ring, s.block(ring))
	_ = retry.Sleep(t.Context(), patience/4)
	term := s.term()
	_ = retry.Sleep(t.Context(), patience)
	if elections := s.term() - term; elections > 1 {
		t.Errorf("%d elections under a lasting fault", elections)
	}
	s.lan.Heal()
	s.monitor.awaitHealth()
}

// TestElectionsUnderLoad prints the elections of a healthy cluster whose CPUs are saturated for
// CERBERUS_FAULTS_TIMES minutes.
func TestElectionsUnderLoad(t *testing.T) {
	s := newShop(t, 1)
	u, term := s.newBuyer(firstClient), s.term()
	s.admin.must("brain", "price", "1", "0.01")
	ctx, stop := context.WithTimeout(t.Context(), time.Duration(s.times(1))*time.Minute)
	var load sync.WaitGroup
	defer load.Wait()
	defer stop()
	for range 2 * runtime.NumCPU() {
		load.Go(func() { _ = exec.CommandContext(ctx, "sha256sum", "/dev/zero").Run() })
	}
	answers := 0
	for ; ctx.Err() == nil; answers++ {
		s.checkSentiment(u.run(askSentiment()...))
	}
	t.Logf("figure: %d elections and %d answers in %d min", s.term()-term, answers, s.times(1))
}
