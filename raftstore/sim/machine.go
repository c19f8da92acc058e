package sim

import (
	"errors"
	"sync"
	"time"

	"github.com/cerberus-host/cerberus/internal/clock/clocktest"
)

// Config configures a [World]; all fields are required.
type Config struct {
	// Rand decides everything that is left to chance.
	Rand *Rand
	// Now is the true time; the machines' clocks differ from it.
	Now func() time.Time
	// Note receives one line per event, without a newline. It must be quick, and must not call the
	// world.
	Note func(line string)
}

// World is the environment of a simulated cluster: machines with disks and clocks, and the network
// between them. Its methods are safe for concurrent use.
type World struct {
	Tally

	cfg Config

	mu       sync.Mutex
	machines []*Machine
	// links holds the state of the way from one machine to another, by their numbers.
	links map[[2]int]*link
	// weather says how often messages suffer.
	weather Weather
}

// NewWorld returns a world without machines.
func NewWorld(cfg Config) *World { return &World{cfg: cfg, links: make(map[[2]int]*link)} }

// Machine is a computer: it has a disk and a clock, and runs one process at a time.
type Machine struct {
	// Disk is the machine's persistent storage.
	Disk *Disk

	world  *World
	number int
	name   string

	mu sync.Mutex
	// offset is how far the clock is ahead; jump is what it did last, until it is read.
	offset time.Duration
	// misdated is how far the wall clock alone is off.
	misdated time.Duration
	jump     time.Duration
	// running is closed while the machine is not paused.
	running chan struct{}
	paused  bool
	process *Process
}

// AddMachine puts another machine into the world.
func (w *World) AddMachine(name string) *Machine {
	w.mu.Lock()
	defer w.mu.Unlock()
	m := &Machine{
		world: w, number: len(w.machines), name: name, running: make(chan struct{}),
		Disk: newDisk(w.cfg.Rand.Fork(), &w.Tally),
	}
	close(m.running)
	w.machines = append(w.machines, m)
	return m
}

// Name returns the machine's name.
func (m *Machine) Name() string { return m.name }

// note tells what happens to the machine.
func (m *Machine) note(text string) { m.world.cfg.Note(m.name + " " + text) }

// Start begins a process; one that still runs is killed.
func (m *Machine) Start() *Process {
	m.Kill()
	p := &Process{
		machine: m, dead: make(chan struct{}), calls: make(chan *conn, backlog),
		closed: make(chan struct{}),
	}
	m.mu.Lock()
	m.process = p
	m.mu.Unlock()
	m.note("start")
	return p
}

// Kill ends the process as the system does: its writes are still in the cache, and its connections
// are closed.
func (m *Machine) Kill() {
	if p := m.end(); p != nil {
		m.note("killed")
		m.world.strike(FaultKill)
		m.world.hangUp(p, false)
		m.Disk.detach()
	}
}

// PowerOff ends the process and loses its unsynced writes. Its peers are not notified.
func (m *Machine) PowerOff() {
	p := m.end()
	if p != nil {
		m.world.strike(FaultPower)
		m.world.hangUp(p, true)
	}
	m.note("power lost: " + m.Disk.powerOff())
}

// end marks the process as dead, and returns it; nil if there is none.
func (m *Machine) end() *Process {
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.process
	m.process = nil
	if p != nil {
		close(p.dead)
	}
	return p
}

// on reports whether the machine runs a process.
func (m *Machine) on() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.process != nil
}

// Pause lets the process stand still: nothing that it does has an effect, and nothing reaches
// it, until [Machine.Resume].
func (m *Machine) Pause() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !m.paused {
		m.paused, m.running = true, make(chan struct{})
		m.note("paused")
	}
}

// Resume ends a pause.
func (m *Machine) Resume() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.paused {
		m.paused = false
		close(m.running)
		m.note("resumed")
	}
}

// Jump moves the clock by d, forwards or backwards.
func (m *Machine) Jump(d time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.offset += d
	m.jump = d
	m.note("clock jumps by " + d.String())
}

// Adjust sets the clock to the true time.
func (m *Machine) Adjust() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.offset, m.jump = 0, 0
}

// ErrKilled is returned by everything that a process does after its end.
var ErrKilled = errors.New("the process was killed")

// Process is one run of a program on a machine. It provides a node's environment, which stops
// working when the process ends.
type Process struct {
	machine *Machine
	dead    chan struct{}
	// calls are the connections that wait to be accepted.
	calls chan *conn

	mu sync.Mutex
	// node answers other processes; nil before [Process.Serve].
	node Leader
	// closed is closed when the process takes no more connections.
	closed    chan struct{}
	closeOnce sync.Once
	// conns are the open ends of connections, in the order in which they were made.
	conns []*conn
}

// Done is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.dead }

// Alive reports whether the process has not ended.
func (p *Process) Alive() bool {
	select {
	case <-p.dead:
		return false
	default:
		return true
	}
}

// Now returns the time on the machine's clock.
func (p *Process) Now() time.Time { return p.machine.now() }

func (m *Machine) now() time.Time {
	m.mu.Lock()
	defer m.mu.Unlock()
	switch {
	case m.jump > 0:
		m.world.strike(FaultForward)
	case m.jump < 0:
		m.world.strike(FaultBackward)
	}
	m.jump = 0
	return clocktest.Step(m.world.cfg.Now().Add(m.offset), m.misdated)
}

// Pass waits while the process is paused. It returns ErrKilled when it has ended.
func (p *Process) Pass() error {
	for {
		m := p.machine
		m.mu.Lock()
		paused, running := m.paused, m.running
		m.mu.Unlock()
		if !p.Alive() {
			return ErrKilled
		}
		if !paused {
			return nil
		}
		m.world.strike(FaultPause)
		select {
		case <-p.dead:
		case <-running:
		}
	}
}

// wait lets time pass for the process, pauses included.
func (p *Process) wait(d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return p.Pass()
	case <-p.dead:
		return ErrKilled
	}
}
