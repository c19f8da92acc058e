package lan

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/cerberus-host/cerberus/test/faults/box"
)

const (
	// HostsMax is how many hosts a network may have.
	HostsMax = 16
	// mtu is large, so that bulk data costs few packets.
	mtu = 65000
	// ipv4HeaderBytes is the shortest header.
	ipv4HeaderBytes = 20
)

// Test is the host that the test runs on.
const Test = -1

// Address returns the address of a host.
func Address(host int) netip.Addr { return netip.AddrFrom4([4]byte{10, 77, 0, byte(host + 2)}) }

// hostOf returns the host of an address on this network.
func hostOf(a []byte) (int, bool) {
	host := int(a[3]) - 2
	return host, a[0] == 10 && a[1] == 77 && a[2] == 0 && host >= Test && host < HostsMax
}

// Network is a number of hosts and what is between them. Its methods are safe for concurrent
// use.
type Network struct {
	hosts   []*host // the test's is the last
	passing sync.WaitGroup
	passed  atomic.Int64
	dropped atomic.Int64
	// lossy is n if every n-th packet is lost, 0 if none is.
	lossy atomic.Int64

	mu  sync.RWMutex
	cut map[link]bool
	// blocked has the TCP port that is closed on a link.
	blocked map[link]uint16
	started []*os.Process
}

// link leads from one host to another.
type link struct{ from, to int }

// host is a namespace: one thread that is in it, and the other end of its network interface.
type host struct {
	device *os.File
	// do runs a function on the thread in the namespace, which ends when it is closed.
	do chan func()
	// packets counts the packets from and to the host. Those after the limit are dropped, unless it
	// is 0.
	packets, limit atomic.Int64
}

// New makes a network. The caller closes it.
func New(hosts int) (*Network, error) {
	if hosts < 1 || hosts > HostsMax {
		return nil, fmt.Errorf("a network must have 1 to %d hosts, got %d", HostsMax, hosts)
	}
	n := &Network{cut: map[link]bool{}, blocked: map[link]uint16{}}
	for i := range hosts {
		h := &host{do: make(chan func())}
		ready := make(chan error)
		go h.live(Address(i), ready)
		if err := <-ready; err != nil {
			return nil, errors.Join(fmt.Errorf("host %d: %w", i, err), n.Close())
		}
		n.hosts = append(n.hosts, h)
	}
	device, err := attach(Address(Test))
	if err != nil {
		return nil, errors.Join(err, n.Close())
	}
	n.hosts = append(n.hosts, &host{device: device})
	for _, h := range n.hosts {
		n.passing.Go(func() { n.pass(h.device) })
	}
	return n, nil
}

// live makes a namespace and does what it is told there. The thread ends with it.
func (h *host) live(address netip.Addr, ready chan<- error) {
	runtime.LockOSThread()
	err := unix.Unshare(unix.CLONE_NEWNET)
	if err == nil {
		err = box.LoopbackUp()
	}
	if err == nil {
		h.device, err = attach(address)
	}
	ready <- err
	if err != nil {
		return
	}
	for f := range h.do {
		f()
	}
}

// attach gives the calling thread's namespace a network interface, whose packets are read
// from and written to the file.
func attach(address netip.Addr) (_ *os.File, err error) {
	const name = "lan0"
	fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	defer func() {
		if err != nil {
			_ = unix.Close(fd)
		}
	}()
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("socket: %w", err)
	}
	defer func() { _ = unix.Close(s) }()
	a := address.As4()
	for _, step := range []struct {
		what    string
		fd      int
		request uint
		set     func(r *unix.Ifreq) error
	}{
		{"create interface", fd, unix.TUNSETIFF, func(r *unix.Ifreq) error {
			r.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
			return nil
		}},
		{"set address", s, unix.SIOCSIFADDR, func(r *unix.Ifreq) error {
			return r.SetInet4Addr(a[:])
		}},
		{"set netmask", s, unix.SIOCSIFNETMASK, func(r *unix.Ifreq) error {
			return r.SetInet4Addr([]byte{255, 255, 255, 0})
		}},
		{"set MTU", s, unix.SIOCSIFMTU, func(r *unix.Ifreq) error {
			r.SetUint32(mtu)
			return nil
		}},
		{"bring up interface", s, unix.SIOCSIFFLAGS, func(r *unix.Ifreq) error {
			r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING)
			return nil
		}},
	} {
		r, err := unix.NewIfreq(name)
		if err == nil {
			err = step.set(r)
		}
		if err == nil {
			err = unix.IoctlIfreq(step.fd, step.request, r)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %w", step.what, err)
		}
	}
	// The runtime can wait for the file only now that it belongs to an interface.
	return os.NewFile(uintptr(fd), "/dev/net/tun"), nil
}

// pass hands on the packets that one host sends.
func (n *Network) pass(device *os.File) {
	packet := make([]byte, mtu)
	for {
		size, err := device.Read(packet)
		if err != nil {
			return // closed
		}
		const version4 = 4
		if size < ipv4HeaderBytes || packet[0]>>4 != version4 {
			continue
		}
		from, known := hostOf(packet[12:16])
		to, ok := hostOf(packet[16:20])
		if !known || !ok || to >= len(n.hosts)-1 {
			continue
		}
		n.mu.RLock()
		port, blocked := n.blocked[link{from, to}]
		cut := n.cut[link{from, to}] || blocked && port == destinationPort(packet[:size])
		n.mu.RUnlock()
		cut = cut || n.count(from) || n.count(to)
		lossy := n.lossy.Load()
		if cut || lossy != 0 && n.passed.Add(1)%lossy == 0 {
			n.dropped.Add(1)
			continue
		}
		if to == Test {
			to = len(n.hosts) - 1
		}
		// An interface whose queue is full loses packets, as any does.
		_, _ = n.hosts[to].device.Write(packet[:size])
	}
}

// destinationPort returns the destination port of a TCP packet.
func destinationPort(packet []byte) uint16 {
	at := 4*int(packet[0]&0xf) + 2
	if len(packet) < at+2 {
		return 0
	}
	return binary.BigEndian.Uint16(packet[at:])
}

// count counts a packet of a host, and reports whether it exceeds the host's limit.
func (n *Network) count(host int) bool {
	if host == Test {
		return false
	}
	count, limit := n.hosts[host].packets.Add(1), n.hosts[host].limit.Load()
	return limit != 0 && count > limit
}

// Packets returns how many packets were sent from and to a host, including the dropped ones.
func (n *Network) Packets(host int) int64 { return n.hosts[host].packets.Load() }

// CutAfter drops the packets from and to a host once [Network.Packets] has reached limit.
func (n *Network) CutAfter(host int, limit int64) { n.hosts[host].limit.Store(limit) }

// Block drops the packets from one host to a port of another, as a firewall rule does. Connections
// that the other host opens keep working.
func (n *Network) Block(from, to int, port uint16) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.blocked[link{from, to}] = port
}

// Start starts a command on a host, to be killed at the latest when the network is closed.
func (n *Network) Start(host int, c *exec.Cmd) error {
	started := make(chan error)
	n.hosts[host].do <- func() { started <- c.Start() }
	if err := <-started; err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.started = append(n.started, c.Process)
	return nil
}

// Cut drops what one host sends to another; the way back stays as it is.
func (n *Network) Cut(from, to int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.cut[link{from, to}] = true
}

// Isolate drops everything between a host and the others; the test still reaches all.
func (n *Network) Isolate(host int) {
	for other := range len(n.hosts) - 1 {
		if other != host {
			n.Cut(host, other)
			n.Cut(other, host)
		}
	}
}

// Lose drops every n-th packet, whoever sends it to whom; 0 drops none.
func (n *Network) Lose(every int) { n.lossy.Store(int64(every)) }

// Heal lets everything through again.
func (n *Network) Heal() {
	n.Lose(0)
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
	clear(n.blocked)
	for _, h := range n.hosts {
		h.limit.Store(0)
	}
}

// Dropped returns how many packets were dropped so far.
func (n *Network) Dropped() int64 { return n.dropped.Load() }

// Close ends the network and kills the processes on its hosts.
func (n *Network) Close() error {
	var errs []error
	for _, p := range n.started {
		if err := p.Kill(); !errors.Is(err, os.ErrProcessDone) {
			errs = append(errs, err)
		}
	}
	for _, h := range n.hosts {
		if h.do != nil {
			close(h.do)
		}
		errs = append(errs, h.device.Close())
	}
	n.passing.Wait()
	return errors.Join(errs...)
}
