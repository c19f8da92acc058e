package protocol

import (
	"bytes"
	"encoding/binary"
	"fmt"
)

// A codec encodes or decodes fields. One description of a format serves both directions, so the
// two cannot differ in order or bounds. Encoding never writes to a field.
type codec struct {
	decoding bool
	// data is the output so far, or the remaining input.
	data []byte
	// problem describes the first invalid field.
	problem string
}

// header is the first line of a stored format.
func header(kind string) string { return "cerberus study " + kind + " 1\n" }

func marshal(kind string, fields func(*codec)) ([]byte, error) {
	c := codec{data: []byte(header(kind))}
	fields(&c)
	if err := c.err(kind); err != nil {
		return nil, err
	}
	return c.data, nil
}

// unmarshal decodes data into v, which it leaves unchanged after an error.
func unmarshal[T any](kind string, data []byte, v *T, fields func(*T, *codec)) error {
	rest, ok := bytes.CutPrefix(data, []byte(header(kind)))
	c := codec{decoding: true, data: rest}
	c.require(ok, "it has another format, or needs a newer release")
	var decoded T
	fields(&decoded, &c)
	c.require(len(c.data) == 0, "bytes follow its end")
	if err := c.err(kind); err != nil {
		return err
	}
	*v = decoded
	return nil
}

func (c *codec) require(ok bool, problem string) {
	if !ok && c.problem == "" {
		c.problem = problem
	}
}

func (c *codec) err(kind string) error {
	if c.problem == "" {
		return nil
	}
	return fmt.Errorf("%w: %s: %s", ErrFormat, kind, c.problem)
}

// fixed codes fields of constant length.
func (c *codec) fixed(fields ...[]byte) {
	for _, b := range fields {
		if !c.decoding {
			c.data = append(c.data, b...)
			continue
		}
		n := copy(b, c.data)
		c.require(n == len(b), "it is truncated")
		c.data = c.data[n:]
	}
}

// number codes an integer in size bytes, big endian.
func number[N uint32 | uint64 | int64](c *codec, n *N, size int) {
	var b [8]byte
	binary.BigEndian.PutUint64(b[:], uint64(*n))
	c.fixed(b[len(b)-size:])
	if c.decoding {
		*n = N(binary.BigEndian.Uint64(b[:]))
	}
}

// length codes the length of a slice. When decoding, it allocates the slice, but never more
// elements than the bound or than the input has bytes.
func length[T any](c *codec, field string, s *[]T, most int) {
	n := uint32(len(*s))
	number(c, &n, 4)
	if int64(n) > int64(most) {
		c.require(false, fmt.Sprintf("the length of its %s is %d, above %d", field, n, most))
	}
	if c.decoding {
		c.require(int64(n) <= int64(len(c.data)), "it is truncated")
		if c.problem == "" && n > 0 {
			*s = make([]T, n)
		}
	}
}

func (c *codec) bytes(field string, b *[]byte, most int) {
	length(c, field, b, most)
	c.fixed(*b)
}

func (c *codec) text(field string, s *string, most int) {
	b := []byte(*s)
	if c.bytes(field, &b, most); c.decoding {
		*s = string(b)
	}
}

func sequence[T any](c *codec, field string, s *[]T, most int, fields func(*T, *codec)) {
	length(c, field, s, most)
	for i := range *s {
		fields(&(*s)[i], c)
	}
}
