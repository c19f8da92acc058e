package talk

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
)

// ErrFrame is returned for a frame that breaks the protocol. The error never quotes the frame.
var ErrFrame = errors.New("invalid frame")

// errFlagged is returned for an envelope with flags, which a node sends to end a stream.
var errFlagged = fmt.Errorf("%w: it is compressed or is not a message", ErrFrame)

const (
	// envelopeBytes is the size of the flags and the length that precede each message in the Connect
	// and gRPC protocols.
	envelopeBytes = 5
	// headerBytesMax bounds an encoded TalkHeader.
	headerBytesMax = 256
	// writeBytes is the most data that is sent in one frame. It keeps the write buffer in the CPU's
	// cache.
	writeBytes = 256 << 10
	// readBytes lets one read fetch a typical call or response for one vector.
	readBytes = 16 << 10
)

// The tags of the fields of TalkRequest and TalkResponse, and the field numbers of TalkHeader.
const (
	tagHeader       = 1<<3 | byte(protowire.BytesType)
	tagRequestData  = 2<<3 | byte(protowire.BytesType)
	tagResponseData = 1<<3 | byte(protowire.BytesType)

	fieldSession, fieldMatrix, fieldVectors, fieldOmitHint = 1, 2, 3, 4
)

// Header starts a call.
type Header struct {
	// Session is the token of a paid session.
	Session []byte
	// Matrix is an index into the matrices of the graph.
	Matrix int
	// Vectors is the number of vectors to multiply, or 0 for a preparation.
	Vectors int
	// OmitHint leaves the hint out of the response to a preparation.
	OmitHint bool
}

func (h *Header) append(dst []byte) []byte {
	dst = protowire.AppendBytes(protowire.AppendTag(dst, fieldSession, protowire.BytesType), h.Session)
	values := [...]uint64{uint64(h.Matrix), uint64(h.Vectors), protowire.EncodeBool(h.OmitHint)}
	for i, v := range values {
		dst = protowire.AppendTag(dst, protowire.Number(fieldMatrix+i), protowire.VarintType)
		dst = protowire.AppendVarint(dst, v)
	}
	return dst
}

// parseHeader decodes a TalkHeader and skips unknown fields. The session aliases data.
func parseHeader(data []byte) (h Header, err error) {
	for len(data) > 0 {
		field, kind, size := protowire.ConsumeField(data)
		if size < 0 || field > protowire.MaxValidNumber {
			return Header{}, fmt.Errorf("%w: its header is malformed", ErrFrame)
		}
		_, _, tag := protowire.ConsumeTag(data)
		value := data[tag:size]
		data = data[size:]
		if field == fieldSession && kind == protowire.BytesType {
			h.Session, _ = protowire.ConsumeBytes(value)
		}
		if kind != protowire.VarintType {
			continue
		}
		switch v, _ := protowire.ConsumeVarint(value); field {
		case fieldMatrix:
			h.Matrix = int(min(v, math.MaxInt32))
		case fieldVectors:
			h.Vectors = int(min(v, math.MaxInt32))
		case fieldOmitHint:
			h.OmitHint = v != 0
		default:
		}
	}
	return h, nil
}

// Conn is one end of a stream. It is not safe for concurrent use, and is unusable after an error.
type Conn struct {
	r *bufio.Reader
	w io.Writer
	// readTag and writeTag are those of the data in the frames of each direction.
	readTag, writeTag byte
	// left is the number of unread bytes of the current frame.
	left   int
	header [headerBytesMax]byte
	frame  []byte
}

// NewConn returns a node's end of a stream, given the bodies of the request and the response.
func NewConn(request io.Reader, response io.Writer) *Conn {
	return newConn(request, response, tagRequestData, tagResponseData)
}

func newConn(r io.Reader, w io.Writer, readTag, writeTag byte) *Conn {
	return &Conn{r: bufio.NewReaderSize(r, readBytes), w: w, readTag: readTag, writeTag: writeTag}
}

// ReadHeader reads the header of the next call, but none of its data. The session is valid until
// the next ReadHeader. It returns [io.EOF] if the client has closed the stream.
func (c *Conn) ReadHeader() (Header, error) {
	if _, err := c.r.Peek(1); err != nil {
		return Header{}, err
	}
	if err := c.readEnvelope(); err != nil {
		return Header{}, err
	}
	size, err := c.readField(tagHeader, "a call must start with a header")
	if err != nil {
		return Header{}, err
	}
	if size > headerBytesMax {
		return Header{}, fmt.Errorf("%w: its header has more than %d bytes", ErrFrame, headerBytesMax)
	}
	if err := c.read(c.header[:size]); err != nil {
		return Header{}, err
	}
	return parseHeader(c.header[:size])
}

// ReadData fills dst with the data of frames. The last frame must end with dst.
func (c *Conn) ReadData(dst []byte) error {
	for len(dst) > 0 {
		if c.left == 0 {
			if err := c.readEnvelope(); err != nil {
				return err
			}
		}
		size, err := c.readField(c.readTag, "data is missing")
		switch {
		case err != nil:
			return err
		case size == 0 || size > FrameBytes || size != c.left:
			return fmt.Errorf("%w: it must end with 1 to %d bytes of data", ErrFrame, FrameBytes)
		case size > len(dst):
			return fmt.Errorf("%w: it has more data than the shape of the matrix allows", ErrFrame)
		}
		if err := c.read(dst[:size]); err != nil {
			return err
		}
		dst = dst[size:]
	}
	return nil
}

// readEnvelope starts the next frame.
func (c *Conn) readEnvelope() error {
	envelope, err := c.r.Peek(envelopeBytes)
	if err != nil {
		return unexpected(err)
	}
	flags := envelope[0]
	c.left = int(min(binary.BigEndian.Uint32(envelope[1:]), math.MaxInt32))
	_, _ = c.r.Discard(envelopeBytes) // they are buffered
	if flags != 0 {
		return errFlagged
	}
	return nil
}

// readField reads the tag and the length of a field that lies within the current frame. missing
// describes a frame without that field.
func (c *Conn) readField(tag byte, missing string) (int, error) {
	// A tag and three bytes of a varint describe every valid field.
	start, err := c.r.Peek(min(c.left, 4))
	if err != nil {
		return 0, unexpected(err)
	}
	if len(start) == 0 || start[0] != tag {
		return 0, fmt.Errorf("%w: %s", ErrFrame, missing)
	}
	size, n := protowire.ConsumeVarint(start[1:])
	if n < 0 || int(size) > c.left-1-n {
		return 0, fmt.Errorf("%w: a field is too long", ErrFrame)
	}
	c.left -= 1 + n
	_, _ = c.r.Discard(1 + n) // they are buffered
	return int(size), nil
}

// read fills dst from the current frame.
func (c *Conn) read(dst []byte) error {
	c.left -= len(dst)
	_, err := io.ReadFull(c.r, dst)
	return unexpected(err)
}

// unexpected converts the end of the stream within a call or a response.
func unexpected(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

// WriteData sends data, starting with a new frame. The writer only ever sees a copy of data.
func (c *Conn) WriteData(data []byte) error { return c.write(nil, data) }

// write sends data in frames. The first one has the header unless that is nil.
func (c *Conn) write(h *Header, data []byte) error {
	for part := range slices.Chunk(data, writeBytes) {
		c.frame = append(c.frame[:0], make([]byte, envelopeBytes)...)
		if h != nil {
			c.frame, h = protowire.AppendBytes(append(c.frame, tagHeader), h.append(c.header[:0])), nil
		}
		c.frame = protowire.AppendBytes(append(c.frame, c.writeTag), part)
		binary.BigEndian.PutUint32(c.frame[1:], uint32(len(c.frame)-envelopeBytes))
		if _, err := c.w.Write(c.frame); err != nil {
			return err
		}
	}
	return nil
}
