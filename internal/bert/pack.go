package bert

import (
	"errors"
	"math"
)

const (
	// Mark precedes the address of the guest's buffer; see package wasmdata.
	Mark = "\xcebert classifier"
	// BytesMax is the size of that buffer. With the guest's code and a manifest it fits into a module.
	BytesMax = 11 << 19

	wordBytes = 8
)

// ErrDamaged is returned for data that [Classifier.Pack] did not produce.
var ErrDamaged = errors.New("the module has no valid classifier: create it with " +
	"`cerberus brain import --one-round`")

// Pack encodes the classifier.
func (c *Classifier) Pack() []byte {
	var w codec
	w.classifier(c)
	return w.data
}

// Unpack decodes the result of [Classifier.Pack], and ignores any bytes after it. The tables are
// parts of data. It checks only the framing: run a classifier from another source in a sandbox.
func Unpack(data []byte) (*Classifier, error) {
	r, c := codec{data: data, decoding: true}, new(Classifier)
	if r.classifier(c); r.failed || len(c.Steps) == 0 {
		return nil, ErrDamaged
	}
	return c, nil
}

// A codec appends values to data or consumes data to fill them in, so that one list of fields
// defines both directions.
type codec struct {
	data             []byte
	decoding, failed bool
}

func (c *codec) classifier(v *Classifier) {
	for _, n := range []*int{
		&v.Lanes, &v.Heads, &v.Rows, &v.Slots, &v.Width, &v.Layers, &v.TokensMax, &v.First, &v.Last,
	} {
		c.integer(n)
	}
	c.float(&v.Epsilon)
	c.float(&v.LogitScale)
	c.bytes(&v.Tokeniser)
	c.bytes(&v.Words)
	list(c, &v.Positions, c.float)
	list(c, &v.Labels, c.text)
	list(c, &v.Steps, func(s *Step) {
		c.integer(&s.Op)
		c.integer(&s.A)
		c.integer(&s.B)
		c.text(&s.Name)
		list(c, &s.Args, c.integer)
	})
}

func (c *codec) word(v uint64) uint64 {
	switch {
	case !c.decoding:
		c.data = appendWord(c.data, v)
	case len(c.data) < wordBytes:
		c.failed = true
	default:
		v, c.data = readWord(c.data), c.data[wordBytes:]
	}
	return v
}

func (c *codec) integer(v *int) { *v = int(c.word(uint64(*v))) }

func (c *codec) float(v *float64) { *v = math.Float64frombits(c.word(math.Float64bits(*v))) }

// length codes the length of a sequence whose elements take at least size bytes each.
func (c *codec) length(n, size int) int {
	if c.integer(&n); c.decoding && (n < 0 || n > len(c.data)/size) {
		n, c.failed = 0, true
	}
	return n
}

func (c *codec) bytes(v *[]byte) {
	if n := c.length(len(*v), 1); c.decoding {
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

func list[T any](c *codec, v *[]T, element func(*T)) {
	if n := c.length(len(*v), wordBytes); c.decoding {
		*v = make([]T, n)
	}
	for i := range *v {
		element(&(*v)[i])
	}
}

// appendWord and readWord replace encoding/binary, which would link reflect into the guest.
func appendWord(b []byte, v uint64) []byte {
	for i := range wordBytes {
		b = append(b, byte(v>>(8*i)))
	}
	return b
}

func readWord(b []byte) uint64 {
	return uint64(b[7])<<56 | uint64(b[6])<<48 | uint64(b[5])<<40 | uint64(b[4])<<32 |
		uint64(b[3])<<24 | uint64(b[2])<<16 | uint64(b[1])<<8 | uint64(b[0])
}
