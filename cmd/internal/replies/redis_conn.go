package replies

import (
	"bytes"
	"errors"
	"net"
	"strconv"
)

// These bound a response of Redis. Only the handshake has arrays.
const (
	lineBytesMax     = 4 << 10
	elementsMax      = 1 << 10
	responseBytesMax = EntryBytesMax + lineBytesMax
)

var errResponse = errors.New("the response is not that of Redis, or is too large")

// A boundedConn follows the framing of RESP2, and refuses an oversized response before go-redis
// allocates the memory that its headers announce.
type boundedConn struct {
	net.Conn

	// line is an incomplete header, and skip the length of the rest of a bulk string.
	line []byte
	skip int
	// bytes and elements count the announcements since the last request.
	bytes, elements int
	failed          bool
}

// Write implements [net.Conn].
func (c *boundedConn) Write(p []byte) (int, error) {
	c.bytes, c.elements = 0, 0
	return c.Conn.Write(p)
}

// Read implements [net.Conn].
func (c *boundedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	if c.failed || !c.scan(p[:n]) {
		c.failed = true
		return 0, errResponse
	}
	return n, err
}

// scan reports whether the next bytes of the stream keep to the limits.
func (c *boundedConn) scan(p []byte) bool {
	for len(p) > c.skip {
		part, rest, complete := bytes.Cut(p[c.skip:], []byte("\n"))
		p = rest
		c.skip = 0
		c.line = append(c.line, part...)
		if len(c.line) > lineBytesMax || complete && !c.endLine() {
			return false
		}
	}

	c.skip -= len(p)
	return true
}

// endLine consumes a complete header, and reports whether it keeps to the limits.
func (c *boundedConn) endLine() bool {
	line := bytes.TrimSuffix(c.line, []byte("\r"))
	c.line = c.line[:0]
	if len(line) == 0 {
		return false
	}
	if line[0] == '+' || line[0] == '-' || line[0] == ':' {
		return true
	}

	n, err := strconv.Atoi(string(line[1:]))
	switch {
	case err != nil:
		return false
	case n < 0: // A null.
	case line[0] == '$' && n <= responseBytesMax-c.bytes:
		c.bytes += n
		c.skip = n + len("\r\n")
	case line[0] == '*' && n <= elementsMax-c.elements:
		c.elements += n
	default:
		return false
	}
	return true
}
