package box

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// inside is the environment variable that tells the process in the box where its scratch
// folder is.
const inside = "CERBERUS_FAULTS_BOX"

// failed is the exit status of a box that could not be made.
const failed = 2

// Run runs the tests in a box and returns the exit status. Their temporary folders are in
// memory.
func Run(m *testing.M) int {
	if scratch := os.Getenv(inside); scratch != "" {
		if err := furnish(scratch); err != nil {
			complain(err)
			return failed
		}
		return m.Run()
	}
	if err := Missing(); err != nil {
		_, _ = fmt.Fprintf(os.Stdout, "the fault tests are skipped: %v\n", err)
		return 0
	}
	status, err := enter()
	if err != nil {
		complain(err)
		return failed
	}
	return status
}

func complain(err error) { _, _ = fmt.Fprintf(os.Stderr, "run tests in isolation: %v\n", err) }

// Missing returns what this machine or user lacks for a box, or nil.
func Missing() error {
	if runtime.GOOS != "linux" || os.Geteuid() != 0 {
		return errors.New("they need root on Linux")
	}
	for _, device := range []string{"/dev/fuse", "/dev/net/tun"} {
		f, err := os.OpenFile(device, os.O_RDWR, 0)
		if err != nil {
			return fmt.Errorf("they need %s: %w", device, err)
		}
		if err := f.Close(); err != nil {
			return err
		}
	}
	return nil
}

// enter runs this program again, inside, and returns its exit status.
func enter() (status int, err error) {
	// The thread that starts the process has to stay: the process is killed when it ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	scratch, err := os.MkdirTemp("", "cerberus-faults-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.Remove(scratch)) }()
	//nolint:gosec // this program itself
	c := exec.CommandContext(context.Background(), os.Args[0], os.Args[1:]...)
	c.Env = append(os.Environ(), inside+"="+scratch, "TMPDIR="+scratch)
	c.Stdin, c.Stdout, c.Stderr = os.Stdin, os.Stdout, os.Stderr
	c.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:   syscall.CLONE_NEWPID | syscall.CLONE_NEWNET,
		Unshareflags: syscall.CLONE_NEWNS,
		Pdeathsig:    syscall.SIGKILL,
	}
	err = c.Run()
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		return max(ended.ExitCode(), 1), nil
	}
	return 0, err
}

// furnish gives the box its own view of its processes, a scratch folder in memory and a
// loopback interface.
func furnish(scratch string) error {
	if err := syscall.Mount("proc", "/proc", "proc", 0, ""); err != nil {
		return fmt.Errorf("mount /proc: %w", err)
	}
	if err := syscall.Mount("scratch", scratch, "tmpfs", 0, "mode=700"); err != nil {
		return fmt.Errorf("mount scratch directory: %w", err)
	}
	return LoopbackUp()
}

// LoopbackUp switches on the loopback interface of the calling thread's network.
func LoopbackUp() error {
	s, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return fmt.Errorf("socket: %w", err)
	}
	defer func() { _ = unix.Close(s) }()
	r, err := unix.NewIfreq("lo")
	if err != nil {
		return err
	}
	r.SetUint16(unix.IFF_UP)
	if err := unix.IoctlIfreq(s, unix.SIOCSIFFLAGS, r); err != nil {
		return fmt.Errorf("bring up loopback interface: %w", err)
	}
	return nil
}
