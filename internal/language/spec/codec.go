package spec

import (
	"errors"
	"math"
)

// ErrDamaged is returned for data that [Pack] did not produce.
var ErrDamaged = errors.New("the module has no valid model description: create it with " +
	"`cerberus brain import`")

// Pack encodes a spec, followed by a tokeniser table.
func Pack(s *Spec, table []byte) []byte {
	c := codec{}
	c.spec(s)
	c.bytes(&table)
	if s.Family != BERT {
		c.decoder(s)
	}
	return c.data
}

// Unpack decodes the result of [Pack] and ignores any bytes after it. The table is a part of data.
func Unpack(data []byte) (s *Spec, table []byte, err error) {
	c := codec{data: data, decoding: true}
	s = new(Spec)
	c.spec(s)
	c.bytes(&table)
	if s.Family != BERT && len(c.data) > 0 {
		c.decoder(s)
	}
	if c.failed || s.Width == 0 {
		return nil, nil, ErrDamaged
	}
	return s, table, nil
}

// A codec either appends values to data or consumes data to fill them in, so that one list of
// fields defines both directions.
type codec struct {
	data             []byte
	decoding, failed bool
}

func (c *codec) spec(s *Spec) {
	e, r, t := &s.Encoder, &s.Rope, &s.Template
	for _, v := range []*int{
		(*int)(&s.Family), &s.Layers, &s.Width, &s.Inner, &s.Heads, &s.KeyHeads, &s.HeadSize,
		&s.Vocabulary, &s.Positions, &s.Activation, &e.Pooling, &e.Activation,
	} {
		integer(c, v)
	}
	for _, v := range []*float64{&s.Epsilon, &r.Theta, &r.Factor, &r.Context, &r.Low, &r.High} {
		bits := math.Float64bits(*v)
		c.uvarint(&bits)
		*v = math.Float64frombits(bits)
	}
	for _, v := range []*bool{
		&s.QKVBias, &s.ProjectionBias, &s.FeedForwardBias, &e.TokenTypes, &e.Normalise,
	} {
		c.flag(v)
	}
	list(c, &e.Labels, (*codec).text)
	for _, p := range []**Part{
		&t.FirstSystem, &t.FirstUser, &t.FirstAssistant, &t.System, &t.User, &t.Assistant, &t.Open,
		&t.Close,
	} {
		c.part(p)
	}
}

// decoder codes the fields that follow the table. Modules of release 872348e lack them.
func (c *codec) decoder(s *Spec) {
	c.flag(&s.HeadNorm)
	c.flag(&s.Template.SpacedAnswer)
	integer(c, (*int)(&s.Template.Reasoning))
	c.text(&s.Template.SystemIn)
}

func (c *codec) part(v **Part) {
	present := *v != nil
	if c.flag(&present); !present {
		return
	}
	if c.decoding {
		*v = new(Part)
	}
	p := *v
	list(c, &p.Before, integer)
	list(c, &p.After, integer)
	c.text(&p.Lead)
	c.text(&p.Trail)
	c.flag(&p.Trim)
}

// uvarint uses the format of encoding/binary, which would link reflect into the guest.
func (c *codec) uvarint(v *uint64) {
	if !c.decoding {
		rest := *v
		for ; rest >= 0x80; rest >>= 7 {
			c.data = append(c.data, byte(rest)|0x80)
		}
		c.data = append(c.data, byte(rest))
		return
	}
	*v = 0
	for shift := 0; shift < 64 && len(c.data) > 0; shift += 7 {
		b := c.data[0]
		c.data = c.data[1:]
		if *v |= uint64(b&0x7f) << shift; b < 0x80 {
			return
		}
	}
	*v, c.failed = 0, true
}

func integer[T int | int32](c *codec, v *T) {
	n := uint64(*v)
	if c.uvarint(&n); n > math.MaxInt32 {
		n, c.failed = 0, true
	}
	*v = T(n)
}

func (c *codec) flag(v *bool) {
	n := 0
	if *v {
		n = 1
	}
	integer(c, &n)
	*v = n != 0
}

// length codes the length of a sequence whose elements take at least one byte each.
func (c *codec) length(n int) int {
	if integer(c, &n); c.decoding && n > len(c.data) {
		n, c.failed = 0, true
	}
	return n
}

func (c *codec) bytes(v *[]byte) {
	n := c.length(len(*v))
	if c.decoding {
		*v, c.data = c.data[:n:n], c.data[n:]
	} else {
		c.data = append(c.data, *v...)
	}
}

func (c *codec) text(v *string) {
	b := []byte(*v)
	c.bytes(&b)
	*v = string(b)
}

func list[T any](c *codec, v *[]T, element func(*codec, *T)) {
	if n := c.length(len(*v)); c.decoding && n > 0 {
		*v = make([]T, n)
	}
	for i := range *v {
		element(c, &(*v)[i])
	}
}
