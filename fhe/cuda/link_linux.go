package cuda

import (
	"errors"
	"fmt"
	"net"
	"os"
	"sync"

	"golang.org/x/sys/unix"
)

// link is one side of the socket pair. Any goroutine may send, one at a time receives.
type link struct {
	conn *net.UnixConn
	mu   sync.Mutex
}

// newLink takes the file.
func newLink(file *os.File) (*link, error) {
	conn, err := net.FileConn(file)
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, fmt.Errorf("open the socket: %w", err)
	}
	c, ok := conn.(*net.UnixConn)
	if !ok {
		return nil, errors.Join(fmt.Errorf("%w: not a Unix socket", errMessage), conn.Close())
	}
	return &link{conn: c}, nil
}

// newPair returns the file of one side and the link of the other.
func newPair() (*os.File, *link, error) {
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, nil, fmt.Errorf("create a socket pair: %w", err)
	}
	theirs := os.NewFile(uintptr(fds[1]), "socket")
	ours, err := newLink(os.NewFile(uintptr(fds[0]), "socket"))
	if err != nil {
		return nil, nil, errors.Join(err, theirs.Close())
	}
	return theirs, ours, nil
}

// send sends a message with memory, which may be nil and stays the sender's.
func (l *link) send(m message, with *memory) error {
	var rights []byte
	if with != nil {
		m.memory = uint64(len(with.words))
		rights = unix.UnixRights(int(with.file.Fd()))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, _, err := l.conn.WriteMsgUnix(m.bytes(), rights, nil); err != nil {
		return fmt.Errorf("send: %w", err)
	}
	return nil
}

// receive returns the next message and its memory, which the caller closes; it is nil if there is
// none. An error ends the conversation.
func (l *link) receive() (message, *memory, error) {
	data, rights := make([]byte, messageBytes+1), make([]byte, unix.CmsgSpace(4*4))
	n, attached, _, _, err := l.conn.ReadMsgUnix(data, rights)
	if err != nil {
		return message{}, nil, fmt.Errorf("receive: %w", err)
	}
	files, err := openRights(rights[:attached])
	if err != nil {
		return message{}, nil, err
	}
	m, err := parseMessage(data[:n])
	if err == nil && (len(files) > 1 || (len(files) == 1) != (m.memory > 0)) {
		err = fmt.Errorf("%w: %d descriptors for %d words", errMessage, len(files), m.memory)
	}
	if err != nil {
		for _, f := range files {
			err = errors.Join(err, f.Close())
		}
		return message{}, nil, err
	}
	if len(files) == 0 {
		return m, nil, nil
	}
	with, err := openMemory(files[0], m.memory)
	return m, with, err
}

// openRights returns the files whose descriptors came with a message.
func openRights(rights []byte) ([]*os.File, error) {
	controls, err := unix.ParseSocketControlMessage(rights)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errMessage, err)
	}
	var files []*os.File
	for _, c := range controls {
		fds, err := unix.ParseUnixRights(&c)
		if err != nil {
			return files, fmt.Errorf("%w: %w", errMessage, err)
		}
		for _, fd := range fds {
			files = append(files, os.NewFile(uintptr(fd), "shared memory"))
		}
	}
	return files, nil
}

func (l *link) close() error { return l.conn.Close() }
