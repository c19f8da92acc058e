package port

import (
	"errors"
	"io"
)

// What a client gets that serves plain HTTP from another machine.
const plainRefusal = "HTTP/1.1 403 Forbidden\r\nContent-Type: text/plain; charset=utf-8\r\n" +
	"Connection: close\r\n\r\nThis node serves plain HTTP on its own machine only. " +
	"Use https:// instead of http://.\n"

// plainDrainBytes is how much of a refused request is read, so that the answer arrives
// before the connection's end.
const plainDrainBytes = 64 << 10

// refusePlain answers a request in plain HTTP from another machine.
func refusePlain(c *conn) error {
	if _, err := io.WriteString(c.Conn, plainRefusal); err != nil {
		return errors.Join(errPlain, err)
	}
	if err := c.CloseWrite(); err != nil {
		return errors.Join(errPlain, err)
	}
	// The client closes when it has the answer; the handshake's time bounds the waiting.
	_, err := io.CopyN(io.Discard, c.Conn, plainDrainBytes)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return errors.Join(errPlain, err)
}
