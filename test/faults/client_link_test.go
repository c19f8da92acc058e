package faults_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/internal/retry"
)

const exitUnreachable = 5

// cutDuring runs a command for every user but the first, whose run measures it. Each link is cut
// after another share of the packets, which spreads the cuts over the phases of the command. The
// links heal after an outage, or when all commands have ended if that is 0.
func (s *shop) cutDuring(users []user, outage time.Duration, args ...string) []outcome {
	outcomes := make([]outcome, len(users))
	before := s.lan.Packets(users[0].host)
	outcomes[0] = users[0].run(args...)
	step := float64(s.lan.Packets(users[0].host)-before) / float64(len(users)-1)
	var commands, cuts sync.WaitGroup
	for i, u := range users[1:] {
		limit := s.lan.Packets(u.host) + 1 + int64(step*(float64(i)+float64(s.pick(100))/100))
		s.lan.CutAfter(u.host, limit)
		var ended atomic.Bool
		commands.Go(func() {
			outcomes[i+1] = u.run(args...)
			ended.Store(true)
		})
		cuts.Go(func() {
			for !ended.Load() && s.lan.Packets(u.host) <= limit {
				_ = retry.Sleep(s.t.Context(), 50*time.Millisecond)
			}
			if outage > 0 {
				_ = retry.Sleep(s.t.Context(), outage)
				s.lan.CutAfter(u.host, 0)
			}
		})
	}
	commands.Wait()
	cuts.Wait()
	s.lan.Heal()
	for _, o := range outcomes[1:] {
		last := regexp.MustCompile(`(?m)^(cerberus|waiting for a node): .*`).FindAllString(o.stderr, -1)
		s.t.Logf("%s, outage %v: exit %d after %.0f s %.230s", args[1], outage, o.code,
			o.took.Seconds(), last[max(0, len(last)-1):])
	}
	return outcomes
}

// buyers returns a shop's clients: few with -short.
func buyers(t *testing.T, flags ...string) (*shop, []user) {
	t.Helper()
	users := make([]user, 12)
	if testing.Short() {
		users = users[:4]
	}
	s := newShop(t, len(users), flags...)
	for i := range users {
		users[i] = s.newBuyer(firstClient + i)
	}
	return s, users
}

// A question whose link returns is answered and charged once. Otherwise it exits with 5, and an
// answer that was charged can be fetched. The first round includes the download of the module.
func TestClientLinkDuringQuestion(t *testing.T) {
	s, users := buyers(t)
	outages := []time.Duration{75 * time.Second, 40 * time.Second, 0}
	if testing.Short() {
		outages = []time.Duration{20 * time.Second}
	}
	for _, outage := range outages {
		args := append(askSentiment(), "--wait", (3*outage + 5*time.Second).String())
		balances := balances(users)
		for i, o := range s.cutDuring(users, outage, args...) {
			paid := balances[i] - users[i].free()
			if outage == 0 && o.code == exitUnreachable {
				advice := regexp.MustCompile(`tasks result \w+`).FindString(o.stderr)
				if paid == 0 {
					continue
				} else if advice == "" || !strings.Contains(o.stderr, "up to 1 units are charged") {
					t.Fatalf("%d hundredths were charged without notice: %s", paid, o.stderr)
				}
				o = users[i].run(strings.Fields(advice + " --json")...)
			}
			if printed := s.checkSentiment(o); printed != paid {
				t.Errorf("client %d printed a cost of %d hundredths, and paid %d", i, printed, paid)
			}
		}
	}
}

// An upload of keys resumes, also after the node has given up on the interrupted request.
func TestClientLinkDuringUpload(t *testing.T) {
	s, users := buyers(t)
	s.admin.must("brain", "register", "digits", "--brain", "2", "--activate")
	blank := strings.Repeat("0 ", 4*28)
	stroke := strings.Repeat("0 ", 13) + "255 255 255 " + strings.Repeat("0 ", 12)
	picture := "P2 28 28 255\n" + blank + strings.Repeat(stroke, 20) + blank
	if err := os.WriteFile(filepath.Join(s.dir, "one.pgm"), []byte(picture), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, o := range s.cutDuring(users[:4], 75*time.Second, "ask", "digits", "@one.pgm", "--json",
		"--wait", "3m") {
		if o.code != 0 || !strings.Contains(o.stdout, `"label": "1"`) {
			t.Errorf("exit %d: %s%s", o.code, o.stdout, o.stderr)
		}
	}
}

// A screening never prints less than its members have counted, and counts each key once if its
// link returns.
func TestClientLinkDuringScreening(t *testing.T) {
	const keys = 800
	s, users := buyers(t)
	var firms strings.Builder
	for i := range keys {
		fmt.Fprintf(&firms, "firm %d\n", i)
	}
	for name, rows := range map[string]string{"watch.csv": "firm 700\n", "firms.csv": firms.String()} {
		if err := os.WriteFile(filepath.Join(s.dir, name), []byte("name\n"+rows), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.admin.must("list", "build", "watch.csv", "--key", "name=name")
	s.admin.must("seal", "publish", "watch.list", "--price", "0.01", "--allow", "anybody=300000",
		"--member", s.addresses[0], "--member", s.addresses[1], "--member", s.addresses[2])
	count := func(text, pattern string) (sum int) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
			sum += hundredths(strings.ReplaceAll(m[1], ",", ""))
		}
		return sum
	}
	counted := func() int {
		return count(s.admin.must("seal", "show", "watch"),
			`(?m)^ *member +\S+ +\S+ +([\d,]+)`) / 100
	}
	for _, outage := range []time.Duration{150 * time.Second, 0} {
		before, printed := counted(), 0
		for _, o := range s.cutDuring(users, outage, "ask", "watch", "@firms.csv", "--max-price", "0.01",
			"--wait", (2*outage + 5*time.Second).String()) {
			cost := count(o.stdout+o.stderr, `questions? cost ([\d.]+) units`)
			printed += cost
			answered := o.code == 0 && cost == keys && strings.Contains(o.stdout, "firm 700")
			if !answered && (outage > 0 || o.code != exitUnreachable) {
				t.Errorf("exit %d, cost %d hundredths: %s", o.code, cost, o.stderr)
			}
		}
		if n := counted() - before; n > printed || outage > 0 && n != printed {
			t.Errorf("outage %v: the members counted %d keys, and the clients printed %d",
				outage, n, printed)
		}
	}

	screen := func(u user, fault string) {
		var took []time.Duration
		for range 3 {
			o := u.run("ask", "watch", "firm 700", "--max-price", "0.01")
			if took = append(took, o.took.Round(100*time.Millisecond)); o.code != 0 {
				t.Errorf("%s: exit %d: %s", fault, o.code, o.stderr)
			}
		}
		t.Logf("figure: %s: screenings take %v", fault, took)
	}
	for host := range s.nodes {
		s.lan.Block(users[0].host, host, port)
		screen(users[0], fmt.Sprintf("the client cannot reach node %d", host))
		s.lan.Heal()
	}
	for host := range s.nodes {
		s.lan.Block(host, (host+1)%3, port)
		s.lan.Block(host, (host+2)%3, port)
		screen(users[1+host], fmt.Sprintf("node %d cannot reach its peers", host))
		s.lan.Heal()
		s.monitor.awaitHealth()
	}
}
