package lan_test

import (
	"bufio"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/cerberus-host/cerberus/test/faults/box"
	"github.com/cerberus-host/cerberus/test/faults/lan"
)

// echo makes this program answer on a port of its host; peer makes it first ask another.
const echo = "CERBERUS_FAULTS_ECHO"

func TestMain(m *testing.M) {
	if address := os.Getenv(echo); address != "" {
		serve(address)
		return
	}
	os.Exit(box.Run(m))
}

// serve passes each connection on to the address that its first line names, or echoes it.
func serve(address string) {
	l, err := net.Listen("tcp4", address)
	if err != nil {
		panic(err)
	}
	_, _ = os.Stdout.WriteString("ready\n")
	for {
		c, err := l.Accept()
		if err != nil {
			panic(err)
		}
		go func() {
			defer c.Close()
			in := bufio.NewReader(c)
			next, err := in.ReadString('\n')
			if err != nil {
				return
			}
			if next = next[:len(next)-1]; next == "" {
				_, _ = io.Copy(c, in)
				return
			}
			peer, err := net.Dial("tcp4", next)
			if err != nil {
				return
			}
			defer peer.Close()
			go func() { _, _ = io.Copy(peer, in) }()
			_, _ = io.Copy(c, peer)
		}()
	}
}

func port(host int) string {
	return netip.AddrPortFrom(lan.Address(host), 1000).String()
}

func start(t *testing.T, hosts int) *lan.Network {
	t.Helper()
	n, err := lan.New(hosts)
	if err != nil {
		t.Fatal(err)
	}
	var running []*exec.Cmd
	t.Cleanup(func() {
		if err := n.Close(); err != nil {
			t.Error(err)
		}
		for _, c := range running {
			if c.Wait() == nil {
				t.Error("a process outlived its network")
			}
		}
	})
	for i := range hosts {
		c := exec.Command(os.Args[0])
		c.Env = append(os.Environ(), echo+"="+port(i))
		c.Stderr = os.Stderr
		out, err := c.StdoutPipe()
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Start(i, c); err != nil {
			t.Fatal(err)
		}
		running = append(running, c)
		if _, err := bufio.NewReader(out).ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	return n
}

// reaches reports whether host from can talk with host to within a while.
func reaches(t *testing.T, from, to int, within time.Duration) bool {
	t.Helper()
	c, err := net.Dial("tcp4", port(from))
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if _, err := io.WriteString(c, port(to)+"\n\nhello"); err != nil {
		t.Fatal(err)
	}
	if err := c.SetReadDeadline(time.Now().Add(within)); err != nil {
		t.Fatal(err)
	}
	answer := make([]byte, len("hello"))
	_, err = io.ReadFull(c, answer)
	return err == nil && string(answer) == "hello"
}

func TestCutAndHeal(t *testing.T) {
	n := start(t, 3)
	const soon, never = time.Minute, 300 * time.Millisecond
	if !reaches(t, 0, 1, soon) || !reaches(t, 1, 2, soon) {
		t.Fatal("no connection")
	}
	n.Isolate(2)
	if reaches(t, 2, 0, never) || reaches(t, 1, 2, never) || !reaches(t, 1, 0, soon) {
		t.Error("not the third host alone is cut off")
	}
	n.Heal()
	n.Cut(0, 1) // requests arrive, answers do not
	if reaches(t, 1, 0, never) || !reaches(t, 0, 2, soon) {
		t.Error("not one way alone is cut")
	}
	if n.Dropped() == 0 {
		t.Error("nothing was dropped")
	}
	n.Heal()
	n.Lose(4)
	if !reaches(t, 0, 1, soon) || !reaches(t, 2, 0, soon) {
		t.Error("TCP does not make up for lost packets")
	}
}
